import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { assertAccessibleIn, browserMissing, TestBrowser } from './browser.ts';
import { Classroom } from './classroom.ts';
import { assertOnScreen, tile } from './room-steps.ts';
import { confirmPreview, sendPath } from './send-steps.ts';

const LAPTOP = { width: 1_280, height: 720 } as const;
const VIEWS = [
  { colorScheme: 'light', width: 390 },
  { colorScheme: 'dark', width: 1_280 },
] as const;

test('a teacher needs only the pages for a whole lesson', { skip: browserMissing }, async (t) => {
  await using room = await Classroom.open(['lab-a', 'lab-a', 'lab-b']);
  await using browser = await TestBrowser.start();
  const { teacher, pupils } = room;
  const assertCopy = (copy: string, original: string) =>
    waitFor(`${copy} to be up to date`, async () => {
      const [one, other] = await Promise.all([copy, original].map((name) => readFile(room.path(name))));
      return one.equals(other);
    });
  await room.write('teacher/exam/task', 100);
  await room.write('teacher/lesson/task', 100);

  await browser.visit(await room.pagesOf(teacher), LAPTOP, async (page) => {
    const card = (name: string) => page.getByRole('region', { name, exact: true });
    const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
    const go = (name: string) => page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name }).click();

    await t.test('sends a folder to a label, sees who has it, and corrects it', async () => {
      await page.getByRole('heading', { level: 1, name: 'teacher' }).waitFor();
      await click('Send to lab-a');
      await page.getByRole('button', { name: 'Send exam' }).waitFor();
      await assertAccessibleIn(page, VIEWS);
      await sendPath(page, 'exam');
      await room.accept([pupils[0]]);
      await card('Room').getByText('1 of 2 has it').waitFor();
      await tile(page, 'pc-02', /Asked\d{4} \d{4}/).waitFor();
      await tile(page, 'pc-03', 'Not included').waitFor();
      await room.accept([pupils[1]]);
      await card('On this machine').getByText('2 of 2 have it').waitFor();
      assert.deepEqual(pupils[2].service.offers, []);

      await room.write('teacher/exam/task', 200);
      await click('Send to lab-a');
      await sendPath(page, 'exam', 'A correction');
      await waitFor('the correction', () => pupils.slice(0, 2).every(({ service }) => service.offers[0]?.size === 200));
      await room.accept(pupils.slice(0, 2));
      await assertCopy('pc-02/Downloads/from-teacher/exam/task', 'teacher/exam/task');

      await card('Room').getByRole('link', { name: 'Open exam' }).click();
      await card('Machines').getByText('To lab-a: 2 of 2 have it').waitFor();
      assert.doesNotMatch(await page.getByRole('main').ariaSnapshot(), /shar(e|ing)|tracker/i);
    });

    await t.test('shares a folder, asks all to follow it, and corrects it', async () => {
      await go('Share');
      await page.getByRole('checkbox', { name: /Publish each change/ }).check();
      await click('Share lesson');
      await confirmPreview(page);
      await card('Recently shared').getByRole('link', { name: 'Followers' }).click();
      await click('Ask all to follow');
      await confirmPreview(page);
      await room.accept(pupils.slice(0, 2));
      await card('Followers').getByText('2 of 3 have version 1').waitFor();
      await card('Followers').getByRole('listitem').filter({ hasText: 'pc-03' }).getByText('Not accepted').waitFor();
      await room.accept([pupils[2]]);
      await room.write('teacher/lesson/task', 200);
      await card('Followers').getByText('3 of 3 have version 2').waitFor();
      await assertCopy('pc-03/Downloads/lesson/task', 'teacher/lesson/task');
      assert.equal(await page.getByRole('heading', { level: 2 }).first().textContent(), 'Files');
      assert.equal(await card('Pieces').count(), 0);
      assert.doesNotMatch(await page.locator('body').ariaSnapshot(), /\bsen(d|t)|tracker/i);
      await assertAccessibleIn(page, VIEWS);
    });

    await t.test('sees the room below thirty answers, and accepts all but one that has just arrived', async () => {
      const answers = Array.from({ length: 10 }, (_, i) => `answer-${i}.txt`);
      for (const pupil of pupils) await room.handIn(pupil, answers, 100);
      await page.getByRole('link', { name: 'Home 30 waiting' }).click();
      await page.getByRole('button', { name: 'Accept all 30' }).waitFor();
      await assertAccessibleIn(page, VIEWS);
      await page.setViewportSize(LAPTOP);
      await assertOnScreen(page, tile(page, 'pc-01', 'To accept'));

      // The page itself clicks, in the moment in which the next offer appears.
      await page.evaluate(`new MutationObserver((_, observer) => {
        observer.disconnect();
        [...document.querySelectorAll('button')].find((button) => button.textContent.startsWith('Accept all')).click();
      }).observe(document.querySelector('.offers'), { childList: true })`);
      await room.handIn(pupils[0], ['unseen.txt'], 100);
      await page.getByText('Accepted 30 offers').waitFor();
      assert.deepEqual(
        teacher.service.offers.map(({ name }) => name),
        ['unseen.txt'],
      );
      await assertCopy('teacher/Downloads/from-pc-03/answer-9.txt', 'pc-03/answer-9.txt');
    });

    await t.test('finds the answers of one pupil, on the page and on the disk', async () => {
      const list = card('On this machine');
      await list.getByText(`Each sender has a folder in ${room.path('teacher/Downloads')}`).waitFor();
      await list.getByRole('combobox', { name: 'Order' }).selectOption('Sender');
      await list.getByRole('rowheader').first().getByText('from pc-01').waitFor();
      await list.getByRole('searchbox', { name: 'Search downloads' }).fill('PC-02');
      await list.getByText('10 of 32').waitFor();
      await list.getByRole('rowheader').first().getByText('from pc-02').waitFor();
      await assertAccessibleIn(page, VIEWS);
    });

    await t.test('sees a name that the peer waits for, and ends the wait', async () => {
      await teacher.peer.awaited.add({ name: 'handbook', folder: room.path('teacher') });
      await click('Stop waiting for handbook');
      await card('Not shared yet').waitFor({ state: 'detached' });
      assert.deepEqual(teacher.peer.awaited.all, []);
    });
  });
});
