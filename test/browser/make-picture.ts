// Makes the README's picture of a peer's first page, with real peers: `npm run build:web && node test/browser/make-picture.ts`

import { join } from 'node:path';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { TestBrowser } from './browser.ts';
import { Classroom } from './classroom.ts';

const PICTURE = join(import.meta.dirname, '../../docs/images/peer.png');
const PUPILS = 24;
const ANSWERS = [0, 2, 3, 7, 11, 12, 16, 21];

await using room = await Classroom.open(Array(PUPILS).fill('lab-a'));
await using browser = await TestBrowser.start();
const { teacher, pupils } = room;
const absent = pupils[9];
const slow = pupils[19];

await waitFor('the room', async () => (await teacher.peer.machines()).length === PUPILS);
await absent.peer.close();
await teacher.peer.send(await room.write('teacher/exam.pdf', 420_000), ['lab-a'], { keepEdits: true });
await room.accept(pupils.filter((pupil) => pupil !== absent && pupil !== slow));
for (const i of ANSWERS) {
  await room.handIn(pupils[i], ['answers.odt'], 21_000 + 700 * i);
  await room.accept([teacher]);
}

await browser.visit(await room.pagesOf(teacher), { width: 1_280, height: 422 }, async (page) => {
  for (const text of ['1 off', `${PUPILS - 2} of ${PUPILS} have it`, `${ANSWERS.length} of ${PUPILS} have handed in`]) {
    await page.getByRole('region', { name: 'Room' }).getByText(text).waitFor();
  }
  await page.locator('.downloads-rate div').first().waitFor({ state: 'detached' });
  await page.screenshot({ path: PICTURE });
});
