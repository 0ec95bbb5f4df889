import { test } from 'node:test';
import { generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { browserMissing, TestBrowser } from './browser.ts';
import { actAs, Classroom } from './classroom.ts';
import { uploadFile } from './send-steps.ts';

test('only files that name the exam count, until a machine is forgotten', { skip: browserMissing }, async () => {
  await using room = await Classroom.open(['lab', 'lab', 'lab'], generateMemberKey());
  await using browser = await TestBrowser.start();
  const [uploader, stray, gone] = room.pupils;
  await waitFor('the room', async () => (await room.teacher.peer.machines()).length === 3);
  await Promise.all([gone.peer.close(), room.teacher.peer.close()]);
  await room.restart(room.teacher);
  await room.teacher.peer.send(await room.write('teacher/exam.pdf', 100), ['lab'], { keepEdits: true });
  const photo = await room.write('pc-02/holiday.jpg', 100);
  await actAs(stray.name, async () => await (await stray.peer.send(photo, ['teacher'])).completed());

  await browser.visit(await room.pagesOf(uploader), {}, async (page) => {
    await page.getByRole('button', { name: 'Hand in other files' }).click();
    await uploadFile(page, 'answers.txt', '42');
    await page.getByText('Handed in answers.txt').waitFor();
  });
  await browser.visit(await room.pagesOf(room.teacher), {}, async (page) => {
    await page.getByText('1 of 3 has handed in').waitFor();
    await page.getByRole('row', { name: /holiday\.jpg.*from pc-02/ }).waitFor();
    await page.locator('.room-tile', { hasText: 'pc-03' }).click();
    await page.getByRole('button', { name: 'Forget it' }).click();
    await page.getByText('2 of 2 have it').first().waitFor();
    await page.getByText('1 of 2 has handed in').waitFor();
  });
});
