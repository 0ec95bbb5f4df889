import type { ContentFile, ContentLayout } from '../../bittorrent/content-layout.ts';
import { Bitfield } from './bitfield.ts';

/**
 * Returns the pieces to download if the user does not want some of the files. A piece that a wanted file shares with an unwanted
 * one is needed, so parts of unwanted files may arrive too.
 * @param unwanted indexes of files
 */
export function wantedPieces({ files, pieceLength, pieceCount }: ContentLayout, unwanted: Bitfield): Bitfield {
  if (unwanted.count === 0) return Bitfield.full(pieceCount);
  const wanted = new Bitfield(pieceCount);
  for (const [index, { kind, offset, length }] of files.entries()) {
    if (kind !== 'file' || length === 0 || unwanted.has(index)) continue;
    const last = Math.floor((offset + length - 1) / pieceLength);
    for (let piece = Math.floor(offset / pieceLength); piece <= last; piece++) wanted.add(piece);
  }
  return wanted;
}

/** Returns the indexes of the files that `wants` refuses. */
export function unwantedFiles(
  { files }: ContentLayout,
  wants: (file: ContentFile, index: number, all: readonly ContentFile[]) => boolean,
): Bitfield {
  const unwanted = new Bitfield(files.length);
  for (const [index, file] of files.entries())
    if (file.kind === 'file' && !wants(file, index, files)) unwanted.add(index);
  return unwanted;
}
