import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EXPIRY_TURN_MS } from '../../answering/expiry.ts';
import { MANY_PEERS } from '../../base/sizes.ts';
import { MemoryWatch } from './memory-watch.ts';

const MIB = 1 << 20;

/** An instance with a limit of 100 MiB. */
function watching() {
  const table = { swarms: { size: 0 }, peers: 0, peers4: { peers: 0 }, peers6: { peers: 0 } };
  const log = {
    reported: '',
    tell: undefined,
    reportMemory: (level) => (log.reported = level),
    on: (_, listener) => (log.tell = listener),
  };
  let usedMib = 0;
  const watch = new MemoryWatch({ log, table, limitBytes: 100 * MIB, usedBytes: () => usedMib * MIB });
  const levelAt = (mib: number, peers = table.peers + 1) => {
    usedMib = mib;
    table.peers = peers;
    table.peers4.peers = peers;
    watch.turn();
    assert.equal(log.reported, watch.level);
    return watch.level;
  };
  return { watch, log, levelAt };
}

test('the memory is low before it is full, and neither level flickers', () => {
  const { levelAt } = watching();
  levelAt(0, 1_000_000);
  const levels = [69, 71, 79, 81, 78, 76, 68, 66].map((mib, i) => levelAt(mib, 1_200_000 + i * 200_000));
  assert.deepEqual(levels, ['enough', 'low', 'low', 'full', 'full', 'low', 'low', 'enough']);
});

test('the room of peers that have left counts as free, unless the limit is very near', () => {
  const { levelAt } = watching();
  assert.equal(levelAt(81, 2_000_000), 'full');
  assert.equal(levelAt(81, 500_000), 'enough');
  assert.equal(levelAt(91), 'full');
});

test('memory that is borrowed for a moment makes no peer wait, unless it stays or the limit is very near', () => {
  const { levelAt } = watching();
  levelAt(79, 1_000_000);
  const levelAfter = (minutes: number, mib: number) =>
    Array.from({ length: (minutes * 60_000) / EXPIRY_TURN_MS }, () => levelAt(mib)).at(-1);
  assert.equal(levelAfter(1, 89), 'low');
  assert.equal(levelAfter(1, 79), 'low');
  assert.equal(levelAfter(3, 85), 'full');
  assert.equal(levelAt(75), 'low');
  assert.equal(levelAt(90), 'full');
});

test('a small tracker only warns', () => {
  assert.equal(watching().levelAt(95, MANY_PEERS), 'low');
});

test('the member with the least memory decides', () => {
  const { watch, log } = watching();
  const levelWith = (...problems: string[]) => {
    log.tell({ self: 'a', members: [{ id: 'a' }, { id: 'b', problems }, { id: 'c', problems: [] }] });
    return watch.level;
  };
  assert.deepEqual(
    [levelWith('memory-low'), levelWith('memory-low', 'memory-full'), levelWith()],
    ['low', 'full', 'enough'],
  );
});
