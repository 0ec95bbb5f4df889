// Two classes on one day and one on the next, on the pages alone: once with shared accounts, and once with personal
// logins. Only the pupils' editors touch the disk.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import type { Locator } from 'playwright-core';
import { generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { missingPrograms } from '../harness/programs.ts';
import { assertAccessibleIn, browserMissing, type Page, TestBrowser } from './browser.ts';
import { Classroom, type Machine } from './classroom.ts';
import { tile } from './room-steps.ts';
import { choosePath, confirmPreview, sendCorrection } from './send-steps.ts';

const VIEWS = [
  { colorScheme: 'light', width: 390 },
  { colorScheme: 'dark', width: 1_280 },
] as const;
const FORM = 'Answer:';

const button = (page: Page | Locator, name: string) => page.getByRole('button', { name, exact: true });
const card = (page: Page, name: string) => page.getByRole('region', { name, exact: true });
const solutions = (page: Page) => page.getByRole('dialog').getByRole('checkbox', { name: 'solutions.txt' });

for (const accounts of ['shared accounts', 'personal logins']) {
  test(`three classes with ${accounts}`, { skip: browserMissing || missingPrograms('unzip') }, async (t) => {
    await using room = await Classroom.open(['lab', 'lab'], generateMemberKey());
    await using browser = await TestBrowser.start();
    const { teacher } = room;
    const isShared = accounts === 'shared accounts';
    let pupils = room.pupils;
    const read = (pattern: string) => globSync(room.path(pattern)).map((path) => readFileSync(path, 'utf8'));
    const save = async (name: string, text: string) => writeFileSync(await room.write(name, 0), text);
    const copyOf = ({ home }: Machine, number: number) =>
      `${home}/Downloads/from-teacher/${isShared && number > 1 ? `exam (${number})` : 'exam'}`;
    // All machines here have one host name.
    const useNames = () => Promise.all(pupils.map(({ name, service }) => service.settings.change({ name })));

    /** On pc-02, the peer of the earlier pupil keeps running after her logout. */
    const nextClass = async (number: number) => {
      if (isShared) return;
      await pupils[0].peer.close();
      const second = Math.floor(Date.now() / 1_000);
      await waitFor('a later start', () => Math.floor(Date.now() / 1_000) > second);
      const logins = [];
      for (const each of pupils) logins.push(await room.logIn(each, `${each.name}-class-${number}`));
      pupils = logins;
      await useNames();
    };
    const sendToNewClass = async (page: Page) => {
      await button(page, 'Send to lab').click();
      await choosePath(page, 'exam');
      assert.equal(await solutions(page).isChecked(), false);
      assert.ok(await button(page, 'Send now').isDisabled());
      await page.getByRole('radio', { name: 'A new class' }).check();
      if (isShared) await assertAccessibleIn(page, VIEWS);
      await confirmPreview(page);
      await card(page, 'Room').getByText('0 of 2 have handed in').waitFor();
    };
    /** @param text undefined if the pupil forgets to save */
    const answer = async (pupil: Machine, number: number, text?: string) => {
      await browser.visit(await room.pagesOf(pupil), {}, async (page) => {
        const copy = copyOf(pupil, number);
        const name = copy.split('/').at(-1);
        const items = card(page, 'Sent to you').getByRole('listitem');
        await button(page, `Open ${name}`).waitFor();
        assert.equal(await items.count(), 1);
        assert.equal(await page.getByRole('button', { name: /^Send to/ }).count(), 0);
        assert.equal(readFileSync(room.path(copy, 'answers.txt'), 'utf8'), FORM);
        if (text !== undefined) await save(`${copy}/answers.txt`, text);
        await button(page, `Hand in: ${name}`).click();
        await items.getByText(text === undefined ? 'you have changed nothing' : 'Handed in as it was').waitFor();
      });
    };
    const savedAnswers = async (page: Page) => {
      const download = page.waitForEvent('download');
      await page.getByRole('link', { name: 'Save all' }).click();
      const zip = await (await download).path();
      return execFileSync('unzip', ['-p', zip, '*/answers.txt'], { encoding: 'utf8' });
    };

    await useNames();
    await save('teacher/exam/questions.txt', '6 x 8?');
    await save('teacher/exam/answers.txt', FORM);
    await save('teacher/exam/solutions.txt', '42');

    await browser.visit(await room.pagesOf(teacher), {}, async (page) => {
      await t.test('the first class gets no solutions, and a blank answer is marked', async () => {
        await button(page, 'Send to lab').click();
        await choosePath(page, 'exam');
        await solutions(page).uncheck();
        await confirmPreview(page);
        await card(page, 'Room').getByText('2 of 2 have it').waitFor();
        await answer(pupils[0], 1, 'anna;');
        await answer(pupils[1], 1);
        await card(page, 'Room').getByText('2 of 2 have handed in (1 unchanged)').waitFor();
        await tile(page, 'pc-01', 'Handed in').waitFor();
        await tile(page, 'pc-02', 'Unchanged').waitFor();
      });

      await t.test('a correction keeps the count, and the pupil hands in her work after all', async () => {
        await save('teacher/exam/questions.txt', '6 x 7?');
        await sendCorrection(page);
        await waitFor('the correction', () => read('pc-*/Downloads/*/exam/questions.txt').join() === '6 x 7?,6 x 7?');
        await save(`${copyOf(pupils[1], 1)}/answers.txt`, 'ben;');
        await save(`${copyOf(pupils[1], 1)}/work/sketch.txt`, 'a sketch');
        await browser.visit(await room.pagesOf(pupils[1]), {}, async (own) => {
          if (isShared) await assertAccessibleIn(own, VIEWS);
          await card(own, 'Sent to you').getByRole('link', { name: 'exam' }).click();
          const link = own.getByRole('list', { name: 'Added files' }).getByRole('link', { name: 'Open sketch.txt' });
          const sketch = await own.request.get(new URL((await link.getAttribute('href'))!, own.url()).href);
          assert.equal(await sketch.text(), 'a sketch');
          await button(own, 'Hand in: exam').click();
          await own.getByText('Handed in as it was').waitFor();
          await own.getByText('edited by you').waitFor();
          if (isShared) await assertAccessibleIn(own, VIEWS);
        });
        await tile(page, 'pc-02', 'Handed in').waitFor();
        await card(page, 'Room').getByText('2 of 2 have handed in', { exact: true }).waitFor();
      });

      await t.test('a slip of the mouse publishes no answer', async () => {
        await page.getByRole('link', { name: 'Share files' }).click();
        await button(page, 'Share Downloads').dblclick();
        await page.getByText('came to you privately').waitFor();
        assert.ok(await button(page, 'Share now').isDisabled());
        await button(page, 'Cancel').click();
        await page.goBack();
        await button(page, 'Send to lab').click();
        await choosePath(page, 'Downloads');
        await page.getByText('No file is ticked').waitFor();
        await button(page, 'Cancel').click();
        await tile(page, 'pc-01').click();
        await button(page, 'Send files').click();
        await button(page, 'Send Downloads').waitFor();
        await button(page.getByRole('list', { name: 'Files and folders' }), 'Downloads').click();
        await choosePath(page, 'from-pc-01/exam');
        await page.getByText('This passes on files that came to you privately').waitFor();
        await button(page, 'Cancel').click();
        assert.ok(teacher.peer.contents.every(({ isPrivate }) => isPrivate));
      });

      await t.test('the second class gets clean copies, and has its own answers', async () => {
        await nextClass(2);
        if (!isShared) {
          for (const { name } of pupils) await tile(page, name, 'New login').waitFor();
          await card(page, 'Room').getByText('0 of 2 have it').waitFor();
        }
        await sendToNewClass(page);
        await answer(pupils[1], 2, 'cleo;');
        await card(page, 'Room').getByText('1 of 2 has handed in').waitFor();
        await card(page, 'Room').getByText('2 of 2 have it').waitFor();
        await tile(page, 'pc-02', 'Handed in').waitFor();
        await tile(page, 'pc-01', /Has it$/).waitFor();
        assert.equal(await page.locator('.room-tile').count(), 2);
        await page.getByRole('link', { name: 'See the answers' }).click();
        await page.getByText('pc-01: has handed in nothing').waitFor();
        assert.equal(await savedAnswers(page), 'cleo;');
        if (isShared) await assertAccessibleIn(page, VIEWS);
      });
    });

    await room.overnight([teacher, ...pupils]);
    await nextClass(3);

    await t.test('on the next day, a third class leaves the answers of both others as they are', async () => {
      await browser.visit(await room.pagesOf(teacher), {}, async (page) => {
        await card(page, 'Room').getByText('1 of 2 has handed in').waitFor();
        await sendToNewClass(page);
        await answer(pupils[0], 3, 'dora;');
        await page.getByRole('link', { name: 'See the answers' }).click();
        await page.getByRole('heading', { name: '1 of 2 has handed in' }).waitFor();
        assert.equal(await savedAnswers(page), 'dora;');
        await card(page, 'Other classes').getByRole('link').last().click();
        await page.getByRole('heading', { name: '2 of 2 have handed in' }).waitFor();
        await page.getByText('Replaces an earlier hand-in, which is kept in exam (replaced').waitFor();
        assert.equal(await savedAnswers(page), 'anna;ben;');
      });
      const written = read('pc-*/Downloads/from-teacher/*/answers.txt').filter((text) => text !== FORM);
      assert.deepEqual(written.sort(), ['anna;', 'ben;', 'cleo;', 'dora;']);
      assert.deepEqual(read('pc-*/**/solutions.txt'), []);
    });
  });
}
