// The main uses, on any system: it needs no shell, no namespace, no signal and no other program. Run it after a build.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempDisposableSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import type { SecureVersion } from 'node:tls';
import { TEST_CERTIFICATE, TEST_KEY } from '../../src/peer/discovery/trackers/testing/test-certificate.ts';
import { DEADLINE_MS, waitFor } from '../../src/runtime/testing/wait-for.ts';
import { freePorts } from '../harness/free-ports.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { asking, testNetwork } from '../harness/test-network.ts';

const MAIN = join(import.meta.dirname, '../../dist/cli/main.js');
/** A slow machine causes no election. A killed master is still noticed by its closed connections. */
const ELECTION_TIMEOUT_MS = '5000';
const FILES = { 'task.txt': 100, 'Übung 2.bin': 1_000_000, empty: 0 };

const said = (process: RunningProcess, event: string) => process.printed(event, (line) => line.event === event);
const api = async (port: number, path: string) => await (await fetch(`http://127.0.0.1:${port}/api/v1/${path}`)).json();

async function succeeds(process: RunningProcess): Promise<void> {
  const { code, stdout, stderr } = await process.ended();
  assert.equal(code, 0, stdout + stderr);
}

function filesIn(folder: string): Record<string, string> {
  return Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'base64')]));
}

/** Announces a seeder, and checks the tracker's certificate. @returns the bencoded answer */
async function announceOverHttps(port: number, maxVersion: SecureVersion, peerPort: number): Promise<string> {
  const peer = `peer_id=${String(peerPort).padStart(20, 'p')}&port=${peerPort}`;
  const path = `/announce?info_hash=${'h'.repeat(20)}&${peer}&left=0&uploaded=0&downloaded=0`;
  const signal = AbortSignal.timeout(DEADLINE_MS);
  const request = get({ host: '127.0.0.1', port, path, ca: TEST_CERTIFICATE, maxVersion, agent: false, signal });
  const [response] = await once(request, 'response');
  assert.equal(response.socket.getProtocol(), maxVersion);
  return (await buffer(response)).toString('latin1');
}

/** Waits until these instances have three voters, and agree on a master among them. @returns its port */
function masterOf(ports: readonly number[]): Promise<number> {
  return waitFor('a master', async () => {
    const views = await Promise.all(ports.map((port) => api(port, 'cluster')));
    const at = views.findIndex(({ master, self }) => master === self);
    const agrees = ({ master, members }) =>
      master === views[at].self && members.filter(({ voter }) => voter).length === 3;
    return at >= 0 && views.every(agrees) && ports[at];
  });
}

test(`a cluster and its peers work with Node ${process.version} on ${process.platform} ${process.arch}`, async (t) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'swarmkeeper-portable-'));
  await using running = new AsyncDisposableStack();
  const path = (...names: string[]) => join(folder.path, ...names);
  const start = (...args: string[]) => running.use(new RunningProcess(process.execPath, [MAIN, ...args, '--json']));
  const network = testNetwork();
  const peer = (machine: string, ...args: string[]) =>
    start(...args, '--data', path(`${machine}-data`), '--host', '127.0.0.1', ...asking(network));
  const instance = (port: number) => {
    const own = ['--port', String(port), '--data', path(`tracker-${port}`)];
    return start('tracker', '--expect', '3', '--election-timeout', ELECTION_TIMEOUT_MS, ...own, ...network.args);
  };
  const isListed = async (port: number) => {
    const { contents } = await api(port, 'contents');
    return contents.some(({ name, seeders }) => name === 'lesson' && seeders > 0);
  };
  mkdirSync(path('lesson'));
  for (const [name, bytes] of Object.entries(FILES)) writeFileSync(path('lesson', name), randomBytes(bytes));
  const ports = freePorts(3);
  const instances = new Map(ports.map((port) => [port, instance(port)]));
  await Promise.all(instances.values().map((each) => said(each, 'listening')));
  const first = await masterOf(ports);

  // Without local discovery, only the cluster can bring these peers together.
  await t.test('`share` finds the master by multicast', async () => {
    await said(peer('teacher', 'share', path('lesson'), '--no-local-discovery'), 'seeding');
    await waitFor('the content in the list', () => isListed(first));
  });

  await t.test('after the master is killed, `get` finds the content at the next one', async () => {
    instances.get(first)!.kill('SIGKILL');
    const second = await masterOf(ports.filter((port) => port !== first));
    await waitFor('the content in the list', () => isListed(second));
    await succeeds(peer('anna', 'get', 'lesson', '-o', path('anna'), '--no-seed', '--no-local-discovery'));
    assert.deepEqual(filesIn(path('anna', 'lesson')), filesIn(path('lesson')));
  });

  await t.test('the killed instance returns as a slave', async () => {
    await said(instance(first), 'listening');
    assert.notEqual(await masterOf(ports), first);
    await waitFor('the content in its list', () => isListed(first));
  });

  writeFileSync(path('room.key'), randomBytes(32).toString('hex'), { mode: 0o600 });
  const key = ['--key-file', path('room.key')];

  await t.test('`send` delivers a folder to a label', async () => {
    const ben = peer('ben', 'peer', '--label', 'room', '--api-port', '0', '--downloads', path('ben'), ...key);
    await said(ben, 'listening');
    await succeeds(peer('teacher', 'send', path('lesson'), '--to', 'room', ...key));
    const [from] = readdirSync(path('ben'));
    assert.deepEqual(filesIn(path('ben', from, 'lesson')), filesIn(path('lesson')));
  });

  await t.test('`send --update` changes, adds and deletes files in the delivered folder', async () => {
    const large = path('lesson', 'Übung 2.bin');
    writeFileSync(large, Buffer.concat([randomBytes(100), readFileSync(large)]));
    writeFileSync(path('lesson', 'solution.txt'), randomBytes(100));
    rmSync(path('lesson', 'task.txt'));
    await succeeds(peer('teacher', 'send', path('lesson'), '--to', 'room', '--update', ...key));
    const [from] = readdirSync(path('ben'));
    assert.deepEqual(filesIn(path('ben', from, 'lesson')), filesIn(path('lesson')));
  });

  await t.test('a tracker answers announces over HTTPS', async () => {
    writeFileSync(path('cert.pem'), TEST_CERTIFICATE);
    writeFileSync(path('key.pem'), TEST_KEY, { mode: 0o600 });
    const [port] = freePorts(1);
    const own = ['--port', String(port), '--data', path('https'), ...testNetwork().args];
    const tracker = start('tracker', '--tls-cert', path('cert.pem'), '--tls-key', path('key.pem'), ...own);
    await tracker.until('it is ready', async () => (await fetch(`http://127.0.0.1:${port}/readyz`)).ok);
    assert.match(await announceOverHttps(port, 'TLSv1.3', 5001), /8:completei1e/);
    assert.match(await announceOverHttps(port, 'TLSv1.2', 5002), /8:completei2e/);
    // If the native code for this processor did not load, the portable code would hide that.
    if (process.platform === 'linux' && process.env.SWARMKEEPER_PORTABLE !== '1') {
      assert.match(readFileSync(`/proc/${tracker.pid}/maps`, 'utf8'), /koffi\.node/);
    }
  });
});
