import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import { Socket as UdpSocket } from 'node:dgram';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { type AddressInfo, Socket } from 'node:net';
import { hostname } from 'node:os';
import { Readable } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { Room } from '../../src/sharing/items/testing/room.ts';
import { torrentNameOf } from '../../src/sharing/urls/file-hashes.ts';
import { swarmOf } from '../../src/sharing/urls/meetings.ts';
import type { Web } from '../../src/sharing/urls/web.ts';
import { startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { doneOf, Stage } from './stage.ts';

const SIZE = 1_000_000;
const NAME = 'secret-model.bin';

/** Serves a new file. Each reply stops in its middle until `release`. */
async function serve(t: TestContext) {
  const file = randomBytes(SIZE);
  const { promise: released, resolve: release } = Promise.withResolvers<void>();
  const server = createServer(async (_request, response) => {
    response.writeHead(200, { 'content-length': SIZE }).write(file.subarray(0, SIZE / 2));
    await released;
    response.end(file.subarray(SIZE / 2));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/${NAME}`;
  return { file, release, args: [url, '--sha256', hash('sha256', file), '--share', '--no-local-discovery'] };
}

test('with only a tracker, one command fetches, the others name it, and it stays until they are served', async (t) => {
  await using tracker = await startSwarmkeeper();
  const stage = await Stage.open(t, tracker);
  const { file, release, args } = await serve(t);
  const names = ['ann', 'bob', 'cat'];
  const gets = names.map((name) => stage.run('get', ...args, '-o', stage.path(name), '--no-seed'));
  const said = (event: string) => gets.flatMap(({ jsonLines }) => jsonLines.filter((line) => line.event === event));
  await waitFor('two machines to name the fetcher', () => said('fetcher').length === 2);
  assert.deepEqual(await new TrackerApi(tracker).contents(), []);
  release();

  for (const get of gets) assert.ok(file.equals(await readFile(doneOf(await get.ended()).path)));
  assert.deepEqual(Array.from(said('done'), ({ fromServer }) => fromServer).sort(), [0, 0, SIZE]);
  assert.equal(said('fetcher')[0].machine, hostname());
  assert.equal(said('serving').length, 1);
  const listed = await new TrackerApi(tracker).contents();
  assert.ok(listed.length <= 1 && !JSON.stringify(listed).includes('secret'), JSON.stringify(listed));
});

test('a command that is alone does not stay', async (t) => {
  const stage = await Stage.open(t);
  const { release, args } = await serve(t);
  release();
  const get = stage.run('get', ...args, '-o', stage.path('ann'), '--no-seed');
  assert.equal(doneOf(await get.ended()).bytes, SIZE);
  assert.ok(!get.jsonLines.some(({ event }) => event === 'serving'));
});

test('nobody hears of the file without `share`, and never of its URL or name', async (t) => {
  const room = new Room(t);
  await using tracker = await startSwarmkeeper({ network: room.network });
  const file = randomBytes(SIZE);
  const sha256 = hash('sha256', file);
  const headers = { 'content-length': String(SIZE) };
  const web: Web = async () => ({ status: 200, headers, redirects: [], body: Readable.from([Buffer.from(file)]) });
  let sent = '';
  const overhear = (send: (...values: never[]) => unknown) =>
    function (this: unknown, ...values: never[]) {
      for (const part of [values[0]].flat()) sent += Buffer.from(part).toString('latin1');
      return send.apply(this, values);
    };
  t.mock.method(UdpSocket.prototype, 'send', overhear(UdpSocket.prototype.send));
  t.mock.method(Socket.prototype, 'write', overhear(Socket.prototype.write));
  const peer = await room.open('ann', 'everything', { web });
  const url = `https://secret.example/${NAME}`;
  const traces = [torrentNameOf(sha256), Buffer.from(swarmOf(sha256), 'hex').toString('latin1')];
  const sentTraces = () => traces.filter((trace) => sent.includes(trace));
  await (await peer.get(url, { sha256 })).completed();
  assert.deepEqual(sentTraces(), []);
  await (await peer.get(url, { sha256, share: true })).completed();
  await waitFor('the tracker to list the torrent', async () =>
    (await new TrackerApi(tracker).contents()).some(({ name }) => name === torrentNameOf(sha256)),
  );
  await peer.close();
  assert.deepEqual(sentTraces(), traces);
  assert.ok(!sent.includes('secret'));
});
