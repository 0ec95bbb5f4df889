import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { TestPeerApi } from '../../../api/peer/testing/test-peer-api.ts';
import { lockFolder } from '../../../peer/disk/folder-lock.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { lastingFolder } from '../../../sharing/base/data-folder/peer-folder.ts';
import { endPeer, peerToEnd } from './end-peer.ts';

/** Runs code in a process that stays alive, and leaves a note that names it as the peer. */
async function noted(t: TestContext, data: string, code: string) {
  const child = spawn(process.execPath, ['-e', `${code}; console.log('ready'); setInterval(() => {}, 1000)`]);
  t.after(() => child.kill('SIGKILL'));
  await once(child.stdout, 'data');
  const note = { version: 1, port: 1, peerPort: 1, pid: child.pid, run: 'a', settings: {} };
  writeFileSync(join(lastingFolder(data), 'api.json'), JSON.stringify(note));
  return child;
}

function locking(data: string): string {
  const module = import.meta.resolve('../../../peer/disk/folder-lock.ts');
  return `globalThis.lock = (await import(${JSON.stringify(module)})).lockFolder(${JSON.stringify(lastingFolder(data))})`;
}

test('a process that only has the id in a note is never taken for the peer', async (t) => {
  const data = temporaryFolder();
  assert.equal(await peerToEnd(data), undefined);
  const lock = lockFolder(lastingFolder(data));
  await noted(t, data, '');
  await assert.rejects(peerToEnd(data, 0), { code: 'IN_USE' });
  lock.release();
  assert.equal(await peerToEnd(data), undefined);
});

test('a suspended peer is found and ended', async (t) => {
  const data = temporaryFolder();
  const child = await noted(t, data, `${locking(data)}; process.on('SIGTERM', () => process.exit(0))`);
  const exit = once(child, 'exit');
  child.kill('SIGSTOP');
  await endPeer((await peerToEnd(data))!);
  assert.equal(await peerToEnd(data), undefined);
  assert.deepEqual(await exit, [0, null]);
});

test('a peer that does not end is a failure', async (t) => {
  const data = temporaryFolder();
  await noted(t, data, `${locking(data)}; process.on('SIGTERM', () => {})`);
  await assert.rejects(endPeer((await peerToEnd(data))!, 100), { code: 'NOT_STOPPED' });
});

test('on Windows, the peer is asked through its API, and gets no signal even if it refuses', async (t) => {
  const data = temporaryFolder();
  // As on Windows, a signal would kill this process.
  const child = await noted(t, data, `${locking(data)}; process.stdin.on('data', () => process.exit(0))`);
  const exit = once(child, 'exit');
  const note = { ...(await peerToEnd(data))!, token: 'secret' };
  const refusing = await TestPeerApi.start(t);
  const refused = endPeer({ ...note, port: refusing.api.port }, undefined, 'win32');
  await assert.rejects(refused, { code: 'NOT_STOPPED', message: /taskkill/ });
  const { api } = await TestPeerApi.start(t, { token: note.token, onStop: () => child.stdin.write('stop') });
  await endPeer({ ...note, port: api.port }, undefined, 'win32');
  assert.deepEqual(await exit, [0, null]);
});
