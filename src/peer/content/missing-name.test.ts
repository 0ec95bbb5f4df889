import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Directory } from '../discovery/directory.ts';
import { ALONE_MS } from '../discovery/local/roster.ts';
import { sha1Of, TestNetwork } from '../discovery/local/testing/test-network.ts';
import type { PeerInfoRequester } from '../discovery/peer-info-requester.ts';
import { TrackerError } from '../discovery/trackers/tracker-error.ts';
import { withGuesses } from './missing-name.ts';

const NO_TRACKER_MS = 5_000;

/** @param nearby what another machine shares; undefined if there is none @param listed the same for the cluster */
async function answerTo(t: TestContext, typed: string, nearby?: string[], listed?: string[]) {
  const network = new TestNetwork(t);
  const other = nearby && network.machine();
  const asker = network.machine();
  for (const name of nearby ?? []) other!.add(name);
  await network.pass(ALONE_MS);
  const having = (part: string) =>
    listed!.filter((name) => name.includes(part)).map((name) => ({ name, sha1: sha1Of(name), seeders: 1 }));
  const silence = () =>
    new Promise((_, reject) =>
      network.scope.after(NO_TRACKER_MS, () => reject(new TrackerError('NO_TRACKER', 'no tracker'))),
    );
  const cluster = {
    tracker: listed && { host: '192.0.2.99', port: 6_969 },
    answersNow: async () => listed !== undefined,
    named: async (name: string) => (listed ? having(name).filter((each) => each.name === name) : await silence()),
    search: async ({ search, stale }) => {
      assert.ok(stale, 'a mistyped name must not make a large tracker write its tables');
      return { contents: having(search), next: null, total: null };
    },
    countAll: async () => [],
  } as unknown as PeerInfoRequester;
  const directory = new Directory(cluster, asker.neighbours, () => {}, network.scope);
  t.after(() => directory.close());
  const said: { text: string; ms: number }[] = [];
  const say = (text: string) => void said.push({ text, ms: network.clock.now() - ALONE_MS });
  const found = withGuesses({ directory, cluster, network: asker.network }, say).find(typed);
  await network.until(
    found.then(
      ({ name }) => say(`found ${name}`),
      ({ code, message }) => say(`${code}: ${message}`),
    ),
  );
  assert.ok(said[0].ms <= 2_000, `the first answer took ${said[0].ms} ms`);
  return said.map(({ text }) => text);
}

test('a mistyped name of this network gets the nearest one, without waiting for a tracker', async (t) => {
  assert.deepEqual(await answerTo(t, 'Lesson', ['film', 'lesson']), [
    'NO_TRACKER: nothing shared is named "Lesson"; did you mean "lesson"?',
  ]);
});

test("so does a mistyped name of the cluster's list", async (t) => {
  assert.deepEqual(await answerTo(t, 'elsson', undefined, ['film', 'lesson']), [
    'NO_SUCH_CONTENT: nothing shared is named "elsson"; did you mean "lesson"?',
  ]);
});

test('the beginning of names gets a few of them, and takes none', async (t) => {
  assert.deepEqual(
    await answerTo(t, 'holiday', ['holiday photos'], ['holiday films', 'holiday maps', 'holiday songs']),
    [
      'NO_SUCH_CONTENT: nothing shared is named "holiday"; did you mean "holiday photos" or "holiday films" or "holiday maps"?',
    ],
  );
});

test('a name that exists is found, although a similar one does too', async (t) => {
  assert.deepEqual(await answerTo(t, 'Lesson', ['lesson'], ['Lesson']), ['found Lesson']);
});

test('nobody is asked for a list while a search that has an answer waits for a slow peer', async (t) => {
  const network = new TestNetwork(t);
  const copy = network.machine();
  const slow = network.machine();
  const asker = network.machine();
  copy.add('lesson', { sharedAt: undefined });
  await network.pass(ALONE_MS);
  network.holds = (from) => (from === slow.host ? 1_200 : 0);
  await network.pass(ALONE_MS);
  const lists: string[] = [];
  copy.mdns.on('list', ({ host }) => void lists.push(host));
  const cluster = { answersNow: async () => false, named: () => new Promise(() => {}) } as unknown as PeerInfoRequester;
  const directory = new Directory(cluster, asker.neighbours, () => {}, network.scope);
  t.after(() => directory.close());
  await network.until(withGuesses({ directory, cluster, network: asker.network }).find('lesson'));
  assert.ok(network.clock.now() - 2 * ALONE_MS > 1_200);
  assert.ok(!lists.includes(asker.host));
});

test('the next of a series is looked for to the end', async (t) => {
  assert.match((await answerTo(t, 'week-2', ['week-1'])).join('\n'), /still looking\n.*did you mean "week-1"\?$/);
});

test('firewalls are not mentioned if a machine answers', async (t) => {
  assert.match((await answerTo(t, 'lesson', ['film'])).at(-1)!, /^(?!.*firewall).*swarmkeeper contents/);
});

test('they are if none does', async (t) => {
  assert.match((await answerTo(t, 'lesson')).at(-1)!, /none answers.*firewall/);
});
