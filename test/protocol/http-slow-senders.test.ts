import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { TIMEOUTS } from '../../src/api/http-server.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { onBothWays } from '../harness/both-ways.ts';
import { announceQuery, httpAnnounce } from '../harness/http-tracker.ts';
import { openDescriptors } from '../harness/process-resources.ts';
import { RawConnection } from '../harness/raw-connection.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, UdpClient } from '../harness/udp-client.ts';

const SLOW_SENDERS = 600;
/** The start of a request head. Its last header can have any length. */
const HEAD = 'GET /announce HTTP/1.1\r\nX: ';
/** The kernel delays silent connections for a while, so the instance's own timeout starts later. */
const DEADLINE_MS = 4 * TIMEOUTS.headersMs + 30_000;

// Test both ways at the same time, because the tests mostly wait.
describe('slow senders', { concurrency: true }, () =>
  onBothWays((tracker) => {
    test('time out, while announces still work', async () => {
      const { clientPort, pid } = tracker();
      const before = openDescriptors(pid);
      const slow = await Promise.all(Array.from({ length: SLOW_SENDERS }, () => RawConnection.open(clientPort)));
      let turn = 0;
      let announced = 0;
      await using client = await UdpClient.open('127.0.0.1', clientPort);
      await waitFor(
        'all slow senders to be disconnected',
        async () => {
          // A third of them never send anything. The others send one byte per turn and never finish the request.
          const byte = HEAD[turn++] ?? 'x';
          for (const [i, connection] of slow.entries()) {
            if (i % 3 > 0 && !connection.ended) connection.send(byte);
          }
          const infoHash = newInfoHash();
          assert.equal((await client.announce({ infoHash })).leechers, 1);
          assert.equal((await httpAnnounce(clientPort, announceQuery(infoHash, 1))).leechers, 2);
          announced++;
          return slow.every(({ ended }) => ended);
        },
        DEADLINE_MS,
      );
      assert.ok(announced > 10, `only ${announced} announces were answered meanwhile`);
      const replies = slow.map(({ received }) => received.toString('latin1', 0, 12)).filter((line) => line !== '');
      assert.deepEqual(new Set(replies), new Set(['HTTP/1.1 408']), 'every reply must have status 408');
      for (const connection of slow) await connection[Symbol.asyncDispose]();
      await waitFor('their descriptors to be closed', () => openDescriptors(pid) <= before);
      assert.ok((await new TrackerApi(tracker()).contents()).length >= announced);
    });
  }),
);
