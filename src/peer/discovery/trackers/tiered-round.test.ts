import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { SYSTEM_CLOCK } from '../../../runtime/clock.ts';
import { SYSTEM_RANDOM } from '../../../runtime/random-source.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import type { AnnounceAnswer } from '../announcement.ts';
import { ContentReport } from '../content-report.ts';
import { AnnouncedTestContent } from '../testing/test-content.ts';
import { PlainTracker } from './plain-tracker.ts';
import { MAX_SILENT, TieredRound } from './tiered-round.ts';
import { parseTrackerUrl } from './tracker-address.ts';
import { TrackerError } from './tracker-error.ts';
import { TrackerTiers } from './tracker-tiers.ts';

const NEVER = new AbortController().signal;
const RETRIES = { waitMs: 1, copies: 1 };
const ANSWER: AnnounceAnswer = {
  intervalSeconds: 1,
  minIntervalSeconds: undefined,
  peers: [],
  seeders: 0,
  leechers: 0,
  warning: undefined,
  externalHost: undefined,
};
const SILENCE_MS = 5;
const silence = () => new Promise<never>(() => {});

const V4 = { family: 4, address: '192.0.2.1' };
const V6 = { family: 6, address: '2001:db8::1' };

function trackerAt(addresses, ask) {
  const report = new ContentReport(new AnnouncedTestContent(1), SYSTEM_RANDOM);
  const access = {
    locate: async () => addresses,
    announce: async (_tracker, [{ family, address }], fields) => ({ answer: await ask(fields, family), address }),
  };
  const owner = { report, access, clock: SYSTEM_CLOCK, areTyped: false, answered: () => {} };
  return new PlainTracker(parseTrackerUrl('udp://tracker.example:1'), owner);
}

/** Returns a round of trackers with these replies, each in its own tier, and the numbers of those asked so far. */
function round(replies: readonly (() => Promise<AnnounceAnswer>)[], isPrivate = false) {
  const asked: number[] = [];
  const tiers = replies.map((reply, i) => {
    const ask = () => {
      asked.push(i);
      return reply();
    };
    return [trackerAt([V4], ask)];
  });
  const options = { clock: SYSTEM_CLOCK, random: () => 0, silenceMs: SILENCE_MS, retries: RETRIES, hurry: RETRIES };
  return { asked, round: new TieredRound(new TrackerTiers(tiers, () => 0), options, isPrivate) };
}

test('asks more and more trackers at the same time while none replies', async () => {
  const place = round([...Array(10).fill(silence), async () => ANSWER, ...Array(30).fill(silence)]);
  assert.deepEqual(await place.round.announce(NEVER), ANSWER);
  assert.deepEqual(
    place.asked,
    Array.from({ length: 27 }, (_, i) => i),
  );
});

test('asks no other tracker of a private content while one is silent', async () => {
  const place = round([() => sleep(10 * SILENCE_MS, ANSWER), async () => ANSWER], true);
  await place.round.announce(NEVER);
  assert.deepEqual(place.asked, [0]);
});

test('stays with the tracker of a private content until it fails, even if an earlier one is back', async () => {
  const isUp = [false, true];
  const reply = (i: number) => async () => {
    if (!isUp[i]) throw new TrackerError('UNREACHABLE', 'it is down');
    return ANSWER;
  };
  const place = round([reply(0), reply(1)], true);
  await place.round.announce(NEVER);
  isUp[0] = true;
  place.round.changed();
  await place.round.announce(NEVER);
  assert.deepEqual(place.asked, [0, 1, 1]);
  isUp[1] = false;
  await place.round.announce(NEVER);
  assert.deepEqual(place.asked, [0, 1, 1, 1, 0]);
});

test('never waits for more than a limited number of silent trackers', async () => {
  const place = round(Array(MAX_SILENT + 10).fill(silence));
  const stop = new AbortController();
  const stopped = assert.rejects(place.round.announce(stop.signal), { code: 'STOPPED' });
  await waitFor('all the questions that are allowed', () => place.asked.length >= MAX_SILENT);
  // Long enough for further questions.
  await sleep(10 * SILENCE_MS);
  stop.abort();
  await stopped;
  assert.equal(place.asked.length, MAX_SILENT);
});

test('asks one tracker after another while they fail without delay, and reports a refusal first', async () => {
  const fails = (code: 'REFUSED' | 'UNREACHABLE') => async () => {
    throw new TrackerError(code, `this is ${code}`);
  };
  const place = round([fails('UNREACHABLE'), fails('REFUSED'), fails('UNREACHABLE')]);
  await assert.rejects(place.round.announce(NEVER), { code: 'NO_TRACKER', message: /none of 3 .*this is REFUSED/ });
  assert.deepEqual(place.asked, [0, 1, 2]);

  const second = round([fails('UNREACHABLE'), async () => ANSWER, async () => ANSWER]);
  await second.round.announce(NEVER);
  assert.deepEqual(second.asked, [0, 1]);
});

test('asks trackers that could not be reached again as soon as something changed, but not one that refused', async () => {
  let isOnline = false;
  const refuses = async () => {
    throw new TrackerError('REFUSED', 'not here');
  };
  const needsNetwork = async () => {
    if (!isOnline) throw new TrackerError('UNREACHABLE', 'there is no network');
    return ANSWER;
  };
  const place = round([refuses, needsNetwork]);
  await assert.rejects(place.round.announce(NEVER), { code: 'NO_TRACKER' });
  isOnline = true;
  await assert.rejects(place.round.announce(NEVER), { code: 'NO_TRACKER' });
  assert.deepEqual(place.asked, [0, 1]);
  place.round.changed();
  assert.deepEqual(await place.round.announce(NEVER), ANSWER);
  assert.deepEqual(place.asked, [0, 1, 1]);
});

test('the farewell waits for one address of a tracker although the other has failed', async () => {
  let isTold = false;
  const tracker = trackerAt([V4, V6], async ({ event }, family) => {
    if (event !== 'stopped') return ANSWER;
    if (family === 6) throw new TrackerError('UNREACHABLE', 'there is no route');
    await sleep(1);
    isTold = true;
    return ANSWER;
  });
  await tracker.announce(RETRIES, NEVER);
  await assert.rejects(tracker.stop(RETRIES, { signal: NEVER, lastCall: NEVER }), { code: 'UNREACHABLE' });
  assert.ok(isTold);
});
