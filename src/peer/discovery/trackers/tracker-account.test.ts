import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { SYSTEM_RANDOM } from '../../../runtime/random-source.ts';
import type { AnnounceAnswer, AnnounceFields } from '../announcement.ts';
import { ContentReport } from '../content-report.ts';
import { AnnouncedTestContent, COMPLETE } from '../testing/test-content.ts';
import { TrackerAccount } from './tracker-account.ts';
import { TrackerError } from './tracker-error.ts';

const RETRIES = { waitMs: 1, copies: 1 };
const NEVER = new AbortController().signal;
const IN_NO_HURRY = { signal: NEVER, lastCall: NEVER };
const ANSWER: AnnounceAnswer = {
  intervalSeconds: 1,
  minIntervalSeconds: undefined,
  peers: [],
  seeders: 0,
  leechers: 0,
  warning: undefined,
  externalHost: undefined,
};

type Outcome = 'answered' | 'lost on the way' | 'answer lost';

/** Returns a tracker that loses requests or replies as told, and its account. */
function place(outcomes: () => Outcome, content = new AnnouncedTestContent(1)) {
  const heard: AnnounceFields[] = [];
  const acknowledged: AnnounceFields[] = [];
  const account = new TrackerAccount(new ContentReport(content, SYSTEM_RANDOM), async (fields) => {
    const outcome = outcomes();
    if (outcome !== 'lost on the way') heard.push(fields);
    if (outcome !== 'answered') throw new TrackerError('NO_ANSWER', outcome);
    acknowledged.push(fields);
    return ANSWER;
  });
  return { account, content, heard, acknowledged };
}

test('repeats started until it is acknowledged, then sends regular announces, completed once, and finally stopped', async () => {
  const { account, content, acknowledged } = place(() => 'answered');
  const announce = () => account.announce(RETRIES, NEVER);
  await announce();
  await announce();
  content.current = COMPLETE;
  await announce();
  await announce();
  await account.stop(RETRIES, IN_NO_HURRY);
  await account.stop(RETRIES, IN_NO_HURRY);
  const said = acknowledged.map(({ event, left, numWant }) => [event, left, numWant]);
  assert.deepEqual(said, [
    ['started', 1000, undefined],
    [undefined, 1000, undefined],
    ['completed', 0, undefined],
    [undefined, 0, undefined],
    ['stopped', 0, 0],
  ]);
  assert.equal(new Set(acknowledged.map(({ key }) => key)).size, 1);
});

test('sends no completed if the content was complete from the start', async () => {
  const { account, acknowledged } = place(() => 'answered', new AnnouncedTestContent(1, { current: COMPLETE }));
  await account.announce(RETRIES, NEVER);
  await account.announce(RETRIES, NEVER);
  assert.deepEqual(
    acknowledged.map(({ event }) => event),
    ['started', undefined],
  );
});

test('says started again when the size becomes known, unless the download is complete by then', async () => {
  const unknown = { uploaded: 0, downloaded: 0, left: undefined };
  for (const [left, expected] of [
    [5, ['started', undefined, 'started', undefined]],
    [0, ['started', undefined, 'completed', undefined]],
  ] as const) {
    const { account, content, acknowledged } = place(
      () => 'answered',
      new AnnouncedTestContent(1, { current: unknown }),
    );
    for (const current of [unknown, unknown, { ...unknown, left }, { ...unknown, left }]) {
      content.current = current;
      await account.announce(RETRIES, NEVER);
    }
    assert.deepEqual(
      acknowledged.map(({ event }) => event),
      expected,
    );
  }
});

test('sends stopped only to a tracker that may know of us', async () => {
  const deaf = place(() => 'lost on the way');
  await assert.rejects(deaf.account.announce(RETRIES, NEVER));
  await deaf.account.stop(RETRIES, IN_NO_HURRY);

  const heard: (string | undefined)[] = [];
  const account = new TrackerAccount(
    new ContentReport(new AnnouncedTestContent(1), SYSTEM_RANDOM),
    async ({ event }) => {
      heard.push(event);
      if (event === 'started') throw new TrackerError('STOPPED', 'called off');
      return ANSWER;
    },
  );
  await assert.rejects(account.announce(RETRIES, NEVER));
  await account.stop(RETRIES, IN_NO_HURRY);
  assert.deepEqual(heard, ['started', 'stopped']);
});

test('sends stopped although the tracker does not acknowledge completed', async () => {
  for (const completed of ['is slow', 'is refused']) {
    const content = new AnnouncedTestContent(1);
    const heard: (string | undefined)[] = [];
    const lastCall = new AbortController();
    const account = new TrackerAccount(
      new ContentReport(content, SYSTEM_RANDOM),
      async ({ event }, _retries, signal) => {
        heard.push(event);
        if (event !== 'completed') return ANSWER;
        if (completed === 'is refused') throw new TrackerError('REFUSED', 'no');
        lastCall.abort();
        assert.ok(signal.aborted);
        throw new TrackerError('STOPPED', 'called off');
      },
    );
    await account.announce(RETRIES, NEVER);
    content.current = COMPLETE;
    await account.stop(RETRIES, { signal: NEVER, lastCall: lastCall.signal });
    assert.deepEqual(heard, ['started', 'completed', 'stopped'], completed);
  }
});

test('delivers each event in order and counts one download, whatever is lost', async () => {
  const outcome = fc.constantFrom<Outcome>('answered', 'lost on the way', 'answer lost');
  await fc.assert(
    fc.asyncProperty(fc.array(outcome, { maxLength: 12 }), fc.nat({ max: 12 }), async (outcomes, completeAt) => {
      let at = 0;
      const { account, content, heard, acknowledged } = place(() => outcomes[at++] ?? 'answered');
      for (let i = 0; i < 12; i++) {
        if (i === completeAt) content.current = COMPLETE;
        await account.announce(RETRIES, NEVER).catch(() => {});
      }
      content.current = COMPLETE;
      await account.stop(RETRIES, IN_NO_HURRY);
      const events = acknowledged.flatMap(({ event }) => event ?? []);
      assert.equal(events.filter((event) => event === 'completed').length, 1);
      assert.equal(events.at(-1), 'stopped');
      // Trackers count a `completed` from a peer that was not a seeder before. No other announce may make it a seeder.
      const becameSeeder = heard.find(({ left }) => left === 0);
      assert.equal(becameSeeder?.event, 'completed');
      const first = heard[0].event;
      assert.ok(first === 'started' || first === 'completed', `${first}`);
    }),
  );
});
