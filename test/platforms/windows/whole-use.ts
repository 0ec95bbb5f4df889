import assert from 'node:assert/strict';
import { hash, randomBytes, randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { waitFor } from '../../../src/runtime/testing/wait-for.ts';
import { type Listening, LONG_ELECTION_TIMEOUT_MS, SwarmkeeperProcess } from '../../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../../harness/tracker-api.ts';

/** Another operating system, or an imitation of it. SIGINT for the process of `program` stands for Ctrl-C. */
export interface OtherSystem {
  /** An empty folder that has the same path for the test and for the program. */
  readonly folder: string;
  /** Runs `swarmkeeper` there with the arguments that it gets. */
  readonly program: string;
  /** Kills a process by the id that it has there. */
  kill(pid: number): void;
}

/** More than a download keeps open, so that it must open files again to sync them. */
const FILES = 300;
const FILE_BYTES = 20_000;
const PATIENT = ['--election-timeout', String(LONG_ELECTION_TIMEOUT_MS)];
const ON_LOOPBACK = ['--interface', '127.0.0.1'];

/**
 * Uses a tracker, a cluster and peers as their manual describes. Each step needs the ones before it. The ports and groups are the
 * default ones, because they overlap, so the caller must be in a network of its own.
 */
export async function testWholeUse(t: TestContext, { folder, program, kill }: OtherSystem): Promise<void> {
  await using running = new AsyncDisposableStack();
  const start = (...args: string[]) => running.use(new SwarmkeeperProcess([...args, '--json'], { program }));
  const run = (...args: string[]) => succeeds(start(...args));
  const [lesson, copies, backup, restored] = ['lesson', 'copies', 'backup', 'restored'].map((name) =>
    join(folder, name),
  );
  const tracker = start('tracker', '--data', join(folder, 'tracker'), ...PATIENT);
  const alone = (await said(tracker, 'listening')) as unknown as Listening;

  await t.test('peers find the tracker by multicast, and a download of 300 files resumes', async () => {
    writeFiles(lesson);
    const share = start('share', lesson, '--data', join(folder, 'sharer'), ...ON_LOOPBACK);
    await said(share, 'seeding');
    await lists(alone, 'lesson');
    const get = ['get', 'lesson', '-o', copies, '--no-seed', '--data', join(folder, 'getter'), ...ON_LOOPBACK];
    const slow = start(...get, '--download-rate', '128');
    await slow.until('it has a part', () =>
      slow.jsonLines.some(({ event, bytes }) => event === 'progress' && Number(bytes) > 0),
    );
    slow.kill('SIGINT');
    await slow.ended();
    const { bytes, fetched } = (await run(...get)).find(({ event }) => event === 'done')!;
    assert.ok(Number(fetched) > 0 && Number(fetched) < Number(bytes), `it fetched ${fetched} of ${bytes} bytes`);
    assert.deepEqual(readFiles(join(copies, 'lesson')), readFiles(lesson));
    // It has no time to leave, so the tracker keeps its content.
    share.kill('SIGKILL');
  });

  await t.test('a backup is made and restored', async () => {
    await run('backup', backup, '--tracker', '127.0.0.1');
    tracker.kill('SIGINT');
    await succeeds(tracker);
    await run('restore', backup, '--data', restored);
  });

  const up = start('up', '--data', restored, '--peer-port', '0', ...PATIENT);
  const listening = () => up.jsonLines.filter(({ event }) => event === 'listening') as unknown as Listening[];
  await up.until('three instances listen', () => listening().length === 3);
  let instances = listening();

  await t.test('two more instances get the restored data as a snapshot', async () => {
    await waitFor('three voters with the same state', async () => {
      const { members } = await new TrackerApi(instances[0]).settled();
      return members.filter(({ voter, stateHash }) => voter && stateHash === members[0].stateHash).length === 3;
    });
    // The log of a restored cluster lacks these entries.
    for (const instance of instances) await lists(instance, 'lesson');
  });

  await t.test('a folder is uploaded to the peer of `up`, with the token in the address that it prints', async () => {
    const { origin, hash: fragment } = new URL(String((await said(up, 'peer-listening')).url));
    const upload = `${origin}/api/v1/folder-uploads/${randomUUID()}`;
    const post = async (url: string, type: string, body: string) => {
      const headers = { authorization: `Bearer ${fragment.replace('#token=', '')}`, 'content-type': type };
      const reply = await fetch(url, { method: 'POST', headers, body });
      assert.ok(reply.ok, await reply.text());
    };
    await post(`${upload}/files?path=inner/notes.txt`, 'application/octet-stream', 'some notes');
    await post(`${upload}/share`, 'application/json', '{"name":"dropped"}');
    await lists(instances[0], 'dropped');
  });

  await t.test('another instance takes over from a killed master', async () => {
    const master = await waitFor('the master', () => masterAmong(instances));
    kill(master.pid);
    instances = instances.filter((instance) => instance !== master);
    await lists(await waitFor('a new master', () => masterAmong(instances)), 'lesson');
    assert.match(JSON.stringify(await run('contents', ...ON_LOOPBACK)), /"lesson"/);
  });

  await t.test('`up` stops its instances cleanly', async () => {
    // SQLite removes this file when the database is closed.
    const open = () => instances.map(({ data }) => existsSync(join(unixPath(data), 'log.db-wal')));
    assert.deepEqual(open(), [true, true]);
    up.kill('SIGINT');
    await succeeds(up);
    assert.deepEqual(open(), [false, false]);
  });
}

function said(command: SwarmkeeperProcess, wanted: string): Promise<Record<string, unknown>> {
  return command.until(`it says "${wanted}"`, () => command.jsonLines.find(({ event }) => event === wanted));
}

async function succeeds(command: SwarmkeeperProcess): Promise<Record<string, unknown>[]> {
  const { code, stdout, stderr } = await command.ended();
  assert.equal(code, 0, stdout + stderr);
  return command.jsonLines;
}

async function masterAmong(instances: readonly Listening[]): Promise<Listening | undefined> {
  for (const instance of instances) {
    const { master, self } = await new TrackerApi(instance).cluster();
    if (master === self) return instance;
  }
  return undefined;
}

function lists(instance: Listening, wanted: string): Promise<unknown> {
  const api = new TrackerApi(instance);
  return waitFor(`${wanted} at ${instance.name}`, async () =>
    (await api.contents()).some(({ name }) => name === wanted),
  );
}

function writeFiles(folder: string): void {
  for (let i = 0; i < FILES; i++) {
    const path = join(folder, `week ${i % 3}`, `Übung ${i}.bin`);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, randomBytes(FILE_BYTES));
  }
}

function readFiles(folder: string): Record<string, string> {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = files.map(({ parentPath, name }) => join(parentPath, name));
  return Object.fromEntries(paths.map((path) => [path.slice(folder.length), hash('sha1', readFileSync(path))]));
}

/** Wine shows the root folder as drive Z. */
function unixPath(path: string): string {
  return path.replace(/^Z:/i, '').replaceAll('\\', '/');
}
