import assert from 'node:assert/strict';
import { randomBytes, randomInt } from 'node:crypto';
import { test } from 'node:test';
import { ANNOUNCE_INFO_HASH, ANNOUNCE_REQUEST_BYTES, REQUEST_ACTION } from '../../src/bittorrent/bep15.ts';
import { scaled } from '../../src/runtime/testing/variants.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { floodWithDatagrams } from '../harness/datagram-flood.ts';
import { announceQuery, httpAnnounce, httpGet } from '../harness/http-tracker.ts';
import { openDescriptors } from '../harness/process-resources.ts';
import { exchange, RawConnection } from '../harness/raw-connection.ts';
import { type SwarmkeeperInstance, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, UdpClient } from '../harness/udp-client.ts';
import { usedBytes, WITH_MEMORY_PROBE } from '../harness/used-memory.ts';

const LONGEST_DATAGRAM_BYTES = 1_400;
const ROUNDS = 5;
const DATAGRAMS = scaled({ usual: 400_000, soak: 1_000_000 });
const skip = process.platform === 'linux' ? false : 'reads process data from /proc';

/**
 * Repeats `round` and checks that the instance does not keep memory per request.
 * @param requests the number of requests in a round
 * @param bytesPerRequest the maximum growth of the memory in use, after the first round, which warms up
 */
async function keepsNothing(
  { process }: SwarmkeeperInstance,
  { requests, bytesPerRequest }: { requests: number; bytesPerRequest: number },
  round: () => Promise<void>,
): Promise<void> {
  const used: number[] = [];
  for (let i = 0; i < ROUNDS; i++) {
    await round();
    used.push(await usedBytes(process));
  }
  const grown = (used[ROUNDS - 1] - used[0]) / (requests * (ROUNDS - 1));
  assert.ok(grown <= bytesPerRequest, `${grown} bytes per request; in use after each round: ${used}`);
}

test('garbage datagrams do not increase memory or open descriptors', { skip }, async () => {
  await using tracker = await startSwarmkeeper({ env: WITH_MEMORY_PROBE });
  const { clientPort, pid } = tracker;
  const before = openDescriptors(pid);
  const noise = randomBytes(1 << 20);
  await using client = await UdpClient.open('127.0.0.1', clientPort);
  const connectionId = await client.connect();
  const api = new TrackerApi(tracker);
  const requests = DATAGRAMS / ROUNDS;
  await keepsNothing(tracker, { requests, bytesPerRequest: 5 }, () =>
    floodWithDatagrams(clientPort, requests, (bytes, at) => {
      const length = randomInt(LONGEST_DATAGRAM_BYTES);
      const from = randomInt(noise.length - length);
      bytes.set(noise.subarray(from, from + length), at);
      const view = new DataView(bytes.buffer, at);
      // Combine a valid connection ID with any action except a complete announce, which the tracker would rightly store.
      if (length >= ANNOUNCE_REQUEST_BYTES) view.setUint32(REQUEST_ACTION, randomInt(2, 10));
      if (length >= ANNOUNCE_INFO_HASH && randomInt(2) === 0) view.setBigUint64(0, connectionId);
      return length;
    }),
  );
  const refused = (await api.metric('udp_malformed_total')) + (await api.metric('udp_bad_connection_id_total'));
  assert.ok(refused > 0.9 * DATAGRAMS, `only ${refused} arrived`);
  assert.equal(await api.metric('swarms'), 0);
  await waitFor('no more descriptors than before', () => openDescriptors(pid) <= before);
  assert.deepEqual((await tracker.stop()).stderr, '');
});

test('10,000 bad HTTP requests do not increase memory or open descriptors', { skip }, async () => {
  await using tracker = await startSwarmkeeper({ env: WITH_MEMORY_PROBE });
  const { clientPort, pid } = tracker;
  const before = openDescriptors(pid);
  const token = await new TrackerApi(tracker).token();
  const query = announceQuery(newInfoHash(), 1);
  /** Bad requests and the expected status of their replies. */
  const bad: [request: string, status: number][] = [
    [httpGet('/announce?info_hash=%zz'), 200],
    [httpGet(`/announce?${query}`).replace('info_hash=', 'info_hash=longer'), 200],
    [httpGet(`/announce?${query}`).replace('info_hash=', 'hash='), 200],
    [httpGet('/scrape'), 200],
    [httpGet('/nothing'), 404],
    [httpGet('/api/v1/contents/xyz').replace('Host: localhost', 'Host: tracker'), 401],
    [httpGet('/api/v1/contents/xyz'), 400],
    [`POST /announce?${query} HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\nConnection: close\r\n\r\n`, 404],
    ['\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03', 400],
    [httpGet(`/announce?${'x'.repeat(17_000)}`), 431],
    [
      `PUT /api/v1/admission/mode HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer ${token}\r\nContent-Type: application/json\r\nContent-Length: 1\r\n\r\n{`,
      400,
    ],
  ];
  const atOnce = Array.from({ length: 10 }, () => bad).flat();
  const requests = 10_000 / ROUNDS;
  await keepsNothing(tracker, { requests, bytesPerRequest: 250 }, async () => {
    for (let sent = 0; sent < requests; sent += atOnce.length) {
      const replies = await Promise.all(atOnce.map(([request]) => exchange(clientPort, request)));
      assert.deepEqual(
        replies.map(({ status }) => status),
        atOnce.map(([, status]) => status),
      );
    }
    // Connections that are still open use memory.
    await waitFor('no more descriptors than before', () => openDescriptors(pid) <= before);
  });
  assert.equal((await httpAnnounce(clientPort, query)).leechers, 1);
  assert.deepEqual((await tracker.stop()).stderr, '');
});

test('connections above the limit are closed, and earlier ones still work', { skip }, async () => {
  await using tracker = await startSwarmkeeper();
  const { clientPort, pid } = tracker;
  const before = openDescriptors(pid);
  await using early = await RawConnection.open(clientPort);
  early.send('GET /api/v1/cluster HTTP/1.1\r\nHost: x\r\n\r\n');
  await early.replies(1);
  const crowd: RawConnection[] = [];
  await waitFor('a connection to be closed', async () => {
    const more = await Promise.all(Array.from({ length: 500 }, () => RawConnection.open(clientPort)));
    for (const connection of more) connection.send('GET /');
    crowd.push(...more);
    return crowd.some(({ ended }) => ended);
  });
  early.send('GET /api/v1/cluster HTTP/1.1\r\nHost: x\r\n\r\n');
  await early.replies(2);
  // An announce in a single packet on a new connection does not count towards the limit.
  assert.equal((await httpAnnounce(clientPort, announceQuery(newInfoHash(), 1))).leechers, 1);
  for (const connection of crowd) await connection[Symbol.asyncDispose]();
  await waitFor('no more descriptors than before', () => openDescriptors(pid) <= before + 1);
});
