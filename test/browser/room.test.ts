import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { assertAccessible, assertAccessibleIn, browserMissing, TestBrowser } from './browser.ts';
import { Classroom } from './classroom.ts';
import { EXAM_BYTES, showMadeUpRoom } from './made-up-room.ts';
import { assertOnScreen, openTile, tile } from './room-steps.ts';
import { confirmPreview } from './send-steps.ts';

const VIEWS = [
  { colorScheme: 'light', width: 390 },
  { colorScheme: 'dark', width: 1_280 },
] as const;
const LAPTOPS = [
  { width: 1_280, height: 720 },
  { width: 1_366, height: 650 },
];

test('the room is a grid of machines', { skip: browserMissing }, async (t) => {
  await using room = await Classroom.open(['lab', 'other', 'other']);
  await using browser = await TestBrowser.start();
  const { teacher } = room;
  const [pupil, guest, gone] = room.pupils;
  await waitFor('the room', async () => (await teacher.peer.machines()).length === 3);
  await teacher.peer.send(await room.write('teacher/exam', EXAM_BYTES), ['lab'], { keepEdits: true });
  await room.accept([pupil]);

  await t.test('a pupil among thirty machines sees her exam on a phone', async () => {
    await browser.visit(await room.pagesOf(pupil), { width: 390, height: 720 }, async (page) => {
      await assertOnScreen(page, page.getByRole('button', { name: 'Hand in: exam' }));
      assert.equal(await page.getByRole('button', { name: /^Send to/ }).count(), 0);
      await showMadeUpRoom(page, 30);
      await tile(page, 'pc-30').waitFor();
    });
  });

  await room.handIn(pupil, ['answers'], 100);
  await room.accept([teacher]);
  await waitFor('the answers', () => pupil.peer.contents.some(({ delivery }) => delivery?.done === 1));
  await Promise.all([gone.peer.close(), teacher.peer.close()]);
  await room.restart(teacher);

  await browser.visit(await room.pagesOf(teacher), {}, async (page) => {
    const click = (name: string) => page.getByRole('button', { name, exact: true }).click();

    await t.test('the teacher serves a guest, forgets a machine, and finds what a pupil handed in', async () => {
      await openTile(page, 'pc-02', 'not included');
      await click('Include this machine');
      await confirmPreview(page);
      await room.accept([guest]);
      await tile(page, 'pc-02', 'Has it').waitFor();
      await page.getByText('1 of 2 has handed in').waitFor();
      await openTile(page, 'pc-03', 'gone permanently');
      await click('Forget it');
      await tile(page, 'pc-03').waitFor({ state: 'detached' });
      await openTile(page, 'pc-01', 'Handed in');
      await assertAccessible(page);
      await page.getByRole('dialog').getByRole('link', { name: 'answers' }).click();
      await page.getByRole('heading', { level: 1, name: 'answers' }).waitFor();
      await page.goBack();
    });

    await t.test('a failed send stays above the grid until the user removes it', async () => {
      const path = room.path('teacher/empty');
      await mkdir(path);
      const reply = await page.request.post(`${page.url()}api/v1/shares`, { data: { path, to: ['lab'] } });
      assert.ok(reply.ok(), await reply.text());
      const failed = page.getByRole('region', { name: 'Room' }).getByText('Failed');
      await failed.waitFor();
      await click('Remove empty from this list');
      await failed.waitFor({ state: 'detached' });
    });

    await t.test('thirty machines fit on a laptop below waiting offers, and say their states in words', async () => {
      await room.handIn(guest, [...'abcdefghijkl'], 10);
      await showMadeUpRoom(page, 30, teacher.peer);
      const words = {
        1: 'Handed in',
        2: '62',
        4: 'Off',
        9: '4821 0937',
        14: 'disk is full',
        17: 'edits renamed',
        30: 'Other key',
      };
      for (const [number, text] of Object.entries(words)) await tile(page, `pc-${number}`, text).waitFor();
      await assertAccessibleIn(page, VIEWS);
      for (const laptop of LAPTOPS) {
        await page.setViewportSize(laptop);
        await assertOnScreen(page, tile(page, 'pc-30'));
      }
    });

    await t.test('two hundred machines can be filtered, and reached with the keyboard', async () => {
      await showMadeUpRoom(page, 200, teacher.peer);
      await page.getByRole('searchbox', { name: 'Search machines' }).fill('LAB-B');
      await page.getByText('All 40').waitFor();
      for (const key of ['Tab', 'ArrowRight']) await page.keyboard.press(key);
      const lacking = ['pc-44', 'pc-53', 'pc-62', 'pc-64', 'pc-69', 'pc-74'];
      assert.deepEqual(await page.locator('.room-tile-name').allTextContents(), lacking);
      await assertAccessible(page);
      for (const key of ['Tab', 'End', 'ArrowLeft', 'Enter']) await page.keyboard.press(key);
      await page.getByRole('dialog', { name: 'pc-69' }).waitFor();
    });
  });
});
