import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type Decision,
  Election,
  LISTEN_MS,
  MOST_AWAITED_COPIES,
  MOST_FAILED_COPIES,
  MOST_IDLE_MS,
  MOST_SEARCH_MS,
  MOST_UNSTATED_BYTES,
  OWN_SPEED_MS,
  SILENCE_MS,
  SLOWEST,
} from './election.ts';
import type { FetchStatus } from './fetch-status.ts';

const SIZE = 100 * SLOWEST;
const STEP_MS = 50;
const HOUR_MS = 3_600_000;
/** All budgets together, against statuses at the slowest speed. */
const LONGEST_WAIT_MS = MOST_IDLE_MS + (1_000 * MOST_AWAITED_COPIES * SIZE) / SLOWEST + 2 * SILENCE_MS;
const COMPLETE = { phase: 'complete', bytes: SIZE, sha1: 'a'.repeat(40) } as const;

/** What the neighbours say at a time. By default a status waits, and has a lower ID than this machine. */
type Others = (ms: number) => Partial<FetchStatus>[];

/** One machine that follows its election. */
class Voter {
  readonly election: Election;
  own: FetchStatus = { id: '5', name: 'own', beat: 0, phase: 'waiting', bytes: 0 };
  nowMs = 0;
  /** Bytes per second from the server. */
  speed = 10 * SLOWEST;
  /** All the time in which it did not fetch. */
  waitedMs = 0;

  constructor(election = new Election(SIZE, 0)) {
    this.election = election;
  }

  step(others: Others): Decision {
    this.nowMs += STEP_MS;
    const usual = { id: '1', name: 'other', beat: this.nowMs, phase: 'waiting', bytes: 0 } as const;
    for (const status of others(this.nowMs)) this.election.receive({ ...usual, ...status }, this.nowMs);
    const decision = this.election.decide(this.own, this.nowMs);
    if (decision.action === 'fetch') {
      this.own = { ...this.own, phase: 'fetching', bytes: this.own.bytes + (this.speed * STEP_MS) / 1_000 };
    } else {
      this.own = { ...this.own, phase: 'waiting' };
      this.waitedMs += STEP_MS;
    }
    return decision;
  }

  /** Returns how long it takes until this decision. */
  until(action: Decision['action'], others: Others): number {
    const startMs = this.nowMs;
    while (this.step(others).action !== action) assert.ok(this.nowMs < HOUR_MS, `it never decides to ${action}`);
    return this.nowMs - startMs;
  }

  /** Returns the actions during this time. */
  during(ms: number, others: Others): string[] {
    return [...new Set(Array.from({ length: ms / STEP_MS }, () => this.step(others).action))];
  }
}

const nobody: Others = () => [];

function fetcher(bytesPerSecond: number, from = 0): Others {
  return (ms) => [{ phase: 'fetching', bytes: from + Math.floor((bytesPerSecond * ms) / 1_000) }];
}

function assertNear(ms: number, expectedMs: number): void {
  assert.ok(Math.abs(ms - expectedMs) <= 4 * STEP_MS, `${ms} ms instead of ${expectedMs}`);
}

describe('the ranking', () => {
  it('has a complete status first, then the most bytes, then one that fetches, then the lowest ID', () => {
    const voter = new Voter();
    voter.step(() => [
      { id: '2' },
      { id: '1' },
      { id: '7', phase: 'fetching' },
      { id: '8', bytes: SIZE },
      { id: '9', ...COMPLETE },
    ]);
    assert.equal(Array.from(voter.election.ranking(voter.nowMs), ({ id }) => id).join(''), '98712');
  });

  it('leaves out machines that copy, and statuses of more bytes than the file can have', () => {
    assert.deepEqual(
      new Voter().during(1_000, () => [{ phase: 'copying' }, { id: '2', bytes: SIZE + 1 }]),
      ['listen'],
    );
    const unknown = new Voter(new Election(undefined, 0));
    assert.equal(unknown.step(() => [{ bytes: 100 * MOST_UNSTATED_BYTES }]).action, 'wait');
  });

  it('drops a status that is only repeated with its old beat', () => {
    assertNear(
      new Voter().until('listen', () => [{ ...COMPLETE, beat: 1 }]),
      SILENCE_MS,
    );
  });
});

