import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { countPeers, type Instance } from './instance.ts';
import { report } from './output.ts';
import { HOST, type Sandbox } from './sandbox.ts';

export const SAMPLE = 'sample.bin';
export const MIB: number = 1024 * 1024;
/** The peers use only UDP, and only the tracker can tell them of each other. */
const PEER_OPTIONS = ['--transport', 'utp', '--no-local-discovery', '--interface', HOST];

/** Shares a new sample, and waits until the instance lists it. */
export async function startSharer(sandbox: Sandbox, instance: Instance, sampleMib: number): Promise<void> {
  writeFileSync(sandbox.path(SAMPLE), randomBytes(sampleMib * MIB));
  const command = sandbox.start('sharer', ['share', sandbox.path(SAMPLE), ...PEER_OPTIONS]);
  const { sha1 } = await sandbox.waitFor('the sharer', () => command.latest<{ sha1: string }>('seeding'));
  await sandbox.waitFor('the tracker to list the sample', async () => (await countPeers(instance, sha1)) === 1);
  report(`The tracker lists a peer that shares ${SAMPLE} (${sampleMib} MiB)`);
}

/** Starts a peer without downloads. Returns the address of its pages. */
export async function startDownloader(sandbox: Sandbox, kibPerSecond: number): Promise<string> {
  const command = sandbox.start('downloader', [
    ...['peer', '--api-port', '0'],
    ...['--downloads', sandbox.path('downloads')],
    ...['--download-rate', String(kibPerSecond)],
    ...PEER_OPTIONS,
  ]);
  const { url } = await sandbox.waitFor('the downloader', () => command.latest<{ url: string }>('listening'));
  return url;
}
