import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it, type TestContext } from 'node:test';
import { type BlobStatus, encodeBlobMessage } from '../../../bittorrent/blob-messages.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { testScope } from '../../../runtime/testing/test-scope.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { BlobChannel, MAX_QUEUED_QUESTIONS } from './blob-channel.ts';
import { BlobSearch, OVERDUE_MS, REFERRED_WAITING_MS } from './blob-search.ts';
import { CACHE_BYTES, type HeldBlob } from './blob-server.ts';
import { TOP_BYTES } from './block-tree.ts';
import { SMALL_DIFFERENCE_BYTES } from './fetch-blob.ts';
import { RecentTrees } from './recent-trees.ts';
import { held, newServer } from './testing/test-transfer.ts';

const NOTHING: BlobStatus = {
  hasInfo: true,
  name: undefined,
  manifest: undefined,
  seeksManifest: false,
  isOrigin: false,
  isVisit: false,
};
const BYTES = randomBytes(2 * SMALL_DIFFERENCE_BYTES);
const BLOB = held(BYTES);

/** A search on a stopped clock, with peers that the test adds. */
function scene(t: TestContext, base = randomBytes(5_000)) {
  const { scope, clock } = testScope(t);
  const channels: BlobChannel[] = [];
  const state = { found: '', asked: [] as string[], referred: [] as readonly PeerEndpoint[] };
  const search = new BlobSearch({
    maxBytes: BYTES.length,
    trees: new RecentTrees(scope),
    channels: () => channels,
    advertisedBy: ({ status }) => status?.manifest,
    isSeeking: ({ status }) => status?.seeksManifest ?? false,
    isMeeting: () => false,
    base: async () => base,
    port: () => 6881,
    referred: (peers) => {
      state.referred = peers;
    },
    found: async (_, hash, { remote }) => {
      state.found = `${hash} from ${remote.host}`;
      return true;
    },
    failed: () => {},
    scope,
  });
  t.after(() => search.close());
  /** @param blob undefined for a peer that never answers */
  const enter = (host: string, status: Partial<BlobStatus>, blob?: HeldBlob) => {
    const server = newServer();
    const holder = { server, status: { ...NOTHING, ...status }, blob: () => blob, peerChanged: () => {} };
    const far = new BlobChannel(holder, {
      scope,
      remote: { host: '10.0.0.99', port: 1 },
      hasRoom: () => true,
      send: (payload) => near.receive(payload),
    });
    const send = (payload: Uint8Array) => {
      if (state.asked.at(-1) !== host) state.asked.push(host);
      if (blob) far.receive(payload);
    };
    const near: BlobChannel = new BlobChannel(holder, { scope, remote: { host, port: 1 }, hasRoom: () => true, send });
    channels.push(near);
    far.tellStatus();
    return { near };
  };
  const enterBusyPublisher = () => {
    const refer = () => [{ host: '10.0.0.2', port: 7 }];
    enter('10.0.0.1', { manifest: BLOB.hash, isOrigin: true }, { ...BLOB, refer });
  };
  return { clock, search, state, enter, enterBusyPublisher };
}

describe('The search for a blob', () => {
  it('asks one peer at a time, and turns to another address after many connections of one have stalled', async (t) => {
    const { clock, search, state, enter } = scene(t);
    for (let i = 0; i < 20; i++) enter('10.0.0.66', { manifest: BLOB.hash, isOrigin: true });
    enter('10.0.0.1', { manifest: BLOB.hash }, BLOB);
    search.review();
    await waitFor('the first question', () => state.asked.length > 0);
    assert.deepEqual(state.asked, ['10.0.0.66']);
    for (let i = 0; i < 3; i++) {
      clock.tick(OVERDUE_MS);
      search.review();
    }
    assert.equal(await waitFor('the blob', () => state.found), `${BLOB.hash} from 10.0.0.1`);
  });

  it('takes the blob that the publisher has, from another peer if possible', async (t) => {
    const { search, state, enter } = scene(t);
    const stale = held(randomBytes(100));
    enter('10.0.0.3', { manifest: stale.hash }, stale);
    enter('10.0.0.1', { manifest: BLOB.hash, isOrigin: true }, BLOB);
    enter('10.0.0.2', { manifest: BLOB.hash }, BLOB);
    search.review();
    assert.equal(await waitFor('the blob', () => state.found), `${BLOB.hash} from 10.0.0.2`);
  });

  it('waits for a peer to which the publisher refers it, but not forever', async (t) => {
    const { clock, search, state, enter, enterBusyPublisher } = scene(t);
    enterBusyPublisher();
    enter('10.0.0.2', { seeksManifest: true });
    search.review();
    await waitFor('the referral', () => state.referred.length > 0);
    assert.deepEqual(state.referred, [{ host: '10.0.0.2', port: 7 }]);
    assert.ok(search.receivedBytes <= TOP_BYTES);
    clock.tick(REFERRED_WAITING_MS);
    assert.equal(await waitFor('the blob', () => state.found), `${BLOB.hash} from 10.0.0.1`);
  });

  it('takes a small difference from the publisher, without a referral', async (t) => {
    const { search, state, enterBusyPublisher } = scene(t, Buffer.from(BYTES).fill(0, 100, 200));
    enterBusyPublisher();
    search.review();
    assert.equal(await waitFor('the blob', () => state.found), `${BLOB.hash} from 10.0.0.1`);
    assert.deepEqual(state.referred, []);
  });

  it('returns to the publisher without waiting if the other peer is gone', async (t) => {
    const { search, state, enterBusyPublisher } = scene(t);
    enterBusyPublisher();
    search.review();
    assert.equal(await waitFor('the blob', () => state.found), `${BLOB.hash} from 10.0.0.1`);
    assert.equal(state.referred.length, 1);
  });
});

describe('A sender of blobs', () => {
  const open = (hash: string) => ({ type: 'open', hash, wantsTree: false, port: undefined }) as const;

  it('refuses a peer that asks too much at a time', (t) => {
    const { near } = scene(t).enter('10.0.0.1', {});
    const question = encodeBlobMessage({ ...open(BLOB.hash), id: 1 });
    for (let i = 0; i < MAX_QUEUED_QUESTIONS; i++) near.receive(question);
    assert.throws(() => near.receive(question), /too many parts/);
  });

  it('loads a blob once for many peers, and keeps a bounded number of bytes', async () => {
    const server = newServer();
    let loads = 0;
    const load = async () => {
      loads++;
      return new Uint8Array(CACHE_BYTES / 4);
    };
    const ask = (hash: string) => server.answer({ ...BLOB, hash, load }, open(hash), () => true);
    await Promise.all(Array.from({ length: 50 }, () => ask('first')));
    assert.equal(loads, 1);
    await Promise.all(Array.from({ length: 10 }, (_, i) => ask(`other ${i}`)));
    assert.equal(server.bytes, CACHE_BYTES + CACHE_BYTES / 4);
    server.close();
    assert.equal(server.bytes, 0);
  });

  it('keeps a long file list and a long manifest together', async () => {
    const server = newServer();
    let loads = 0;
    const load = async () => {
      loads++;
      return new Uint8Array(2 * CACHE_BYTES);
    };
    for (const hash of ['list', 'manifest', 'list', 'manifest']) {
      await server.answer({ hash, isLimited: hash === 'manifest', load }, open(hash), () => true);
    }
    assert.equal(loads, 2);
    server.close();
  });
});
