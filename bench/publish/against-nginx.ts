/** Compares the downloads of torrent files per CPU second with nginx, which gets the same files. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { processSeconds, restingSeconds } from '../cpu-use.ts';
import { confine, SERVER_CPU } from '../cpus.ts';
import { median } from '../median.ts';
import { startFileServer } from '../rivals/nginx.ts';
import { scratchFolder } from '../runner/folders.ts';
import type { Report } from '../runner/report.ts';
import { format } from '../table.ts';
import type { Publisher } from './publisher.ts';
import { visit } from './visitors.ts';

const ROUNDS = 3;
const GOAL = 0.5;

export async function compareWithNginx({ instance, url, sha1s }: Publisher, seconds: number, report: Report) {
  const root = scratchFolder();
  mkdirSync(join(root, 'torrents'));
  for (const sha1 of sha1s) {
    const reply = await fetch(`${url}/torrents/${sha1}.torrent`);
    writeFileSync(join(root, 'torrents', `${sha1}.torrent`), await reply.bytes());
  }
  const nginx = await startFileServer(root);
  confine(instance.pid, [SERVER_CPU]);
  const rows = [['downloads per CPU second', 'Swarmkeeper', 'nginx', 'ours / theirs']];
  for (const [what, wanted] of [
    ['a new release', sha1s.slice(-1)],
    ['any torrent', sha1s],
  ] as const) {
    const rateOf = async ({ pid, port }: { pid: number; port: number }): Promise<number> => {
      const before = processSeconds(pid);
      const requests = await visit(port, wanted, seconds);
      return requests / ((await restingSeconds(pid)) - before);
    };
    const rounds: (readonly [number, number])[] = [];
    for (let round = 0; round < ROUNDS; round++) rounds.push([await rateOf(instance), await rateOf(nginx)]);
    const ratio = median(rounds.map(([ours, theirs]) => ours / theirs));
    const rates = [0, 1].map((side) => format(median(rounds.map((round) => round[side])), 0));
    rows.push([what, ...rates, format(ratio, 2)]);
    report.atLeast(`${what}, downloads per CPU second / nginx`, GOAL, ratio);
  }
  await nginx.stop();
  report.table(rows);
}
