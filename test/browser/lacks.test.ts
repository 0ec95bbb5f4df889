// A pupil's essay vanishes while she hands in. Nothing may show her answer as complete.

import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { test } from 'node:test';
import { generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { SteadyFiles } from '../../src/peer/store/create-torrent/steady-files.ts';
import type { MachineStatus } from '../../src/sharing/base/peer-control.ts';
import { browserMissing, TestBrowser } from './browser.ts';
import { Classroom } from './classroom.ts';
import { tile } from './room-steps.ts';

const COPY = 'pc-01/Downloads/from-teacher/exam';
const ESSAY = '<b>essay.odt';
const LACKS = `lacks the file ${ESSAY} (could not be sent`;

test('a hand-in counts only once it lacks no file', { skip: browserMissing }, async () => {
  await using room = await Classroom.open(['lab'], generateMemberKey());
  await using browser = await TestBrowser.start();
  const { teacher } = room;
  const [pupil] = room.pupils;
  const handIn = async (steady?: SteadyFiles) => {
    await pupil.service.settings.change({ name: pupil.name });
    const sent = await pupil.peer.send(room.path(COPY), ['teacher'], { keepEdits: true, steady });
    const [machine]: MachineStatus[] = await sent.completed().catch((error) => error.missing);
    return machine.lacks?.flatMap(({ paths }) => paths);
  };
  await room.write('teacher/exam/task.txt', 100);
  await (await teacher.peer.send(room.path('teacher/exam'), ['lab'], { keepEdits: true })).completed();
  const essay = await room.write(`${COPY}/${ESSAY}`, 100);
  const steady = new SteadyFiles();
  await steady.find(room.path(COPY), {});
  rmSync(essay);
  assert.deepEqual(await handIn(steady), [ESSAY]);
  await room.overnight([teacher, pupil]);

  await browser.visit(await room.pagesOf(pupil), {}, async (page) => {
    await page.getByText(`Handed in, but it ${LACKS}`).waitFor();
  });
  await browser.visit(await room.pagesOf(teacher), {}, async (page) => {
    await tile(page, 'pc-01', 'Incomplete').waitFor();
    await page.getByText(`from pc-01 · ${LACKS}`).waitFor();
    await page.getByRole('link', { name: 'See the answers' }).first().click();
    await page.getByText(`pc-01: its answer ${LACKS}`).waitFor();
    await page.getByRole('table').getByText('Incomplete').waitFor();
    const href = await page.getByRole('link', { name: 'Save all' }).getAttribute('href');
    const zip = await (await page.request.get(new URL(href!, page.url()).href)).body();
    assert.ok(zip.includes('exam/task.txt'));
    assert.ok(zip.includes(LACKS));
    await page.getByRole('link', { name: 'exam', exact: true }).click();
    await page.getByText(`Files not copied: ${ESSAY};`).waitFor();
    await page.goBack();

    await room.write(`${COPY}/${ESSAY}`, 100);
    assert.equal(await handIn(), undefined);
    await page.getByText('1 of 1 has handed in').waitFor();
  });
});
