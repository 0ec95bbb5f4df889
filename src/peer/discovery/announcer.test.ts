import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Alarms } from '../../runtime/alarms.ts';
import { SYSTEM_RANDOM } from '../../runtime/random-source.ts';
import { Scope } from '../../runtime/scope.ts';
import { TestClock } from '../../runtime/testing/test-clock.ts';
import type { AnnounceAnswer } from './announcement.ts';
import { Announcer, type AnnouncerOptions, FIRST_RETRY_MS, LONGEST_RETRY_MS, retryMs } from './announcer.ts';
import { TrackerError } from './trackers/tracker-error.ts';

const PEER = { host: '192.0.2.1', port: 1 };

const clock = new TestClock();

/** @param random the result of every draw */
function defaults(random = 0): AnnouncerOptions {
  const scope = Scope.root({ clock, random: { ...SYSTEM_RANDOM, next: () => random } });
  return { scope, alarms: new Alarms(scope), gapMs: 0, isIncomplete: () => true };
}

/** Moves the clock until the condition holds, by a second at most. */
async function waitFor(what: string, condition: () => boolean): Promise<void> {
  await clock.advance(0);
  for (let ms = 0; ms < 1_000 && !condition(); ms++) await clock.advance(1);
  assert.ok(condition(), `gave up waiting for ${what}`);
}

/** Returns an announcer whose rounds give the results of `answer`. */
function announcer(answer: () => Partial<AnnounceAnswer> | TrackerError, options: Partial<AnnouncerOptions> = {}) {
  const rounds: number[] = [];
  let stops = 0;
  const running = new Announcer(
    {
      announce: async (signal) => {
        rounds.push(clock.now());
        const next = answer();
        if (signal.aborted) throw new TrackerError('STOPPED', 'called off');
        if (next instanceof TrackerError) throw next;
        return {
          intervalSeconds: 1_800,
          minIntervalSeconds: undefined,
          peers: [PEER],
          seeders: 3,
          leechers: 4,
          warning: undefined,
          externalHost: undefined,
          ...next,
        };
      },
      reports: () => [],
      stop: async () => {
        stops++;
      },
    },
    { ...defaults(), ...options },
  );
  return { running, rounds, stops: () => stops, [Symbol.asyncDispose]: () => running.stop().then(() => {}) };
}

const waits = ({ running }: ReturnType<typeof announcer>) =>
  waitFor('the answer', () => running.status.state === 'waiting');

test('sends the next announce up to a tenth of the interval late, never early', async () => {
  for (const random of [0, 0.5, 0.999]) {
    await using a = announcer(() => ({}), defaults(random));
    await waits(a);
    const { nextInMs, seeders, leechers, failure } = a.running.status;
    const due = 1_800_000 * (1 + 0.1 * random);
    assert.equal(nextInMs, due);
    assert.deepEqual([seeders, leechers, failure], [3, 4, undefined]);
  }
});

test('replaces an interval of zero with half an hour and limits intervals to a day', async () => {
  for (const [intervalSeconds, dueMs] of [
    [0, 1_800_000],
    [2 ** 32 - 1, 86_400_000],
  ]) {
    await using a = announcer(() => ({ intervalSeconds }));
    await waits(a);
    const { nextInMs } = a.running.status;
    assert.equal(nextInMs, dueMs);
  }
});

test('repeats announces at the interval', async () => {
  await using a = announcer(() => ({ intervalSeconds: 0.02 }));
  await waitFor('five rounds', () => a.rounds.length >= 5);
  for (let i = 1; i < 5; i++) assert.equal(a.rounds[i] - a.rounds[i - 1], 20);
});

test('reports a change immediately, even one during an announce', async () => {
  let changeNow = false;
  await using a = announcer(() => {
    if (changeNow) a.running.changed();
    changeNow = false;
    return {};
  });
  await waits(a);
  changeNow = true;
  a.running.changed();
  await waitFor('two more rounds', () => a.rounds.length === 3);
});

test('asks for more peers no sooner than the tracker allows', async () => {
  await using a = announcer(() => ({ minIntervalSeconds: 900 }));
  await waits(a);
  a.running.morePeers();
  const { nextInMs } = a.running.status;
  assert.equal(nextInMs, 900_000);

  await using b = announcer(() => ({}), { gapMs: 10 });
  await waits(b);
  b.running.morePeers();
  await waitFor('another round', () => b.rounds.length === 2);
});

