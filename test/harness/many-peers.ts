import { createSocket } from 'node:dgram';
import { encodeAnnounceRequest, parseReply } from '../../src/bittorrent/bep15.ts';
import { UdpClient } from './udp-client.ts';

const HOST = '127.0.0.1';
const WINDOW = 300;
const RETRY_MS = 1_000;

/** Returns the content of a peer of `announceMany`. Each has its own. */
export function contentOfPeer(peer: number): Uint8Array {
  return new Uint8Array(new Int32Array(5).fill(Math.imul(peer + 1, 0x9e37_79b1)).buffer);
}

/**
 * Lets the peers 0 to `count - 1` announce by UDP, and repeats announces that get no reply. All have one address, so the tracker may
 * need a higher `--address-peers`.
 * @param stopping ends it early
 * @returns how many were answered
 */
export async function announceMany(port: number, count: number, stopping?: AbortSignal): Promise<number> {
  await using client = await UdpClient.open(HOST, port);
  let connectionId = await client.connect();
  await using socket = createSocket('udp4');
  const done = Promise.withResolvers<void>();
  const unanswered = new Set<number>();
  let next = 0;
  const send = (peer: number) => {
    const counters = { left: 1n, downloaded: 0n, uploaded: 0n };
    const who = { infoHash: contentOfPeer(peer), peerId: new Uint8Array(20), port: 6_881 };
    socket.send(encodeAnnounceRequest({ ...who, ...counters, connectionId, transactionId: peer }), port, HOST);
  };
  const fill = () => {
    for (; next < count && unanswered.size < WINDOW; next++) {
      unanswered.add(next);
      send(next);
    }
    if (unanswered.size === 0) done.resolve();
  };
  socket.on('message', (datagram) => {
    if (unanswered.delete(parseReply(datagram, 4).transactionId)) fill();
  });
  socket.on('error', done.reject);
  stopping?.addEventListener('abort', () => done.resolve());
  using _retries = setInterval(() => {
    for (const peer of unanswered) send(peer);
    client.connect().then((id) => (connectionId = id), done.reject);
  }, RETRY_MS);
  fill();
  await done.promise;
  return next - unanswered.size;
}
