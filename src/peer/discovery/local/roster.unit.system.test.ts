import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { testVersion } from '../../base/versions/testing/test-versions.ts';
import { encodeVersion } from '../../base/versions/version.ts';
import { COLLECT_MS, Directory } from '../directory.ts';
import type { PeerInfoRequester } from '../peer-info-requester.ts';
import { TrackerError } from '../trackers/tracker-error.ts';
import { LISTEN_MS } from './lists.ts';
import { encodeNeighbourMessage } from './neighbour-messages.ts';
import { ALONE_MS, GONE_MS, MAX_ROSTER } from './roster.ts';
import { sha1Of, TestNetwork } from './testing/test-network.ts';

type Machine = ReturnType<TestNetwork['machine']>;

const NO_CLUSTER = {
  answersNow: async () => false,
  named: () => Promise.reject(new TrackerError('NO_TRACKER', 'no tracker')),
};
const PUBLISHER = '192.0.2.1';
const OLD_COPY = '192.0.2.2';
const NEW_COPY = '192.0.2.3';
const ASKER = '192.0.2.4';

/** @param wireless addresses whose multicast takes 300 ms each way, and loses a tenth */
function open(t: TestContext, wireless: readonly string[] = []) {
  const network = new TestNetwork(t);
  let draws = 0;
  network.holds = (from, to) => {
    if (from === to || !(wireless.includes(from) || wireless.includes(to))) return 0;
    return Number.parseInt(sha1Of(`${draws++}`).slice(0, 6), 16) % 10 === 0 ? undefined : 300;
  };
  const start = async (...hosts: string[]) => {
    const machine = network.machine(...hosts);
    await network.pass(3_000);
    return machine;
  };
  const stop = async ({ neighbours, mdns }: Machine) => {
    neighbours.roster.close();
    await network.pass(0);
    mdns.close();
  };
  /** Runs a new peer for one question, as a command does. */
  const ask = async <Result>(question: (directory: Directory) => Promise<Result>) => {
    const asker = network.machine(ASKER);
    const startedMs = network.clock.now();
    const directory = new Directory(
      NO_CLUSTER as unknown as PeerInfoRequester,
      asker.neighbours,
      () => {},
      network.scope,
    );
    const result = await network.until(question(directory));
    const ms = network.clock.now() - startedMs;
    directory.close();
    await stop(asker);
    await network.pass(500);
    return { ...result, ms };
  };
  const find = () => ask((directory) => directory.find('lesson'));
  return { network, start, stop, find, list: () => ask((directory) => directory.nearbyNames()) };
}

function give(machine: Machine, number: number, sharedAt?: number): void {
  machine.add('lesson', { seed: `version ${number}`, sharedAt, encodedVersion: encodeVersion(testVersion(number)) });
}

for (const [who, wireless] of Object.entries({
  everybody: [PUBLISHER, OLD_COPY, NEW_COPY, ASKER],
  'only the holders of the new version': [PUBLISHER, NEW_COPY],
  'the asker and the holders of the new version': [PUBLISHER, NEW_COPY, ASKER],
})) {
  test(`the newest version and every peer are found with Wi-Fi for ${who}, with and without the publisher`, async (t) => {
    const { start, stop, find, list } = open(t, wireless);
    const machines = [await start(PUBLISHER), await start(NEW_COPY), await start(OLD_COPY)];
    const [publisher, newCopy, oldCopy] = machines;
    for (const { add, host } of machines) add(host);
    give(oldCopy, 1);
    give(publisher, 2, 1);
    for (let run = 0; run < 20; run++) {
      assert.equal((await find()).sha1, testVersion(2).sha1);
      assert.deepEqual((await list()).names?.sort(), [PUBLISHER, OLD_COPY, NEW_COPY, 'lesson']);
    }
    give(newCopy, 2);
    await stop(publisher);
    for (let run = 0; run < 20; run++) assert.equal((await find()).sha1, testVersion(2).sha1);
  });
}

test('a quick peer on the same machine does not hide those behind the access point', async (t) => {
  const { start, list } = open(t, [PUBLISHER, ASKER]);
  (await start(PUBLISHER)).add('far');
  (await start(ASKER)).add('near');
  assert.deepEqual((await list()).names?.sort(), ['far', 'near']);
});

test('on cables nothing waits longer, even without the publisher, and a crash delays one search', async (t) => {
  const { start, stop, find, list } = open(t);
  const publisher = await start(PUBLISHER);
  const copy = await start(OLD_COPY);
  const idle = await start(NEW_COPY);
  const times = async () => [(await find()).ms, (await list()).ms];
  give(publisher, 1, 1);
  give(copy, 1);
  assert.deepEqual(await times(), [COLLECT_MS, LISTEN_MS]);
  await stop(publisher);
  assert.deepEqual(await times(), [COLLECT_MS, LISTEN_MS]);
  idle.mdns.close();
  assert.deepEqual(await times(), [GONE_MS, LISTEN_MS]);
  assert.deepEqual(await times(), [COLLECT_MS, LISTEN_MS]);
});

test('a machine in two networks makes nobody wait for the peers of the other', async (t) => {
  const { network, start, stop, find, list } = open(t);
  give(await start(OLD_COPY), 1);
  await start('198.51.100.1');
  const both = await start(NEW_COPY, '198.51.100.2');
  for (let run = 0; run < 3; run++) {
    assert.deepEqual([(await find()).ms, (await list()).ms], [COLLECT_MS, LISTEN_MS]);
    assert.equal(both.neighbours.roster.size, 2, 'it still waits for both networks itself');
    await stop(await start('198.51.100.3'));
    await network.pass(500);
  }
});

test('most peers of a large wireless network leave it to others to answer a newcomer', async (t) => {
  const PEERS = 60;
  const { network, start } = open(t);
  await start(PUBLISHER);
  for (let i = 1; i < PEERS; i++) network.machine(`192.0.2.${10 + i}`);
  await network.pass(3_000);
  network.holds = () => 300;
  const before = network.multicasts;
  const { roster } = network.machine(ASKER).neighbours;
  await network.pass(2 * 300 + 1);
  assert.equal(roster.size, PEERS);
  await network.pass(3_000);
  assert.ok(network.multicasts - before < 1.5 * PEERS, `${network.multicasts - before} datagrams`);
});

test('an idle peer counts as an answer', async (t) => {
  const { start, list } = open(t);
  assert.deepEqual(await list(), { names: [], isAnswered: false, ms: ALONE_MS });
  await start(PUBLISHER);
  assert.deepEqual(await list(), { names: [], isAnswered: true, ms: LISTEN_MS });
});

test('a peer that was taken for gone objects, and the roster has a bound', async (t) => {
  const { network, start } = open(t);
  const one = await start(PUBLISHER);
  const two = await start(OLD_COPY);
  const stranger = await start(NEW_COPY);
  stranger.mdns.tell('roll', encodeNeighbourMessage({ gone: [one.mdns.sender] }));
  await network.pass(500);
  assert.equal(two.neighbours.roster.size, 2);
  for (const round of 'ab') {
    const known = Array.from({ length: MAX_ROSTER }, (_, i) => sha1Of(round + i).slice(0, 16));
    stranger.mdns.ask('roll', encodeNeighbourMessage({ known }));
  }
  await network.pass(500);
  assert.equal(two.neighbours.roster.size, MAX_ROSTER);
  await network.until(two.neighbours.list(new AbortController().signal));
  assert.equal(two.neighbours.roster.size, 2);
});
