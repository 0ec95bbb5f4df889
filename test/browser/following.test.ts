import assert from 'node:assert/strict';
import { rename } from 'node:fs/promises';
import { test } from 'node:test';
import { Stage } from '../peer/stage.ts';
import { assertAccessibleIn, browserMissing, TestBrowser } from './browser.ts';
import { PeerDaemon } from './peer-daemon.ts';
import { confirmPreview, typePath } from './send-steps.ts';

const PHONE = [{ colorScheme: 'light', width: 390 }] as const;
const VISIT = { width: 390 } as const;

test('a folder is watched on one page and followed on another', { skip: browserMissing }, async (t) => {
  const stage = await Stage.open(t);
  await using browser = await TestBrowser.start();
  const save = async () => {
    await stage.write('saved', 5_000);
    await rename(stage.path('saved'), stage.path('lesson/task.txt'));
  };
  await stage.write('lesson/film', 50_000);
  await save();
  const [teacher, pupil] = await Promise.all(['teacher', 'pupil'].map((name) => PeerDaemon.start(stage, name)));

  await browser.visit(`${teacher.url}share`, VISIT, async (publishing) => {
    await publishing.getByRole('checkbox', { name: /Publish each change/ }).check();
    await typePath(publishing, stage.path('lesson'));
    await confirmPreview(publishing);
    await pupil.download('lesson');
    await publishing.goto(`${teacher.url}downloads/${(await teacher.contents())[0].sha1}`);
    await publishing.getByText('No machine follows it yet').waitFor();

    await browser.visit(pupil.url, VISIT, async (page) => {
      await page.getByRole('link', { name: 'lesson' }).click();
      await page.getByRole('button', { name: 'Follow', exact: true }).click();
      await page.getByRole('button', { name: 'Stop following' }).waitFor();
      await page.goBack();
      await page.getByText('version 1 ·').waitFor();
      await page.getByRole('checkbox', { name: 'Select lesson' }).check();
      await stage.write('pupil-downloads/lesson/task.txt', 100);
      await page.getByText('1 file edited by you').waitFor();
      await page.getByRole('button', { name: 'Pause lesson' }).click();
      await page.getByRole('button', { name: 'Resume lesson' }).click();
      await page.getByRole('row').getByText('· Following').waitFor();
      assert.equal((await pupil.contents())[0].kept, undefined, 'the end of a pause has renamed the edit');
      await save();
      await page.getByText('version 2 ·').waitFor();
      assert.ok(await page.getByRole('checkbox', { name: 'Select lesson' }).isChecked());
      await page.getByRole('link', { name: 'lesson' }).click();
      await page.getByRole('list', { name: 'Kept edits' }).getByText('task (edited).txt').waitFor();
      await assertAccessibleIn(page, PHONE);

      await publishing.getByText('1 of 1 has version 2').waitFor();
      assert.equal(publishing.url(), `${teacher.url}downloads/${(await teacher.contents())[0].id}`);
      await page.getByRole('button', { name: 'Stop following' }).click();
      await page.getByText('This is version 2.').waitFor();
    });
    await rename(stage.path('lesson'), stage.path('away'));
    await publishing.getByText(/lesson is gone/).waitFor();
    await assertAccessibleIn(publishing, PHONE);
    await publishing.getByRole('button', { name: 'Stop watching' }).click();
    await publishing.getByText('This is version 2.').waitFor();
  });
});
