import assert from 'node:assert/strict';
import { decodeKeyValue } from '../../src/cluster/etcd/key-value.ts';
import { decodeRecord, encodeRecord, formatHead, parseHead } from '../../src/cluster/etcd/records.ts';
import { usedShare } from '../../src/cluster/etcd/space.ts';
import { LogFailedError } from '../../src/cluster/replicated-log.ts';
import { anyBytes, anyList } from '../odd-values.ts';
import { assertSameAgain } from '../round-trip.ts';
import type { Target } from '../target.ts';

/** What a cluster reads from etcd, where other programs may write too. */
export const etcdValues: Target = {
  name: 'etcd-values',
  covers: ['cluster/etcd/records.ts', 'cluster/etcd/key-value.ts', 'cluster/etcd/space.ts'],
  refusals: [LogFailedError],
  sample(random) {
    const [index, term, bytes] = [random.integer(1, 1_000), random.integer(1, 9), random.integer(0, 5_000)];
    if (random.chance(0.3)) return Buffer.from(formatHead({ index, term, bytes }));
    if (random.chance(0.1)) {
      return Buffer.from(
        `etcd_mvcc_db_total_size_in_use_in_bytes ${bytes}\netcd_server_quota_backend_bytes ${term}e+03\n`,
      );
    }
    return encodeRecord({
      kind: random.integer(0, 1),
      first: index,
      term,
      logBytes: bytes,
      batches: anyList(random, 5, () => anyBytes(random, 50)),
    });
  },
  check(input) {
    const text = Buffer.from(input).toString('latin1');
    decodeKeyValue({ key: text, value: text, mod_revision: text });
    assert.ok(Number.isFinite(usedShare(text) ?? 0));
    if (/^[\d ]/.test(text)) {
      const head = parseHead(text);
      assertSameAgain(parseHead(formatHead(head)), head);
      return;
    }
    const record = decodeRecord(input);
    assert.deepEqual(decodeRecord(encodeRecord(record)), record);
  },
};
