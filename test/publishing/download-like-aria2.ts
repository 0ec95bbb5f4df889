import { randomBytes } from 'node:crypto';
import { EVENT_STARTED, EVENT_STOPPED } from '../../src/bittorrent/bep15.ts';
import { UdpClient } from '../harness/udp-client.ts';

/** Announces a whole download as a client that does not seed: it sends no `completed`, and leaves with nothing left. */
export async function downloadLikeAria2(
  instance: { readonly clientPort: number },
  infoHash: Uint8Array,
): Promise<void> {
  await using client = await UdpClient.open('127.0.0.1', instance.clientPort);
  const peer = { infoHash, peerId: randomBytes(20), port: 7_000 };
  await client.announce({ ...peer, event: EVENT_STARTED, left: 1n });
  await client.announce({ ...peer, event: EVENT_STOPPED, left: 0n });
}