describe('among honest machines', () => {
  it('the first one fetches after it has listened', () => {
    assertNear(new Voter().until('fetch', nobody), LISTEN_MS);
    assertNear(
      new Voter().until('fetch', () => [{ id: '9' }]),
      LISTEN_MS,
    );
  });

  it('the others wait for all of the fetch, and then copy', () => {
    const voter = new Voter();
    assert.deepEqual(voter.during(80_000, fetcher(1.2 * SLOWEST)), ['wait']);
    assert.equal(voter.step(() => [COMPLETE]).action, 'copy');
  });

  it('the next one takes over from a fetcher that stops responding', () => {
    const voter = new Voter();
    voter.during(10_000, fetcher(1.2 * SLOWEST));
    assert.ok(voter.until('fetch', nobody) <= SILENCE_MS + LISTEN_MS);
  });

  it('a fetcher stops only for another fetcher with more bytes', () => {
    const voter = new Voter();
    voter.during(3_000, nobody);
    assert.equal(voter.step(() => [{ id: '2', bytes: SIZE / 2 }, ...fetcher(1)(0)]).action, 'fetch');
    assert.equal(voter.step(fetcher(SLOWEST, SIZE / 2)).action, 'wait');
  });

  it('a fetcher changes to a holder, unless it is nearly done', () => {
    for (const [share, action] of [
      [0.7, 'copy'],
      [0.8, 'fetch'],
    ] as const) {
      const voter = new Voter();
      voter.own = { ...voter.own, phase: 'fetching', bytes: share * SIZE };
      assert.equal(voter.step(() => [COMPLETE]).action, action);
    }
  });

  it('a machine that proves no faster than a slow fetcher returns to waiting', () => {
    const voter = new Voter();
    voter.speed = SLOWEST / 10;
    const slow = fetcher(SLOWEST / 10);
    assertNear(voter.until('fetch', slow), SILENCE_MS + LISTEN_MS);
    assertNear(voter.until('wait', slow), SILENCE_MS);
    assert.deepEqual(voter.during(OWN_SPEED_MS - 1_000, slow), ['wait']);
  });

  it('a machine that proves faster keeps fetching', () => {
    const voter = new Voter();
    voter.speed = SLOWEST;
    const slow = fetcher(SLOWEST / 10, SIZE / 2);
    voter.until('fetch', slow);
    assert.deepEqual(voter.during(60_000, slow), ['fetch']);
  });
});

describe('a false status', () => {
  const round = (ms: number, everyMs: number) => Math.floor(ms / everyMs);
  /** Leads for a moment, just before this machine has listened for long enough. */
  const flicker = (statuses: Others): Others => {
    const everyMs = LISTEN_MS - 100;
    return (ms) => {
      const id = `0${round(ms, everyMs)}`;
      return [{ id, ...(ms % everyMs < 2 * STEP_MS ? statuses(ms % everyMs)[0] : { phase: 'copying' }) }];
    };
  };
  const ONCE_MS = SILENCE_MS + LISTEN_MS + 4 * STEP_MS;
  const IDLE_MS = MOST_IDLE_MS + ONCE_MS;
  const LIES: Record<string, [Others, mostMs: number]> = {
    'is first, and never begins': [() => [{}], ONCE_MS],
    'fetches, and never advances': [fetcher(0, SIZE - 1), ONCE_MS],
    creeps: [fetcher(1_000, SIZE / 2), ONCE_MS],
    'advances beyond the end': [fetcher(20 * SLOWEST), 5_000 + ONCE_MS],
    'advances, and begins again': [(ms) => fetcher(1.1 * SLOWEST, SIZE / 2)(ms % 40_000), LONGEST_WAIT_MS],
    'changes its ID': [(ms) => [{ id: `0${round(ms, 3_000)}`, phase: 'fetching', bytes: SIZE }], IDLE_MS],
    'changes its phase': [(ms) => [{ phase: round(ms, 3_000) % 2 ? 'waiting' : 'fetching', bytes: SIZE }], IDLE_MS],
    'advances under ever new IDs': [
      (ms) => [{ ...fetcher(1.1 * SLOWEST, 0.9 * SIZE)(ms % 5_000)[0], id: `0${round(ms, 5_000)}` }],
      LONGEST_WAIT_MS,
    ],
    flickers: [flicker(() => [{ bytes: SIZE }]), IDLE_MS],
    'flickers, and advances': [flicker(fetcher(12 * SLOWEST, 0.99 * SIZE - SLOWEST)), LONGEST_WAIT_MS],
  };
  for (const [lie, [others, mostMs]] of Object.entries(LIES)) {
    it(`that ${lie} costs at most ${Math.ceil(mostMs / 1_000)} s`, () => {
      const voter = new Voter();
      while (voter.own.bytes < SIZE && voter.nowMs < HOUR_MS) voter.step(others);
      assert.ok(voter.waitedMs <= mostMs, `it has waited ${voter.waitedMs} ms`);
    });
  }

  it('cannot interrupt a fetch without end, which would begin again at a server without ranges', () => {
    const voter = new Voter();
    const others = flicker(fetcher(12 * SLOWEST, 0.9 * SIZE));
    let interruptions = 0;
    while (voter.own.bytes < SIZE && voter.nowMs < HOUR_MS) {
      const wasFetching = voter.own.phase === 'fetching';
      if (voter.step(others).action === 'fetch' || !wasFetching) continue;
      voter.own = { ...voter.own, bytes: 0 };
      interruptions++;
    }
    assert.ok(voter.own.bytes >= SIZE);
    assert.ok(interruptions <= LONGEST_WAIT_MS / SILENCE_MS, `${interruptions} interruptions`);
  });

  it('that creeps does not hold a machine permanently whose server once stood still', () => {
    const voter = new Voter();
    voter.speed = 0;
    const creeping = fetcher(20, SIZE / 2);
    voter.until('fetch', creeping);
    voter.until('wait', creeping);
    voter.speed = SLOWEST;
    assertNear(voter.until('fetch', creeping), OWN_SPEED_MS + LISTEN_MS);
    assert.deepEqual(voter.during(60_000, creeping), ['fetch']);
  });

  it('to have the file is given up after a stalled copy, and an honest holder still counts', () => {
    const voter = new Voter();
    const honest = { ...COMPLETE, id: '2', sha1: 'b'.repeat(40) };
    const leader = () => {
      const decision = voter.step(() => [COMPLETE, honest]);
      return decision.action === 'copy' ? decision.leader.id : undefined;
    };
    assert.equal(leader(), '1');
    voter.election.copyStalled(COMPLETE.sha1, voter.nowMs);
    assert.equal(leader(), '2');
  });

  it('to have the file under ever new IDs costs three copies', () => {
    const voter = new Voter();
    const others: Others = (ms) => [{ ...COMPLETE, id: `0${ms}` }];
    for (let copy = 0; copy < MOST_FAILED_COPIES; copy++) {
      assert.equal(voter.step(others).action, 'copy');
      voter.election.copyStalled(COMPLETE.sha1, voter.nowMs);
    }
    assert.deepEqual(voter.during(5_000, others), ['fetch']);
  });

  it('that has delivered another file leaves only the server', () => {
    const voter = new Voter();
    voter.election.copyWasWrong();
    assert.deepEqual(
      voter.during(5_000, (ms) => [{ ...COMPLETE, id: '2' }, ...fetcher(SLOWEST, SIZE / 2)(ms)]),
      ['fetch'],
    );
  });
});

