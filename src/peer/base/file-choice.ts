import type { ContentLayout } from '../../bittorrent/content-layout.ts';
import type { ContentFile, FileTable } from '../../bittorrent/files/file-table.ts';
import { Bitfield } from './bitfield.ts';

/**
 * Returns the pieces to download if the user does not want some of the files. A piece that a wanted file shares with an unwanted
 * one is needed, so parts of unwanted files may arrive too.
 * @param unwanted indexes of files
 */
export function wantedPieces({ files, pieceLength, pieceCount }: ContentLayout, unwanted: Bitfield): Bitfield {
  if (unwanted.count === 0) return Bitfield.full(pieceCount);
  const wanted = new Bitfield(pieceCount);
  for (let index = 0; index < files.length; index++) {
    if (!files.hasBytes(index) || unwanted.has(index)) continue;
    const offset = files.offsetOf(index);
    const last = Math.floor((files.offsetOf(index + 1) - 1) / pieceLength);
    for (let piece = Math.floor(offset / pieceLength); piece <= last; piece++) wanted.add(piece);
  }
  return wanted;
}

/** Returns the indexes of the files that `wants` refuses. */
export function unwantedFiles(
  { files }: ContentLayout,
  wants: (file: ContentFile, index: number, all: FileTable) => boolean,
): Bitfield {
  const unwanted = new Bitfield(files.length);
  for (let index = 0; index < files.length; index++) {
    if (files.isStored(index) && !wants(files.at(index), index, files)) unwanted.add(index);
  }
  return unwanted;
}
