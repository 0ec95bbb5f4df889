import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_FILES } from '../../../bittorrent/content-layout.ts';
import { ChunkList } from '../../base/manifest/chunk-list.ts';
import { FilePacker, withFiles } from '../../disk/tree/packed-files.ts';
import type { FoundFile, Source } from '../../disk/tree/source.ts';
import { type Hashed, planTorrent, type TorrentPlan } from './torrent-plan.ts';

function fileOf(name: string, length: number): FoundFile {
  const state = { bytes: length, changed: '1', inode: '1' };
  return { path: [name], length, executable: false, mode: 0o644, mtimeUs: 0, state, isSettled: true };
}

function hashedOf({ batches, entries, layout, chunkScale, hashes }: TorrentPlan): Hashed {
  const chunks = new ChunkList(entries.length).finish();
  return { batches, entries, pieceLength: layout.pieceLength, chunkScale, hashes, chunks };
}

test('a folder with the most files that a torrent can have gets its next version without pad files', () => {
  const packer = new FilePacker();
  for (let index = 0; index < MAX_FILES; index++) packer.add(fileOf(`${1_000_000 + index}`, 100));
  const first = { name: 'full', folders: [{ path: [] }], files: packer.finish() } as unknown as Source;
  const earlier = hashedOf(planTorrent(first, undefined, {}));
  const files = withFiles(first.files, new Map([['1000000', fileOf('1000000', 101)]]));
  const { layout } = planTorrent({ ...first, files }, earlier, { keepsPieces: true });
  assert.equal(layout.files.length, MAX_FILES);
  assert.equal(layout.size, 100 * MAX_FILES + 1);
});
