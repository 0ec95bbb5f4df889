// What people type after `get URL`, and what it tells them.

import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { request as httpRequest } from 'node:http';
import { createServer } from 'node:https';
import { connect } from 'node:net';
import { describe, test } from 'node:test';
import { TEST_CERTIFICATE, TEST_KEY } from '../../src/peer/discovery/trackers/testing/test-certificate.ts';
import { sendFile } from '../../src/sharing/urls/testing/odd-replies.ts';
import { TestSite } from '../../src/sharing/urls/testing/test-site.ts';
import { freePorts } from '../harness/free-ports.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { SWARMKEEPER } from '../harness/start-swarmkeeper.ts';
import { missingForLan } from '../network/lan.ts';
import { doneOf } from './stage.ts';
import { assertFails, openStage, SECRET } from './url-stage.ts';

/** Returns its URL, and the requests that it has got. */
async function startHttpsProxy(t) {
  const seen: string[] = [];
  const server = createServer({ cert: TEST_CERTIFICATE, key: TEST_KEY }, (request, response) => {
    seen.push(request.url!);
    const passed = httpRequest(request.url!, (reply) =>
      reply.pipe(response.writeHead(reply.statusCode!, reply.headers)),
    );
    passed.end();
  });
  server.on('connect', ({ url }, socket) => {
    seen.push(url);
    const onward = connect(Number(url.split(':')[1]), '127.0.0.1', () => socket.write('HTTP/1.1 200 OK\r\n\r\n'));
    for (const each of [socket, onward]) each.on('error', () => {});
    socket.pipe(onward).pipe(socket);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return { proxy: `https://localhost:${server.address().port}`, seen };
}

describe('get URL', { concurrency: 2 }, () => {
  test("shows the server's name for the file, and takes only that of --name", async (t) => {
    const { get, assertHas, stage } = await openStage(t);
    const site = await TestSite.start(t, {
      headers: { 'content-disposition': 'attachment; filename="../my data.csv"' },
    });
    // That variable names the machine.
    const first = await get([site.url('7/content'), '--no-seed'], { SWARMKEEPER_NAME: 'pc-1' }).ended();
    assert.match(first.stderr, /content: the server calls it "my data\.csv".*add --name 'my data\.csv'/);
    writeFileSync(stage.path('SUMS'), `${'0'.repeat(64)}  other\n${site.sha256}  named.csv\n`);
    const named = await get([
      site.url('8/content'),
      '--name',
      'named.csv',
      '--sha256',
      stage.path('SUMS'),
      '--no-seed',
    ]).ended();
    assert.doesNotMatch(named.stderr, /calls it/);
    assert.deepEqual(readdirSync(stage.path('out')).sort(), ['content', 'named.csv']);
    assertHas(site, 'named.csv');
    assertFails(await get([site.url(), '--name', 'a/b']).ended(), /give the folder with -o/);
    assertFails(await get([site.url('a'), site.url('b'), '--name', 'c']).ended(), /one name fits only one URL/);
  });

  test('helps those who type as for curl', async (t) => {
    const { get, stage } = await openStage(t);
    const site = await TestSite.start(t);
    const asFile = await get([site.url(), '-o', stage.path('model.bin'), '--no-seed']).ended();
    assert.match(asFile.stderr, /model\.bin becomes a folder.*--name model\.bin/);
    assert.ok(asFile.code === 0 && existsSync(stage.path('model.bin/file.bin')));
    assertFails(await get(['-fsSLO', site.url()]).ended(), /name from the URL.*redirects are always followed/);
    assertFails(await get([`-HX-Key: ${SECRET}`, site.url()]).ended(), /unknown option '-H' .*--header/);
  });

  test('exits without sharing, and stays only with --share', async (t) => {
    const { get } = await openStage(t);
    const site = await TestSite.start(t);
    assert.equal(doneOf(await get([site.url('a'), '--sha256', site.sha256, '--json']).ended()).isShared, false);
    const sharing = get([site.url(`b?key=${SECRET}`), '--share']);
    await sharing.until('it stays', () => sharing.stdout.includes('Ctrl-C'));
    assert.ok(sharing.stdout.includes(`add on the other machines: --sha256 ${site.sha256} --share`), sharing.stdout);
  });

  for (const [allowed, refusal] of [[1, 403], [3, 503], [99]]) {
    test(`brings twelve files from a server that allows ${allowed} connections, and fetches their list once`, async (t) => {
      const { get, assertHas } = await openStage(t);
      const site = await TestSite.start(t);
      const names = Array.from({ length: 12 }, (_, at) => `shard-${at}`);
      let open = 0;
      let most = 0;
      site.answer = (request, response) => {
        if (request.url === '/SUMS') return response.end(names.map((name) => `${site.sha256}  ${name}\n`).join(''));
        if (open === allowed) return response.writeHead(refusal).end();
        most = Math.max(most, ++open);
        setTimeout(() => {
          open--;
          site.send(request, response);
        }, 100);
      };
      const urls = [...names, 'unlisted'].map((name) => site.url(name));
      const ended = await get([...urls, '--sha256', site.url('SUMS'), '--header', 'X-Key: 1', '--no-seed']).ended();
      assertFails(ended, /no line for "unlisted".*1 of 13 failed/s);
      for (const name of names) assertHas(site, name);
      assert.ok(most <= 4 && site.connections <= 12, `${most} together, ${site.connections} in all`);
      assert.equal(site.requests.filter(({ url }) => url === '/SUMS').length, 1);
    });
  }

  test('fails immediately for a mistyped address, in spite of --timeout, and leaves nothing', async (t) => {
    const { get, run, stage } = await openStage(t);
    const site = await TestSite.start(t);
    site.answer = (_request, response) => response.writeHead(404).end();
    const digest = ['--sha256', site.sha256, '--json'];
    for (const url of [site.url(), `http://127.0.0.1:${freePorts(1)[0]}/file.bin`]) {
      for (const how of [['--timeout', '1h'], ['--background']]) {
        const ended = await get([url, ...digest, ...how]).ended();
        assertFails(ended, /^swarmkeeper: cannot fetch .*(?:404; check the URL|ECONNREFUSED\))$/m);
        assert.match(ended.stdout, /"event":"error","code":"CANNOT_FETCH"/);
      }
    }
    assert.deepEqual([site.requests.length, readdirSync(stage.path('out'))], [2, []]);
    assert.doesNotMatch((await run(['list']).ended()).stdout, /file\.bin/);
  });

  test('succeeds with a present file on a machine without any address', { skip: missingForLan() }, async (t) => {
    const { stage } = await openStage(t);
    writeFileSync(stage.path('file.bin'), 'present');
    const options = [
      '--sha256',
      hash('sha256', 'present'),
      '-o',
      stage.path(),
      '--data',
      stage.path('data'),
      '--no-seed',
    ];
    await using get = new RunningProcess('unshare', [
      '--net',
      SWARMKEEPER,
      'get',
      'https://files.invalid/file.bin',
      ...options,
    ]);
    assert.equal((await get.ended()).code, 0, get.stderr);
  });

  test('advises a repeat only if it can help', async (t) => {
    const { get } = await openStage(t);
    const site = await TestSite.start(t);
    const seen = new Set();
    site.answer = (request, response) => {
      const isLater = seen.has(request.url);
      seen.add(request.url);
      if (isLater && request.url === '/removed') return response.writeHead(404).end();

      sendFile(request, response, site.bytes, { headers: site.headers, ranges: 'none', cut: 100_000 });
    };
    const { stderr } = await get(['removed', 'no-ranges'].map((name) => site.url(name))).ended();
    assert.match(stderr, /removed is incomplete: .*status 404; check the URL$/m);
    assert.match(stderr, /no-ranges is incomplete: .*cannot continue a download, so look for another source$/m);
  });

  test("checks an https:// proxy against the system's certificates, and names the host with the wrong one", async (t) => {
    const { get, assertHas, stage } = await openStage(t);
    const [plain, secure] = [await TestSite.start(t), await TestSite.start(t, { isSecure: true })];
    const { proxy, seen } = await startHttpsProxy(t);
    const distrusting = { NODE_EXTRA_CA_CERTS: '' };
    const patient = ['--timeout', '1h', '--no-seed'];
    const behind = await get(['https://files.invalid/a', ...patient], { ...distrusting, all_proxy: proxy }).ended();
    assertFails(behind, /behind the proxy localhost:\d+, which has a certificate .*SSL_CERT_FILE/);
    const system = { ...distrusting, all_proxy: proxy, SSL_CERT_FILE: stage.path('ca.pem') };
    const both = await get([plain.url('a'), secure.url('b'), '--no-seed'], system).ended();
    assert.equal(both.code, 0, both.stderr);
    assertHas(plain, 'a');
    assertHas(secure, 'b');
    assert.deepEqual(seen.sort(), [new URL(secure.url()).host, plain.url('a')]);

    plain.answer = (_request, response) => response.writeHead(302, { location: secure.url() }).end();
    const { stderr } = await get([plain.url('c'), ...patient], distrusting).ended();
    assert.ok(stderr.includes(`redirects to ${new URL(secure.url()).host}, which has a certificate`), stderr);
  });
});
