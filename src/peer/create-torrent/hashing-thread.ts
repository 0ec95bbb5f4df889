import { hash } from 'node:crypto';
import { type ContentLayout, pieceBytes } from '../../bittorrent/content-layout.ts';
import { PIECE_HASH_BYTES } from '../../bittorrent/metainfo.ts';
import { answerCalls } from '../../runtime/answer-calls.ts';
import { readContent } from '../store/content-reader.ts';
import { DiskFiles } from '../store/disk-files.ts';
import { type Scanning, scanning } from './scanning-calls.ts';

// A thread that hashes the pieces of new torrents, one torrent at a time.

export interface PieceHashing extends Scanning {
  /**
   * Returns the hashes of the pieces from `first` up to, but not including, `end`.
   * @param source given with the first call for each torrent
   */
  hash(first: number, end: number, source?: { layout: ContentLayout; folder: string }): Uint8Array;
}

let torrent: { layout: ContentLayout; files: DiskFiles; scratch: Uint8Array } | undefined;

answerCalls<PieceHashing>({
  ...scanning,
  hash(first, end, source) {
    if (source) {
      const { layout, folder } = source;
      const scratch = new Uint8Array(Math.min(layout.pieceLength, layout.size));
      torrent = { layout, files: new DiskFiles({ folder, readOnly: true }), scratch };
    }
    const { layout, files, scratch } = torrent!;
    const hashes = new Uint8Array((end - first) * PIECE_HASH_BYTES);
    for (let piece = first; piece < end; piece++) {
      const bytes = scratch.subarray(0, pieceBytes(layout, piece));
      readContent(layout.files, files, piece * layout.pieceLength, bytes);
      hashes.set(hash('sha1', bytes, 'buffer'), (piece - first) * PIECE_HASH_BYTES);
    }
    files.close();
    return hashes;
  },
});
