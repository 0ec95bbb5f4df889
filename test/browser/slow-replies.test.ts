import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { after, before, describe, test } from 'node:test';
import type { Locator, Request, Route } from 'playwright-core';
import { TestPeerApi } from '../../src/api/peer/testing/test-peer-api.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { browserMissing, type Page, TestBrowser } from './browser.ts';
import { Classroom } from './classroom.ts';

/** Double-clicks a folder, as in other programs, before the peer has replied to the first click. */
async function doubleClick(page: Page, name: string): Promise<void> {
  const button = page.getByRole('button', { name, exact: true });
  await button.waitFor();
  const clicked = Promise.withResolvers<void>();
  await page.route(/(folder|disk)\?path=/, async (route) => {
    await clicked.promise;
    await route.continue();
  });
  await button.dblclick();
  clicked.resolve();
}

/** Holds back the page's requests about a content. Returns a function that counts those that the page still waits for. */
async function holdRequests(page: Page, id: string): Promise<() => number> {
  // Otherwise the page's time limit would end them too.
  await page.evaluate('void (AbortSignal.timeout = () => new AbortController().signal)');
  const held: Request[] = [];
  await page.route(`**/api/v1/contents/${id}/*`, (route) => void held.push(route.request()));
  return () => held.filter((request) => request.failure() === null).length;
}

/** Clicks, and returns the route of the request that the click causes. The peer has not received it yet. */
async function clickAndHold(page: Page, button: Locator, url: string): Promise<Route> {
  const held = Promise.withResolvers<Route>();
  await page.route(url, held.resolve, { times: 1 });
  await button.click();
  return await held.promise;
}

describe('while a reply of the peer takes a moment', { skip: browserMissing }, () => {
  let browser: TestBrowser;
  before(async () => {
    browser = await TestBrowser.start();
  });
  after(() => browser[Symbol.asyncDispose]());

  test('a double click opens a folder to share from, and not one of the same name inside it', async (t) => {
    await using folder = await temporaryFolder();
    await mkdir(`${folder.path}/films/new`, { recursive: true });
    const peer = await TestPeerApi.start(t, { shareFolder: folder.path });
    await browser.visit(`http://127.0.0.1:${peer.api.port}/share`, {}, async (page) => {
      await doubleClick(page, 'films');
      await page.getByRole('button', { name: 'new', exact: true }).waitFor();
    });
  });

  test('the same is true for the folder of a download', async (t) => {
    const seeder = await TestPeerApi.start(t);
    const { content, metainfo } = await seeder.peer.paths.share(await seeder.write('one', 1_000));
    const peer = await TestPeerApi.start(t);
    await mkdir(peer.path('downloads', 'films'));
    const type = { 'content-type': 'application/x-bittorrent' };
    await peer.ask('POST', '/torrents?paused=true', new Uint8Array(metainfo), type);
    await browser.visit(`http://127.0.0.1:${peer.api.port}/downloads/${content.sha1}`, {}, async (page) => {
      await page.getByRole('button', { name: 'Change' }).click();
      await doubleClick(page, 'films');
      assert.equal(await page.locator('.folder-value bdi').textContent(), peer.path('downloads', 'films'));
    });
  });

  test('the dialog that removes a content does not offer to delete the files of another', async (t) => {
    const peer = await TestPeerApi.start(t);
    for (const name of ['one', 'two']) await peer.peer.paths.share(await peer.write(name, 1_000));
    await browser.visit(`http://127.0.0.1:${peer.api.port}/`, {}, async (page) => {
      const ask = async (name: string) => {
        await page.getByRole('checkbox', { name: `Select ${name}` }).click();
        await page.getByRole('button', { name: 'Remove' }).click();
        await page.getByRole('dialog').getByText(name, { exact: true }).waitFor();
      };
      const files = page.getByRole('checkbox', { name: 'Also delete 1 file' });
      const json = { files: [{ path: 'one', size: 1_000, kind: 'file' }], total: 1, bytes: 1_000 };
      await page.route('**/deletable?*', (route) => route.fulfill({ json }), { times: 1 });
      await ask('one');
      await files.waitFor();
      await page.getByRole('button', { name: 'Cancel' }).click();
      await page.getByRole('button', { name: 'Clear selection' }).click();
      // No reply.
      await page.route('**/deletable?*', () => {});
      await ask('two');
      assert.equal(await files.count(), 0);
    });
  });

  test('a page that removes a content stops asking about it', async (t) => {
    const peer = await TestPeerApi.start(t);
    const { id, sha1 } = await peer.control.share(await peer.write('one', 1_000));
    await browser.visit(`http://127.0.0.1:${peer.api.port}/`, {}, async (page) => {
      const pending = await holdRequests(page, id);
      await page.getByRole('checkbox', { name: 'Select one' }).click();
      await page.getByRole('button', { name: 'Remove' }).click();
      await waitFor('the request for its files', () => pending() > 0);
      const confirm = page.getByRole('dialog').getByRole('button', { name: 'Remove' });
      const removal = await clickAndHold(page, confirm, '**/*?deleteFiles=*');
      await waitFor('the page to cancel its requests', () => pending() === 0);
      await removal.continue();
      await waitFor('the removal', () => !peer.control.has(sha1));
    });
  });

  test('the dialog of a correction stays while the item is replaced, and then closes', async () => {
    await using room = await Classroom.open(['lab']);
    const { peer } = room.teacher;
    const { id, sha1 } = await peer.send(await room.write('teacher/exam', 100), ['lab'], { keepEdits: true });
    await browser.visit(`${await room.pagesOf(room.teacher)}downloads/${id}`, {}, async (page) => {
      await room.write('teacher/exam', 200);
      await page.getByText('Send a correction').click();
      const correction = await clickAndHold(page, page.getByRole('button', { name: 'Send now' }), '**/previews/send');
      const response = await correction.fetch();
      await waitFor('the correction', () => !peer.has(sha1));
      // Events arrive in order. Once the page counts this second content, it has heard of the correction too.
      await peer.share(await room.write('teacher/other', 10));
      await page.getByRole('link', { name: /^Home\s*2$/ }).waitFor();
      assert.equal(
        await page.getByRole('dialog').getByRole('heading', { level: 2 }).textContent(),
        'Send a correction',
      );
      assert.equal(await page.getByText(/may have been (corrected or )?removed/).count(), 0);
      await correction.fulfill({ response });
      await page.getByRole('dialog').waitFor({ state: 'detached' });
      await page.getByText('200 B').first().waitFor();
    });
  });
});
