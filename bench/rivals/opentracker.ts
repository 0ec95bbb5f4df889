/**
 * opentracker from Debian's package. It is built with a whitelist, so it gets every info-hash of the population.
 * It answers UDP in a worker thread, which is faster than its default, the event loop.
 *
 * Started as root, it becomes `nobody` and changes its root to its own directory. Otherwise it just runs there.
 */
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { populationHashes } from '../load.ts';
import { type RunningServer, type ServerUnderTest, startPinned } from '../server.ts';
import { freePort } from './free-port.ts';

const PROBE_EVERY_MS = 20;

export const opentracker: ServerUnderTest = {
  name: 'opentracker',
  durable: false,
  echo: false,
  maxPeers: Number.POSITIVE_INFINITY,
  start: ({ population, directory }) => startOpentracker(directory, populationHashes(population)),
};

/** @param prefix a command that runs the program, such as `env` */
export async function startOpentracker(
  directory: string,
  hashes: readonly string[],
  prefix: readonly [string, ...string[]] = ['env'],
  workers = 1,
): Promise<RunningServer> {
  mkdirSync(directory, { recursive: true });
  chmodSync(directory, 0o755);
  writeFileSync(join(directory, 'whitelist.txt'), `${hashes.join('\n')}\n`, { mode: 0o644 });
  const port = await freePort();
  // The number of workers applies to the addresses that follow it.
  const configuration = [`listen.udp.workers ${workers}`, `listen.tcp_udp 127.0.0.1:${port}`];
  writeFileSync(join(directory, 'opentracker.conf'), `${configuration.join('\n')}\n`);
  return startPinned(
    [...prefix, 'opentracker', '-f', 'opentracker.conf', '-d', directory, '-u', 'nobody', '-w', 'whitelist.txt'],
    () => untilWhitelisted(port, hashes.at(-1)!),
    directory,
  );
}

/** Waits for the whitelist, which a separate thread reads after the server listens. The last hash shows that it is complete. */
async function untilWhitelisted(port: number, hash: string): Promise<number> {
  // opentracker answers `stopped` for any hash, so only `started` proves something.
  while (!(await isAnswered(port, hash, 'started'))) await delay(PROBE_EVERY_MS);
  if (!(await isAnswered(port, hash, 'stopped'))) throw new Error('opentracker did not remove the probing peer');
  return port;
}

async function isAnswered(port: number, hash: string, event: 'started' | 'stopped'): Promise<boolean> {
  const escaped = hash.replace(/../g, '%$&');
  const url = `http://127.0.0.1:${port}/announce?info_hash=${escaped}&peer_id=-SB0001-000000000000&port=1&left=1&event=${event}`;
  const reply = await fetch(url).then(
    (response) => response.text(),
    () => 'not listening yet',
  );
  return reply.includes('8:interval');
}