test('asks for the leechers that a seeder does not know, but less and less often while their number stays the same', async () => {
  await using a = announcer(() => ({ leechers: 2 }), { gapMs: 10, isIncomplete: () => false });
  await waits(a);
  a.running.meetLeechers(2);
  assert.ok(a.running.status.nextInMs > 1_000_000);
  const meet = Scope.root({ clock }).every(1, () => a.running.meetLeechers(1));
  try {
    await waitFor('five rounds', () => a.rounds.length >= 5);
    for (const [i, gapMs] of [10, 20, 40, 80].entries()) {
      assert.equal(a.rounds[i + 1] - a.rounds[i], gapMs);
    }
    // The next one would follow after 160 ms, but a new leecher is asked for immediately.
    await waits(a);
    const before = a.rounds.length;
    a.running.counted({ seeders: 3, leechers: 3 });
    a.running.meetLeechers(1);
    assert.ok(a.running.status.nextInMs <= 10);
    await waitFor('another round', () => a.rounds.length > before);
  } finally {
    meet.cancel();
  }
});

test('a seeder returns to the interval of a tracker whose number of leechers changes with every reply', async () => {
  const gapMs = 100_000;
  let leechers = 10;
  await using a = announcer(() => ({ leechers: leechers++ }), { gapMs, isIncomplete: () => false });
  for (let replies = 1; replies <= 5; replies++) {
    await waitFor('the next reply', () => a.rounds.length === replies && a.running.status.state === 'waiting');
    a.running.meetLeechers(1);
    if (replies < 5) a.running.changed();
  }
  assert.ok(a.running.status.nextInMs > 8 * gapMs, `${a.running.status.nextInMs}`);
});

test('announces immediately if the tracker has forgotten the peer', async () => {
  await using a = announcer(() => ({}), { isIncomplete: () => false });
  await waits(a);
  a.running.counted({ seeders: 1, leechers: 0 });
  assert.equal(a.rounds.length, 1);
  a.running.counted({ seeders: 0, leechers: 7 });
  await waitFor('another round', () => a.rounds.length === 2);
});

test('asks sooner but less and less often while incomplete and without peers', async () => {
  let incomplete = true;
  const lonely = { lonelyMs: 5, longestLonelyMs: 40, isIncomplete: () => incomplete };
  await using a = announcer(() => ({ peers: [] }), lonely);
  await waitFor('six rounds', () => a.rounds.length >= 6);
  for (const [i, gapMs] of [5, 10, 20, 40, 40].entries()) {
    assert.equal(a.rounds[i + 1] - a.rounds[i], gapMs);
  }
  incomplete = false;
  await waitFor('a long pause', () => a.running.status.nextInMs > 1_000_000);
});

test('waits longer after each failure, or as long as the tracker says', async () => {
  assert.deepEqual([0, 1, 2, 100].map(retryMs), [
    FIRST_RETRY_MS,
    2 * FIRST_RETRY_MS,
    4 * FIRST_RETRY_MS,
    LONGEST_RETRY_MS,
  ]);
  const failures: TrackerError[] = [];
  await using a = announcer(() => new TrackerError('NO_ANSWER', 'silent'), {
    events: { failed: (error) => failures.push(error) },
  });
  await waits(a);
  const { nextInMs, failure } = a.running.status;
  assert.ok(nextInMs <= FIRST_RETRY_MS && nextInMs > 0);
  assert.deepEqual([failure?.code, failures.length], ['NO_ANSWER', 1]);
  a.running.morePeers();
  assert.ok(a.running.status.nextInMs > 0);

  let refused = true;
  await using b = announcer(() => {
    const error = new TrackerError('REFUSED', 'busy', { retryAfterMs: 20 });
    return refused ? error : {};
  });
  await waitFor('three rounds', () => b.rounds.length >= 3);
  refused = false;
  await waitFor('no failure', () => b.running.status.failure === undefined && b.running.status.seeders === 3);

  await using never = announcer(() => new TrackerError('REFUSED', 'gone', { retryAfterMs: Number.POSITIVE_INFINITY }));
  await waits(never);
  assert.equal(never.running.status.nextInMs, Number.POSITIVE_INFINITY);
});

test('sends stopped once and cancels the announce in flight', async () => {
  const a = announcer(() => ({}));
  assert.deepEqual(await Promise.all([a.running.stop(), a.running.stop()]), [true, true]);
  assert.equal(a.stops(), 1);
  assert.equal(a.running.status.state, 'stopped');
  a.running.changed();
  a.running.morePeers();
  assert.equal(a.rounds.length, 1);
});

test('stops in time, whatever trackers do, and returns whether they know', async () => {
  const stuck = new Announcer(
    {
      announce: (signal) =>
        new Promise((_, reject) => {
          signal.addEventListener('abort', () => reject(signal.reason));
        }),
      stop: ({ signal }) =>
        new Promise((_, reject) => {
          signal.addEventListener('abort', () => reject(new TrackerError('STOPPED', 'no time is left')));
        }),
    },
    defaults(),
  );
  const stopped = stuck.stop(20);
  await clock.advance(20);
  assert.equal(await stopped, false);
});
