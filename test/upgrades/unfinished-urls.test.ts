import assert from 'node:assert/strict';
import { globSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { test } from 'node:test';
import { TestSite } from '../../src/peer/urls/testing/test-site.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { doneOf } from '../peer/stage.ts';
import { mixedPeers } from './mixed-peers.ts';
import { releasesFrom } from './releases.ts';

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
