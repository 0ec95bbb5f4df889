import { createHash } from 'node:crypto';
import { pieceBytes } from '../../../bittorrent/content-layout.ts';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { parseInfo, type Sent, type TorrentInfo } from '../../../bittorrent/metainfo.ts';
import { encodeInfo, encodeMetainfo, planContent, type SourceFile } from '../../../bittorrent/metainfo-create.ts';
import { Random } from '../../../runtime/testing/random.ts';
import { sampleText } from '../../../runtime/testing/sample-text.ts';
import type { FileLayer, FileState } from '../../disk/file-layer.ts';

/** A generated content for tests. */
export interface TestContent {
  readonly info: TorrentInfo;
  /** 40 hexadecimal digits. */
  readonly sha1: string;
  readonly metainfo: Uint8Array;
  /** All bytes, including pad files. */
  readonly bytes: Uint8Array;
  piece(piece: number): Uint8Array;
  /** Returns the bytes of one file. */
  file(index: number): Uint8Array;
}

/** Returns the current states of the files, for sealing them. */
export function statesOf(
  { files }: Pick<TorrentInfo, 'files'>,
  layer: Pick<FileLayer, 'stat'>,
): (FileState | undefined)[] {
  return [...files].map(({ kind, path }) => (kind === 'file' ? layer.stat(path) : undefined));
}

const sha1 = (bytes: Uint8Array) => new Uint8Array(createHash('sha1').update(bytes).digest());

/** Generates files of the given lengths, in which no two pieces are equal. Pad files are zeros. */
export function testContent(
  files: readonly SourceFile[],
  options: {
    readonly pieceLength: number;
    readonly padFiles?: boolean;
    readonly isPrivate?: boolean;
    readonly sent?: Sent;
    readonly seed?: number;
    /** Fills the files with text, which can be compressed. */
    readonly isText?: boolean;
  },
): TestContent {
  const layout = planContent('content', files, options);
  const bytes = new Uint8Array(layout.size);
  let state = (options.seed ?? 1) >>> 0;
  for (const { offset, length, kind } of layout.files) {
    if (kind === 'pad') continue;
    if (options.isText) {
      bytes.set(sampleText(new Random(state++), length), offset);
      continue;
    }
    for (let at = offset; at < offset + length; at++) {
      state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
      bytes[at] = state >>> 24;
    }
  }
  const piece = (at: number) =>
    bytes.subarray(at * layout.pieceLength, at * layout.pieceLength + pieceBytes(layout, at));
  const hashes = Array.from({ length: layout.pieceCount }, (_, at) => sha1(piece(at)));
  const infoBytes = encodeInfo(layout, new Uint8Array(Buffer.concat(hashes)), {
    isPrivate: options.isPrivate ?? false,
    sent: options.sent,
  });
  const info = parseInfo(infoBytes, sha1);
  return {
    info,
    sha1: formatInfoHash(info.infoHash),
    metainfo: encodeMetainfo(infoBytes),
    bytes,
    piece,
    file: (index) =>
      bytes.subarray(layout.files.at(index).offset, layout.files.at(index).offset + layout.files.at(index).length),
  };
}
