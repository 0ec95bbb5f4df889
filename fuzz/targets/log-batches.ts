import assert from 'node:assert/strict';
import {
  BatchError,
  BatchWriter,
  FLAG_COMPLETED,
  FLAG_FINISHED,
  FLAG_IPV6,
  OP_ADMISSION_ADD,
  OP_ADMISSION_REMOVE,
  OP_ANNOUNCE,
  OP_TOUCH,
} from '../../src/tracker/base/log/operations.ts';
import { ClusterClock } from '../../src/tracker/state/cluster-clock.ts';
import { TrackerState } from '../../src/tracker/state/tracker-state.ts';
import { writeExpire } from '../../src/tracker/testing/write-old-operations.ts';
import { anyBytes, anyNumber, exactBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

/** Shared by all inputs, because its tables are large. */
const STATE = new TrackerState(new ClusterClock());

/** Operations of the log, applied to the tables in memory. */
export const logBatches: Target = {
  name: 'log-batches',
  covers: ['tracker/base/log/operations.ts', 'tracker/state/tracker-state.ts'],
  refusals: [BatchError],
  quickInputs: 100,
  sample(random) {
    const writer = new BatchWriter(8_192);
    const hashes = [exactBytes(random, 20), exactBytes(random, 20)];
    for (let left = random.integer(0, 12); left > 0; left--) {
      const hash = random.pick(hashes);
      const flags = random.integer(0, FLAG_IPV6 | FLAG_COMPLETED | FLAG_FINISHED);
      const address = exactBytes(random, flags & FLAG_IPV6 ? 18 : 6);
      random.pick([
        () => writer.peer(random.pick([OP_ANNOUNCE, OP_TOUCH]), flags, hash, 0, address, 0, random.integer(0, 3)),
        () => writer.stop(flags, hash, 0, address, 0),
        () => writeExpire(writer, hash, address, random.integer(0, 9)),
        () => writer.content(hash, 0, random.integer(-1, 99), anyBytes(random, 255)),
        () => writer.forget(hash, 0),
        () => writer.admissionMode(random.integer(0, 2)),
        () => writer.admission(random.pick([OP_ADMISSION_ADD, OP_ADMISSION_REMOVE]), random.integer(1, 2), hash),
        () => writer.network(random.pick(['192.0.2.0/24', '2001:db8::/32']), random.integer(0, 1) === 1),
        () => {
          const [isFirst, isLast] = [random.integer(0, 1) === 1, random.integer(0, 1) === 1];
          const operations = Buffer.concat([Uint8Array.of(OP_ADMISSION_ADD, 1), hash]);
          writer.draft({ draft: random.integer(1, 2), isFirst, isLast, operations });
        },
        () => writer.downloader(anyNumber(random)),
        () => writer.secret(exactBytes(random, 16)),
      ])();
    }
    return writer.take(random.integer(0, 100_000));
  },
  check(input) {
    const [first, second] = [1, 2].map(() => {
      STATE.reset();
      STATE.apply(1n, input);
      return STATE.stateHash;
    });
    assert.equal(first, second);
  },
};
