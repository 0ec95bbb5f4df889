/** Trackers that behave as the benchmark `torrents` wants. Each has an address of its own in the private network. */
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { encode } from '../../src/bittorrent/bencode.ts';
import { TestUdpTracker } from '../../src/peer/discovery/trackers/testing/test-udp-tracker.ts';

export const PROTOCOLS = ['http', 'udp'] as const;
export type Protocol = (typeof PROTOCOLS)[number];
/** `dead` has no process at its port. */
export type Condition = 'working' | 'dead' | 'silent' | 'refusing';

export interface Tracker {
  readonly protocol: Protocol;
  readonly address: string;
  /** The announces that it has received. The times are those of `performance.now`. */
  announces(): readonly { readonly atMs: number; readonly sha1: string }[];
}

const PORT = 6969;
let addresses = 0;
let names = 0;

/** @param stack closes it */
export async function openTracker(
  stack: AsyncDisposableStack,
  protocol: Protocol,
  condition: Condition,
  intervalSeconds = 1_800,
): Promise<Tracker> {
  addresses++;
  const address = `198.18.${Math.floor(addresses / 250)}.${1 + (addresses % 250)}`;
  if (condition === 'dead') return { protocol, address, announces: () => [] };
  if (protocol === 'udp') {
    const tracker = stack.use(await TestUdpTracker.open(address, PORT));
    tracker.intervalSeconds = intervalSeconds;
    if (condition === 'silent') tracker.manner = () => 'silence';
    if (condition === 'refusing') tracker.manner = ({ kind }) => (kind === 'connect' ? 'reply' : { error: 'no' });
    return { protocol, address, announces: () => tracker.announces };
  }
  const heard: { atMs: number; sha1: string }[] = [];
  const reply = condition === 'refusing' ? { 'failure reason': 'no' } : { interval: intervalSeconds, peers: '' };
  const server = createServer(({ url = '' }, response) => {
    heard.push({ atMs: performance.now(), sha1: /info_hash=([^&]*)/.exec(url)?.[1] ?? '' });
    if (condition !== 'silent') response.end(encode(reply));
  });
  await once(server.listen(PORT, address), 'listening');
  stack.defer(() => server.close().closeAllConnections());
  return { protocol, address, announces: () => heard };
}

/** Returns the announce URL of a new name for these trackers. The private network has its own /etc/hosts. */
export function urlOf(...trackers: readonly Tracker[]): string {
  const name = `tracker-${names++}.test`;
  appendFileSync('/etc/hosts', trackers.map(({ address }) => `${address} ${name}\n`).join(''));
  return `${trackers[0].protocol}://${name}:${PORT}/announce`;
}
