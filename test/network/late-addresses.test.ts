import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { get as httpsGet } from 'node:https';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { notedInstances } from '../../src/api/access/local-token.ts';
import { encodeConnectRequest, parseReply } from '../../src/bittorrent/bep15.ts';
import { TRACKER_SERVICE } from '../../src/bittorrent/tracker-service.ts';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { authority } from '../../src/net/address.ts';
import { MDNS_GROUP } from '../../src/net/discovery/dns-message.ts';
import { encodeServiceQuery, recordsOf, servicesIn } from '../../src/net/discovery/service-discovery.ts';
import { SPARE_ADDRESSES } from '../../src/net/udp/socket-set.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { RunningProcess } from '../harness/running-process.ts';
import {
  SWARMKEEPER,
  type SwarmkeeperInstance,
  SwarmkeeperProcess,
  startSwarmkeeper,
  temporaryFolder,
} from '../harness/start-swarmkeeper.ts';
import { formatGroup, testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, UdpClient } from '../harness/udp-client.ts';
import { CLIENT, Lan, missingForLan } from './lan.ts';

const BROADCAST = '10.69.0.255';
const CLIENT_V6 = 'fd00:69::ffff';
const WITH_KEY = { ...process.env, SWARMKEEPER_KEY: formatMemberKey(generateMemberKey()) };
/** A machine with containers has a network before its own card has an address. */
const BRIDGE = [
  'link add docker0 type veth peer name container',
  'addr add 172.17.0.1/16 dev docker0',
  'link set docker0 up',
  'link set container up',
];
const KINDS = [
  { name: 'batched', portable: '0', second: '10.69.0.101', v6: 'fd00:69::1' },
  { name: 'portable', portable: '1', second: '10.69.0.102', v6: 'fd00:69::2' },
];

