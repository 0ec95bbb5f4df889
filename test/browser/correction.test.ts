import assert from 'node:assert/strict';
import { readdir, readFile, rename, rm } from 'node:fs/promises';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { assertAccessibleIn, browserMissing, type Page, TestBrowser } from './browser.ts';
import { Classroom } from './classroom.ts';
import { choosePath, confirmPreview, sendPath } from './send-steps.ts';

const VIEWS = [
  { colorScheme: 'light', width: 390 },
  { colorScheme: 'dark', width: 1_280 },
] as const;
const COPY = 'pc-01/Downloads/from-teacher/exam';

const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
const see = (page: Page, text: string) => page.getByRole('dialog').getByText(text).waitFor();
const box = (page: Page, name: string) => page.getByRole('dialog').getByRole('checkbox', { name, exact: true });
const listed = (page: Page, name: string, text: string) =>
  page.getByRole('dialog').getByRole('list', { name }).getByText(text).waitFor();

/** Scripts cannot put a folder into a real drop, so this imitates what the browser reports of one. */
async function dropFolder(page: Page, name: string, file: string): Promise<void> {
  await page.getByRole('button', { name: 'Send to lab' }).evaluate(
    (target, [name, file]) => {
      const parts = [[{ name: file, file: (take: (file: File) => void) => take(new File(['42'], file)) }], []];
      const reader = { readEntries: (take: (part: unknown) => void) => take(parts.shift()) };
      const folder = { name, isDirectory: true, createReader: () => reader };
      const items = [{ kind: 'file', webkitGetAsEntry: () => folder, getAsFile: () => null }];
      target.dispatchEvent(Object.assign(new Event('drop'), { dataTransfer: { types: ['Files'], items } }));
    },
    [name, file],
  );
}

test('the pages show what they will send', { skip: browserMissing }, async (t) => {
  await using room = await Classroom.open(['lab']);
  await using browser = await TestBrowser.start();
  const { peer } = room.teacher;
  const [pupil] = room.pupils;
  const home = await room.pagesOf(room.teacher);
  const read = (name: string) => readFile(room.path(name));
  for (const name of ['questions', 'answers.txt', 'old', 'solutions']) await room.write(`teacher/exam/${name}`, 100);
  const { id } = await peer.send(room.path('teacher/exam'), ['lab'], { keepEdits: true, exclude: ['solutions'] });
  const arrives = async () => {
    await room.accept([pupil]);
    await waitFor('the delivery', async () => (await peer.status(id)).delivery?.done === 1);
  };
  await arrives();
  const answers = await readFile(await room.write(`${COPY}/answers.txt`, 50));

  await t.test(
    'a correction names its changes, is shown again after another, and leaves out the solutions',
    async () => {
      await browser.visit(`${home}downloads/${id}`, {}, async (page) => {
        await click(page, 'Send a correction');
        await see(page, 'Nothing has changed');
        await room.write('teacher/exam/questions', 100);
        await rm(room.path('teacher/exam/old'));
        await click(page, 'Check again');
        await see(page, '1 changed, 1 removed');
        await see(page, 'Removed files stay on the machines');
        await listed(page, 'Removed', 'old');
        assert.equal(await box(page, 'solutions').isChecked(), false);
        await room.write('teacher/exam/hint', 10);
        await click(page, 'Send now');
        await see(page, 'The files have changed meanwhile');
        await see(page, '1 new, 1 changed, 1 removed');
        assert.ok(await box(page, 'hint').isChecked());
        assert.deepEqual(pupil.service.offers, []);
        await assertAccessibleIn(page, VIEWS);
        await confirmPreview(page);
        await arrives();
      });
      assert.deepEqual(await readdir(room.path(COPY)), ['answers.txt', 'hint', 'questions']);
      assert.deepEqual(await read(`${COPY}/questions`), await read('teacher/exam/questions'));
      assert.deepEqual(await read(`${COPY}/answers.txt`), answers);
    },
  );

  await t.test('a folder that has vanished is named', async () => {
    await rename(room.path('teacher/exam'), room.path('teacher/quiz'));
    await browser.visit(`${home}downloads/${id}`, { refusals: true }, async (page) => {
      await click(page, 'Send a correction');
      await see(page, 'exam is no longer there');
      assert.equal(await page.getByRole('button', { name: 'Send now' }).count(), 0);
    });
  });

  await t.test("a pupil's dialog opens at what the teacher has sent", async () => {
    await browser.visit(await room.pagesOf(pupil), {}, async (page) => {
      await click(page, 'Show the room');
      await page.getByRole('button', { name: /^teacher/ }).click();
      await click(page, 'Send files');
      await see(page, 'from-teacher');
      await assertAccessibleIn(page, VIEWS);
      await sendPath(page, 'exam/answers.txt');
      await waitFor('the offer', () => room.teacher.service.offers[0]?.name === 'answers.txt');
    });
  });

  await t.test('a chosen or dropped folder goes to a group only after its preview', async () => {
    await room.write('teacher/quiz/.env', 10);
    await browser.visit(home, {}, async (page) => {
      await click(page, 'Send to lab');
      await choosePath(page, 'quiz');
      await see(page, 'may be secret');
      assert.ok(await box(page, 'solutions').isChecked());
      await listed(page, 'On now', 'pc-01');
      await click(page, 'Cancel');
      await dropFolder(page, 'wrong', 'id_rsa');
      await see(page, 'may be secret');
      await click(page, 'Cancel');
      await dropFolder(page, 'right', 'notes');
      await box(page, 'right/notes').waitFor();
      await confirmPreview(page);
      await waitFor('the offer', () => pupil.service.offers[0]?.name === 'right');
    });
    assert.deepEqual(peer.contents.map(({ name }) => name).sort(), ['exam', 'right']);
    assert.doesNotMatch((await readdir(room.teacher.service.status.uploads, { recursive: true })).join(), /id_rsa/);
  });
});