describe('before the server is asked', () => {
  const refused = (voter: Voter, others: Others) => {
    voter.own = { ...voter.own, phase: 'refused' };
    return voter.step(others).action;
  };

  it('a tracker that is about to answer delays the fetch, for a limited time', () => {
    for (const searchMs of [2_000, HOUR_MS]) {
      const { election, own } = new Voter();
      let nowMs = 0;
      while (election.decide(own, nowMs, nowMs < searchMs).action !== 'fetch') nowMs += STEP_MS;
      assertNear(nowMs, Math.min(searchMs, MOST_SEARCH_MS) + LISTEN_MS);
    }
  });

  it('the length that the server states later limits the wait for a liar', () => {
    const voter = new Voter(new Election(undefined, 0));
    assert.deepEqual(voter.during(2 * LONGEST_WAIT_MS, fetcher(2 * SLOWEST)), ['wait']);
    voter.election.expect(SIZE);
    assertNear(voter.until('fetch', fetcher(2 * SLOWEST)), LISTEN_MS);
  });

  it('a machine that the server refuses waits for any other one, however slow, and else gives up', () => {
    assert.equal(refused(new Voter(), nobody), 'give up');
    assert.equal(
      refused(new Voter(), () => [{ phase: 'refused' }]),
      'give up',
    );
    assert.equal(
      refused(new Voter(), () => [{ id: '9' }]),
      'wait',
    );
    assert.equal(
      refused(new Voter(), () => [COMPLETE]),
      'copy',
    );
    const voter = new Voter();
    while (voter.nowMs < 3 * SILENCE_MS) assert.equal(refused(voter, fetcher(SLOWEST / 10)), 'wait');
  });

  it('after two refusals, the others no longer wait for their turn', () => {
    const first = [{ id: '1', phase: 'refused' }, { id: '3' }];
    assert.equal(new Voter().step(() => first).action, 'wait');
    assert.equal(new Voter().step(() => [...first, { id: '2', phase: 'refused' }]).action, 'fetch');
  });

  it('a fetcher that is nearly done changes to a holder once its server stands still', () => {
    const voter = new Voter(new Election(undefined, 0));
    voter.own = { ...voter.own, phase: 'fetching', bytes: 0.9 * SIZE };
    voter.speed = 0;
    assertNear(
      voter.until('copy', () => [COMPLETE]),
      SILENCE_MS,
    );
  });
});
