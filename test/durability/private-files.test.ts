import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { SwarmkeeperProcess, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { formatGroup, testNetwork } from '../harness/test-network.ts';

// Child processes inherit this umask. Their files are open to everyone unless they set the permissions themselves.
process.umask(0);
const posixOnly = { skip: process.platform === 'win32' && 'Windows has no file modes' };

/** For each program with a data folder: starts it, waits until it listens, and stops it. */
const PROGRAMS: Record<string, (data: string) => Promise<void>> = {
  async tracker(dataDir) {
    await using instance = await startSwarmkeeper({ dataDir });
    await instance.stop();
  },
  async peer(data) {
    const group = ['--group', formatGroup(testNetwork().group), '--interface', '127.0.0.1'];
    await using peer = new SwarmkeeperProcess(['peer', '--json', '--api-port', '0', '--data', data, ...group]);
    await peer.until('it listens', () => peer.jsonLines.find(({ event }) => event === 'listening'));
    peer.kill('SIGTERM');
    await peer.ended();
  },
};

/** The permissions of other users, by path; empty if they have none. Skips contents that the user shares or downloads. */
function openToOthers(folder: string): Record<string, string> {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  const paths = ['.', ...names].filter((path) => !/downloads|uploads/.test(path));
  const modes = paths.map((path) => [path, statSync(join(folder, path)).mode & 0o077] as const);
  return Object.fromEntries(modes.filter(([, mode]) => mode !== 0).map(([path, mode]) => [path, mode.toString(8)]));
}

async function folderFor(t: TestContext): Promise<string> {
  const { path, [Symbol.asyncDispose]: remove } = await temporaryFolder();
  t.after(remove);
  return path;
}

describe('private files', posixOnly, () => {
  for (const [name, run] of Object.entries(PROGRAMS)) {
    test(`${name}: other users cannot access a new data folder, nor the files of an earlier release`, async (t) => {
      const data = join(await folderFor(t), 'parent', 'data');
      await run(data);
      assert.deepEqual(openToOthers(data), {});
      for (const path of ['.', ...readdirSync(data, { recursive: true, encoding: 'utf8' })]) {
        const place = join(data, path);
        chmodSync(place, statSync(place).isDirectory() ? 0o755 : 0o644);
      }
      await run(data);
      // Nothing tells whether the user created these folders, so they keep their mode.
      assert.deepEqual(Object.keys(openToOthers(data)), name === 'peer' ? ['.', 'peer'] : ['.']);
    });

    test(`${name}: a folder that also contains other files keeps its permissions, and so do those files`, async (t) => {
      const data = await folderFor(t);
      chmodSync(data, 0o755);
      // The peer keeps its files in a subfolder.
      const shared = name === 'peer' ? join(data, 'peer') : data;
      for (const folder of ['snapshots', 'downloads'])
        mkdirSync(join(shared, folder), { recursive: true, mode: 0o755 });
      const own = ['notes.txt', 'run.json', 'snapshots/holiday.jpg'];
      for (const path of own) writeFileSync(join(shared, path), path, { mode: 0o644 });
      await run(data);
      await run(data);
      for (const path of own) {
        assert.equal(readFileSync(join(shared, path), 'utf8'), path);
        assert.equal(statSync(join(shared, path)).mode & 0o777, 0o644);
      }
      const open = Object.keys(openToOthers(data)).toSorted();
      const folders = name === 'peer' ? ['.', 'peer', 'peer/snapshots'] : ['.', 'snapshots'];
      assert.deepEqual(open, [...folders, ...own.map((path) => join(shared, path).slice(data.length + 1))].toSorted());
    });
  }
});
