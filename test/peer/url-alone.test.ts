// `get URL` on one machine, with the real command.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { smallDisk } from '../../src/runtime/testing/storage-faults.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { TestSite } from '../../src/sharing/urls/testing/test-site.ts';
import { freePorts } from '../harness/free-ports.ts';
import { isRunning } from '../harness/processes.ts';
import { findProgram, missingPrograms } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';
import type { SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { doneOf } from './stage.ts';
import { assertFails, openStage, SECRET } from './url-stage.ts';

function halfOf(site: TestSite, process: SwarmkeeperProcess) {
  return process.printed('half of the file', ({ event, bytes }) => event === 'progress' && bytes === site.half);
}

describe('get URL', { concurrency: 2 }, () => {
  test('shows progress, keeps a second command out, and resumes after a kill and after Ctrl-C', async (t) => {
    const { get, assertHas, stage } = await openStage(t);
    const site = await TestSite.start(t, { isSecure: true, bytes: randomBytes(4 << 20), stops: ['hold'] });
    const args = [site.url(), '--no-seed', '--json'];
    const killed = get(args);
    assert.equal((await halfOf(site, killed)).size, site.bytes.length);
    assertFails(await get(args).ended(), /another command downloads/);
    killed.kill('SIGKILL');
    await killed.ended();

    site.stops = ['hold', 'hold'];
    const interrupted = get(args);
    await halfOf(site, interrupted);
    interrupted.kill('SIGINT');
    assertFails(await interrupted.ended(), /Run the same command again to resume/);
    assert.ok(!existsSync(stage.path('out/file.bin')));

    assert.equal(doneOf(await get(args).ended()).fetched, site.half);
    assertHas(site);
    assert.deepEqual(readdirSync(stage.path('out')), ['file.bin']);
    const { stdout } = await get([site.url(), '--share', '--no-seed']).ended();
    assert.match(stdout, /done: already complete/);
    assert.ok(stdout.includes(`swarmkeeper get ${site.url()} --sha256 ${site.sha256} --share\n`), stdout);
  });

  test('fetches several URLs at the same time, and one name only once', async (t) => {
    const { get, assertHas, stage } = await openStage(t);
    const site = await TestSite.start(t, { stops: ['hold', 'hold'] });
    writeFileSync(stage.path('SUMS'), `${site.sha256}  a\n${site.sha256}  b\n`);
    const both = get([site.url('a'), site.url('b'), '--sha256', stage.path('SUMS'), '--no-seed']);
    await both.until('both requests', () => site.requests.length === 2);
    site.release();
    assert.equal((await both.ended()).code, 0, both.stderr);
    for (const name of ['a', 'b']) assertHas(site, name);
    assertFails(await get([site.url('1/c'), site.url('2/c'), '--no-seed', '--overwrite']).ended(), /another URL/);
    assertHas(site, 'c');
  });

  test('does not continue HTTPS as HTTP, not even with a digest', async (t) => {
    const { get } = await openStage(t);
    const [secure, plain] = [await TestSite.start(t, { isSecure: true }), await TestSite.start(t)];
    secure.answer = (_request, response) => response.writeHead(302, { location: plain.url(`mirror?${SECRET}`) }).end();
    for (const digest of [[], ['--sha256', plain.sha256]]) {
      assertFails(await get([secure.url(), ...digest]).ended(), /from HTTPS to HTTP.*get http:.*\/mirror itself/);
    }
    assert.equal(plain.connections, 0);
  });

  test('gives up after --timeout, and on a full disk', async (t) => {
    const { get } = await openStage(t);
    const site = await TestSite.start(t, { bytes: randomBytes(2 << 20), stops: ['hold'] });
    assertFails(await get([site.url(), '--timeout', '1s']).ended(), /no progress for 1 s: the server is silent/);
    const disk = smallDisk(t, '1m');
    if (!disk) return;
    const args = [site.url(), '-o', disk.folder, '--no-seed', '--json'];
    assertFails(await get(args).ended(), /it needs 2\.0+ MiB more in .*free space/);
    site.hasLength = false;
    assertFails(await get(args).ended(), /free space on the disk/);
    disk.grow('4m');
    assert.ok(doneOf(await get(args).ended()).fetched < site.bytes.length);
    assert.ok(readFileSync(join(disk.folder, 'file.bin')).equals(site.bytes));
  });

  test('writes to a pipe only what it has checked', async (t) => {
    const { get } = await openStage(t);
    const site = await TestSite.start(t, { bytes: Buffer.from(randomBytes(100_000).toString('hex')) });
    const wrong = await get([site.url(), '-o', '-', '--sha256', '0'.repeat(64)]).ended();
    assertFails(wrong, /has the SHA-256/);
    assert.equal(wrong.stdout, '');
    const right = await get([site.url(), '-o', '-']).ended();
    assert.deepEqual([right.code, right.stdout === site.bytes.toString()], [0, true], right.stderr);
  });

  test('sends credentials, prints and stores none, and exits instead of sharing', async (t) => {
    const { get, assertHas, stage } = await openStage(t);
    const site = await TestSite.start(t);
    site.answer = (request, response) =>
      site.requests.length === 1 ? response.writeHead(503).end() : site.send(request, response);
    writeFileSync(stage.path('headers'), `\ufeff# The key\r\nX-Key: ${SECRET}\r\n`);
    const url = site.url(`file.bin?${SECRET}`).replace('//', `//ann:${SECRET}@`);
    const args = [
      url,
      '--header',
      `@${stage.path('headers')}`,
      '--header',
      `Cookie: ${SECRET}`,
      '--log-level',
      'debug',
    ];
    const ends = [await get(args).ended(), await get([...args, '--json']).ended()];
    assert.deepEqual([ends[0].code, ends[1].code], [0, 0], ends[0].stderr);
    assertHas(site);
    const { headers } = site.requests[0];
    assert.deepEqual([headers['x-key'], headers.cookie], [SECRET, SECRET]);
    assert.ok(!JSON.stringify(ends).includes(SECRET));
    assert.deepEqual(filesWithSecret(stage.path('data')), []);
    assertFails(await get([url, '--header', SECRET]).ended(), /is no header/);
    assertFails(await get([url, '--header', 'Authorization:', SECRET]).ended(), /put its value in quotes/);
  });

  test('hands a URL to the background peer, which outlives a crash', async (t) => {
    const { get, run, assertHas, stage } = await openStage(t);
    const site = await TestSite.start(t, { stops: ['hold'] });
    const list = async () => (await run(['list']).ended()).stdout;
    writeFileSync(stage.path('SUMS'), `${site.sha256}  file.bin\n`);
    const args = [site.url(`file.bin?${SECRET}`), '--sha256', stage.path('SUMS'), '--share', '--background', '--json'];
    const first = get([...args, '--log-level', 'debug']);
    assert.equal((await first.ended()).code, 0, first.stderr);
    await waitFor('its row', async () => /^file\.bin .* 50 %/m.test(await list()));
    const pid = first.jsonLines[0].pid as number;
    process.kill(pid, 'SIGKILL');
    await waitFor('its end', () => !isRunning(pid));

    site.stops = ['hold', 'hold', 'hold', 'hold'];
    assert.equal((await get(args).ended()).code, 0);
    assert.equal((await run(['pause', 'file.bin']).ended()).code, 0);
    assert.match(await list(), /^file\.bin +paused/m);
    site.stops = [];
    assert.equal((await run(['resume', stage.path('out/file.bin')]).ended()).code, 0);
    await waitFor('the file', async () => /^file\.bin +sharing/m.test(await list()));
    assertHas(site);
    assert.equal(site.askedRanges.at(-1), `bytes=${site.half}-`);
    assert.ok(!(await run(['list', '--json']).ended()).stdout.includes(SECRET));
    assert.deepEqual(filesWithSecret(stage.path('data')), []);
    const removed = await run(['remove', 'file.bin', '--delete-files']).ended();
    assert.deepEqual([removed.code, readdirSync(stage.path('out'))], [0, []], removed.stderr);
  });

  test('gives its proxy to a background peer that runs already', async (t) => {
    const { get, assertHas, stage } = await openStage(t);
    const [near, proxy] = [await TestSite.start(t), await TestSite.start(t)];
    assert.equal((await get([near.url('a'), '--background', '--json']).ended()).code, 0);
    const variables = { HTTP_PROXY: proxy.url('').replace('//', `//ann:${SECRET}@`) };
    assert.equal((await get([near.url('b'), '--background'], variables).ended()).code, 0);
    await waitFor('the file', () => existsSync(stage.path('out/b')));
    assertHas(proxy, 'b');
    assert.equal(near.requests.length, 1);
    await waitFor('the password to be erased', () => filesWithSecret(stage.path('data')).length === 0);
  });

  test('uses tinyproxy, with its password', { skip: missingPrograms('tinyproxy') }, async (t) => {
    const { get, assertHas, stage } = await openStage(t);
    const [plain, secure] = [await TestSite.start(t), await TestSite.start(t, { isSecure: true })];
    const [port] = freePorts(1);
    writeFileSync(stage.path('proxy.conf'), `Port ${port}\nListen 127.0.0.1\nTimeout 60\nBasicAuth ann ${SECRET}\n`);
    await using proxy = new RunningProcess(findProgram('tinyproxy')!, ['-d', '-c', stage.path('proxy.conf')]);
    await proxy.until('it listens', () => isListening(port));
    const through = (password: string) => ({ all_proxy: `http://ann:${password}@127.0.0.1:${port}` });
    const both = await get([plain.url('a'), secure.url('b'), '--no-seed'], through(SECRET)).ended();
    assert.equal(both.code, 0, both.stderr);
    assertHas(plain, 'a');
    assertHas(secure, 'b');
    assert.match(`${plain.requests[0].headers.via}`, /tinyproxy/);
    await proxy.until('it reports the tunnel', () => proxy.stdout.includes(`CONNECT ${new URL(secure.url()).host}`));
    assert.equal(secure.requests[0].headers['proxy-authorization'], undefined);

    await get([plain.url('c'), '--no-seed'], { ...through(SECRET), no_proxy: '127.0.0.0/8' }).ended();
    assert.deepEqual([plain.requests.length, plain.requests[1].headers.via], [2, undefined]);
    // The proxy refuses before it looks up the name.
    const refused = await get(['http://files.invalid/d', 'https://files.invalid/e'], through(`${SECRET}-2`)).ended();
    assertFails(refused, /files\.invalid\/d: it answers with HTTP status 40[17]/);
    assertFails(refused, /files\.invalid\/e: it cannot be reached through the proxy \(HTTP status 40[17]\)/);
  });

  test('uses a SOCKS proxy, with its password', { skip: missingPrograms('microsocks') }, async (t) => {
    const { get, assertHas } = await openStage(t);
    const plain = await TestSite.start(t);
    const secure = await TestSite.start(t, { isSecure: true });
    const [port, closedPort] = freePorts(2);
    const args = ['-i', '127.0.0.1', '-p', String(port), '-u', 'ann', '-P', `${SECRET}@`];
    await using proxy = new RunningProcess(findProgram('microsocks')!, args);
    await proxy.until('it listens', () => isListening(port));
    const through = (scheme: string, password = `${SECRET}%40`, at = port) => ({
      all_proxy: `${scheme}://ann:${password}@127.0.0.1:${at}`,
    });
    for (const [scheme, host] of [
      ['socks5', '127.0.0.1'],
      ['socks5h', 'localhost'],
    ]) {
      const urls = [plain.url(scheme), secure.url(`${scheme}-secure`)].map((url) =>
        url.replace('127.0.0.1', 'localhost'),
      );
      const both = await get([...urls, '--no-seed'], through(scheme)).ended();
      assert.equal(both.code, 0, both.stderr);
      assertHas(plain, scheme);
      assertHas(secure, `${scheme}-secure`);
      for (const url of urls) {
        await proxy.until('it reports the connection', () => proxy.stderr.includes(`to ${host}:${new URL(url).port}`));
      }
    }
    // Neither proxy gets as far as the name.
    const refused = await get(['http://files.invalid/d'], through('socks5h', `${SECRET}-2`)).ended();
    assertFails(refused, /it cannot be reached through the proxy \(Socks5 Authentication failed\)/);
    const absent = await get(['https://files.invalid/d'], through('socks5h', SECRET, closedPort)).ended();
    assertFails(absent, /it cannot be reached through the proxy \(ECONNREFUSED\)/);
  });
});

function filesWithSecret(folder: string): string[] {
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name));
  return paths.filter((path) => statSync(path).isFile() && readFileSync(path).includes(SECRET));
}

async function isListening(port: number): Promise<unknown> {
  const socket = connect(port, '127.0.0.1');
  return await once(socket, 'connect').finally(() => socket.destroy());
}
