import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { parseInfoHash } from '../../src/bittorrent/info-hash.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { startCluster } from '../harness/start-cluster.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { Stage } from './stage.ts';

/** The seeder offers a crowd at most 1.25 copies. Without exchange it sends one to each peer. */
export const MOST_COPIES = 1.5;

export interface Swarm {
  readonly peers: number;
  /** Many times more than a peer requests in advance. */
  readonly mebibytes: number;
  /** For all programs. */
  readonly args: readonly string[];
}

export async function assertFewCopies(t: TestContext, { peers, mebibytes, args }: Swarm): Promise<void> {
  const size = mebibytes * 1024 * 1024;
  await using cluster = await startCluster({ instances: 1 });
  const stage = await Stage.open(t, cluster);
  await stage.write('wanted', size);
  // The seeder returns only when all peers wait for it. Otherwise the speed at which programs start would decide the result.
  const first = await stage.share(stage.path('wanted'));
  const [{ sha1, torrent }] = first.shared;
  first.process.kill('SIGINT');
  await first.process.ended();
  const gets = Array.from({ length: peers }, (_, i) =>
    stage.run('get', torrent, '-o', stage.path(`out-${i}`), ...args),
  );
  const api = new TrackerApi(await cluster.master());
  await waitFor('all peers to wait', async () => (await api.content(parseInfoHash(sha1)))?.leechers === peers);
  const { process: sharing } = await stage.share(stage.path('wanted'), ...args);
  for (const get of gets) {
    await get.until('the download is complete', () => get.jsonLines.some(({ event }) => event === 'done'));
  }
  const reports = () => sharing.jsonLines.filter(({ event }) => event === 'sharing');
  const before = reports().length;
  await Promise.all(gets.map((_, i) => stage.assertSame('wanted', `out-${i}/wanted`)));
  // The next report may have been on its way already.
  const last = await sharing.until('it reports the final number of sent bytes', () => {
    const all = reports();
    return all[before + 1] ?? (all.at(-1)?.bytesPerSecond === 0 ? all.at(-1) : undefined);
  });
  const copies = Number(last.sent) / size;
  t.diagnostic(`the seeder sent ${copies.toFixed(2)} copies`);
  assert.ok(copies >= 1 && copies < MOST_COPIES, `the seeder sent ${copies.toFixed(2)} copies`);
}
