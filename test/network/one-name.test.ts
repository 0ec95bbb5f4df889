import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { enterPrivateNetwork } from '../clients/private-network.ts';
import { SwarmkeeperProcess, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { CLIENT, Lan, missingForLan } from './lan.ts';

const MACHINES = ['a', 'b', 'c'];
const skip = missingForLan() || enterPrivateNetwork();

test('a peer that knows a cluster by one name finds its seeder while any machine has lost power', {
  skip,
}, async (t) => {
  await using folder = await temporaryFolder();
  await using lan = await Lan.open([...MACHINES, 'seeder']);
  await using processes = new AsyncDisposableStack();
  const path = (...names) => join(folder.path, ...names);
  const run = (host, ...args) =>
    processes.use(lan.host(host).namespace.within(() => new SwarmkeeperProcess([...args, '--json'])));
  writeFileSync(path('key'), formatMemberKey(generateMemberKey()));
  const start = (name) => {
    const args = ['--host', lan.host(name).address, '--data', path(name), '--key-file', path('key')];
    return run(name, 'tracker', '--expect', '3', ...args);
  };
  const isReady = (name) =>
    fetch(`http://${lan.host(name).address}:6969/readyz`).then(
      ({ ok }) => ok,
      () => false,
    );
  const instances = new Map(MACHINES.map((name) => [name, start(name)]));
  /** The machine that loses power comes first, so that each new peer asks it. */
  const listFirst = (first) => {
    const names = [first, ...MACHINES.filter((name) => name !== first)];
    writeFileSync('/etc/hosts', names.map((name) => `${lan.host(name).address} cluster.test\n`).join(''));
  };
  const allAreReady = async () => {
    for (const name of MACHINES) await waitFor(`${name} to be ready`, () => isReady(name));
  };
  listFirst('a');
  await allAreReady();

  // A private torrent cannot be found in any other way.
  const torrents = [];
  for (const protocol of ['http', 'udp']) {
    writeFileSync(path(protocol), randomBytes(50_000));
    const url = `${protocol}://cluster.test:6969/announce`;
    const share = run('seeder', 'share', path(protocol), '--private', '--announce', url, '--data', path('seeder'));
    const { torrent } = await share.until('it seeds', () => share.jsonLines.find(({ event }) => event === 'seeding'));
    torrents.push(torrent);
  }
  await waitFor('both to be listed', async () => {
    const reply = await fetch(`http://${lan.host('a').address}:6969/scrape?${torrents.map(scrapeField).join('&')}`);
    return (await reply.text()).match(/8:completei1e/g)?.length === 2;
  });

  for (const name of MACHINES) {
    listFirst(name);
    await lan.set([...lan.names, CLIENT], [name], { block: 'everything' });
    await lan.set([name], [...lan.names, CLIENT], { block: 'everything' });
    instances.get(name).kill('SIGKILL');
    await instances.get(name).ended();
    const get = run(CLIENT, 'get', ...torrents, '-o', path(`without-${name}`), '--data', path('peer'), '--no-seed');
    const { code, stderr } = await get.ended();
    assert.deepEqual([code, stderr], [0, ''], name);
    for (const file of ['http', 'udp'])
      assert.deepEqual(readFileSync(path(`without-${name}`, file)), readFileSync(path(file)));
    t.diagnostic(`without ${name}: ${get.jsonLines.flatMap(({ seconds }) => seconds ?? []).join(' and ')} s`);
    await lan.heal();
    instances.set(name, start(name));
    await allAreReady();
  }
});

/** The name of a torrent file is its info hash. */
function scrapeField(torrent) {
  return `info_hash=${/([0-9a-f]{40})\.torrent$/.exec(torrent)[1].replace(/../g, '%$&')}`;
}
