import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { after, before, describe, test } from 'node:test';
import { TestPeerApi } from '../../src/api/peer/testing/test-peer-api.ts';
import { temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { browserMissing, type Page, TestBrowser } from './browser.ts';

/** Double-clicks a folder, as in other programs, before the peer has replied to the first click. */
async function doubleClick(page: Page, name: string): Promise<void> {
  const button = page.getByRole('button', { name, exact: true });
  await button.waitFor();
  const clicked = Promise.withResolvers<void>();
  await page.route(/folder\?path=/, async (route) => {
    await clicked.promise;
    await route.continue();
  });
  await button.dblclick();
  clicked.resolve();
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
      const json = { files: [{ path: 'one', size: 1_000 }], total: 1, bytes: 1_000 };
      await page.route('**/deletable', (route) => route.fulfill({ json }), { times: 1 });
      await ask('one');
      await files.waitFor();
      await page.getByRole('button', { name: 'Cancel' }).click();
      await page.getByRole('button', { name: 'Clear selection' }).click();
      // No reply.
      await page.route('**/deletable', () => {});
      await ask('two');
      assert.equal(await files.count(), 0);
    });
  });
});
