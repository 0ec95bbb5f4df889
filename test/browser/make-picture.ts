// Makes the README's picture of a peer's first page, with real peers: `npm run build:web && node test/browser/make-picture.ts`

import { join } from 'node:path';
import { TestBrowser } from './browser.ts';
import { Classroom } from './classroom.ts';

const PICTURE = join(import.meta.dirname, '../../docs/images/peer.png');
const PUPILS = 12;
const ANSWERS = 4;

await using room = await Classroom.open(Array.from({ length: PUPILS }, (_, i) => (i < PUPILS / 2 ? 'lab-a' : 'lab-b')));
await using browser = await TestBrowser.start();
const { teacher, pupils } = room;

await teacher.peer.send(await room.write('teacher/exam.pdf', 420_000), ['lab-a']);
await room.accept(pupils.slice(0, PUPILS / 2));
await room.write('teacher/lesson/film.mp4', 8_000_000);
const { sha1 } = await teacher.peer.share(room.path('teacher/lesson'), { watch: true });
await teacher.peer.offer(sha1, ['all'], { follow: true });
await room.accept(pupils);
for (const [i, pupil] of pupils.slice(0, ANSWERS).entries())
  await room.handIn(pupil, ['answers.odt'], 21_000 + 3_700 * i);

await browser.visit(await room.pagesOf(teacher), { width: 1_280, height: 800 }, async (page) => {
  for (const text of [
    `Accept all ${ANSWERS}`,
    `${PUPILS} found`,
    `${PUPILS} of ${PUPILS} have`,
    'of 6 have it',
    'have handed in',
  ]) {
    await page.getByText(text).waitFor();
  }
  await page.locator('.downloads-rate div').first().waitFor({ state: 'detached' });
  await page.screenshot({ path: PICTURE });
});
