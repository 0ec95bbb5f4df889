// `get --dry-run` as a user runs it. src/peer/store/hashing/check-copy.test.ts has the states of files.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { encodeMetainfo } from '../../src/bittorrent/metainfo-create.ts';
import { testContent } from '../../src/peer/store/testing/test-content.ts';
import { runSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { Stage } from './stage.ts';

const KEY = 'c0ffee0123456789c0ffee0123456789';
const HOSTILE = 'b\u009b2J\u202e.txt';

/** A torrent whose tracker, web seed and URL are one server that records its requests, and a whole copy in `out`. */
async function open(t: TestContext) {
  const stage = await Stage.open(t);
  const requests: string[] = [];
  const server = createServer(({ url, headers }, response) => {
    requests.push(`${url} ${headers.cookie}`);
    response.end(url === '/a.torrent' ? torrent : Buffer.alloc(5_000));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const site = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const sources = ['a.bin', HOSTILE].map((name) => ({ path: [name], length: 32_768 }));
  const content = testContent(sources, { pieceLength: 16_384, isPrivate: true });
  const urls = { trackers: [[`${site}/${KEY}/announce`]], webSeeds: [`${site}/files/?token=${KEY}`] };
  const torrent = encodeMetainfo(content.info.infoBytes, urls);
  const file = stage.path('a.torrent');
  writeFileSync(file, torrent);
  mkdirSync(stage.path('out/content'), { recursive: true });
  for (const index of content.info.files.stored()) {
    writeFileSync(stage.path(`out/${content.info.files.textOf(index)}`), content.file(index));
  }
  const dryRun = (...args: string[]) =>
    runSwarmkeeper(['get', '--dry-run', '--data', stage.path('data'), '-o', stage.path('out'), ...args]);
  return { stage, site, requests, file, sha1: content.sha1, dryRun };
}

const eventsOf = (stdout: string) => stdout.match(/.+/g)!.map((line) => JSON.parse(line));

test('shows a torrent without secrets or control characters, writes nothing, and contacts nobody', async (t) => {
  const { stage, site, requests, file, sha1, dryRun } = await open(t);
  const everything = () => readdirSync(stage.path(''), { recursive: true });
  const before = everything();
  const { code, stdout, stderr } = await dryRun(file);
  assert.deepEqual([code, stderr], [0, '']);
  for (const text of [sha1, '65536 bytes', `${site}/***/announce`, `${site}/files/`, 'content is whole.']) {
    assert.ok(stdout.includes(text), `${text} in ${stdout}`);
  }
  assert.doesNotMatch(stdout, /c0ffee|[\u009b\u202e]/);
  const elsewhere = await dryRun(file, '-o', stage.path('no/such/folder'));
  assert.equal(elsewhere.code, 1);
  assert.match(elsewhere.stderr, /content is not whole: 2 files missing\n/);
  assert.deepEqual([everything(), requests], [before, []]);
});

test('--json has the state of each file, and --files and --name choose what counts', async (t) => {
  const { stage, file, sha1, dryRun } = await open(t);
  rmSync(stage.path(`out/content/${HOSTILE}`));
  const { code, stdout } = await dryRun(file, '--json');
  assert.equal(code, 1);
  const files = [{ path: 'content/a.bin', size: 32_768, state: 'whole' }, { state: 'missing' }];
  assert.partialDeepStrictEqual(eventsOf(stdout), [
    { event: 'torrent', sha1, name: 'content', isPrivate: true, isWhole: false, files },
    { event: 'error', code: 'NOT_WHOLE' },
  ]);
  assert.equal((await dryRun(file, '--files', '*.bin')).code, 0);
  assert.match((await dryRun(file, '--files', '*.bin', 'typo')).stderr, /no file that matches typo/);
  assert.match((await dryRun(file, '--name', 'other')).stderr, /out\/other is not whole: 2 files missing/);
});

test('fetches a URL, and checks the other torrents after one that it cannot use', async (t) => {
  const { site, requests, file, sha1, dryRun } = await open(t);
  assert.equal((await dryRun(`${site}/a.torrent`, '--header', 'Cookie: uid=1')).code, 0);
  assert.deepEqual(requests, ['/a.torrent uid=1']);
  const magnet = `magnet:?xt=urn:btih:${sha1}&tr=${site}/${KEY}/announce`;
  const { code, stdout, stderr } = await dryRun(magnet, sha1, `${site}/film.bin`, 'no.torrent', file, '--json');
  assert.equal(code, 1);
  assert.deepEqual(
    eventsOf(stdout).map(({ code, isWhole }) => code ?? isWhole),
    ['NEEDS_TORRENT', 'NEEDS_TORRENT', 'NOT_A_TORRENT', 'NO_SUCH_FILE', true, 'SOME_FAILED'],
  );
  assert.doesNotMatch(stdout + stderr, /c0ffee/);
});

test('refuses options that it would not check', async (t) => {
  const { file, dryRun } = await open(t);
  for (const option of ['--sha256', '--publisher']) assert.equal((await dryRun(file, option, 'ab'.repeat(32))).code, 2);
  assert.equal((await dryRun(file, '-o', '-')).code, 2);
});
