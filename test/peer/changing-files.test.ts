// Files vanish or keep changing while `send` or `share --to` delivers their folder.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { appendFileSync, globSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { connectPeer } from '../../src/index.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { runSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { Stage } from './stage.ts';

const PHOTO_BYTES = 100_000;
const PHOTOS = Array.from({ length: 20 }, (_, index) => `photo-${index + 10}.jpg`);
/** In KiB/s. The photos take two seconds. */
const SLOW_UPLOAD = ['--upload-rate', '1000'];
/** No machine has all of it before the test has changed it. */
const NOTES_BYTES = 8_000_000;

async function openRoom(t, hasKey: boolean) {
  const stage = await Stage.open(t);
  writeFileSync(stage.path('key'), formatMemberKey(generateMemberKey()));
  const key = hasKey ? ['--key-file', stage.path('key')] : [];
  const run = (who: string, command: string, ...args: string[]) =>
    stage.run(command, ...args, '--data', stage.path(who), ...key);
  const startPeer = async (who: string) => {
    const peer = run(who, 'peer', '--api-port', '0', '--label', 'room', '--downloads', stage.path(`${who}-in`));
    await peer.until('it listens', () => peer.jsonLines.find(({ event }) => event === 'listening'));
    const connected = await connectPeer({ data: stage.path(who) });
    t.after(() => connected.close());
    return connected;
  };
  const deliver = (verb: string, name: string, ...args: string[]) =>
    run('teacher', verb, stage.path(name), '--to', 'room', ...args);
  const writeFolder = (name: string) => {
    mkdirSync(stage.path(name), { recursive: true });
    for (const photo of PHOTOS) writeFileSync(stage.path(name, photo), randomBytes(PHOTO_BYTES));
    writeFileSync(stage.path(name, 'photo-27.notes'), randomBytes(NOTES_BYTES));
    return stage.path(name, 'photo-27.notes');
  };
  /** Returns the one copy of a folder, which must have all photos. */
  const copyOf = (name: string, who = 'pupil') => {
    const [copy] = globSync(stage.path(`${who}-in/**`, name));
    const beside = readdirSync(dirname(copy)).filter((each) => each.startsWith(name));
    assert.deepEqual(beside, [name]);
    for (const photo of PHOTOS)
      assert.ok(readFileSync(join(copy, photo)).equals(readFileSync(stage.path(name, photo))));
    return copy;
  };
  return { stage, startPeer, deliver, writeFolder, copyOf };
}

/** Waits until a peer has some of the photos that are under way. */
async function begun(peer, name: string) {
  const isUnderWay = (each) => each.name === name && each.state === 'downloading' && each.downloaded > 0;
  const { sha1 } = await waitFor('the download', async () => (await peer.list()).find(isUnderWay));
  const isWholePhoto = ({ path, size, bytesDone }) => path.endsWith('.jpg') && bytesDone === size;
  await waitFor('some photos', async () => (await peer.files(sha1)).filter(isWholePhoto).length >= 4);
  return sha1;
}

async function assertLeftOut(command, path: string) {
  const { code, stdout, stderr } = await command.ended();
  assert.equal(code, 1, stdout + stderr);
  const last = command.jsonLines.at(-1);
  assert.equal(last.code, 'CHANGED', stdout + stderr);
  assert.ok(last.message.includes(path), last.message);
  const counts = command.jsonLines.findLast(({ event }) => event === 'machines');
  if (counts) assert.equal(counts.complete, 0);
}

function keepWriting(write: () => void) {
  const timer = setInterval(write, 2);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}

