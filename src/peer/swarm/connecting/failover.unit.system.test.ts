import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { encodeOtherAddresses, SK_ADDRESSES } from '../../../bittorrent/other-addresses.ts';
import { BLOCK_BYTES } from '../../../bittorrent/peer-wire.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { testScope } from '../../../runtime/testing/test-scope.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { EncryptingTransport } from '../../base/encryption/encrypting-transport.ts';
import { tlsKey } from '../../base/encryption/psk-tls.ts';
import { testManifest } from '../../base/manifest/testing/test-manifest.ts';
import { FaultyNetworks, type Flow, hostOf, interfacesOf } from '../../base/transport/testing/faulty-networks.ts';
import { DownloadManager } from '../../content/download-manager.ts';
import type { PeerContent } from '../../content/peer-content.ts';
import { InProcessMachine } from '../../store/testing/in-process-machine.ts';
import { testContent } from '../../store/testing/test-content.ts';
import { share } from '../blobs/testing/test-machines.ts';
import { hello } from '../testing/test-download.ts';
import { TestPeer } from '../testing/test-peer.ts';

const KIB = 1024;
const SEEDER = 1;
const LEECHER = 2;
const PORT = 6881;
const SPEED = 16 * KIB;
const PROMISED_SECONDS = 15;
/** Longer than every time limit, and than all retries of an address. */
const LONG_SECONDS = 200;
const sent = { from: 'pc-1', secret: new Uint8Array(32) };
const KEY = tlsKey(sent.secret, 'test');
const FILES = [{ path: [], length: 512 * KIB }];
const PUBLIC = testContent(FILES, { pieceLength: 128 * KIB });
const SENT = testContent(FILES, { pieceLength: 128 * KIB, sent });

const address = (machine: number, network: number) => ({ host: hostOf(machine, network), port: PORT });
const sessionsOf = ({ download }: PeerContent) => [...download!.connections.sessions.values()];
const bytesAt = ({ download }: PeerContent) => download!.connections.downMeter.total;
/** A speed that lets only this many bytes of a flow pass. */
const upTo = (bytes: number, { sentBytes }: Flow) => Math.max(0, 4 * (bytes - sentBytes));

function world(t: TestContext) {
  const { scope, clock } = testScope(t);
  const networks = new FaultyNetworks(scope);
  networks.speed = () => SPEED;
  const pass = async (seconds: number) => {
    for (let ms = 0; ms < 1_000 * seconds; ms += 125) await clock.advance(125);
  };
  return {
    scope,
    networks,
    pass,
    async within(seconds: number, what: string, condition: () => unknown) {
      for (let passed = 0; passed < seconds && !condition(); passed += 0.25) await pass(0.25);
      assert.ok(condition(), `${what} within ${seconds} s`);
    },
    async machine(number: number, cards: readonly string[] = []) {
      const manager = new DownloadManager({
        scope: scope.child({ machine: new InProcessMachine() }),
        dataFolder: join(temporaryFolder(), 'data'),
        transport: networks.transport(number),
        localInterfaces: () => interfacesOf(number, cards),
      });
      t.after(() => manager.close());
      await manager.listen(hostOf(number, 0), PORT);
      return manager;
    },
  };
}

async function get(manager: DownloadManager, { metainfo }: { metainfo: Uint8Array }): Promise<PeerContent> {
  const download = await manager.add({ metainfo, folder: temporaryFolder() });
  await download.settled();
  return manager.contents.get(download.sha1)!;
}

/** A seeder and a leecher that do not know each other yet. */
async function pair(t: TestContext, content = PUBLIC, cards: readonly string[] = []) {
  const made = world(t);
  const seeder = await made.machine(SEEDER, cards);
  await share(seeder, { ...content, data: content.bytes }, undefined);
  const shared = seeder.contents.get(content.sha1)!;
  // Their ticks should not coincide.
  await made.pass(0.625);
  const leecher = await made.machine(LEECHER, cards);
  const wanted = await get(leecher, content);
  if (content.info.sent) {
    seeder.sentKeys.open(shared, KEY);
    leecher.sentKeys.open(wanted, KEY);
  }
  return {
    ...made,
    seeder,
    leecher,
    shared,
    wanted,
    /** Connects over the first network, and then learns of the second. */
    async connect(dialer = wanted) {
      const other = dialer === wanted ? SEEDER : LEECHER;
      dialer.addPeers([address(other, 0)]);
      await made.pass(3);
      dialer.addPeers([address(other, 1)]);
      await made.pass(2);
    },
    async assertContinues() {
      await made.pass(1);
      const before = bytesAt(wanted);
      await made.within(PROMISED_SECONDS - 1, 'more data', () => bytesAt(wanted) > before);
      const hasOne = (end: PeerContent) => sessionsOf(end).filter(({ isTalking }) => isTalking).length === 1;
      await made.within(5, 'one connection at each end', () => hasOne(shared) && hasOne(wanted));
      made.networks.speed = () => 1024 * KIB;
      await made.within(5, 'all data', () => bytesAt(wanted) >= content.bytes.length);
      await waitFor('all pieces', () => wanted.download!.have.isFull);
    },
  };
}

