import assert from 'node:assert/strict';
import { cp, open, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { after, before, describe, test } from 'node:test';
import { inSoak } from '../../src/runtime/testing/variants.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { AnnounceLoad } from '../harness/announce-load.ts';
import {
  type Listening,
  runSwarmkeeper,
  SwarmkeeperProcess,
  startSwarmkeeper,
  temporaryFolder,
} from '../harness/start-swarmkeeper.ts';
import { testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { assertRefusal } from './refusal.ts';

const ANNOUNCES = 1_500;
const PAGE_BYTES = 4_096;
const FILES = ['log.db', 'tracker.db'] as const;

/** Knows what the data folder `used` must contain. */
const load = new AnnounceLoad();
let used: Awaited<ReturnType<typeof temporaryFolder>>;

before(async () => {
  used = await temporaryFolder();
  // Restart several times, so that the files have gone through checkpoints and trimming.
  for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
    await using tracker = await startSwarmkeeper({ dataDir: used.path });
    await load.verify(new TrackerApi(tracker));
    await using running = await load.start(tracker);
    await load.acknowledges(ANNOUNCES);
    await running[Symbol.asyncDispose]();
    await tracker.stop(signal);
  }
  await using tracker = await startSwarmkeeper({ dataDir: used.path });
  await load.verify(new TrackerApi(tracker));
  await tracker.stop();
});

after(() => used[Symbol.asyncDispose]());

type Damage = (path: string) => Promise<void>;

/** Copies the folder and damages one file of the copy. */
async function damagedCopy(file: string, damage: Damage) {
  const copy = await temporaryFolder();
  await cp(used.path, copy.path, { recursive: true });
  await damage(join(copy.path, file));
  return copy;
}

/**
 * Starts an instance with a damaged copy. It must refuse to run, or serve everything that was acknowledged.
 * @returns the error code of the refusal, or undefined if nothing was missing
 */
async function outcomeOf(file: string, damage: Damage): Promise<string | undefined> {
  await using copy = await damagedCopy(file, damage);
  await using process = new SwarmkeeperProcess([
    'tracker',
    '--json',
    '--port',
    '0',
    '--data',
    copy.path,
    ...testNetwork().args,
  ]);
  const started = await waitFor('the instance to listen or to end', () => {
    const listening = process.jsonLines.find(({ event }) => event === 'listening') as Listening | undefined;
    return listening !== undefined || !process.running ? { listening } : undefined;
  });
  if (started.listening !== undefined) {
    try {
      await load.verify(new TrackerApi(started.listening));
      process.kill('SIGTERM');
      assert.deepEqual((await process.ended()).code, 0);
      return undefined;
    } catch (error) {
      // The instance checks some files while it already serves, and may still stop. If it keeps running, it has lost data.
      await waitFor('the end of the instance', () => !process.running).catch(() => {
        throw error;
      });
    }
  }
  return assertRefusal(await process.ended(), copy.path);
}

/** Checks that an instance refuses the file with this error code and does not change it. */
async function isLeftAlone(file: string, code: string, damage: Damage): Promise<void> {
  await using copy = await damagedCopy(file, damage);
  const before = await readFile(join(copy.path, file));
  const ended = await runSwarmkeeper(['tracker', '--json', '--port', '0', '--data', copy.path, ...testNetwork().args]);
  assert.equal(assertRefusal(ended, copy.path), code);
  assert.deepEqual(await readFile(join(copy.path, file)), before);
}

async function changeBytes(path: string, at: number, length: number): Promise<void> {
  await using file = await open(path, 'r+');
  const bytes = Buffer.alloc(length);
  await file.read(bytes, 0, length, at);
  await file.write(
    bytes.map((byte) => byte ^ 0xa5),
    0,
    length,
    at,
  );
}

async function executeSql(path: string, sql: string): Promise<void> {
  const db = new DatabaseSync(path);
  db.exec(sql);
  db.close();
}

describe('damaged files', { concurrency: true }, () => {
  for (const file of FILES) {
    describe(file, { concurrency: 1 }, () => {
      test('a file with damaged first bytes is refused', () =>
        isLeftAlone(file, 'FOREIGN_FILE', (path) => changeBytes(path, 0, 16)));

      test('a file with a damaged header is refused', async () => {
        const code = await outcomeOf(file, (path) => changeBytes(path, 16, 84));
        assert.ok(['CORRUPT_FILE', 'FOREIGN_FILE'].includes(code ?? 'served'), `${code}`);
      });

      test('a file with a damaged page is refused, unless no data is lost', async () => {
        const pages = Math.floor((await stat(join(used.path, file))).size / PAGE_BYTES);
        const codes = new Set<string | undefined>();
        for (const page of new Set([1, Math.floor(pages / 2), ...inSoak(2, Math.floor(pages / 3), pages - 1)])) {
          codes.add(await outcomeOf(file, (path) => changeBytes(path, page * PAGE_BYTES, PAGE_BYTES)));
        }
        codes.delete(undefined);
        assert.deepEqual([...codes], ['CORRUPT_FILE']);
      });

      test('a truncated file is refused', async () => {
        const { size } = await stat(join(used.path, file));
        for (const rest of [100, size - PAGE_BYTES, ...inSoak(PAGE_BYTES, Math.floor(size / 2))]) {
          const code = await outcomeOf(file, (path) => truncate(path, rest));
          assert.ok(['CORRUPT_FILE', 'FOREIGN_FILE'].includes(code ?? 'served'), `${rest} of ${size} bytes: ${code}`);
        }
      });

      test('if the file is missing or empty, the instance restores all data or refuses to run', async () => {
        for (const damage of [(path: string) => rm(path), (path: string) => truncate(path, 0)]) {
          const code = await outcomeOf(file, damage);
          assert.ok(code === undefined || code === 'LOG_GAP', `${code}`);
        }
      });

      test('a file of a newer version is refused and stays unchanged', () =>
        isLeftAlone(file, 'NEWER_VERSION', (path) => executeSql(path, 'PRAGMA user_version = 99')));

      test("another program's database is refused and stays unchanged", () =>
        isLeftAlone(file, 'FOREIGN_FILE', async (path) => {
          await rm(path);
          await executeSql(path, 'CREATE TABLE recipes (title TEXT)');
        }));

      test('a text file is refused and stays unchanged', () =>
        isLeftAlone(file, 'FOREIGN_FILE', (path) => writeFile(path, 'Dear diary,\n'.repeat(1_000))));
    });
  }

  test('a mix of files from two instances is refused', async () => {
    await using other = await temporaryFolder();
    await using tracker = await startSwarmkeeper({ dataDir: other.path });
    await tracker.stop();
    const code = await outcomeOf('log.db', (path) => cp(join(other.path, 'log.db'), path));
    assert.equal(code, 'LOG_GAP');
  });
});
