import assert from 'node:assert/strict';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { assertAccessibleIn, browserMissing, type Page, TestBrowser } from './browser.ts';
import { Classroom } from './classroom.ts';
import { choosePath, confirmPreview } from './send-steps.ts';

const VIEWS = [
  { colorScheme: 'dark', width: 390 },
  { colorScheme: 'light', width: 1_280 },
] as const;

async function opened(page: Page, name: string): Promise<string> {
  const href = await page.getByRole('link', { name: `Open ${name}` }).getAttribute('href');
  return await (await fetch(new URL(href!, page.url()))).text();
}

test('a pupil finds and opens her answers, through corrections and restarts', { skip: browserMissing }, async () => {
  await using room = await Classroom.open(['lab']);
  await using browser = await TestBrowser.start();
  const [pupil] = room.pupils;
  const handOut = async (changed: string) => {
    await room.write(`teacher/exam/${changed}`, 100);
    const sent = await room.teacher.peer.send(room.path('teacher/exam'), ['lab'], { keepEdits: true });
    await room.accept([pupil]);
    await sent.completed();
  };
  const restart = async () => {
    await pupil.peer.close();
    await room.restart(pupil);
  };
  const questions = await room.write('teacher/exam/questions.txt', 100);
  await room.write('teacher/exam/Formulas and constants that you may use in the second part of the exam.pdf', 90_000);
  await room.write('teacher/exam/pictures/circuit.png', 100);
  await handOut('answers.txt');
  const [{ id, sha1, folder }] = await pupil.peer.list();
  const assertEdited = async (page: Page, text: string) => {
    await page.getByRole('row', { name: 'answers.txt' }).getByText('edited by you').waitFor();
    assert.equal(await opened(page, 'answers.txt'), text);
    assert.equal(await opened(page, 'questions.txt'), await readFile(questions, 'utf8'));
    await page.getByRole('progressbar').first().waitFor({ state: 'detached' });
    assert.equal(await page.locator('.page :is(.banner, .tone-warning, .tone-danger)').count(), 0);
  };

  await browser.visit(`${await room.pagesOf(pupil)}downloads/${sha1}`, {}, async (page) => {
    await page.waitForURL(`**/downloads/${id}`);
    await writeFile(join(folder, 'exam/answers.txt'), '42');
    await assertEdited(page, '42');
    await page.getByRole('button', { name: 'Pause' }).click();
    await page.getByText('Paused', { exact: true }).waitFor();
  });

  await restart();
  await browser.visit(`${await room.pagesOf(pupil)}downloads/${id}`, {}, async (page) => {
    await assertEdited(page, '42');
    await page.getByRole('button', { name: 'Resume' }).click();
    await page.getByText('Received', { exact: true }).waitFor();
    assert.equal(await page.getByText('· corrected').count(), 0);
    await handOut('answers.txt');
    await page.getByText('· corrected').waitFor();
    assert.equal(await opened(page, 'answers (edited).txt'), '42');
  });

  await restart();
  await writeFile(join(folder, 'exam/answers.txt'), '43');
  await handOut('questions.txt');
  await rm(join(folder, 'exam/pictures/circuit.png'));
  await browser.visit(await room.pagesOf(pupil), {}, async (page) => {
    const received = page.getByRole('region', { name: 'Sent to you' });
    await received.getByText('edits kept as answers (edited).txt').waitFor();
    await received.getByRole('link', { name: 'exam' }).click();
    await page.getByText('1 file moved or deleted').waitFor();
    await assertEdited(page, '43');
    assert.equal(await opened(page, 'answers (edited).txt'), '42');
    await page.getByText('Details', { exact: true }).click();
    await page.getByRole('img', { name: /^Pieces of exam/ }).waitFor();
    await assertAccessibleIn(page, VIEWS);
    await page.getByRole('button', { name: 'Hand in other files' }).click();
    await page
      .getByRole('dialog', { name: 'Send to teacher' })
      .getByRole('button', { name: 'Send exam', exact: true })
      .waitFor();
    await page.getByRole('button', { name: 'Send exam (replaced' }).first().click();
    await page.getByText('This is an earlier version').waitFor();
    await page.getByRole('button', { name: 'Back', exact: true }).click();
    await choosePath(page, 'exam/answers.txt');
    await page.getByText('kept as answers (edited).txt, which is not included').waitFor();
    await page.getByRole('heading', { name: 'To teacher', exact: true }).waitFor();
    await confirmPreview(page);
    await room.accept([room.teacher]);
    await received.getByText('Handed in answers.txt as it was').waitFor();
    await page.getByRole('link', { name: 'answers.txt' }).click();
    await page.getByText('To teacher: 1 of 1 has it').waitFor();
    await page.getByRole('button', { name: 'Send to all' }).click();
    await page.getByRole('dialog', { name: 'Send to all' }).getByRole('button', { name: 'Cancel' }).click();
    assert.ok((await pupil.peer.list()).every(({ delivery }) => !delivery?.to.includes('all')));
  });

  await room.write('teacher/Downloads/from-pc-01/answers.txt', 20);
  await room.handIn(pupil, ['quiz/answers.txt'], 10);
  await room.accept([room.teacher]);
  await browser.visit(await room.pagesOf(room.teacher), {}, async (page) => {
    await page.getByRole('row', { name: 'saved as answers (2).txt' }).waitFor();
  });
});

test('a sent file reads as public only while a shared folder lists it', { skip: browserMissing }, async () => {
  await using room = await Classroom.open([]);
  await using browser = await TestBrowser.start();
  const { peer } = room.teacher;
  for (const name of ['exam', 'solution'])
    await peer.send(await room.write(`teacher/course/week/${name}`, 10), ['lab']);
  await browser.visit(await room.pagesOf(room.teacher), {}, async (page) => {
    const row = page.getByRole('row', { name: 'public through a shared folder' });
    await page.getByRole('checkbox', { name: 'Select exam' }).waitFor();
    const { id } = await peer.share(room.path('teacher/course'), { exclude: ['solution'] });
    assert.match((await row.textContent())!, /exam/);
    await peer.remove(id);
    await row.waitFor({ state: 'detached' });
  });
});
