import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { encodeMetadataMessage, MAX_METADATA_BYTES, METADATA_PIECE_BYTES } from '../../bittorrent/metadata-exchange.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { testScope } from '../../runtime/testing/test-scope.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { MemoryPeerNetwork } from '../base/transport/testing/memory-peer-transport.ts';
import { Dialer } from '../content/dialer.ts';
import { DownloadManager } from '../content/download-manager.ts';
import type { PeerContent } from '../content/peer-content.ts';
import { sha1 } from '../store/base/local-metainfo.ts';
import { inProcessScope } from '../store/testing/in-process-machine.ts';
import { type TestContent, testContent } from '../store/testing/test-content.ts';
import { BlobServer } from './blobs/blob-server.ts';
import { Candidates } from './connecting/candidates.ts';
import { Handshakes } from './connecting/handshakes.ts';
import type { Traffic } from './connections.ts';
import { RateLimiter } from './exchange/rate-limiter.ts';
import { METADATA_MS } from './metadata-conversation.ts';
import { MAX_ASKED, MetadataFetch } from './metadata-fetch.ts';
import { MetadataPeer } from './testing/test-metadata-peer.ts';

/** Metadata of three pieces. */
const content = testContent([{ path: [], length: 2_000_000 }], { pieceLength: 1024 });
const PEER_ID = new TextEncoder().encode('-XX0000-abcdefghijkl');

async function scene(t: TestContext, info: { infoHash: Uint8Array; infoBytes: Uint8Array } = content.info) {
  const network = new MemoryPeerNetwork();
  const { scope, clock } = testScope(t);
  const candidates = new Candidates();
  const transport = network.transport('us');
  const traffic = { sessions: new Set(), earlyLinks: new Set() } as Traffic;
  const dialer = new Dialer({
    scope,
    traffic,
    handshakes: new Handshakes(),
    transportFor: () => transport,
    isHere: () => false,
  });
  const dial = () =>
    dialer.connect({
      scope,
      candidates,
      linkOwner: search,
      wake: dial,
      allowsLink: () => true,
    } as unknown as PeerContent);
  const search = new MetadataFetch({
    scope,
    infoHash: info.infoHash,
    peerId: PEER_ID,
    transport,
    candidates,
    earlyLinks: traffic.earlyLinks,
    isPrivate: false,
    maxBytes: () => MAX_METADATA_BYTES,
    trackers: () => [],
    dial,
    meet: () => {},
    server: new BlobServer(new RateLimiter(Number.POSITIVE_INFINITY, 0), scope),
    port: undefined,
    earlier: async () => undefined,
  });
  t.after(() => search.close());
  return {
    clock,
    candidates,
    async enter(host: string, shape: (peer: MetadataPeer) => void = () => {}, fast = false) {
      const listener = await network.transport(host).listen(host, 1, (link) => {
        shape(new MetadataPeer(link, info, fast));
      });
      t.after(() => listener.close());
      candidates.add({ host, port: 1 });
    },
    /** Lets a peer connect to the running fetch, and resolves when the fetch has closed that link or has succeeded. */
    async call(host: string, shape: (peer: MetadataPeer) => void) {
      const listener = await network.transport('us').listen('us', 1, (link) => link.start(search.open(link)!));
      const peer = new MetadataPeer(await network.transport(host).connect({ host: 'us', port: 1 }), content.info);
      shape(peer);
      await waitFor('the outcome', () => peer.closed || search.status.hasInfo);
      await listener.close();
    },
    /** @param stepMs the time that passes in each turn of the event loop */
    async fetch(stepMs = 10) {
      let isOver = false;
      const found = search.run().finally(() => {
        isOver = true;
      });
      while (!isOver) await clock.advance(stepMs);
      // The torrent file has only the key `info`.
      return (await found)?.subarray('d4:info'.length, -1);
    },
  };
}

