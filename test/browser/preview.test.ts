// No file leaves through the pages without a preview, and no button hides something that is public.

import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { assertAccessibleIn, browserMissing, type Page, TestBrowser } from './browser.ts';
import { Classroom } from './classroom.ts';
import { confirmPreview } from './send-steps.ts';

const VIEWS = [
  { colorScheme: 'light', width: 390 },
  { colorScheme: 'dark', width: 1_280 },
] as const;

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const box = (page: Page, name: string) => page.getByRole('dialog').getByRole('checkbox', { name, exact: true });
const see = (page: Page, text: string) => page.getByRole('dialog').getByText(text).waitFor();

test('the preview of a share', { skip: browserMissing }, async (t) => {
  await using room = await Classroom.open(['lab']);
  await using browser = await TestBrowser.start();
  const { peer, service } = room.teacher;
  const url = `${await room.pagesOf(room.teacher)}share`;
  const publicItems = () => peer.contents.filter(({ isPrivate }) => !isPrivate);
  const publicFiles = async () => (await peer.files(publicItems()[0].sha1)).map(({ path }) => path).sort();
  const stopSharing = async (page: Page, name: string) => {
    await button(page, `Stop sharing ${name}`).click();
    await page.getByText('Recently shared').waitFor({ state: 'detached' });
    assert.deepEqual(publicItems(), []);
  };

  await t.test('keeps the answers of pupils private, unless the user ticks them', async () => {
    await room.handIn(room.pupils[0], ['answers.txt'], 10);
    await room.accept([room.teacher]);
    await waitFor('the answers', () => peer.contents[0]?.state === 'seeding');
    await browser.visit(url, {}, async (page) => {
      await button(page, 'Share Downloads').click();
      await see(page, '1 file came to you privately');
      await see(page, 'No file is ticked');
      assert.ok(await button(page, 'Share now').isDisabled());
      await box(page, 'from-pc-01').check();
      await see(page, 'This publishes files that came to you privately');
      await assertAccessibleIn(page, VIEWS);
      await page.keyboard.press('Escape');
      await page.getByRole('checkbox', { name: /Publish each change/ }).check();
      await button(page, 'Share Downloads').click();
      await box(page, 'from-pc-01').check();
      await confirmPreview(page);
      assert.match((await publicFiles()).join(), /^Downloads\/from-pc-01\/.*answers\.txt$/);
      await stopSharing(page, 'Downloads');
    });
    assert.deepEqual(publicItems(), []);
  });

  await t.test('shares the ticked files, keeps the ticks through a change, and remembers them', async () => {
    for (const name of ['*.txt', 'a.txt', '.env', 'old/hint', 'old/marks'])
      await room.write(`teacher/exam/${name}`, 10);
    await browser.visit(url, {}, async (page) => {
      await button(page, 'Share exam').click();
      await see(page, 'may be secret');
      assert.ok(!(await box(page, '.env').isChecked()));
      for (const name of ['*.txt', 'old']) await box(page, name).uncheck();
      await button(page, 'Files in old').click();
      await box(page, 'old/hint').check();
      await room.write('teacher/exam/late', 10);
      await button(page, 'Share now').click();
      await see(page, 'The files have changed meanwhile');
      await box(page, 'late').waitFor();
      await confirmPreview(page);
      assert.deepEqual(await publicFiles(), ['exam/a.txt', 'exam/late', 'exam/old/hint']);
      await stopSharing(page, 'exam');

      await button(page, 'Share exam').click();
      await see(page, '3 files');
      await box(page, '*.txt').check();
      await see(page, 'files that you excluded before');
    });
  });

  await t.test('stops a share that is done before "Cancel" reaches it', async () => {
    await browser.visit(url, {}, async (page) => {
      await button(page, 'Share exam').click();
      const cancelled = Promise.withResolvers<void>();
      await page.route('**/previews/send', async (route) => {
        const response = await route.fetch();
        await cancelled.promise;
        await route.fulfill({ response });
      });
      await button(page, 'Share now').click();
      await waitFor('the share', () => service.shares.all[0]?.state === 'done');
      await button(page, 'Cancel').click();
      cancelled.resolve();
      await page.getByText('It is no longer shared').waitFor();
      assert.deepEqual(publicItems(), []);
    });
  });

  await t.test('uploads only the ticked files of a drop, and shows a link read-only', async () => {
    await browser.visit(url, {}, async (page) => {
      await button(page, 'Upload').click();
      const file = (name: string) => ({ name, mimeType: 'text/plain', buffer: Buffer.from(name) });
      await page
        .getByLabel('Files to share')
        .last()
        .setInputFiles([file('talk'), file('id_rsa')]);
      assert.ok(!(await box(page, 'id_rsa').isChecked()));
      await confirmPreview(page);
      await button(page, 'Stop sharing talk').waitFor();
      assert.doesNotMatch((await readdir(service.status.uploads, { recursive: true })).join(), /id_rsa/);
      await button(page, 'Stop sharing talk').click();
      await see(page, 'copy of your upload');
      await button(page, 'Remove and delete').click();
      await page.getByText('No longer shared').waitFor();
      await waitFor('the copy to go', async () => !(await readdir(service.status.uploads)).includes('talk'));

      const { id } = await peer.share(room.path('teacher/exam'));
      await page.goto(url.replace(/share$/, `downloads/${id}`));
      await button(page, 'Create a link').click();
      await see(page, 'Anybody with the link');
      await see(page, 'a.txt');
      assert.equal(await page.getByRole('dialog').getByRole('checkbox').count(), 0);
      await assertAccessibleIn(page, VIEWS);
    });
  });

  await t.test('renders only the rows in view', async () => {
    for (let index = 0; index < 500; index++) await room.write(`teacher/many/file-${index}`, 1);
    await browser.visit(url, {}, async (page) => {
      await button(page, 'Share many').click();
      await box(page, 'file-0').waitFor();
      await page.locator('.file-tree').evaluate((tree) => tree.scrollTo(0, tree.scrollHeight));
      await box(page, 'file-499').uncheck();
      await see(page, '499 files');
      assert.ok((await page.getByRole('dialog').getByRole('checkbox').count()) < 30);
    });
  });
});
