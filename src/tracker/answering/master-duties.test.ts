import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { MemoryLog } from '../../../test/harness/memory-log.ts';
import { NotMasterError } from '../../cluster/replicated-log.ts';
import { newCounters } from '../base/counters.ts';
import { BATCH_HEADER_BYTES, BatchWriter, OP_ANNOUNCE, OP_SECRET, OP_STOP } from '../base/log/operations.ts';
import { ClusterClock } from '../state/cluster-clock.ts';
import { TrackerState } from '../state/tracker-state.ts';
import { Expiry } from './expiry.ts';
import { Lifetimes } from './lifetimes.ts';
import { LogGroups } from './log-group.ts';
import { MasterDuties } from './master-duties.ts';
import { NO_SHORTAGES, TableRoom } from './table-room.ts';

const INTERVAL_SECONDS = 10;
const SECRET_OPERATION_BYTES = 17;

function setUp() {
  const time = { ms: 0 };
  const log = new MemoryLog('one');
  const state = new TrackerState(new ClusterClock(() => time.ms));
  const common = { log, state, groups: new LogGroups(log, state.clock), intervalSeconds: INTERVAL_SECONDS };
  const room = new TableRoom(state, NO_SHORTAGES);
  const expiry = new Expiry({ ...common, counters: newCounters(), lifetimes: new Lifetimes(common), room });
  return { time, log, state, duties: new MasterDuties(log, state, expiry) };
}

/** Applies all proposed batches to the state. */
function applyAll(log: MemoryLog, state: TrackerState): void {
  for (const [at, batch] of log.proposed.entries()) state.apply(BigInt(at + 1), batch);
}

const secrets = (log: MemoryLog) => log.proposed.filter((batch) => batch[BATCH_HEADER_BYTES] === OP_SECRET);

describe('the duties of a master', () => {
  test('are not performed by a slave', () => {
    const { log, duties } = setUp();
    duties.giveSecret();
    duties.turn();
    log.setMaster('two');
    duties.giveSecret();
    duties.turn();
    assert.deepEqual(log.proposed, []);
  });

  test('begin with creating the secret if the cluster has none', () => {
    const { log, state, duties } = setUp();
    log.setMaster('one');
    duties.giveSecret();
    assert.equal(log.proposed.length, 1);
    assert.equal(log.proposed[0].length, BATCH_HEADER_BYTES + SECRET_OPERATION_BYTES);
    assert.equal(log.proposed[0][BATCH_HEADER_BYTES], OP_SECRET);
    applyAll(log, state);
    assert.notEqual(state.connectionIds, undefined);
  });

  test('propose one secret at a time, and none if the cluster already has one', async () => {
    const { log, state, duties } = setUp();
    log.setMaster('one');
    for (let turn = 0; turn < 3; turn++) duties.turn();
    assert.equal(secrets(log).length, 1);
    applyAll(log, state);
    await nextTurn();
    duties.turn();
    assert.equal(secrets(log).length, 1);
  });

  test('propose another secret if the first was not logged', async () => {
    const { log, duties } = setUp();
    log.setMaster('one');
    log.decide = () => Promise.reject(new NotMasterError(undefined));
    duties.turn();
    await nextTurn();
    duties.turn();
    assert.equal(secrets(log).length, 2);
    assert.notDeepEqual(secrets(log)[0], secrets(log)[1]);
  });

  test('end with the lease', () => {
    const { log, duties } = setUp();
    log.setMaster('one');
    log.setMayAnswer(false);
    duties.turn();
    assert.deepEqual(log.proposed, []);
  });

  test('expire a peer after two intervals of silence, and not before', async () => {
    const { time, log, state, duties } = setUp();
    state.setSecret(new Uint8Array(16));
    const announce = new BatchWriter(4096);
    announce.peer(OP_ANNOUNCE, 0, new Uint8Array(20).fill(1), 0, Uint8Array.of(127, 0, 0, 1, 0, 80), 0, 1);
    state.apply(1n, announce.take(0));
    log.setMaster('one');
    const turnOften = async () => {
      // All swarms are visited in a quarter of an interval.
      for (let turn = 0; turn < INTERVAL_SECONDS; turn++) duties.turn();
      await nextTurn();
    };
    await turnOften();
    // The takeover.
    state.apply(2n, log.proposed.pop()!);
    time.ms = 2 * INTERVAL_SECONDS * 1_000;
    await turnOften();
    assert.deepEqual(log.proposed, []);
    assert.equal(state.table.peers, 1);
    time.ms += 2_000;
    await turnOften();
    assert.equal(log.proposed[0]?.[BATCH_HEADER_BYTES], OP_STOP);
    state.apply(3n, log.proposed[0]);
    assert.equal(state.table.peers, 0);
  });
});