describe('Metadata', () => {
  it('is fetched from a peer piece by piece', async (t) => {
    const { enter, fetch } = await scene(t);
    assert.ok(content.info.infoBytes.length > 2 * METADATA_PIECE_BYTES);
    await enter('honest');
    assert.deepEqual(await fetch(), content.info.infoBytes);
  });

  it('is fetched over one connection if it is long, and keeps arriving for minutes', async (t) => {
    const infoBytes = new Uint8Array(17 * 1024 * 1024).fill(7);
    const { clock, enter, fetch } = await scene(t, { infoHash: sha1(infoBytes), infoBytes });
    const beganMs = clock.now();
    let connections = 0;
    await enter('slow', (peer) => {
      assert.equal(++connections, 1);
      const answer = peer.answer.bind(peer);
      peer.answer = (piece) => void clock.after(300, () => answer(piece));
    });
    assert.equal((await fetch(100))?.length, infoBytes.length);
    assert.ok(clock.now() - beganMs > 2 * METADATA_MS);
  });

  for (const fast of [true, false]) {
    it(`is requested after ${fast ? 'a' : 'no'} list of pieces if the fast extension is ${fast ? 'on' : 'off'}`, async (t) => {
      const { enter, fetch } = await scene(t);
      let before: string[] | undefined;
      const watch = (peer: MetadataPeer) => {
        const { extended } = peer;
        peer.extended = (extension, payload) => {
          before ??= [...peer.heard];
          extended(extension, payload);
        };
      };
      await enter('honest', watch, fast);
      await fetch();
      assert.deepEqual(before, fast ? ['have none'] : []);
    });
  }

  it('is fetched from the one honest peer among others that lie, refuse, claim 2 GiB, stay silent or are unreachable', async (t) => {
    const { enter, fetch, candidates } = await scene(t);
    await enter('liar', (peer) => {
      peer.metadata = content.info.infoBytes.map((byte) => byte ^ 1);
    });
    await enter('refuser', (peer) => {
      peer.answer = (piece) => peer.say(encodeMetadataMessage({ type: 'reject', piece }));
    });
    await enter('giant', (peer) => {
      peer.claimedBytes = 2 ** 31;
    });
    await enter('silent', (peer) => {
      peer.answer = () => {};
    });
    await enter('babbler', (peer) => {
      peer.answer = () => peer.say(new TextEncoder().encode('2147483648:'));
    });
    await enter('changeable', (peer) => {
      peer.claimedBytes = 20_000;
    });
    candidates.add({ host: 'nobody', port: 1 });
    await enter('honest');
    assert.deepEqual(await fetch(), content.info.infoBytes);
  });

  it('is fetched from an honest peer while many others stay silent', async (t) => {
    const { enter, fetch } = await scene(t);
    const silent: MetadataPeer[] = [];
    for (let i = 0; i < 2 * MAX_ASKED; i++) {
      await enter(`silent-${i}`, (peer) => {
        peer.answer = () => {};
        silent.push(peer);
      });
    }
    let given = 0;
    await enter('honest', () => {
      given = silent.filter(({ closed }) => closed).length;
    });
    assert.deepEqual(await fetch(), content.info.infoBytes);
    assert.equal(given, 0, 'it was asked only after others were given up');
  });

  it('is rejected if it does not match the info-hash', async (t) => {
    const { enter, fetch } = await scene(t);
    let asked = 0;
    await enter('wrong once', (peer) => {
      if (asked++ === 0) peer.metadata = content.info.infoBytes.subarray(0, 20_000);
    });
    assert.deepEqual(await fetch(), content.info.infoBytes, 'the only peer is asked again');
    assert.equal(asked, 2);
  });

  it('is fetched from peers that are added later', async (t) => {
    const { enter, fetch } = await scene(t);
    const fetching = fetch();
    await enter('late');
    assert.deepEqual(await fetching, content.info.infoBytes);
  });

  it('is fetched from a peer that connects, whose port is kept only if it has told the truth', async (t) => {
    const { call, fetch, candidates } = await scene(t);
    const fetching = fetch(0);
    await call('liar', (peer) => {
      peer.listenPort = 7;
      peer.metadata = Uint8Array.of(1);
    });
    await call('honest', (peer) => {
      peer.listenPort = 7;
    });
    assert.deepEqual(await fetching, content.info.infoBytes);
    assert.deepEqual(
      ['liar', 'honest'].filter((host) => candidates.has({ host, port: 7 })),
      ['honest'],
    );
  });

  it('comes from another swarmkeeper peer and turns a magnet link into a download', async (t) => {
    const small: TestContent = testContent([{ path: [], length: 100_000 }], { pieceLength: 32_768, seed: 9 });
    const network = new MemoryPeerNetwork();
    const managers = ['one', 'two'].map((host) => {
      const manager = new DownloadManager({
        scope: inProcessScope(),
        dataFolder: join(temporaryFolder(), 'data'),
        transport: network.transport(host),
      });
      t.after(() => manager.close());
      return manager;
    });
    await managers[0].listen('one', 1);
    // This peer has the metadata but not the content.
    await (await managers[0].add({ metainfo: small.metainfo, folder: temporaryFolder() })).settled();
    const magnet = { infoHash: small.info.infoHash, trackers: ['udp://a:1'], peers: [{ host: 'one', port: 1 }] };
    const entered = await managers[1].enter({ ...magnet, folder: temporaryFolder() }, {});
    await waitFor('the download', () => entered.download);
    assert.deepEqual([entered.download!.sha1, entered.tiers], [small.sha1, [magnet.trackers]]);
  });
});
