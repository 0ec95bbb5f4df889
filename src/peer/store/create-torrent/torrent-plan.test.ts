import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SHORT_LIST_LIMITS } from '../../../bittorrent/list-limits.ts';
import { ChunkList } from '../../base/manifest/chunk-list.ts';
import { FoundFilesBuilder, withFiles } from '../../disk/tree/found-files.ts';
import type { FoundFile, Source } from '../../disk/tree/source.ts';
import { type Hashed, planTorrent, type TorrentPlan } from './torrent-plan.ts';

const MAX_FILES = SHORT_LIST_LIMITS.files;

function fileOf(name: string, length: number): FoundFile {
  const state = { bytes: length, mtimeNs: 1n, ctimeNs: 1n, inode: 1n };
  return { path: [name], length, executable: false, mode: 0o644, mtimeUs: 0, state, isSettled: true };
}

function hashedOf({ files, layout, chunkScale, hashes }: TorrentPlan): Hashed {
  const chunks = new ChunkList(files.table.length).finish();
  return { files, pieceLength: layout.pieceLength, chunkScale, hashes, chunks };
}

test('a folder with the most files that a preview accepts gets its next version without pad files', () => {
  const builder = new FoundFilesBuilder();
  for (let index = 0; index < MAX_FILES; index++) builder.add(fileOf(`${1_000_000 + index}`, 100));
  const first = { name: 'full', folders: [{ path: [] }], files: builder.finish('full') } as unknown as Source;
  const earlier = hashedOf(planTorrent(first, undefined, {}));
  const files = withFiles(first.files, new Map([['1000000', fileOf('1000000', 101)]]));
  const { layout } = planTorrent({ ...first, files }, earlier, { keepsPieces: true });
  assert.equal(layout.files.length, MAX_FILES);
  assert.equal(layout.size, 100 * MAX_FILES + 1);
});
