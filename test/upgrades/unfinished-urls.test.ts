import assert from 'node:assert/strict';
import { globSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { test } from 'node:test';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { assertFiles } from '../../src/peer/content/testing/test-managers.ts';
import { testContent } from '../../src/peer/store/testing/test-content.ts';
import { sendRange, serve } from '../../src/peer/swarm/web/testing/test-web-seed.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { TestSite } from '../../src/sharing/urls/testing/test-site.ts';
import { doneOf } from '../peer/stage.ts';
import { mixedPeers } from './mixed-peers.ts';
import { releaseOf, releasesFrom } from './releases.ts';

function halfIn(folder: string, site: TestSite) {
  const sizes = () => globSync(`${folder}/*.swarmkeeper-part/*`).map((path) => statSync(path).size);
  return waitFor('half of the file', () => sizes().includes(site.half));
}

function assertResumed(folder: string, site: TestSite): void {
  assert.deepEqual(site.askedRanges.at(-1), `bytes=${site.half}-`);
  assert.deepEqual(readdirSync(folder), ['file.bin']);
  assert.ok(readFileSync(`${folder}/file.bin`).equals(site.bytes));
}

for (const release of releasesFrom('0.5.0')) {
  test(`\`get\` resumes the URL that ${release.version} has begun`, async (t) => {
    await using peers = await mixedPeers(t, release);
    const site = await TestSite.start(t, { stops: ['hold'] });
    const out = peers.stage.path('out');
    const get = () => peers.run('old', 'get', site.url(), '--no-seed', '-o', out);
    const begun = get();
    await halfIn(out, site);
    begun.kill('SIGINT');
    await begun.ended();
    peers.upgrade();
    doneOf(await get().ended());
    assertResumed(out, site);
  });

  test(`a peer resumes the URL that ${release.version} has begun, with its header and digest`, async (t) => {
    await using peers = await mixedPeers(t, release);
    const site = await TestSite.start(t, { stops: ['hold'] });
    const out = peers.stage.path('old-in');
    const old = await peers.peer('old');
    const options = ['--background', '-o', out, '--sha256', site.sha256, '--header', 'Authorization: Bearer 1'];
    assert.equal((await peers.run('old', 'get', site.url(), ...options).ended()).code, 0);
    await halfIn(out, site);
    old.kill('SIGTERM');
    await old.ended();
    peers.upgrade();
    const peer = await peers.peer('old');
    await peer.printed('the file', ({ event }) => event === 'arrived');
    assertResumed(out, site);
    assert.equal(site.requests.at(-1)?.headers.authorization, 'Bearer 1');
    const [{ web }] = await peers.list('old');
    assert.deepEqual([web.sha256, web.digestFrom], [site.sha256, 'user']);
  });
}

test('what 0.8.0 shared from a URL unasked is whole, but is no longer served, and says why', async (t) => {
  await using peers = await mixedPeers(t, releaseOf('0.8.0'));
  const done = await TestSite.start(t);
  const begun = await TestSite.start(t, { stops: ['hold'] });
  const asked = await TestSite.start(t, { stops: ['hold'] });
  const get = async (site: TestSite, folder: string, ...options: string[]) => {
    const args = [site.url(), '--background', '-o', peers.stage.path(folder), ...options];
    assert.equal((await peers.run('old', 'get', ...args).ended()).code, 0);
  };
  const old = await peers.peer('old');
  await get(done, 'done');
  const { sha1 } = await old.printed('the file', ({ event }) => event === 'arrived');
  await get(begun, 'begun');
  await get(asked, 'asked', '--header', 'X-Key: 1', '--share');
  await halfIn(peers.stage.path('begun'), begun);
  await halfIn(peers.stage.path('asked'), asked);
  old.kill('SIGTERM');
  await old.ended();

  peers.upgrade();
  await peers.peer('old');
  const sharing = async () => {
    const rows = (await peers.list('old')).filter(({ state }) => state === 'seeding');
    return rows.map(({ web }) => `${web.isShared} ${/no longer shared.*--share/.test(web.notes)}`);
  };
  await waitFor('all files', async () => (await sharing()).length === 3);
  assert.deepEqual((await sharing()).sort(), ['false true', 'false true', 'true false']);
  assertResumed(peers.stage.path('begun'), begun);
  const neighbour = (...options: string[]) =>
    peers.run('new', 'get', String(sha1), '-o', peers.stage.path('copy'), '--no-seed', ...options).ended();
  assert.equal((await neighbour('--timeout', '2s')).code, 1);

  await get(done, 'done', '--share');
  assert.ok(readFileSync(doneOf(await neighbour()).path).equals(done.bytes));
  assert.deepEqual((await sharing()).sort(), ['false true', 'true false', 'true false']);
});

test('a link that waited for its metadata in 0.8.0 keeps its xs= and ws=', async (t) => {
  await using peers = await mixedPeers(t, releaseOf('0.8.0'));
  const content = testContent([{ path: [], length: 50_000 }], { pieceLength: 16_384 });
  let isUp = false;
  const { url } = await serve(t, (request, response) => {
    if (!isUp) response.writeHead(503).end();
    else if (request.url === '/x.torrent') response.end(content.metainfo);
    else sendRange(content, request, response);
  });
  const old = await peers.peer('old');
  const link = `magnet:?xt=urn:btih:${formatInfoHash(content.info.infoHash)}&xs=${url}x.torrent&ws=${url}`;
  const { code, stderr } = await peers
    .control('old', 'get', link, '-o', peers.stage.path('got'), '--background')
    .ended();
  assert.equal(code, 0, stderr);
  old.kill('SIGKILL');
  await old.ended();

  isUp = true;
  peers.upgrade();
  await (await peers.peer('old')).printed('the download', ({ event }) => event === 'arrived');
  assertFiles(peers.stage.path('got'), content);
});
