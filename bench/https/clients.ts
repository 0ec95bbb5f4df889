/** Announces by HTTPS as libtorrent does: each on a new connection, without resuming a session. */
import { setTimeout as pause } from 'node:timers/promises';
import { connect, createSecureContext } from 'node:tls';

export interface HttpsAnnounce {
  /** The client's address. */
  readonly source: string;
  /** The path and the query. */
  readonly target: string;
}

export interface HttpsTally {
  readonly answered: number;
  readonly failed: number;
}

/** Some systems prefer P-384, which costs several times as much and hides everything else. */
const secureContext = createSecureContext({ ecdhCurve: 'X25519', ca: [] });
const TIMEOUT_MS = 10_000;

/** Returns true if the reply has peers. */
async function announceByHttps(port: number, { source, target }: HttpsAnnounce): Promise<boolean> {
  const where = { host: '127.0.0.1', port, localAddress: source };
  const socket = connect({ ...where, secureContext, rejectUnauthorized: false });
  socket.setTimeout(TIMEOUT_MS, () => socket.destroy());
  socket.write(`GET ${target} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n`);
  const chunks: Buffer[] = await socket.toArray().catch(() => []);
  return Buffer.concat(chunks).includes('5:peers');
}

/** Sends announces at a fixed rate, whether or not the earlier ones are answered. */
export async function announceAtRate(
  port: number,
  { seconds, perSecond }: { readonly seconds: number; readonly perSecond: number },
  next: () => HttpsAnnounce,
): Promise<HttpsTally> {
  const began = performance.now();
  const replies: Promise<boolean>[] = [];
  while (replies.length < seconds * perSecond) {
    const waitMs = began + (1_000 * replies.length) / perSecond - performance.now();
    if (waitMs > 0) await pause(waitMs);
    replies.push(announceByHttps(port, next()));
  }
  const answered = (await Promise.all(replies)).filter(Boolean).length;
  return { answered, failed: replies.length - answered };
}

/** @param hash in hex @param peer selects the peer ID */
export function announceTarget(hash: string, peer: number, fields: string): string {
  const peerId = `-SB0002-${String(peer).padStart(12, '0')}`;
  return `/announce?info_hash=${hash.replace(/../g, '%$&')}&peer_id=${peerId}&downloaded=0&left=1000&compact=1&numwant=30&${fields}`;
}
