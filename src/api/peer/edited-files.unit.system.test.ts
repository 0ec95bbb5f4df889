import assert from 'node:assert/strict';
import { appendFile, readFile, rename, rm, symlink, utimes, writeFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import type { GetOptions } from '../../sharing/base/peer-control.ts';
import type { ContentFolderView } from './file-schemas.ts';
import { TestPeerApi } from './testing/test-peer-api.ts';

const ANSWERS = 'exam/answers.txt';
const QUESTIONS = 'exam/questions.txt';
const EDITS: Record<string, (path: string) => Promise<void>> = {
  longer: (path) => appendFile(path, '42'),
  shorter: (path) => writeFile(path, '42'),
  empty: (path) => writeFile(path, ''),
  'of the same length': (path) => writeFile(path, 'forty-two', { flag: 'r+' }),
  'saved by a rename': (path) => writeFile(`${path}~`, '42').then(() => rename(`${path}~`, path)),
};

/** Both files are in one piece. */
async function handOut(t: TestContext, what = 'exam') {
  const [teacher, pupil] = await Promise.all([TestPeerApi.start(t), TestPeerApi.start(t)]);
  await teacher.write(QUESTIONS, 100);
  const deliver = async (more: GetOptions) => {
    await teacher.write(ANSWERS, 100);
    const { sha1 } = await teacher.control.share(teacher.path(what));
    const peers = [{ host: '127.0.0.1', port: teacher.peer.port }];
    return await (await pupil.control.get(sha1, { peers, ...more })).completed();
  };
  const id = (await deliver({})).id!;
  const at = `/contents/${id}`;
  const own = (path: string) => pupil.path('downloads', path);
  const get = (path: string) => fetch(`${pupil.url}${at}/data/${path}`);
  const list = async (): Promise<ContentFolderView> => (await pupil.ask('GET', `${at}/folder`)).body;
  const assertOpens = async (...paths: string[]) => {
    for (const path of paths) assert.equal(await (await get(path)).text(), await readFile(own(path), 'utf8'));
  };
  return { pupil, id, at, own, get, list, assertOpens, deliver };
}

for (const [how, edit] of Object.entries(EDITS)) {
  test(`an edit that is ${how} opens, spares its neighbour, and survives the buttons of the pages`, async (t) => {
    const { pupil, id, at, own, list, assertOpens } = await handOut(t);
    await edit(own(ANSWERS));
    const work = await readFile(own(ANSWERS));
    const resume = () => pupil.ask('POST', `${at}/resume`, { keepEdits: true });
    const recheck = () => pupil.control.content(id).recheck();
    for (const step of [async () => {}, resume, recheck, () => pupil.control.pause(id), resume]) {
      await step();
      await assertOpens(ANSWERS, QUESTIONS);
      const [answers, questions] = (await list()).entries;
      assert.deepEqual(answers.changes, { edited: 1, missing: 0, sizeNow: work.length });
      assert.deepEqual([questions.changes, questions.bytesDone], [undefined, 100]);
      await waitFor('the edit in the status', async () => (await pupil.control.status(id)).taken?.count === 1);
      assert.equal((await pupil.control.files(id))[1].bytesDone, 100);
      assert.equal((await pupil.control.status(id)).reason, null);
      assert.equal(pupil.control.content(id).served, undefined, 'a link would serve it');
    }
    await pupil.control.remove(id, { deleteFiles: true });
    assert.deepEqual(await readFile(own(ANSWERS)), work);
  });
}

test('new times are no edit, and a deleted file spares its neighbour', async (t) => {
  const { own, list, assertOpens } = await handOut(t);
  await utimes(own(QUESTIONS), 1, 1);
  await waitFor('the hashes', async () => (await list()).entries.every(({ changes }) => !changes));
  await rm(own(ANSWERS));
  assert.deepEqual(
    (await list()).entries.map(({ changes }) => changes?.missing),
    [1, undefined],
  );
  await assertOpens(QUESTIONS);
});

for (const [linked, target] of [
  [ANSWERS, 'other/answers.txt'],
  ['exam', 'other'],
]) {
  test(`a link in place of ${linked} is not followed`, async (t) => {
    const { pupil, own, get, list } = await handOut(t);
    await pupil.write('other/answers.txt', 100);
    await rm(own(linked), { recursive: true });
    await symlink(pupil.path(target), own(linked));
    await list();
    assert.equal((await get(ANSWERS)).ok, false);
  });
}

for (const [what, stem] of [
  ['exam', 'exam/answers'],
  [ANSWERS, 'answers'],
]) {
  test(`renamed edits of ${what} are named through later versions, until the user deletes them`, async (t) => {
    const { pupil, id, own, get, list, assertOpens, deliver } = await handOut(t, what);
    await appendFile(own(`${stem}.txt`), '42');
    await assertOpens(`${stem}.txt`);
    await deliver({ update: true });
    await deliver({ update: true });
    const path = `${stem} (edited).txt`;
    assert.deepEqual((await list()).kept, [{ path, was: `${stem}.txt`, size: 102 }]);
    await assertOpens(path);
    await rename(own(path), own(`${stem} (edited 2).txt`));
    assert.equal((await get(`${stem} (edited 2).txt`)).status, 404);
    assert.deepEqual([(await list()).kept, (await pupil.control.status(id)).kept], [undefined, undefined]);
  });
}

test('opening an edited original does not stop its share', async (t) => {
  const peer = await TestPeerApi.start(t);
  const { id } = await peer.control.share(await peer.write('task.txt', 10));
  const changes = async () => (await peer.ask('GET', `/contents/${id}/folder`)).body.entries[0].changes;
  assert.equal(await changes(), undefined);
  await writeFile(peer.path('task.txt'), 'new');
  assert.equal((await changes()).edited, 1);
  assert.equal(await (await fetch(`${peer.url}/contents/${id}/data/task.txt`)).text(), 'new');
  assert.equal((await peer.control.status(id)).state, 'seeding');
});
