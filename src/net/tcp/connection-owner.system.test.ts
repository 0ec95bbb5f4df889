import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { fstatSync, readFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { getHeapSnapshot } from 'node:v8';
import { otherUserMissing, runAsNobody } from '../../../test/harness/other-user.ts';
import { RunningProcess } from '../../../test/harness/running-process.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { parseIp } from '../address.ts';
import { hasBatchedCalls } from '../platform.ts';
import { isOwnConnection, systemShowsOwners } from './connection-owner.ts';

const skip = !systemShowsOwners && 'this system does not show who owns a connection';

/** A container as Podman creates it for a user without rights, but with the network of this machine. */
const CONTAINER = ['--user', '--map-root-user', '--pid', '--fork', '--kill-child', '--mount-proc'];
const containerMissing =
  spawnSync('unshare', [...CONTAINER, 'true']).status !== 0 && 'this system does not let us create a container';

/** Starts a server on a free port. `next` returns the next connection that it accepts. */
async function listen(t: TestContext, host: string) {
  const server = createServer({ allowHalfOpen: true }).listen(0, host);
  const accepted: Socket[] = [];
  const open = new Set<Socket>();
  server.on('connection', (socket) => {
    accepted.push(socket.on('error', () => {}));
    open.add(socket);
  });
  t.after(() => {
    for (const socket of open) socket.destroy();
    server.close();
  });
  await once(server, 'listening');
  const next = async (): Promise<Socket> => {
    if (accepted.length === 0) await once(server, 'connection');
    return accepted.shift()!;
  };
  return { port: (server.address() as AddressInfo).port, next };
}

/** Waits until the other end has closed or reset the connection. */
function ended(socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    if (socket.destroyed) resolve();
    else socket.resume().once('end', resolve).once('close', resolve);
  });
}

test('asks the kernel about one connection instead of reading the list of all', {
  skip: !hasBatchedCalls,
}, async (t) => {
  const { lookUpSocket } = await import('../linux/linux-socket-lookup.ts');
  const { port, next } = await listen(t, '127.0.0.1');
  const client = connect(port, '127.0.0.1');
  t.after(() => client.destroy());
  await next();
  const bytes = parseIp('127.0.0.1')!;
  const { _handle: handle } = client as Socket & { readonly _handle?: { readonly fd: number } };
  assert.deepEqual(lookUpSocket({ bytes, port: client.localPort! }, { bytes, port }), {
    user: process.geteuid!(),
    inode: fstatSync(handle!.fd).ino,
  });
  // A port that only listens is no end of a connection.
  assert.equal(lookUpSocket({ bytes, port }, { bytes, port: 1 }), undefined);
});

for (const asksKernel of hasBatchedCalls ? [true, false] : [false]) {
  const how = asksKernel ? 'asking the kernel' : 'searching the tables';

  test(`${how}, accepts a connection of the same user in every address family`, { skip }, async (t) => {
    for (const [host, to] of [
      ['127.0.0.1', '127.0.0.1'],
      ['127.0.0.1', '::ffff:127.0.0.1'],
      ['::1', '::1'],
      ['::', '127.0.0.1'],
    ]) {
      const { port, next } = await listen(t, host);
      const client = connect(port, to);
      t.after(() => client.destroy());
      const socket = await next();
      assert.equal(await isOwnConnection(socket, asksKernel), true, `from ${to} to ${host}`);
      // Half-closed: the client has sent everything, and still receives.
      client.end();
      await ended(socket);
      assert.equal(await isOwnConnection(socket, asksKernel), true, `half closed, from ${to} to ${host}`);
    }
  });

  test(`${how}, rejects a connection of another user, even if that user closed it immediately`, {
    skip: skip || otherUserMissing,
  }, async (t) => {
    const { port, next } = await listen(t, '127.0.0.1');
    for (const [end, isGone] of [
      ['', false],
      ['s.end()', false],
      ['s.destroy()', true],
      ['s.resetAndDestroy()', true],
    ]) {
      await using client = runAsNobody(`
      const s = require('net').connect(${port}, '127.0.0.1', () => s.write('x', () => {
        ${end};
        setTimeout(() => console.log('done'));
      }));
      s.on('error', () => {}).resume();
      setInterval(() => {}, 1000);`);
      const socket = await next();
      await client.until('the client to close its end', () => client.stdout.includes('done'));
      assert.equal(await isOwnConnection(socket, asksKernel), false, `after ${end}`);
      if (!isGone) continue;
      await ended(socket);
      // Once the end of the connection is acknowledged, Linux shows it as owned by root.
      const port16 = socket.remotePort?.toString(16).toUpperCase().padStart(4, '0');
      await waitFor('the system to forget the owner', () => {
        const rows = readFileSync('/proc/net/tcp', 'latin1').split('\n');
        return !rows.some((row) => row.includes(`:${port16} `) && / 65534 /.test(row));
      });
      assert.equal(await isOwnConnection(socket, asksKernel), false, `after ${end}`);
    }
  });

  test(`${how}, a container rejects connections that a program outside passes on`, {
    skip: skip || containerMissing,
  }, async (t) => {
    const script = `
      import { spawn } from 'node:child_process';
      import { createServer } from 'node:net';
      import { isOwnConnection } from '${import.meta.resolve('./connection-owner.ts')}';
      const server = createServer(async (socket) => console.log(await isOwnConnection(socket, ${asksKernel})));
      server.listen(0, '127.0.0.1', () => {
        const { port } = server.address();
        console.log(port);
        spawn(process.execPath, ['--eval', "require('node:net').connect(" + port + ", '127.0.0.1')"]);
      });`;
    await using container = new RunningProcess('unshare', [
      ...CONTAINER,
      process.execPath,
      ...['--input-type=module', '--eval', script],
    ]);
    const lines = () => container.stdout.trim().split('\n');
    await container.until('the server to judge a connection from inside', () => lines().length === 2);
    const [port, fromInside] = lines();
    assert.equal(fromInside, 'true');
    const outside = connect(Number(port), '127.0.0.1');
    t.after(() => outside.destroy());
    await container.until('the server to judge a connection from outside', () => lines().length === 3);
    assert.equal(lines()[2], 'false');
  });

  test(`${how}, rejects a connection that no longer exists`, { skip }, async (t) => {
    const { port, next } = await listen(t, '127.0.0.1');
    const client = connect(port, '127.0.0.1');
    const socket = await next();
    client.resetAndDestroy();
    await ended(socket);
    assert.equal(await isOwnConnection(socket, asksKernel), false);
  });
}

test('does not keep the list of connections, which can have megabytes', { skip }, async (t) => {
  const { port, next } = await listen(t, '127.0.0.1');
  const client = connect(port, '127.0.0.1');
  t.after(() => client.destroy());
  assert.equal(await isOwnConnection(await next(), false), true);
  // V8 keeps the text that a regular expression matched last, until the next match.
  assert.match('another text', /text/);
  // Taking a snapshot collects garbage first. The list begins with the names of its columns.
  const isKept = /" +sl +local_address/.test(await text(getHeapSnapshot()));
  assert.equal(isKept, false);
});
