import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { confirmEveryCode } from '../../src/sharing/items/testing/confirm-codes.ts';
import { assertAccessibleIn, browserMissing, type Page, TestBrowser } from './browser.ts';
import { Classroom } from './classroom.ts';
import { openTile, tile } from './room-steps.ts';
import { endDelivery, sendCorrection, sendPath, uploadFile } from './send-steps.ts';

const VIEWS = [
  { colorScheme: 'light', width: 390 },
  { colorScheme: 'dark', width: 1_280 },
] as const;

const card = (page: Page, name: string) => page.getByRole('region', { name, exact: true });
const see = (page: Page, name: string, text: string | RegExp) => card(page, name).getByText(text).waitFor();
const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
const open = (page: Page, name: string) => card(page, 'Room').getByRole('link', { name }).click();

test('the pages tell the truth about an exam', { skip: browserMissing }, async (t) => {
  await using room = await Classroom.open(['lab', 'lab'], generateMemberKey());
  await using browser = await TestBrowser.start();
  const { teacher } = room;
  const [, late] = room.pupils;
  const read = (name: string) => readFile(room.path(name));
  await room.write('teacher/exam/questions', 100);
  await room.write('teacher/exam/sheet', 10);

  await t.test('a machine that is off is named, and a correction keeps what a pupil wrote', async () => {
    await browser.visit(await room.pagesOf(teacher), {}, async (page) => {
      await see(page, 'Room', '2 on');
      await late.peer.close();
      await click(page, 'Send to lab');
      await sendPath(page, 'exam');
      await see(page, 'Room', '1 of 2 has it');
      await see(page, 'Room', /Machines that are off get it until \d/);
      await tile(page, 'pc-02', /No answer|Off/).waitFor();

      const sheet = await room.write('pc-01/Downloads/from-teacher/exam/sheet', 50);
      const written = await readFile(sheet);
      await room.write('teacher/exam/questions', 200);
      await sendCorrection(page);
      await openTile(page, 'pc-01', 'kept 1 edited file in place');
      await click(page, 'Close');
      assert.deepEqual(await readFile(sheet), written);
      assert.deepEqual(await read('pc-01/Downloads/from-teacher/exam/questions'), await read('teacher/exam/questions'));

      await click(page, 'Stop the peer');
      await page.getByRole('dialog').getByText('exam has not reached pc-02').waitFor();
      await assertAccessibleIn(page, VIEWS);
    });
  });

  await teacher.peer.close();
  await room.restart(teacher);

  await browser.visit(await room.pagesOf(teacher), {}, async (page) => {
    await t.test('after a restart of the sender, the latecomer is still missed and gets the correction', async () => {
      await see(page, 'Room', '1 of 2 has it');
      await tile(page, 'pc-02', 'Off').waitFor();
      await see(page, 'On this machine', /^Sending$/);
      await assertAccessibleIn(page, VIEWS);
      await room.restart(late);
      await see(page, 'On this machine', /^Sent$/);
      await see(page, 'Room', '2 of 2 have it');
      assert.deepEqual(await read('pc-02/Downloads/from-teacher/exam/questions'), await read('teacher/exam/questions'));
    });

    await t.test('the teacher ends the delivery, and starts counting anew', async () => {
      await endDelivery(page);
      await see(page, 'Room', 'The delivery has ended');
      await click(page, 'Send to lab');
      await sendPath(page, 'exam', 'A new class');
      await see(page, 'Room', '0 of 2 have handed in');
    });
  });
});