test('the other files arrive if one changes on the way', async (t) => {
  const { stage, startPeer, deliver, writeFolder, copyOf } = await openRoom(t, true);
  const pupil = await startPeer('pupil');

  for (const verb of ['send', 'share']) {
    await t.test(`${verb}: a vanished file is named, and the others travel once`, async () => {
      const name = `${verb}-trip`;
      const notes = writeFolder(name);
      const command = deliver(verb, name, '--wait', ...SLOW_UPLOAD);
      await begun(pupil, name);
      rmSync(notes);
      writeFileSync(stage.path(name, 'later.txt'), 'private');
      await assertLeftOut(command, 'photo-27.notes');
      assert.deepEqual(readdirSync(copyOf(name)).sort(), PHOTOS);
      const listed = (await pupil.list()).filter((each) => each.name === name);
      assert.equal(listed.length, 1);
      assert.ok(listed[0].downloaded < (PHOTOS.length - 1) * PHOTO_BYTES, `${listed[0].downloaded} bytes travelled`);
    });

    await t.test(`${verb} --update keeps the copy of a file that keeps changing, and replaces it later`, async () => {
      const name = `${verb}-lab`;
      const notes = writeFolder(name);
      const first = readFileSync(notes);
      assert.equal((await deliver(verb, name, '--update', '--wait').ended()).code, 0);
      writeFolder(name);
      const command = deliver(verb, name, '--update', '--wait', ...SLOW_UPLOAD);
      await begun(pupil, name);
      {
        using _writer = keepWriting(() => writeFileSync(notes, randomBytes(1_000), { flag: 'r+' }));
        await assertLeftOut(command, 'photo-27.notes');
      }
      assert.ok(readFileSync(join(copyOf(name), 'photo-27.notes')).equals(first));
      assert.equal((await deliver(verb, name, '--update', '--wait').ended()).code, 0);
      await stage.assertSame(name, copyOf(name).slice(stage.folder.length));
    });
  }

  for (const how of ['--wait', '--background']) {
    await t.test(`send ${how} leaves out a log that grows during the hashing`, async () => {
      const name = `growing${how}`;
      const notes = writeFolder(name);
      if (how === '--background') await startPeer('teacher');
      using _writer = keepWriting(() => appendFileSync(notes, 'one more line\n'));
      await assertLeftOut(deliver('send', name, how), 'photo-27.notes');
      await waitFor('the folder', async () =>
        (await pupil.list()).some((each) => each.name === name && each.state === 'seeding'),
      );
      assert.deepEqual(readdirSync(copyOf(name)).sort(), PHOTOS);
    });
  }
});

test('without a key, no user is asked again, even for a third try', async (t) => {
  const { stage, startPeer, deliver, writeFolder, copyOf } = await openRoom(t, false);
  const [pupil] = await Promise.all(['pupil', 'unwilling'].map(startPeer));
  const decide = async (who: string, ...args: string[]) => {
    const data = stage.path(who);
    const offers = async () => (await runSwarmkeeper(['accept', '--data', data, '--json'])).stdout;
    const { sha1 } = JSON.parse(await waitFor('the offer', async () => (await offers()) || undefined));
    const { code, stderr } = await runSwarmkeeper(['accept', sha1, '--data', data, ...args]);
    assert.equal(code, 0, stderr);
  };
  for (const verb of ['send', 'share']) {
    const name = `${verb}-trip`;
    const notes = writeFolder(name);
    const draft = stage.path(name, 'z.draft');
    writeFileSync(draft, randomBytes(NOTES_BYTES));
    const command = deliver(verb, name, '--wait', ...SLOW_UPLOAD);
    await decide('unwilling', '--decline');
    await decide('pupil', '-o', stage.path('pupil-in/chosen'));
    const first = await begun(pupil, name);
    rmSync(notes);
    await waitFor('the second try', async () =>
      (await pupil.list()).some((each) => each.name === name && each.sha1 !== first && each.downloaded > 0),
    );
    rmSync(draft);
    const { code, stderr } = await command.ended();
    assert.equal(code, 1);
    assert.match(stderr, /photo-27\.notes, z\.draft/);
    assert.deepEqual(readdirSync(copyOf(name)).sort(), PHOTOS);
    assert.match(copyOf(name), /chosen/);
  }
});

test("the sender's result, list and a later get all name the file that was left out", async (t) => {
  const { stage, startPeer, deliver, writeFolder } = await openRoom(t, true);
  const pupil = await startPeer('pupil');
  const notes = writeFolder('trip');
  const command = deliver('share', 'trip', '--wait', ...SLOW_UPLOAD);
  await begun(pupil, 'trip');
  rmSync(notes);
  await assertLeftOut(command, 'photo-27.notes');
  const expected = { lacks: [{ what: 'file', count: 1, paths: ['photo-27.notes'] }] };
  const machine = command.jsonLines.findLast(({ event }) => event === 'machine');
  assert.partialDeepStrictEqual(machine, expected);
  assert.partialDeepStrictEqual(await pupil.status(machine.sha1), expected);
  const { stdout } = await runSwarmkeeper(['list', '--data', stage.path('pupil')]);
  assert.match(stdout, /trip lacks the file photo-27.notes/);
  const get = stage.run('get', machine.sha1, '--no-seed', '-o', stage.path('later'), '--data', stage.path('other'));
  const { code, stderr } = await get.ended();
  assert.equal(code, 1, stderr);
  assert.match(stderr, /not copied to .*: the file photo-27.notes/);
  assert.partialDeepStrictEqual(
    get.jsonLines.find(({ event }) => event === 'incomplete'),
    expected,
  );
});
