import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { encodeConnectRequest, type TrackerReply } from '../../src/bittorrent/bep15.ts';
import { hasBatchedCalls } from '../../src/net/platform.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import type { Flood } from '../harness/flood-process.ts';
import { suspend } from '../harness/processes.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { newInfoHash, newTransactionId, UdpClient } from '../harness/udp-client.ts';

const FLOOD = join(import.meta.dirname, '../harness/flood-process.ts');
const FLOODING_ADDRESS = '127.0.0.2';
const VISITORS = 200;
const VISITORS_AT_ONCE = 20;
/** Each dot stands for 5,120 datagrams of the flood, and a socket buffer holds about 20,000. */
const DOTS_TO_FILL = 8;
const ANSWERED_SHARE = 0.95;
const skip = hasBatchedCalls ? false : 'only Linux drops a flood before it fills the socket';

describe('while one client floods the tracker, others get a reply without retrying', { skip }, () => {
  for (const kind of ['connects', 'announces', 'scrapes'] satisfies Flood[]) {
    test(`with ${kind}`, async () => {
      await using tracker = await startSwarmkeeper();
      const { clientPort } = tracker;
      await using open = new AsyncDisposableStack();
      const visitors: UdpClient[] = [];
      for (let i = 1; i <= VISITORS; i++) {
        visitors.push(open.use(await UdpClient.open('127.0.0.1', clientPort, { localAddress: `127.0.1.${i}` })));
      }
      await using flood = new RunningProcess(process.execPath, [FLOOD, FLOODING_ADDRESS, String(clientPort), kind]);
      await fillBuffer(tracker.pid, flood);
      // The reply shows that the tracker has read the full buffer.
      await open.use(await UdpClient.open('127.0.0.1', clientPort, { retransmits: true })).connect();

      const connected = await firstTries(flood, visitors, (_visitor, transactionId) =>
        encodeConnectRequest(transactionId),
      );
      const infoHash = newInfoHash();
      await firstTries(flood, [...connected.keys()], (visitor, transactionId) => {
        const reply = connected.get(visitor);
        assert.ok(reply?.action === 'connect');
        return visitor.encodeAnnounce({ infoHash, connectionId: reply.connectionId }, transactionId);
      });
      assert.ok(flood.running, flood.stderr);
    });
  }
});

/**
 * Suspends the tracker until the flood has filled its buffer. The tracker restricts a source only after it has fallen
 * behind. Otherwise that would happen at a random moment, and the full buffer would drop the visitors' requests too.
 */
async function fillBuffer(pid: number, flood: RunningProcess): Promise<void> {
  await waitFor('the flood to begin', () => flood.stdout.length > 0);
  try {
    await suspend(pid);
    const dots = flood.stdout.length;
    await waitFor('the flood to fill the buffer', () => flood.stdout.length > dots + DOTS_TO_FILL);
  } finally {
    process.kill(pid, 'SIGCONT');
  }
}

type Request = (visitor: UdpClient, transactionId: number) => Uint8Array;

/** Sends one request from each visitor, a few at a time, while the flood continues. Returns the visitors that got a reply. */
async function firstTries(
  flood: RunningProcess,
  visitors: readonly UdpClient[],
  request: Request,
): Promise<Map<UdpClient, TrackerReply>> {
  const transactions = new Map<UdpClient, number>();
  for (const [i, visitor] of visitors.entries()) {
    const dots = flood.stdout.length;
    if (i % VISITORS_AT_ONCE === 0) await waitFor('the flood to continue', () => flood.stdout.length > dots);
    const transactionId = newTransactionId();
    transactions.set(visitor, transactionId);
    await visitor.send(request(visitor, transactionId));
  }
  const replies = new Map<UdpClient, TrackerReply>();
  const what = `replies to ${ANSWERED_SHARE * 100}% of ${visitors.length} requests`;
  const areEnough = () => {
    for (const [visitor, transactionId] of transactions) {
      const reply = visitor.replyTo(transactionId);
      if (reply !== undefined) replies.set(visitor, reply);
    }
    return replies.size >= ANSWERED_SHARE * visitors.length;
  };
  await waitFor(what, areEnough);
  return replies;
}
