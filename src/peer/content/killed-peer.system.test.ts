import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { scaled } from '../../runtime/testing/variants.ts';
import { GROUP_BYTES } from '../store/pieces/piece-store.ts';
import { inProcessScope } from '../store/testing/in-process-machine.ts';
import { testContent } from '../store/testing/test-content.ts';
import { PIECE_MEMORY_BYTES } from '../swarm/download.ts';
import { DownloadManager } from './download-manager.ts';

const KILLS = Number(process.env.KILLS ?? scaled({ usual: 10, soak: 40 }));
/** Number of downloads to run at the same time. A single one would leave a processor idle while its process starts. */
const WORKERS = 2;
const PIECE = 256 * 1024;
const UPLOAD_RATE = 60_000_000;
/** The greatest age at which a peer is killed, in milliseconds. */
const LONGEST_LIFE_MS = 1_500;

interface Life {
  /** Pieces that it had at the start, after hashing unverified ones; undefined if it was killed before that. */
  had: Set<number> | undefined;
  /** Pieces that it has verified since. */
  readonly got: Set<number>;
  /** Bytes received from peers. */
  received: number;
  isDone: boolean;
}

/** When to kill a peer: once it has this many pieces, or at this age. */
type Death = { readonly pieces: number } | { readonly ms: number } | undefined;

/** Returns a random moment: while the peer starts, hashes, downloads, writes or stops. */
function anyDeath(): Death {
  const share = Math.random();
  return Math.random() < 0.5 ? { pieces: 1 + Math.floor(share * 60) } : { ms: share * LONGEST_LIFE_MS };
}

/** Runs a peer until it is killed or has finished. */
async function live(args: readonly string[], env: NodeJS.ProcessEnv, death: Death): Promise<Life> {
  const child = spawn(process.execPath, [join(import.meta.dirname, 'testing/test-processes.ts'), ...args], {
    stdio: ['ignore', 'pipe', 'inherit'],
    env: { ...process.env, ...env },
  });
  const kill = () => child.kill('SIGKILL');
  const timer = death && 'ms' in death ? setTimeout(kill, death.ms) : undefined;
  const exited = new Promise((resolve) => child.once('exit', resolve));
  const life: Life = { had: undefined, got: new Set(), received: 0, isDone: false };
  for await (const line of createInterface(child.stdout)) {
    // The last line may be incomplete.
    if (!line.endsWith('}')) continue;
    const told = JSON.parse(line) as { event: string; have: number[]; piece: number; received: number };
    if (told.event === 'settled') life.had = new Set(told.have);
    else life.received = told.received;
    if (told.event === 'piece') life.got.add(told.piece);
    if (told.event === 'done') life.isDone = true;
    if (death && 'pieces' in death && life.got.size >= death.pieces) kill();
  }
  await exited;
  clearTimeout(timer);
  return life;
}

test(`a download completes although its peer is killed ${KILLS} times, and repeats at most one group each time`, async (t) => {
  const content = testContent(
    [
      { path: ['one'], length: 30_000_000 },
      { path: ['two', 'three'], length: 18_000_001 },
    ],
    { pieceLength: PIECE },
  );
  const seeds = temporaryFolder();
  for (const [index, { path }] of [...content.info.files].entries()) {
    mkdirSync(join(seeds, ...path.slice(0, -1)), { recursive: true });
    writeFileSync(join(seeds, ...path), content.file(index));
  }
  const torrent = join(seeds, 'torrent');
  writeFileSync(torrent, content.metainfo);
  const seeder = new DownloadManager({
    dataFolder: join(seeds, 'data'),
    uploadRate: UPLOAD_RATE,
    scope: inProcessScope(),
  });
  t.after(() => seeder.close());
  await seeder.listen('127.0.0.1', 0);
  await (await seeder.add({ metainfo: content.metainfo, folder: seeds })).settled();
  // Share the compile cache, so that later processes start faster.
  const env = { NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE ?? temporaryFolder() };

  let killsLeft = KILLS;
  let kills = 0;
  const worker = async () => {
    const folder = temporaryFolder();
    const args = [folder, torrent, String(seeder.address?.port)];
    const assertComplete = () => {
      for (const [index, { path }] of [...content.info.files].entries()) {
        assert.ok(readFileSync(join(folder, ...path)).equals(content.file(index)), path.join('/'));
      }
    };
    let known = new Set<number>();
    /** Totals since the start of the download. */
    let [received, killed] = [0, 0];
    const next = async (death: Death) => {
      const life = await live(args, env, death);
      const { had, got, isDone } = life;
      received += life.received;
      if (had) {
        const lost = [...known].filter((piece) => !had.has(piece));
        assert.ok(lost.length * PIECE <= GROUP_BYTES + PIECE, `${lost.length} pieces were lost at the same time`);
        known = had.union(got);
      }
      if (!isDone) killed++;
      return isDone;
    };
    const finish = () => {
      assertComplete();
      const again = received - content.info.size;
      // Pieces that a slow disk leaves in memory are lost too.
      const most = killed * (GROUP_BYTES + PIECE_MEMORY_BYTES);
      assert.ok(again <= most, `${again} bytes were fetched again for ${killed} kills`);
      kills += killed;
    };
    while (killsLeft > 0) {
      killsLeft--;
      if (!(await next(anyDeath()))) continue;
      // It finished before it was killed, so start a new download.
      killsLeft++;
      finish();
      [received, killed, known] = [0, 0, new Set()];
      rmSync(folder, { recursive: true });
      mkdirSync(folder);
    }
    assert.ok(await next(undefined), 'it was not killed, and did not complete');
    finish();
  };
  await Promise.all(Array.from({ length: WORKERS }, worker));
  assert.ok(kills >= KILLS, `it was killed ${kills} times`);
});
