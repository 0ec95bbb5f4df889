/** Two commands whose cost must not grow with what exists already: `get NAME` at a full tracker, and `share` of unchanged files. */
import { randomBytes } from 'node:crypto';
import { appendFileSync, globSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { processSeconds } from '../cpu-use.ts';
import { median } from '../median.ts';
import { announcedPort, startProgram } from '../program.ts';
import { format } from '../table.ts';
import { announced, polled } from '../transfer/events.ts';

const ROUNDS = 5;
const FEW_CONTENTS = 10;
const CONTENTS_PER_PEER = 1_000;
const MIB = 1 << 20;
const LOOPBACK = ['--host', '127.0.0.1', '--interface', '127.0.0.1', '--json'];

/** Gets a file by its name from a tracker with ten contents, and from one with `many`. Times are medians of CPU seconds. */
export async function getByName(launcher: string, folder: string, many: number): Promise<Record<string, number>> {
  const figures: Record<string, number> = {};
  const sums: number[] = [];
  for (const contents of [FEW_CONTENTS, many]) {
    const { trackerS, getS } = await getAmong(launcher, mkdtempSync(join(folder, 'names-')), contents);
    figures[`get NAME among ${format(contents, 0)}, s of the tracker`] = trackerS;
    figures[`get NAME among ${format(contents, 0)}, s`] = getS;
    sums.push(trackerS + getS);
  }
  return { ...figures, [`get NAME among ${format(many, 0)}, s more than among ${FEW_CONTENTS}`]: sums[1] - sums[0] };
}

/** Shares a file of this size twice, each time until it seeds. The bytes read include the program itself. */
export async function shareAgain(launcher: string, folder: string, mib: number): Promise<Record<string, number>> {
  const path = join(folder, 'unchanged');
  const block = randomBytes(MIB);
  for (let i = 0; i < mib; i++) appendFileSync(path, block);
  const figures: Record<string, number> = {};
  await using tracker = await startTracker(launcher, join(folder, 'tracker'));
  for (const when of ['first', 'again']) {
    const share = await startPeer(launcher, ['share', path], join(folder, 'sharer'), tracker.ready, 'seeding');
    const read = Number(/^rchar: (\d+)/.exec(readFileSync(`/proc/${share.pid}/io`, 'utf8'))?.[1]);
    figures[`share ${format(mib, 0)} MiB ${when}, s`] = processSeconds(share.pid);
    figures[`share ${format(mib, 0)} MiB ${when}, MiB read`] = read / MIB;
    await share.stop();
  }
  return figures;
}

async function getAmong(launcher: string, folder: string, contents: number) {
  const data = join(folder, 'tracker');
  await (await startTracker(launcher, data)).stop();
  fill(join(data, globSync('**/tracker.db', { cwd: data })[0]), contents);
  await using tracker = await startTracker(launcher, data);
  const port = tracker.ready;
  const path = join(folder, 'notes.txt');
  writeFileSync(path, randomBytes(10_000));
  const share = await startPeer(launcher, ['share', path], join(folder, 'sharer'), port, 'seeding');
  try {
    await polled(async () => {
      const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
      return Number(/^swarmkeeper_seeders\S* (\d+)/m.exec(metrics)?.[1]) > contents;
    });
    const rounds: { trackerS: number; getS: number }[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      const out = join(folder, `out-${round}`);
      mkdirSync(out);
      const before = processSeconds(tracker.pid);
      const get = await startPeer(launcher, ['get', 'notes.txt', '-o', out], `${out}-data`, port, 'done');
      rounds.push({ trackerS: processSeconds(tracker.pid) - before, getS: processSeconds(get.pid) });
      await get.stop();
    }
    console.error(`get NAME among ${contents}: ${JSON.stringify(rounds)}`);
    return { trackerS: median(rounds.map(({ trackerS }) => trackerS)), getS: median(rounds.map(({ getS }) => getS)) };
  } finally {
    await share.stop();
  }
}

/** Writes contents with a name and a seeder into the tables of a stopped tracker. Announcing millions would take minutes. */
function fill(tables: string, contents: number): void {
  using db = new DatabaseSync(tables);
  const firstPeer = 0x7f_00_00_01 * 0x1_0000 + 1;
  db.exec(`PRAGMA cache_size = -500000; BEGIN;
    WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i + 1 < ${contents})
    INSERT INTO SWARM SELECT format('%08x', i * ${Math.floor(2 ** 32 / contents)}) || lower(hex(randomblob(16))),
      'film-' || i || '.mkv', i, 0 FROM n;
    INSERT INTO CONTENTS
      SELECT sha1, ${firstPeer} + size / ${CONTENTS_PER_PEER}, 0, CAST(cluster_time / 1000 AS INTEGER) FROM SWARM, META;
    INSERT INTO PEER_INFO SELECT peer_id, '127.0.0.1', peer_id % 65536, count(*) FROM CONTENTS GROUP BY peer_id;
    COMMIT`);
}

async function startTracker(launcher: string, data: string) {
  const where = ['--host', '127.0.0.1', '--port', '0', '--data', data, '--cluster', `bench-${process.pid}`];
  const unlimited = ['--address-peers', '100000000'];
  const program = await startProgram([launcher, 'tracker', '--json', ...where, ...unlimited], announcedPort);
  return { ...program, [Symbol.asyncDispose]: () => program.stop('SIGKILL') };
}

function startPeer(launcher: string, words: readonly string[], home: string, trackerPort: number, until: string) {
  const place = ['--data', home, '--tracker', `127.0.0.1:${trackerPort}`];
  return startProgram([launcher, ...words, ...place, ...LOOPBACK], (child) => announced(child, until));
}