describe('A connection that delivers nothing gives way', () => {
  const faults: Record<string, (flow: Flow) => boolean> = {
    'its network fails': ({ network }) => network === 0,
    'only the way to the leecher fails': ({ network, from }) => network === 0 && from === SEEDER,
    'TCP fails': ({ transport }) => transport === 'tcp',
  };
  for (const content of [PUBLIC, SENT]) {
    const kind = content === SENT ? 'a sent content' : 'a shared content';
    for (const [what, isDead] of Object.entries(faults)) {
      it(`if ${what}, for ${kind}`, async (t) => {
        const { networks, connect, assertContinues } = await pair(t, content);
        await connect();
        networks.speed = (flow) => (isDead(flow) ? 0 : 8 * SPEED);
        await assertContinues();
      });
    }

    for (const bytes of [1, 68, 2_000]) {
      it(`if TCP carries only its first ${bytes} bytes, for ${kind}`, async (t) => {
        const { networks, wanted, assertContinues } = await pair(t, content);
        networks.speed = (flow) => (flow.transport === 'tcp' ? upTo(bytes, flow) : 8 * SPEED);
        wanted.addPeers([address(SEEDER, 0)]);
        await assertContinues();
      });
    }
  }

  it('if uTP fails', async (t) => {
    const { networks, wanted, connect, assertContinues } = await pair(t);
    networks.speed = ({ transport }) => (transport === 'utp' ? SPEED : 0);
    await connect();
    assert.equal(sessionsOf(wanted)[0].link.transport, 'utp');
    networks.speed = ({ transport }) => (transport === 'tcp' ? 8 * SPEED : 0);
    await assertContinues();
  });

  it('if it breaks with an error that the other end does not get', async (t) => {
    const { networks, connect, assertContinues } = await pair(t);
    await connect();
    networks.speed = ({ network }) => (network === 0 ? 0 : 8 * SPEED);
    networks.breakLinksOf(LEECHER);
    await assertContinues();
  });

  it('if only the seeder knows another address', async (t) => {
    const { networks, shared, connect, assertContinues } = await pair(t);
    await connect(shared);
    networks.speed = ({ network }) => (network === 0 ? 0 : 8 * SPEED);
    await assertContinues();
  });

  it('to an address that was given up long ago', async (t) => {
    const { networks, wanted, pass, connect, assertContinues } = await pair(t);
    networks.speed = () => KIB;
    await connect();
    await pass(LONG_SECONDS);
    assert.ok(!wanted.candidates.has(address(SEEDER, 1)));
    networks.speed = ({ network }) => (network === 0 ? 0 : 8 * SPEED);
    await assertContinues();
  });

  const names = Array.from({ length: 40 }, (_, i) => hash('sha512', String(i)));
  const tree = testManifest(Object.fromEntries(names.map((name) => [name, { bytes: name }])));
  const links = testManifest({ file: 'a', ...Object.fromEntries(names.map((name) => [name, { target: 'file' }])) });

  for (const bytes of [1, 68, 1_000]) {
    it(`if TCP stops after ${bytes} bytes while the file list is fetched`, async (t) => {
      const { networks, machine, within } = world(t);
      networks.speed = (flow) => (flow.transport === 'tcp' ? upTo(bytes, flow) : SPEED);
      await share(await machine(SEEDER), tree, undefined);
      const magnet = { infoHash: tree.info.infoHash, folder: temporaryFolder(), peers: [address(SEEDER, 0)] };
      const wanted = await (await machine(LEECHER)).enter(magnet, {});
      const search = await waitFor('the search', () => wanted.search);
      await within(PROMISED_SECONDS, 'the file list', () => search.status.hasInfo);
      await waitFor('the download', () => wanted.state === 'downloading');
      await within(5, 'data', () => bytesAt(wanted) > 0);
    });
  }

  for (const dialers of [[SEEDER], [LEECHER], [SEEDER, LEECHER]]) {
    it(`to uTP, and not to TCP again, if machine ${dialers.join(' and ')} can dial two addresses`, async (t) => {
      const { networks, machine, pass, within } = world(t);
      networks.speed = (flow) => (flow.transport === 'tcp' && flow.from === SEEDER ? upTo(1_000, flow) : SPEED);
      const seeder = await machine(SEEDER);
      const { sha1 } = await share(seeder, tree, undefined);
      const leecher = await machine(LEECHER);
      const wanted = await leecher.enter({ infoHash: tree.info.infoHash, folder: temporaryFolder() }, {});
      const search = await waitFor('the search', () => wanted.search);
      if (dialers.includes(SEEDER)) seeder.contents.get(sha1)!.addPeers([address(LEECHER, 0), address(LEECHER, 1)]);
      await pass(1);
      if (dialers.includes(LEECHER)) wanted.addPeers([address(SEEDER, 0), address(SEEDER, 1)]);
      await within(PROMISED_SECONDS - 1, 'the file list', () => search.status.hasInfo);
      await waitFor('the download', () => wanted.state === 'downloading');
      await within(PROMISED_SECONDS, 'data', () => bytesAt(wanted) > 0);
    });
  }

  it('while the manifest is fetched', async (t) => {
    const { networks, machine, pass, within } = world(t);
    networks.speed = (flow) => (flow.transport === 'tcp' ? upTo(1_000, flow) : SPEED);
    await share(await machine(SEEDER), links, links.manifest.bytes);
    const wanted = await get(await machine(LEECHER), links);
    const { manifest } = wanted.download!;
    wanted.addPeers([address(SEEDER, 0)]);
    await pass(4);
    assert.ok(manifest.isAwaited);
    await within(PROMISED_SECONDS - 4, 'the manifest', () => manifest.receivedBytes > 0);
    await waitFor('it is stored', () => manifest.hash);
  });
});

