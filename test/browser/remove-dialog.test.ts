import assert from 'node:assert/strict';
import { readdirSync, writeFileSync } from 'node:fs';
import { after, before, describe, type TestContext, test } from 'node:test';
import { TestPeerApi } from '../../src/api/peer/testing/test-peer-api.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { assertAccessibleIn, browserMissing, type Page, TestBrowser } from './browser.ts';

const button = (page: Page, name: string) => page.getByRole('dialog').getByRole('button', { name, exact: true });
const listed = (page: Page, name: string) => page.getByRole('region', { name }).locator('li bdi').allTextContents();

function filesIn(folder: string): string[] {
  const all = readdirSync(folder, { recursive: true, withFileTypes: true });
  return all
    .filter((each) => each.isFile())
    .map(({ parentPath, name }) => `${parentPath}/${name}`.slice(folder.length + 1));
}

/** Two peers. `get` downloads the seeder's folder `lesson`, as an update. */
async function twoPeers(t: TestContext, uploadRate?: number) {
  const seeder = await TestPeerApi.start(t, uploadRate ? { uploadRate } : {});
  const peer = await TestPeerApi.start(t);
  const peers = [{ host: '127.0.0.1', port: seeder.peer.port }];
  const get = async () =>
    await peer.control.get((await seeder.control.share(seeder.path('lesson'))).sha1, { peers, update: true });
  return { seeder, peer, get };
}

describe('the dialog of Remove', { skip: browserMissing }, () => {
  let browser: TestBrowser;
  before(async () => {
    browser = await TestBrowser.start();
  });
  after(() => browser[Symbol.asyncDispose]());

  const inDialog = (peer: TestPeerApi, use: (page: Page) => Promise<void>) =>
    browser.visit(`http://127.0.0.1:${peer.api.port}/downloads/${peer.control.contents[0].id}`, {}, async (page) => {
      await page.getByRole('button', { name: 'Remove' }).click();
      await use(page);
      await button(page, 'Remove and delete').click();
      await waitFor('the removal', () => peer.control.contents.length === 0);
    });

  test('lists all that it deletes, and asks again after an edit', async (t) => {
    const { seeder, peer, get } = await twoPeers(t);
    for (const count of [120, 20]) {
      for (let number = 0; number < count; number++) await seeder.write(`lesson/page-${number}`, 100);
      await (await get()).completed();
    }
    const downloads = peer.path('downloads');
    writeFileSync(`${downloads}/lesson/notes`, 'mine');
    await inDialog(peer, async (page) => {
      const total = filesIn(downloads).length - 1;
      await page.getByRole('checkbox', { name: `Also delete ${total} files` }).check();
      await assertAccessibleIn(page, [{ colorScheme: 'light', width: 1280 }]);
      await page.getByRole('button', { name: `Show more (${total - 100} not shown)` }).click();
      await waitFor('the whole list', async () => (await listed(page, 'Files to delete')).length === total);

      writeFileSync(`${downloads}/lesson/page-1`, 'mine');
      await button(page, 'Remove and delete').click();
      await page.getByText('The files have changed, so nothing was removed').waitFor();
      await page.getByText('2 files stay').waitFor();
      const shown = [...(await listed(page, 'Files to delete')), ...(await listed(page, 'Files that stay'))];
      assert.deepEqual(shown.sort(), filesIn(downloads).sort());
    });
    await waitFor('the deletion', () => readdirSync(downloads).join() === 'lesson');
    assert.deepEqual(filesIn(downloads).sort(), ['lesson/notes', 'lesson/page-1']);
  });

  test('pauses a running download, and lists its parts', async (t) => {
    const { seeder, peer, get } = await twoPeers(t, 100_000);
    for (const name of ['a', 'b', 'c']) await seeder.write(`lesson/${name}`, 3_000_000);
    await get();
    await waitFor('a piece', () => peer.control.contents[0].bytesDone > 0);
    await inDialog(peer, async (page) => {
      await page.getByRole('checkbox', { name: 'Also delete' }).check();
      await page.getByText('Downloading is paused').waitFor();
      await button(page, 'Remove and delete').click({ trial: true });
      assert.deepEqual((await listed(page, 'Files to delete')).sort(), filesIn(peer.path('downloads')).sort());
    });
    await waitFor('the deletion', () => readdirSync(peer.path('downloads')).length === 0);
  });

  test('deletes the copy of an upload by default', async (t) => {
    const peer = await TestPeerApi.start(t);
    await peer.ask('POST', '/uploads?name=slides', new Uint8Array(20_000));
    await waitFor('the share', () => peer.control.contents[0]?.state === 'seeding');
    await inDialog(peer, async (page) => {
      await page.getByText('Your original is not touched').waitFor();
      assert.deepEqual(await listed(page, 'Files to delete'), ['slides']);
    });
    await waitFor('the deletion', () => filesIn(peer.path('uploads')).length === 0);
  });
});
