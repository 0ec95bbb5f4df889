import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import * as fc from 'fast-check';
import { testVersion } from '../base/versions/testing/test-versions.ts';
import { encodeVersion } from '../base/versions/version.ts';
import type { ContentsQuery, ListedContent } from './cluster/cluster-api.ts';
import { COLLECT_MS, Directory } from './directory.ts';
import { ALONE_MS } from './local/roster.ts';
import { sha1Of, TestNetwork } from './local/testing/test-network.ts';
import { mergedPage } from './merged-list.ts';
import type { PeerInfoRequester } from './peer-info-requester.ts';
import { TrackerError } from './trackers/tracker-error.ts';

const listed = (name: string, seed = name, seeders = 1): ListedContent => {
  return { sha1: sha1Of(seed), name, size: 1_000, seeders, leechers: 0, completed: 0, sharedAt: 1 };
};

/** @param list of the cluster; undefined if there is none */
async function open(t: TestContext, list?: readonly ListedContent[]) {
  const network = new TestNetwork(t);
  const one = network.machine();
  const two = network.machine();
  const asker = network.machine();
  await network.pass(ALONE_MS);
  const silence = () =>
    new Promise((_, reject) =>
      network.scope.after(5_000, () => reject(new TrackerError('NO_TRACKER', 'no tracker answers'))),
    );
  const cluster = {
    answersNow: async () => list !== undefined,
    named: async (typed: string) => list?.filter(({ name }) => name === typed) ?? (await silence()),
  };
  const warnings: string[] = [];
  const directory = new Directory(
    cluster as PeerInfoRequester,
    asker.neighbours,
    ({ message }) => warnings.push(message),
    network.scope,
  );
  t.after(() => directory.close());
  return { network, one, two, warnings, find: (name: string) => network.until(directory.find(name)) };
}

test('finds a name or another form of it without waiting for a tracker', async (t) => {
  const { network, one, two, find } = await open(t);
  one.add('cafe\u0301');
  two.add('café au lait');
  assert.equal((await find('café')).origin, 'shared by pc-1 (192.0.2.1)');
  assert.equal((await find('café au lait')).name, 'café au lait');
  assert.equal(network.clock.now(), ALONE_MS + 2 * COLLECT_MS);
  await assert.rejects(find('tea'), { code: 'NO_TRACKER', message: /no machine in this network shares "tea"/ });
});

test('a longer name is not found', async (t) => {
  const { one, find } = await open(t);
  one.add('build-17');
  await assert.rejects(find('build-1'), { code: 'NO_TRACKER' });
});

test('of two contents with one name, neither wins, even if the first question to one of them is lost', async (t) => {
  const { network, one, two, find } = await open(t);
  one.add('film');
  two.add('film', { seed: 'another' });
  await network.pass(0);
  let lost = 0;
  network.loses = (from) => from === '192.0.2.1' && lost++ === 0;
  await assert.rejects(find('film'), {
    code: 'AMBIGUOUS_NAME',
    message: /pc-2 \(192\.0\.2\.2\).*pc-1 \(192\.0\.2\.1\)/,
  });
});

test('of two versions with one name, the higher number wins, whenever they were shared', async (t) => {
  const { network, one, two, find, warnings } = await open(t);
  const older = testVersion(1);
  const newer = testVersion(2);
  one.add('lesson', { seed: 'version 1', sharedAt: 9_000, encodedVersion: encodeVersion(older) });
  two.add('lesson', { seed: 'version 2', sharedAt: 1_000, encodedVersion: encodeVersion(newer) });
  const { sha1, versions } = await find('lesson');
  assert.deepEqual([sha1, versions], [newer.sha1, [newer]]);
  await network.pass(6_000);
  assert.deepEqual(warnings, []);
});

test('copies with a higher number do not hide what the publisher shares, because it may have lost its counter', async (t) => {
  const { one, two, find } = await open(t);
  one.add('lesson', { seed: 'version 1', encodedVersion: encodeVersion(testVersion(1)) });
  two.add('lesson', { seed: 'version 2', sharedAt: undefined, encodedVersion: encodeVersion(testVersion(2)) });
  await assert.rejects(find('lesson'), { code: 'AMBIGUOUS_NAME' });
});

test('a content of the same name that turns up after the choice is reported', async (t) => {
  const { network, one, two, find, warnings } = await open(t);
  one.add('film');
  await find('film');
  two.add('film', { seed: 'another' });
  await network.pass(6_000);
  assert.match(
    warnings.join(),
    new RegExp(`^another content is named "film" too: ${sha1Of('another')}, shared by pc-2`),
  );
  assert.equal(warnings.length, 1);
});

test('the list of the cluster and the local answers count together', async (t) => {
  const { one, two, find } = await open(t, [
    listed('far'),
    listed('both'),
    listed('rival'),
    listed('new'),
    listed('gone', 'gone', 0),
  ]);
  for (const name of ['near', 'both']) one.add(name);
  two.add('rival', { seed: 'another' });
  two.add('new', { seed: 'an older version', sharedAt: undefined });
  two.add('gone', { seed: 'a successor' });
  for (const name of ['far', 'near', 'both', 'new']) assert.equal((await find(name)).sha1, sha1Of(name));
  await assert.rejects(find('rival'), { code: 'AMBIGUOUS_NAME' });
  assert.equal((await find('gone')).namesakes, 1);
  await assert.rejects(find('nothing'), { code: 'NO_SUCH_CONTENT' });
});

test('the pages of a merged list have every content once, in order', async () => {
  const places = fc.array(fc.constantFrom('cluster', 'local', 'both', 'stale'), { maxLength: 20 });
  const property = fc.asyncProperty(places, fc.integer({ min: 1, max: 6 }), async (where, limit) => {
    const all = where.map((place, i) => ({ ...listed(`name ${100 + i}`), sharedBy: ['pc-1'], origin: '', place }));
    const ofCluster = all.filter(({ place }) => place !== 'local');
    const nearby = all.filter(({ place }) => place !== 'cluster');
    const askCluster = async ({ after = '0', limit }: ContentsQuery) => {
      const end = Number(after) + limit;
      return {
        contents: ofCluster.slice(Number(after), end),
        next: end < ofCluster.length ? String(end) : null,
        total: ofCluster.length,
      };
    };
    const unlisted = nearby.filter(({ place }) => place !== 'both').reverse();
    const names: (string | null)[] = [];
    for (let after: string | null | undefined; after !== null;) {
      const page = await mergedPage({ sort: 'name', limit, after }, nearby, unlisted, askCluster);
      assert.ok(page.contents.length <= limit);
      names.push(...page.contents.map(({ name }) => name));
      after = page.next;
    }
    assert.deepEqual(
      names,
      all.map(({ name }) => name),
    );
  });
  await fc.assert(property);
});