describe('A connection stays, although there is another way,', () => {
  type Pair = Awaited<ReturnType<typeof pair>>;
  const blockAMinute = ({ networks }: Pair) => {
    networks.speed = () => BLOCK_BYTES / 60;
  };
  const causes: [what: string, begin: (made: Pair) => void, content?: typeof SENT][] = [
    ['a block takes a minute', blockAMinute],
    ['a record of TLS takes a minute', blockAMinute, SENT],
    ['the seeder may upload nothing', ({ seeder }) => seeder.setRates({ upload: 0 })],
    ['the leecher may download nothing', ({ leecher }) => leecher.setRates({ download: 0 })],
    [
      'the seeder chokes',
      ({ shared }) => {
        shared.download!.connections.exchange.uploadSlots.assign = () => {};
        shared.download!.connections.exchange.firstCopy.enter = () => {};
      },
    ],
  ];
  for (const [what, begin, content] of causes) {
    it(`if ${what}`, async (t) => {
      const made = await pair(t, content);
      begin(made);
      made.wanted.addPeers([address(SEEDER, 0)]);
      await made.pass(10);
      made.wanted.addPeers([address(SEEDER, 1)]);
      const ends = [made.shared, made.wanted].map((end) => sessionsOf(end)[0]);
      for (let second = 0; second < LONG_SECONDS; second++) {
        await made.pass(1);
        for (const { endReason, health } of ends) assert.deepEqual([endReason, health.isSilent], [undefined, false]);
      }
    });
  }

  it('if all networks fail for a minute', async (t) => {
    const { networks, wanted, pass, connect, within } = await pair(t);
    await connect();
    const [session] = sessionsOf(wanted);
    networks.speed = () => 0;
    await pass(60);
    assert.ok(session.health.isStalled);
    assert.equal(wanted.candidates.lastFailure?.reason, 'no answer');
    networks.speed = () => SPEED;
    await pass(10);
    assert.deepEqual([session.isClosed, session.health.isStalled], [false, false]);
    // The requests were given up meanwhile, so the blocks that were on their way come twice.
    await within((2 * PUBLIC.bytes.length) / SPEED, 'all data', () => bytesAt(wanted) >= PUBLIC.bytes.length);
    assert.ok(!session.health.isStalled && session.downMeter.total >= PUBLIC.bytes.length);
  });
});

