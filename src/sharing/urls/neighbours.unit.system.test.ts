import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import { chmodSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { Readable } from 'node:stream';
import { describe, it, type TestContext } from 'node:test';
import { WebError } from '../../peer/swarm/web/web-error.ts';
import type { LocalGetOptions, LocalPeer } from '../items/local-peer.ts';
import { Room } from '../items/testing/room.ts';
import { torrentNameOf } from './file-hashes.ts';
import { type LyingNeighbour, lyingNeighbour } from './testing/lying-neighbour.ts';
import type { Web } from './web.ts';

const URL = 'https://example.org/model.bin';
const SIZE = 400_000;
const CREDENTIALS = { authorization: 'Bearer token' };

/** A room of peers, and a server that states the digest of its file. */
class Site extends Room {
  file = randomBytes(SIZE);
  needsCredentials = false;
  requests = 0;
  isDown = false;

  get sha256(): string {
    return hash('sha256', this.file);
  }

  readonly web: Web = async ({ headers: { authorization } }) => {
    this.requests++;
    if (this.isDown) throw new WebError('UNREACHABLE', 'it cannot be reached');
    const status = this.needsCredentials && authorization !== CREDENTIALS.authorization ? 401 : 200;
    const digest = `sha-256=:${hash('sha256', this.file, 'base64')}:`;
    const headers = { 'content-length': String(this.file.length), 'repr-digest': digest };
    return { status, headers, redirects: [], body: Readable.from([Buffer.from(this.file)]) };
  };

  machine(name: string, keeps: 'everything' | 'downloads' = 'everything'): Promise<LocalPeer> {
    return this.open(name, keeps, { web: this.web, localDiscovery: false });
  }

  /** Downloads the URL, by default with `share`, and checks that the server's file has the name. */
  async get(peer: LocalPeer, options: LocalGetOptions = {}) {
    const { path, web, sha1 } = await (await peer.get(URL, { share: true, ...options })).completed();
    assert.ok(readFileSync(path).equals(this.file));
    return { ...web!, path, sha1 };
  }
}

const at = ({ port }: LocalPeer) => [{ host: '127.0.0.1', port }];

/** @param offer returns the sha1 that the liar names. `path` has the name of the true torrent */
async function getBesideLiar(
  t: TestContext,
  offer: (site: Site, path: string, share: LyingNeighbour['share']) => Promise<string>,
) {
  const site = new Site(t);
  const liar = await lyingNeighbour(t);
  const sha1 = await offer(site, site.path(`liar/${torrentNameOf(site.sha256)}`), liar.share);
  liar.claim(site.sha256, { sha1, size: SIZE });
  const result = await site.get(await site.machine('ann'), { peers: [liar.endpoint] });
  assert.deepEqual(readdirSync(site.path('ann')), ['model.bin']);
  return { site, ...result };
}

describe('a lying neighbour', { concurrency: true }, () => {
  it('cannot give other bytes the name', async (t) => {
    const { fromServer, notes } = await getBesideLiar(t, async (site, path, share) => {
      await site.write(path, randomBytes(SIZE));
      return await share(path);
    });
    assert.equal(fromServer, SIZE);
    assert.deepEqual(notes, ['neighbours sent a file with another SHA-256; using the server']);
  });

  for (const [what, below, size] of [
    ['a folder', '/file', SIZE],
    ['another size', '', SIZE + 1],
    ['another name', '.exe', SIZE],
  ] as const) {
    it(`that names a torrent with ${what} is left for the server`, async (t) => {
      const { fromServer, notes } = await getBesideLiar(t, async (site, path, share) => {
        await site.write(path + below, Buffer.concat([site.file], size));
        return await share(below === '/file' ? path : path + below);
      });
      assert.equal(fromServer, SIZE);
      assert.deepEqual(notes, ['neighbours claim to have it, but do not deliver']);
    });
  }

  it('that names the torrent of an executable is left for the server', async (t) => {
    const { fromServer, path } = await getBesideLiar(t, async (site, path, share) => {
      await site.write(path, site.file);
      chmodSync(path, 0o755);
      return await share(path);
    });
    assert.equal(fromServer, SIZE);
    assert.equal(statSync(path).mode & 0o111, 0);
  });

  // A manifest can let the owner execute a file only if the torrent does.
  for (const mode of [0o677, 0o000]) {
    it(`chooses neither the mode ${mode.toString(8)} nor the time`, async (t) => {
      const { site, fromServer, path } = await getBesideLiar(t, async (site, path, share) => {
        await site.write(path, site.file);
        return await share(path, { mode, mtimeUs: 1e9 });
      });
      await site.write('usual', '');
      assert.equal(fromServer, 0);
      assert.equal(statSync(path).mode, statSync(site.path('usual')).mode);
      assert.ok(statSync(path).mtimeMs > Date.now() - 600_000);
    });
  }

  for (const isOpen of [true, false]) {
    it(`cannot touch ${isOpen ? 'a content' : 'an earlier download'} of the peer by naming it`, async (t) => {
      const site = new Site(t);
      const liar = await lyingNeighbour(t);
      const peers = [liar.endpoint];
      const name = torrentNameOf(site.sha256);
      const other = randomBytes(SIZE);
      await site.write(`liar/${name}`, other);
      const sha1 = await liar.share(site.path(`liar/${name}`));
      let ann = await site.machine('ann', 'downloads');
      const { path } = await (await ann.get(sha1, { peers })).completed();
      if (!isOpen) {
        await ann.close();
        ann = await site.machine('ann', 'downloads');
      }
      liar.claim(site.sha256, { sha1, size: SIZE });
      assert.equal((await site.get(ann, { peers })).fromServer, SIZE);
      assert.ok(readFileSync(path).equals(other));
      assert.equal(ann.has(sha1), isOpen);
      // Without peers, only its records can complete it.
      assert.equal((await (await ann.get(sha1)).completed({ timeoutMs: 10_000 })).path, path);
    });
  }
});

describe('an honest neighbour', { concurrency: true }, () => {
  it('is found by its address alone, and one machine fetches', async (t) => {
    const site = new Site(t);
    const [first, ...others] = await Promise.all(['ann', 'bob', 'cat', 'dan'].map((name) => site.machine(name)));
    const all = await Promise.all([site.get(first), ...others.map((peer) => site.get(peer, { peers: at(first) }))]);
    assert.deepEqual(all.map(({ fromServer }) => fromServer).sort(), [0, 0, 0, SIZE]);
  });

  it('does not supply the old version of a URL', async (t) => {
    const site = new Site(t);
    const [ann, bob] = await Promise.all([site.machine('ann'), site.machine('bob')]);
    await site.get(ann);
    site.file = randomBytes(SIZE);
    assert.equal((await site.get(bob, { peers: at(ann) })).fromServer, SIZE);
  });

  it('is asked only with a digest, from the user or from a server that admits this machine', async (t) => {
    const site = new Site(t);
    site.needsCredentials = true;
    const [ann, bob] = await Promise.all([site.machine('ann'), site.machine('bob')]);
    const options = { share: true, peers: at(ann) };
    await site.get(ann, { headers: CREDENTIALS, share: true });
    await assert.rejects(bob.get(URL, options), /401/);
    assert.deepEqual(bob.contents, []);
    assert.equal((await site.get(bob, { ...options, headers: CREDENTIALS })).fromServer, 0);
  });

  it('offers nothing without --share', async (t) => {
    const site = new Site(t);
    const [ann, bob] = await Promise.all([site.machine('ann'), site.machine('bob')]);
    assert.equal((await site.get(ann, { share: undefined })).isShared, false);
    const { fromServer, sha1 } = await site.get(bob, { peers: at(ann) });
    assert.equal(fromServer, SIZE);
    assert.ok(!ann.has(sha1));
  });
});

describe("with the user's digest", { concurrency: true }, () => {
  for (const size of [100, SIZE]) {
    it(`a neighbour supplies ${size} bytes while the server is down`, async (t) => {
      const site = new Site(t);
      site.file = randomBytes(size);
      const [ann, bob] = await Promise.all([site.machine('ann'), site.machine('bob')]);
      await site.get(ann);
      site.isDown = true;
      await site.get(bob, { sha256: site.sha256, peers: at(ann) });
      assert.equal(site.requests, 1);
    });
  }

  it('no neighbour is asked without --share', async (t) => {
    const site = new Site(t);
    const [ann, bob] = await Promise.all([site.machine('ann'), site.machine('bob')]);
    await site.get(ann);
    const { fromServer, isShared, notes } = await site.get(bob, {
      sha256: site.sha256,
      share: undefined,
      peers: at(ann),
    });
    assert.deepEqual([fromServer, isShared, notes], [SIZE, false, ['other peers are asked only with --share']]);
  });

  for (const keeps of ['downloads', 'everything'] as const) {
    it(`a peer that keeps ${keeps} finds the file in another folder, or else at a neighbour`, async (t) => {
      const site = new Site(t);
      const ann = await site.machine('ann');
      let bob = await site.machine('bob', keeps);
      const again = async (options: LocalGetOptions) => {
        await bob.close();
        bob = await site.machine('bob', keeps);
        return await site.get(bob, { sha256: site.sha256, ...options });
      };
      await site.get(ann);
      const first = await site.get(bob);
      site.isDown = true;
      const second = await again({ folder: site.path('second') });
      assert.match(`${second.notes}`, /copied from .*model\.bin/);
      await assert.rejects(again({ saveAs: 'other.bin', sha256: '0'.repeat(64) }), { code: 'CANNOT_FETCH' });
      for (const { path } of [first, second]) rmSync(path);
      await again({ folder: site.path('third'), peers: at(ann) });
    });
  }

  it('the file of another URL is used only if a neighbour has it too', async (t) => {
    const site = new Site(t);
    const [ann, earlier] = await Promise.all([site.machine('ann'), site.machine('bob', 'downloads')]);
    await Promise.all([site.get(ann), site.get(earlier)]);
    await earlier.close();
    const bob = await site.machine('bob', 'downloads');
    const { sha256 } = site;
    site.file = randomBytes(SIZE);
    const next = 'https://example.org/next.bin';
    await assert.rejects((await bob.get(next, { sha256, share: true })).completed(), { message: /was discarded/ });
    site.isDown = true;
    const { path } = await (await bob.get(next, { sha256, share: true, peers: at(ann) })).completed();
    const own = await (await ann.get(next, { sha256, share: true })).completed();
    for (const each of [path, own.path]) assert.equal(hash('sha256', readFileSync(each)), sha256);
  });

  it('a private file does not become a shared one', async (t) => {
    const site = new Site(t);
    const ann = await site.machine('ann');
    await site.get(ann, { share: undefined });
    site.isDown = true;
    await assert.rejects(ann.get(URL, { sha256: site.sha256, share: true, folder: site.path('public') }), {
      code: 'CANNOT_FETCH',
    });
    assert.equal(ann.contents.length, 1);
  });
});
