import { chmod, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freePorts } from '../harness/free-ports.ts';
import { announceQuery, failureReason, httpGet } from '../harness/http-tracker.ts';
import { exchange } from '../harness/raw-connection.ts';
import { RunningProcess } from '../harness/running-process.ts';

export interface Opentracker extends AsyncDisposable {
  readonly port: number;
  /** Path of its configuration. */
  readonly configuration: string;
}

/** Starts Debian's opentracker, which serves only the contents of its white-list, and waits until it has read that. */
export async function startOpentracker(folder: string, infoHashes: readonly Uint8Array[]): Promise<Opentracker> {
  const [port] = freePorts(1);
  const configuration = join(folder, 'opentracker.conf');
  const lines = [
    `listen.tcp_udp 127.0.0.1:${port}`,
    'access.whitelist whitelist.txt',
    'access.stats 127.0.0.1',
    `tracker.rootdir ${folder}`,
    'tracker.user nobody',
    'tracker.redirect_url https://example.org/about',
  ];
  await chmod(folder, 0o755);
  await writeFile(configuration, `${lines.join('\n')}\n`);
  await writeFile(join(folder, 'whitelist.txt'), infoHashes.map((each) => `${each.toHex()}\n`).join(''));
  await chmod(join(folder, 'whitelist.txt'), 0o644);
  const process = new RunningProcess('opentracker', ['-f', configuration], {});
  const opentracker = { port, configuration, [Symbol.asyncDispose]: () => process[Symbol.asyncDispose]() };
  // It answers `stopped` without looking at its list.
  const [probe] = infoHashes;
  const ask = (event: string) => exchange(port, httpGet(`/announce?${announceQuery(probe, 9, { event })}`));
  try {
    await process.until('it has read its list', async () => {
      const reply = await ask('started').catch(() => undefined);
      return reply !== undefined && failureReason(reply) === undefined;
    });
    await ask('stopped');
  } catch (error) {
    await opentracker[Symbol.asyncDispose]();
    throw error;
  }
  return opentracker;
}
