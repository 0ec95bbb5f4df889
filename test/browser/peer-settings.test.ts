import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { runSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { Stage } from '../peer/stage.ts';
import { assertAccessible, assertAccessibleIn, browserMissing, TestBrowser } from './browser.ts';
import { PeerDaemon } from './peer-daemon.ts';

const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
const see = (page: Page, text: string | RegExp) => page.getByText(text).waitFor();

async function setNames(page: Page, name: string, labels: string): Promise<void> {
  await page.getByRole('textbox', { name: 'Name' }).fill(name);
  await page.getByRole('textbox', { name: 'Labels' }).fill(labels);
  await page.getByRole('textbox', { name: 'Labels' }).press('Enter');
}

test('a room can be set up on the pages alone', { skip: browserMissing }, async (t) => {
  const stage = await Stage.open(t);
  await using browser = await TestBrowser.start();
  // The commands of the stage share the teacher's data folder.
  let [teacher, pupil] = await Promise.all(['data', 'pupil'].map((name) => PeerDaemon.start(stage, name)));
  const keyFile = stage.path('room.key');
  let fingerprint = '';
  const atPupil = async (...args: string[]) => {
    const { code, stdout, stderr } = await runSwarmkeeper([...args, '--json', '--data', stage.path('pupil')]);
    assert.deepEqual([code, stderr], [0, '']);
    return JSON.parse(stdout);
  };
  const restartPupil = async (...args: string[]) => {
    pupil.process.kill('SIGTERM');
    await pupil.process.ended();
    pupil = await PeerDaemon.start(stage, 'pupil', ...args);
  };

  await t.test('the teacher creates a key, and gets its file', () =>
    browser.visit(teacher.url, {}, async (page) => {
      await page.getByRole('navigation').getByRole('link', { name: 'Settings' }).click();
      await setNames(page, 'teacher', '');
      await see(page, 'Name and labels saved');
      await press(page, 'Create a key');
      const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Create and save')]);
      await download.saveAs(keyFile);
      [, fingerprint] = /^swarmkeeper-(\w{8})\.key$/.exec(download.suggestedFilename())!;
      await see(page, `Fingerprint ${fingerprint}`);
      await assertAccessibleIn(page, [
        { colorScheme: 'dark', width: 1_280 },
        { colorScheme: 'light', width: 390 },
      ]);
    }),
  );

  await t.test('the pupil gets a name, a label and that key, and mistakes are explained', () =>
    browser.visit(`${pupil.url}settings`, { badInput: true }, async (page) => {
      await setNames(page, 'anna', 'room 7');
      await see(page, '"room 7" cannot be a label');
      await setNames(page, ' anna ', 'room-7, front,');
      await see(page, 'Name and labels saved');
      await page.evaluate(`{
        const dataTransfer = new DataTransfer();
        dataTransfer.items.add(new File(['secret'], 'room.txt'));
        document.body.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true }));
      }`);
      await see(page, 'Nothing was shared');
      await press(page, 'Load a key');
      await page.getByLabel('Or paste the key').fill(fingerprint);
      await press(page, 'Use this key');
      await see(page, 'This is not a key');
      await assertAccessible(page);
      const [chooser] = await Promise.all([page.waitForEvent('filechooser'), press(page, 'Choose the key file')]);
      await chooser.setFiles(keyFile);
      await press(page, 'Use this key');
      await see(page, `Fingerprint ${fingerprint}`);
    }),
  );

  await t.test('the commands agree without a restart', async () => {
    const { peer } = await atPupil('status', '--peer-only');
    assert.deepEqual([peer.name, peer.labels, peer.key], ['anna', ['room-7', 'front'], fingerprint]);
    await stage.write('exam', 100);
    const sent = await stage.run('send', stage.path('exam'), '--to', 'room-7').ended();
    assert.equal(sent.code, 0, sent.stdout);
    await stage.assertSame('exam', 'pupil-downloads/from-teacher/exam');
  });

  await t.test('all survives a restart; the key goes only after a question', async () => {
    await restartPupil();
    await browser.visit(`${pupil.url}settings`, {}, async (page) => {
      assert.equal(await page.getByRole('textbox', { name: 'Labels' }).inputValue(), 'room-7, front');
      for (const [action, answer] of [
        ['Create a key', 'Cancel'],
        ['Load a key', 'Cancel'],
        ['Remove the key', 'Remove'],
      ]) {
        await press(page, action);
        await see(page, `forgets the key ${fingerprint}`);
        await press(page, answer);
      }
      await see(page, 'No key');
      await press(page, 'Load a key');
      await page.getByLabel('Or paste the key').fill(readFileSync(keyFile, 'utf8'));
      await press(page, 'Use this key');
      await see(page, `Fingerprint ${fingerprint}`);
      assert.equal((await atPupil('key')).key, fingerprint);
    });
  });

  await t.test('the page names the option that overrules the key', async () => {
    await restartPupil('--label', 'lab', '--key-file', keyFile);
    await browser.visit(`${pupil.url}settings`, {}, async (page) => {
      await see(page, 'started with --key-file');
      assert.equal(await page.getByRole('textbox', { name: 'Labels', disabled: false }).inputValue(), 'lab');
      assert.equal(await page.getByRole('button', { name: /key/ }).count(), 0);
    });
  });
});

test('an open page shows the settings in force, and saves only what the user has typed', {
  skip: browserMissing,
}, async (t) => {
  const stage = await Stage.open(t);
  await using browser = await TestBrowser.start();
  const daemon = await PeerDaemon.start(stage, 'data', '--seed-time', '90m');
  const status = async () => await (await fetch(`${daemon.url}api/v1/peer`)).json();
  await browser.visit(`${daemon.url}settings`, { badInput: true }, async (page) => {
    const field = (name: string) => page.getByRole('textbox', { name });
    const enter = async (name: string, text: string) => {
      await field(name).fill(text);
      await field(name).press('Enter');
    };
    assert.equal(await field('Stop seeding after').inputValue(), '1.5');
    await field('Download limit').fill('2');
    const headers = { 'content-type': 'application/json' };
    await fetch(`${daemon.url}api/v1/rates`, { method: 'PUT', headers, body: JSON.stringify({ upload: 2 ** 20 }) });
    await waitFor('the limit from elsewhere', async () => (await field('Upload limit').inputValue()) === '1');
    await enter('Stop seeding after', '0');
    await see(page, 'Limits saved');
    const { rates, settings, port } = await status();
    assert.deepEqual([rates, settings.seedSeconds], [{ upload: 2 ** 20, download: 2 ** 21 }, 0]);

    await see(page, `listens on port ${port} now`);
    await enter('Port for other peers', String(daemon.apiPort));
    await see(page, `port ${daemon.apiPort} is already in use`);
    await field('Port for other peers').fill(String(port));
    await enter('Download folder', stage.path('films'));
    await see(page, 'from the next start on');
    await assertAccessibleIn(page, [
      { colorScheme: 'dark', width: 1_280 },
      { colorScheme: 'light', width: 390 },
    ]);
  });
});