describe('A neighbour with two addresses', () => {
  const files = [{ path: [], length: 4_096 * KIB }];
  const shareable = testContent(files, { pieceLength: 32 * KIB });
  const sendable = testContent(files, { pieceLength: 32 * KIB, sent });
  const hostsAt = (end: PeerContent) => sessionsOf(end).map(({ link }) => link.remote.host);

  for (const content of [shareable, sendable]) {
    for (const fast of [0, 1]) {
      const kind = content === sendable ? 'sent' : 'shared';
      it(`is reached only over network ${fast} while that is faster and works, for a ${kind} content`, async (t) => {
        const { networks, wanted, shared, pass, within } = await pair(t, content, ['wlan0', 'eth0']);
        networks.speed = ({ network }) => (network === fast ? 8 * SPEED : SPEED);
        wanted.addPeers([address(SEEDER, 0)]);
        await within(8, 'both networks', () => new Set(hostsAt(wanted)).size === 2);
        await within(8, 'the choice', () => hostsAt(wanted).length === 1 && hostsAt(shared).length === 1);
        assert.deepEqual([...hostsAt(wanted), ...hostsAt(shared)], [hostOf(SEEDER, fast), hostOf(LEECHER, fast)]);
        networks.speed = ({ network }) => (network === fast ? 0 : 8 * SPEED);
        await pass(1);
        const before = bytesAt(wanted);
        await within(PROMISED_SECONDS, 'data over the other network', () => bytesAt(wanted) > before);
      });
    }
  }

  it('gets no second connection if both are on one card', async (t) => {
    const { networks, wanted, pass } = await pair(t, shareable, ['eth0', 'eth0']);
    const speed = t.mock.method(networks, 'speed');
    wanted.addPeers([address(SEEDER, 0)]);
    await pass(10);
    assert.ok(bytesAt(wanted) > 0);
    assert.ok(speed.mock.calls.every((call) => call.arguments[0].network === 0));
  });

  it('can name only one address in each of our other networks, and only once', async (t) => {
    const { wanted, shared, seeder, pass } = await pair(t, shareable, ['wlan0', 'eth0']);
    seeder.setRates({ upload: 0 });
    wanted.addPeers([address(SEEDER, 0)]);
    await pass(2);
    const [{ extensions }] = sessionsOf(wanted);
    const refused = ['127.0.0.1', '192.0.2.1', hostOf(7, 0), hostOf(SEEDER, 1)];
    for (const hosts of [[...refused, hostOf(7, 1), hostOf(8, 1)], [hostOf(9, 1)]]) {
      extensions.send(SK_ADDRESSES, encodeOtherAddresses({ isAnswer: false, hosts }));
    }
    await pass(1);
    assert.deepEqual(shared.candidates.endpoints, [address(7, 1)]);
  });
});

it('The log names each connection, its transport and why it ended', async (t) => {
  const { scope, wanted, connect } = await pair(t);
  const debug = t.mock.method(scope.logger, 'debug');
  await connect();
  await wanted.scope.close();
  const log = debug.mock.calls.map((call) => call.arguments[0]).join('\n');
  assert.match(log, /connection to 10.0.0.1:6881 over tcp opened/);
  assert.match(log, /connection from 10.0.1.2:\d+ over tcp closed: the peer is already connected/);
  assert.match(log, /connection to 10.0.0.1:6881 over tcp closed: the content was closed/);
});

it('A sent content arrives although each record of TLS takes a minute', async (t) => {
  const small = testContent([{ path: [], length: 2 * BLOCK_BYTES }], { pieceLength: 2 * BLOCK_BYTES, sent });
  const { networks, wanted, within } = await pair(t, small);
  networks.speed = () => BLOCK_BYTES / 60;
  wanted.addPeers([address(SEEDER, 0)]);
  await within(LONG_SECONDS, 'all data', () => bytesAt(wanted) >= small.bytes.length);
});

describe('Another client, which sends no heartbeats,', () => {
  /** @param blockMs the time that it takes for each block */
  async function meet(t: TestContext, refusesTwins: boolean, blockMs: number) {
    const made = world(t);
    const handshake = hello(PUBLIC.info.infoHash);
    const peers: TestPeer[] = [];
    const encryption = { mode: 'allow', findInfoHash: () => PUBLIC.info.infoHash } as const;
    const transport = new EncryptingTransport(made.networks.transport(SEEDER), encryption, made.scope);
    await transport.listen('', PORT, (link) => {
      if (refusesTwins && peers.some(({ closed }) => !closed)) return link.close();
      let requests = 0;
      const peer = new TestPeer(link, handshake, (_, block) => {
        const bytes = PUBLIC.piece(block.piece).subarray(block.begin, block.begin + block.length);
        made.scope.after(++requests * blockMs, () => peer.send(block, bytes));
      });
      peers.push(peer);
    });
    const wanted = await get(await made.machine(LEECHER), PUBLIC);
    wanted.addPeers([address(SEEDER, 0)]);
    return { ...made, wanted };
  }

  for (const refusesTwins of [false, true]) {
    const habit = `it ${refusesTwins ? 'refuses' : 'accepts'} a second connection`;

    it(`is reached over uTP if TCP carries no data and ${habit}`, async (t) => {
      const { networks, wanted, within } = await meet(t, refusesTwins, 0);
      networks.speed = (flow) => (flow.transport === 'tcp' && flow.from === SEEDER ? upTo(90, flow) : 8 * SPEED);
      await within(PROMISED_SECONDS, 'data', () => bytesAt(wanted) > 0);
    });

    it(`may be silent for a minute before each block if ${habit}`, async (t) => {
      const { wanted, within } = await meet(t, refusesTwins, 60_000);
      await within(LONG_SECONDS, 'three blocks', () => bytesAt(wanted) >= 3 * BLOCK_BYTES);
    });
  }
});
