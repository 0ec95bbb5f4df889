import assert from 'node:assert/strict';
import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { otherUserMissing, runAsNobody } from '../../../test/harness/other-user.ts';
import { systemShowsOwners } from '../../net/tcp/connection-owner.ts';
import { TestPeerApi } from './testing/test-peer-api.ts';

const skip = otherUserMissing || (!systemShowsOwners && 'this system does not reveal which user owns a connection');

type Asked = readonly [method: string, path: string, body?: object];

/** Sends requests as another user of this machine and returns the status of each reply. */
async function askAsNobody(port: number, asked: readonly Asked[]): Promise<number[]> {
  await using client = runAsNobody(`(async () => {
    const statuses = [];
    for (const [method, path, body] of ${JSON.stringify(asked)}) {
      const headers = body && { 'content-type': 'application/json' };
      const reply = await fetch('http://127.0.0.1:${port}' + path, { method, headers, body: JSON.stringify(body) });
      statuses.push(reply.status);
      await reply.body?.cancel();
    }
    console.log(JSON.stringify(statuses));
  })()`);
  const { stdout, stderr } = await client.ended();
  assert.notEqual(stdout, '', stderr);
  return JSON.parse(stdout);
}

/** Sends a request as another user and closes the connection immediately, because the system then forgets its owner. */
async function sendAsNobody(port: number, [method, path, body = {}]: Asked): Promise<void> {
  const json = JSON.stringify(body);
  const request = `${method} ${path} HTTP/1.1\r\nhost: 127.0.0.1\r\ncontent-type: application/json\r\ncontent-length: ${json.length}\r\n\r\n${json}`;
  await using client = runAsNobody(`
    const s = require('net').connect(${port}, '127.0.0.1', () => s.write(${JSON.stringify(request)}, () => s.destroy()));`);
  assert.equal((await client.ended()).code, 0);
}

test('refuses reads and writes through a peer by other users of the machine', { skip }, async (t) => {
  const peer = await TestPeerApi.start(t);
  await mkdir(peer.path('private'), { mode: 0o700 });
  await writeFile(peer.path('private', 'key'), 'secret', { mode: 0o600 });
  await chmod(peer.folder, 0o755);
  const shared = await peer.write('shared', 1000);
  const { content } = await peer.peer.paths.share(shared);
  const reads = [
    '/contents',
    `/contents/${content.sha1}/files`,
    `/contents/${content.sha1}/events`,
    '/events',
    '/peer',
  ];
  const share: Asked = ['POST', '/api/v1/shares', { path: peer.path('private', 'key') }];
  const asked: Asked[] = [
    ...reads.map((path): Asked => ['GET', `/api/v1${path}`]),
    ['GET', '/%61pi/v1/contents'],
    ['GET', '/api/v1/openapi.json'],
    share,
    ['POST', '/api/v1/contents', { content: content.sha1, folder: peer.path('private') }],
    ['POST', `/api/v1/contents/${content.sha1}/recheck`],
    ['POST', `/api/v1/contents/${content.sha1}/show-folder`],
    ['POST', `/api/v1/contents/${content.sha1}/pause`],
    ['DELETE', `/api/v1/contents/${content.sha1}`],
    ['PUT', '/api/v1/rates', { upload: 1024 }],
  ];
  assert.deepEqual(
    await askAsNobody(peer.api.port, asked),
    asked.map(() => 403),
  );
  for (let tries = 0; tries < 5; tries++) await sendAsNobody(peer.api.port, share);
  const { status, body } = await peer.ask('GET', '/shares');
  assert.deepEqual([status, body], [200, { shares: [] }], 'the own user gets an answer, and nothing was shared');
  assert.equal(content.state, 'seeding');
});