test('without a key, the sender confirms each code, and the recipient accepts', { skip: browserMissing }, async (t) => {
  await using room = await Classroom.open(['lab', 'lab']);
  await using browser = await TestBrowser.start();
  const { teacher } = room;
  const [punctual, late] = room.pupils;
  await room.write('teacher/exam/questions', 100);
  teacher.stopConfirming();

  await browser.visit(await room.pagesOf(teacher), {}, async (page) => {
    await t.test('a machine learns of the files only after its code is confirmed', async () => {
      await see(page, 'Room', '2 on');
      await click(page, 'Send to lab');
      await sendPath(page, 'exam');
      const { code } = await waitFor('a code', () => punctual.service.status.codes.incoming[0]);
      await see(page, 'Compare the code', code);
      await browser.visit(await room.pagesOf(punctual), {}, (pupil) => see(pupil, 'Tell the sender this code', code));
      await tile(page, 'pc-01', 'Confirm').waitFor();
      await assertAccessibleIn(page, VIEWS);
      await click(page, 'Confirm the code of pc-01');
      await room.accept([punctual]);
      await see(page, 'Room', '1 of 2 has it');
      assert.deepEqual([late.service.offers, late.peer.contents], [[], []]);
      await click(page, 'Confirm the code of pc-02');
      await room.accept([late]);
      await see(page, 'Room', '2 of 2 have it');
    });

    confirmEveryCode(teacher.peer);
    await t.test('a correction says that edits stay', async () => {
      await room.write('teacher/exam/questions', 200);
      await sendCorrection(page);
      await browser.visit(await room.pagesOf(punctual), {}, (asked) =>
        see(asked, 'Waiting for you', 'Your edits stay'),
      );
      await room.accept([punctual, late]);
      await see(page, 'Room', '2 of 2 have it');
    });

    await t.test('an answer that nobody has accepted is missing on both sides', async () => {
      await room.handIn(punctual, ['first.txt'], 100);
      await room.accept([teacher]);
      await see(page, 'Room', /1 of 2 has handed in since \d/);
      await tile(page, 'pc-01', 'Handed in').waitFor();
      await room.handIn(late, ['second.txt'], 100);
      await browser.visit(await room.pagesOf(late), {}, async (pupil) => {
        await see(pupil, 'Sent to you', /Not yet handed in second.txt.*not accepted yet/);
        await card(pupil, 'On this machine').getByRole('link', { name: 'second.txt' }).click();
        await see(pupil, 'Files', 'second.txt');
        assert.doesNotMatch(await pupil.getByRole('main').ariaSnapshot(), /100\s?%|\bSent\b/);
        await assertAccessibleIn(pupil, VIEWS);
        await click(pupil, 'Remove');
        await pupil.getByRole('dialog').getByText('second.txt has not reached teacher').waitFor();
      });
      await tile(page, 'pc-02', 'To accept').waitFor();
      await assertAccessibleIn(page, VIEWS);
    });

    await t.test('an upload offers no correction, and its delivery can be ended', async () => {
      await click(page, 'Send to lab');
      await uploadFile(page, 'hint.txt', '42');
      await open(page, 'hint.txt');
      await see(page, 'Machines', 'does not correct it');
      assert.equal(await page.getByRole('button', { name: 'Send a correction' }).count(), 0);
      await waitFor('an offer that keeps edits', () => punctual.service.offers[0]?.keepsEdits);
      await endDelivery(page);
      await see(page, 'Machines', 'The delivery has ended');
      await page.getByText('Not delivered').waitFor();
    });
  });
});

test('"Accept all" leaves out an update, and says so', { skip: browserMissing }, async () => {
  await using room = await Classroom.open(['farm']);
  await using browser = await TestBrowser.start();
  const { peer } = room.teacher;
  for (const name of ['one', 'two', 'assets']) {
    const { sha1 } = await peer.share(await room.write(`teacher/${name}`, 100));
    await peer.offer(sha1, ['farm'], { update: name === 'assets' });
  }
  await browser.visit(await room.pagesOf(room.pupils[0]), {}, async (page) => {
    await see(page, 'Waiting for you', /leaves out 1/);
    await click(page, 'Accept all 2');
    await click(page, 'Accept assets from teacher');
    await waitFor('all deliveries', () => peer.contents.every(({ delivery }) => delivery?.done === 1));
  });
});
