import assert from 'node:assert/strict';
import { ChunkList } from '../../src/peer/base/manifest/chunk-list.ts';
import { FoundFilesBuilder, filesIn } from '../../src/peer/disk/tree/found-files.ts';
import { decodeRecord, encodeRecord } from '../../src/peer/store/create-torrent/hash-record.ts';
import { anyList, anyText } from '../odd-values.ts';
import type { Target } from '../target.ts';

class DamagedRecord extends Error {}

/** The stored hashes of a shared path. They are written without a sync, so a power cut may damage them. */
export const hashRecords: Target = {
  name: 'hash-records',
  covers: ['peer/store/create-torrent/hash-record.ts'],
  refusals: [DamagedRecord],
  quickInputs: 200,
  sample(random) {
    const builder = new FoundFilesBuilder();
    for (const name of anyList(random, 5, () => anyText(random))) {
      const length = random.integer(0, 1_000);
      const state = { bytes: length, mtimeNs: 1n, ctimeNs: 2n, inode: BigInt(random.integer(-5, 5)) };
      builder.add({ path: [name], length, executable: false, mode: 0o644, mtimeUs: 0, state, isSettled: true });
    }
    const files = builder.finish('top');
    const chunks = new ChunkList(files.table.length).finish();
    return encodeRecord({ files, pieceLength: 16_384, chunkScale: 0, hashes: random.bytes(20), chunks });
  },
  check(input) {
    const hashed = decodeRecord(input);
    if (!hashed) throw new DamagedRecord();
    const again = decodeRecord(encodeRecord(hashed))!;
    assert.deepEqual([...filesIn(again.files)], [...filesIn(hashed.files)]);
    assert.deepEqual([again.hashes, again.chunks], [hashed.hashes, hashed.chunks]);
  },
};
