// However a finished download is asked for again, the user's edits stay until `--overwrite`.

import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { readFileSync, rmSync, statSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { connectPeer } from '../../src/index.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { Room } from '../../src/sharing/items/testing/room.ts';
import { type Ended, runSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { Stage } from './stage.ts';

const FILE_BYTES = 200_000;

const EDITS: Record<string, (path: string) => void> = {
  appended: (path) => writeFileSync(path, 'more', { flag: 'a' }),
  emptied: (path) => truncateSync(path),
  'same-size': (path) => writeFileSync(path, 'mine', { flag: 'r+' }),
  'same-time': (path) => {
    const { atime, mtime } = statSync(path);
    writeFileSync(path, 'mine', { flag: 'r+' });
    utimesSync(path, atime, mtime);
  },
  'some-zeros': (path) => writeFileSync(path, Buffer.alloc(FILE_BYTES / 2), { flag: 'r+' }),
  truncated: (path) => truncateSync(path, FILE_BYTES / 2),
  zeros: (path) => writeFileSync(path, Buffer.alloc(FILE_BYTES)),
};
const EDITED = Object.keys(EDITS);

/** The folder `course` has a file for each edit, and one that stays as it is. */
async function openCourse(t: TestContext) {
  const stage = await Stage.open(t);
  for (const name of [...EDITED, 'untouched']) await stage.write(`course/${name}`, FILE_BYTES);
  writeFileSync(stage.path('key'), formatMemberKey(generateMemberKey()));
  const run = (who: string, command: string, ...args: string[]) =>
    stage.run(command, ...args, '--data', stage.path(who));
  const startPeer = async () => {
    const options = ['--label', 'pupil', '--downloads', stage.path('out'), '--key-file', stage.path('key')];
    const process = run('pupil', 'peer', '--api-port', '0', ...options);
    await process.until('it listens', () => process.jsonLines.find(({ event }) => event === 'listening'));
    const peer = await connectPeer({ data: stage.path('pupil') });
    t.after(() => peer.close());
    return { process, peer };
  };
  const get = (...args: string[]) => run('pupil', 'get', 'course', '-o', stage.path('out'), ...args).ended();
  const command = (...args: string[]) => runSwarmkeeper([...args, '--data', stage.path('pupil')]);
  return { stage, run, startPeer, get, command };
}

/** Node needs gigabytes to describe the difference between two long buffers. */
function digestOf(path: string): string {
  return hash('sha1', readFileSync(path));
}

/** Makes all edits. @returns a check that they are still there */
function edit(copy: string): () => void {
  for (const [name, change] of Object.entries(EDITS)) change(join(copy, name));
  const read = () => EDITED.map((name) => digestOf(join(copy, name)));
  const edited = read();
  return () => assert.deepEqual(read(), edited);
}

function assertRefused({ code, stdout, stderr }: Ended, names = EDITED): void {
  assert.equal(code, 1, stdout + stderr);
  for (const name of names) assert.ok(stderr.includes(`course/${name}`), `${name} is not named: ${stderr}`);
  assert.doesNotMatch(stderr, /untouched/);
  assert.match(stderr, /--overwrite/);
}

describe('edits in a finished download', { concurrency: 2 }, () => {
  test('stop each repeated get, until --overwrite replaces the chosen files', async (t) => {
    const { stage, get } = await openCourse(t);
    await stage.share(stage.path('course'));
    assert.equal((await get('--no-seed')).code, 0);
    const assertKept = edit(stage.path('out/course'));
    for (const options of [[], ['--sequential']]) assertRefused(await get('--no-seed', ...options));
    assertRefused(await get('--no-seed', '--files', 'zeros'), ['zeros']);
    assertKept();

    const mine = digestOf(stage.path('out/course/same-size'));
    assert.equal((await get('--no-seed', '--files', 'zeros', '--overwrite')).code, 0);
    await stage.assertSame('course/zeros', 'out/course/zeros');
    assert.deepEqual(digestOf(stage.path('out/course/same-size')), mine);
    assertRefused(await get('--no-seed'), EDITED.slice(0, -1));
    assert.equal((await get('--no-seed', '--overwrite')).code, 0);
    await stage.assertSame('course', 'out/course');
  });

  test('outlast all that the background peer can be asked, and its restart', async (t) => {
    const { stage, startPeer, get, command } = await openCourse(t);
    const [{ sha1 }] = (await stage.share(stage.path('course'))).shared;
    const first = await startPeer();
    await (await first.peer.get('course')).completed();
    const assertKept = edit(stage.path('out/course'));
    assertRefused(await get('--background', '--files', 'zeros'), ['zeros']);
    assertRefused(await get('--background'));
    assertRefused(await get('--no-seed'));
    assertRefused(await command('resume', 'course'));
    first.process.kill('SIGKILL');
    await first.process.ended();

    const { peer } = await startPeer();
    const download = await peer.get('course');
    await assert.rejects(download.completed(), { code: 'PAUSED', message: /have changed since.*`overwrite`/ });
    const { filesInTheWay = [] } = await peer.status(sha1);
    assert.deepEqual(filesInTheWay.map((path) => basename(path)).sort(), EDITED);
    assert.match((await command('list')).stdout, /have changed since.*resume \w+ --overwrite/);
    assertKept();

    assert.equal((await command('resume', 'course', '--overwrite')).code, 0);
    await download.completed();
    await stage.assertSame('course', 'out/course');
  });

  for (const isStopped of [false, true]) {
    test(`stay if the peer overwrites another file of a ${isStopped ? 'stopped' : 'seeding'} download`, async (t) => {
      const { stage, startPeer, get } = await openCourse(t);
      await stage.share(stage.path('course'));
      const { peer } = await startPeer();
      await (await peer.get('course')).completed();
      edit(stage.path('out/course'));
      const others = EDITED.filter((name) => name !== 'zeros');
      const read = () => others.map((name) => digestOf(stage.path('out/course', name)));
      const mine = read();
      if (isStopped) assertRefused(await get('--no-seed'));
      const { code, stderr } = await get('--no-seed', '--files', 'zeros', '--overwrite');
      assert.equal(code, 0, stderr);
      await stage.assertSame('course/zeros', 'out/course/zeros');
      assertRefused(await get('--no-seed'), others);
      assert.deepEqual(read(), mine);
    });
  }

  test('outlast a re-check and the end of a pause', async (t) => {
    const room = new Room(t);
    const stage = await Stage.open(t, room.network);
    for (const name of EDITED) await stage.write(`course/${name}`, FILE_BYTES);
    const { sha1 } = await (await room.open('teacher')).share(stage.path('course'));
    const pupil = await room.open('pupil');
    const { path } = await (await pupil.get(sha1)).completed();
    const assertKept = edit(path);
    await pupil.content(sha1).recheck();
    await pupil.pause(sha1);
    await pupil.resume(sha1);
    // A request counts even if it comes during a check.
    const checking = Promise.withResolvers<void>();
    pupil.on((event) => event.type === 'state' && event.content.state === 'checking' && checking.resolve());
    const checked = pupil.content(sha1).recheck();
    await checking.promise;
    await assert.rejects((await pupil.get(sha1)).completed(), { code: 'PAUSED' });
    await checked;
    await pupil.content(sha1).recheck();
    await assert.rejects((await pupil.get(sha1)).completed(), { code: 'PAUSED' });
    assertKept();
  });

  test('outlast a repeated delivery', async (t) => {
    const { stage, run, startPeer } = await openCourse(t);
    const { peer } = await startPeer();
    const options = ['--to', 'pupil', '--key-file', stage.path('key')];
    const deliver = () => run('teacher', 'share', stage.path('course'), '--wait', ...options).ended();
    assert.equal((await deliver()).code, 0);
    const assertKept = edit(stage.path('out/course'));
    const { code, stderr } = await deliver();
    assert.equal(code, 1, stderr);
    assert.match(stderr, /--keep-edits accepts edits, and --update keeps them/);
    await waitFor('the check to end', async () => (await peer.list()).every(({ state }) => state !== 'checking'));
    assertKept();
  });

  test('stay if they share a piece with a deleted file', async (t) => {
    const stage = await Stage.open(t);
    for (const name of ['deleted', 'zeros']) await stage.write(`course/${name}`, 100);
    await stage.share(stage.path('course'));
    await stage.get('course', 'out');
    rmSync(stage.path('out/course/deleted'));
    writeFileSync(stage.path('out/course/zeros'), Buffer.alloc(100));
    assertRefused(await stage.run('get', 'course', '-o', stage.path('out'), '--no-seed').ended(), ['zeros']);
    assert.deepEqual(readFileSync(stage.path('out/course/zeros')), Buffer.alloc(100));
    await stage.get('course', 'out', '--overwrite');
    await stage.assertSame('course', 'out/course');
  });
});