describe('0.0.0.0 and :: include addresses that appear later', { skip: missingForLan(), concurrency: true }, () => {
  let lan: Lan;
  before(async () => {
    lan = await Lan.open([...KINDS.map(({ name }) => name), 'a', 'b', 'blocked', 'offline', 'peer']);
    lan.ip(CLIENT, `addr add ${CLIENT_V6}/64 dev eth0 nodad`);
  });
  after(() => lan?.[Symbol.asyncDispose]());

  const add = (name: string, address = lan.host(name).address) => lan.ip(name, `addr add ${address}/24 dev eth0`);
  const unplug = (name: string) => lan.ip(name, 'addr flush dev eth0');
  const argsOf = (name: string, wildcard: string) => [
    ...['--name', name, '--host', wildcard, '--advertise', lan.host(name).address],
    ...['--viewer', '0.0.0.0/0', '--log-level', 'info'],
  ];

  /** Starts an instance on a host whose only network is a bridge. */
  function startEarly(
    name: string,
    dataDir: string,
    { wildcard = '0.0.0.0', args = [] as string[], portable = '0', network = testNetwork() } = {},
  ): Promise<SwarmkeeperInstance> {
    unplug(name);
    lan.ip(name, ...BRIDGE);
    const env = { ...WITH_KEY, SWARMKEEPER_PORTABLE: portable };
    const options = { dataDir, network, env, args: [...argsOf(name, wildcard), ...args] };
    return lan.host(name).namespace.within(() => startSwarmkeeper(options));
  }

  /** Announces by UDP and scrapes by HTTP. The UDP socket is connected, so it accepts replies only from the address that it asked. */
  async function assertServes({ clientPort }: SwarmkeeperInstance, host: string, probe = '/readyz'): Promise<void> {
    const localAddress = host.includes(':') ? CLIENT_V6 : lan.host(CLIENT).address;
    await using client = await UdpClient.open(host, clientPort, { localAddress });
    assert.equal((await client.announce({ infoHash: newInfoHash() })).leechers, 1);
    for (const path of [`/scrape?info_hash=${'a'.repeat(20)}`, probe]) {
      assert.equal((await fetch(`http://${authority(host, clientPort)}${path}`)).status, 200, `${path} at ${host}`);
    }
  }

  /** Checks that a request to the group, and one to the broadcast address, each get one reply from this address. */
  async function assertHearsAll({ clientPort, network: { group } }: SwarmkeeperInstance, host: string): Promise<void> {
    await using socket = await lan.socket(CLIENT);
    socket.setBroadcast(true);
    const replies: string[] = [];
    socket.on('message', (reply, from) => replies.push(`${parseReply(reply, 4).transactionId} ${from.address}`));
    // The reply to the last request comes after any second reply to the others.
    const targets = [group, { host: BROADCAST, port: group.port }, { host, port: clientPort }];
    for (const [id, target] of targets.entries()) {
      socket.send(encodeConnectRequest(id), target.port, target.host);
      await waitFor(`a reply to a request to ${target.host}`, () => replies.length > id);
    }
    assert.deepEqual(replies, [`0 ${host}`, `1 ${host}`, `2 ${host}`]);
  }

  for (const { name, portable, second, v6 } of KINDS) {
    test(`a tracker with ${name} sockets answers at each address while the machine has it`, async () => {
      await using folder = await temporaryFolder();
      await using instance = await startEarly(name, folder.path, { wildcard: '::', portable });
      const { address } = lan.host(name);
      // On Linux, a portable socket hears its group on all interfaces, so each of them would send a reply.
      if (portable === '1') {
        // The system lists a new interface only once it runs, which may be after the instance has started.
        const { listening, process } = instance;
        const servesBridge = () =>
          listening.hosts.includes('172.17.0.1') || process.stderr.includes('new address 172.17.0.1');
        await waitFor('it to serve the bridge', servesBridge);
        await says(instance, 'no longer has the address 172.17.0.1', () => lan.ip(name, 'link del docker0'));
      }
      await says(instance, `new address ${address}`, () => add(name));
      await assertServes(instance, address);
      await assertHearsAll(instance, address);
      const isNoted = () => notedInstances(formatGroup(instance.network.group)).some(({ host }) => host === address);
      await waitFor('the note for commands', isNoted);

      await says(instance, `new address ${second}`, () => add(name, second));
      // The address cannot be bound until IPv6 has checked that no other machine has it.
      await says(instance, `new address ${v6}`, () => lan.ip(name, `addr add ${v6}/64 dev eth0`));
      for (const host of [address, second, v6]) await assertServes(instance, host);
      await assertHearsAll(instance, address);

      await says(instance, `no longer has the address ${address}`, () => unplug(name));
      await says(instance, `new address ${second}`, () => add(name, second));
      await assertHearsAll(instance, second);
      await says(instance, `new address ${address}`, () => add(name));
      for (const host of [address, second]) await assertServes(instance, host);

      await using asker = await lan.socket(CLIENT);
      const ports: number[] = [];
      asker.on('message', (reply) =>
        ports.push(...servicesIn(recordsOf(reply), TRACKER_SERVICE).map(({ port }) => port)),
      );
      await waitFor('the instance to join the group of multicast DNS', () => {
        asker.send(encodeServiceQuery(TRACKER_SERVICE), MDNS_GROUP.port, MDNS_GROUP.host);
        return ports.includes(instance.clientPort);
      });
      const { code, stderr } = await instance.stop();
      assert.equal(code, 0, stderr);
      assert.doesNotMatch(stderr, /cannot listen/);
      assert.equal(isNoted(), false);
    });
  }

  test('members find each other by multicast, and a slave forwards requests after hundreds of other addresses', async () => {
    await using folder = await temporaryFolder();
    const options = { args: ['--expect', '2'], network: testNetwork() };
    await using a = await startEarly('a', join(folder.path, 'a'), options);
    await using b = await startEarly('b', join(folder.path, 'b'), options);
    for (const name of ['a', 'b']) add(name);
    const api = new TrackerApi({ host: lan.host('a').address, clientPort: a.clientPort });
    const { master, self } = await waitFor('a cluster of both', async () => {
      const cluster = await api.cluster();
      return cluster.master !== null && cluster.members.some(({ connection }) => connection === 'multicast')
        ? cluster
        : undefined;
    });

    const [name, slave] = master === self ? ['b', b] : ['a', a];
    const descriptors = () => readdirSync(`/proc/${slave.pid}/fd`).length;
    const before = descriptors();
    const each = 70;
    for (const round of [1, 2, 3]) {
      const commands = Array.from({ length: each }, (_, i) => `addr add 172.17.${round}.${i + 1}/16 dev docker0`);
      await says(slave, `new address 172.17.${round}.${each}`, () => lan.ip(name, ...commands));
      const remove = () => lan.ip(name, `addr flush dev docker0 to 172.17.${round}.0/24`);
      await says(slave, `no longer has the address 172.17.${round}.${each}`, remove);
    }
    await says(slave, 'new address 10.69.0.103', () => add(name, '10.69.0.103'));
    await assertServes(slave, '10.69.0.103');
    // Each spare address and the new one have a UDP and a TCP socket for each serve thread. The connections of this test need a few more.
    const sockets = 2 * Number(process.env.SWARMKEEPER_SERVE_THREADS ?? 1) * (SPARE_ADDRESSES + 1);
    await waitFor('the other sockets to be closed', () => descriptors() <= before + sockets + 8);
  });

  test('a tracker is not ready while another program has its port at a new address', async () => {
    await using folder = await temporaryFolder();
    const { address, namespace } = lan.host('blocked');
    const taken = '10.69.0.104';
    namespace.within(() => writeFileSync('/proc/sys/net/ipv4/ip_nonlocal_bind', '1'));
    await using other = await lan.socket('blocked', taken);
    await using instance = await startEarly('blocked', folder.path, { args: ['--port', `${other.address().port}`] });
    await says(instance, `new address ${address}`, () => add('blocked'));
    await says(instance, `new address ${taken}: another program uses it`, () => add('blocked', taken));
    const ask = (path: string) => fetch(`http://${address}:${instance.clientPort}${path}`);
    const refusal = await ask('/readyz');
    assert.equal(refusal.status, 503);
    assert.match(await refusal.text(), /NOT_LISTENING/);
    assert.equal((await ask('/healthz')).status, 200);
    await says(instance, `listening on port ${instance.clientPort} of the new address ${taken}`, () => other.close());
    await assertServes(instance, taken);
    assert.equal(instance.process.stderr.split('another program').length, 2, 'it warns once');
  });

  test('a tracker on a machine without any network waits for one', async () => {
    await using folder = await temporaryFolder();
    const { address, namespace } = lan.host('offline');
    unplug('offline');
    const args = ['tracker', '--json', '--data', folder.path, ...testNetwork().args, ...argsOf('offline', '0.0.0.0')];
    await using tracker = namespace.within(() => new SwarmkeeperProcess(args, { env: WITH_KEY }));
    await tracker.until('it says that it waits', () => tracker.stderr.includes('no address yet'));
    assert.deepEqual(readdirSync(folder.path), []);
    add('offline');
    const { hosts } = await tracker.until('it listens', () => tracker.jsonLines[0]);
    assert.deepEqual(hosts, [address, '127.0.0.1']);
  });

  test('a peer serves its pages at each address while the machine has it', async () => {
    await using folder = await temporaryFolder();
    const { address, namespace } = lan.host('peer');
    const own = ['--data', folder.path];
    await using password = new RunningProcess(SWARMKEEPER, ['password', ...own], { stdin: 'pipe' });
    password.tell('a long password');
    assert.equal((await password.ended()).code, 0);
    unplug('peer');
    const args = ['peer', '--json', '--api-host', '0.0.0.0', '--group', formatGroup(testNetwork().group), ...own];
    await using peer = namespace.within(() => new SwarmkeeperProcess([...args, '--log-level', 'info']));
    const { apiPort, remoteUrls } = await peer.until('it listens', () => peer.jsonLines[0]);
    assert.deepEqual(remoteUrls, []);
    const assertAsksToSignIn = async (host: string) => {
      const request = httpsGet(`https://${host}:${apiPort}/api/v1/contents`, {
        rejectUnauthorized: false,
        agent: false,
      });
      const [response] = (await once(request, 'response')) as [IncomingMessage];
      assert.match(Buffer.concat(await response.toArray()).toString(), /SIGN_IN/);
    };
    const running = { process: peer };
    for (const host of [address, '10.69.0.105']) {
      await says(running, `new address ${host}`, () => add('peer', host));
      await assertAsksToSignIn(host);
    }
    await says(running, `no longer has the address ${address}`, () => unplug('peer'));
    await says(running, `new address ${address}`, () => add('peer'));
    await assertAsksToSignIn(address);
    peer.kill('SIGTERM');
    assert.equal((await peer.ended()).code, 0);
  });
});

/** Makes a change and waits until the program logs this text. */
async function says({ process }: { process: RunningProcess }, text: string, change: () => void): Promise<void> {
  const from = process.stderr.length;
  change();
  await process.until(`it logs "${text}"`, () => process.stderr.includes(text, from));
}
