import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, type TestContext, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { Stage } from '../peer/stage.ts';
import { assertAccessibleIn, browserMissing, type Page, TestBrowser } from './browser.ts';
import { PeerDaemon } from './peer-daemon.ts';

const VIEWS = [
  { colorScheme: 'dark', width: 390 },
  { colorScheme: 'light', width: 1_280 },
] as const;
const FILE = randomBytes(20_000_000);
const STEP_BYTES = 32_000;
const STEP_MS = 50;
const SHA256 = hash('sha256', FILE);

let browser: TestBrowser;
before(async () => {
  if (!browserMissing) browser = await TestBrowser.start();
});
after(() => browser?.[Symbol.asyncDispose]());

/** Starts a web server on loopback, and returns its origin. */
async function serve(t: TestContext, listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  t.after(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function enterUrl(page: Page, url: string): Promise<void> {
  await page.getByRole('button', { name: 'Add a download' }).click();
  await page.getByLabel('Magnet link, info hash, name or URL').fill(url);
}

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });

test('one machine fetches a URL, another waits for it, and its page follows to the shared content', {
  skip: browserMissing,
}, async (t) => {
  const stage = await Stage.open(t);
  let isSlow = true;
  const origin = await serve(t, async (_, response) => {
    response.writeHead(200, { 'content-length': FILE.length });
    // It keeps sending, because the second machine would take over from a fetcher that stands still.
    let sent = 0;
    while (isSlow && !response.destroyed && sent < FILE.length) {
      response.write(FILE.subarray(sent, sent + STEP_BYTES));
      sent += STEP_BYTES;
      await setTimeout(STEP_MS);
    }
    response.end(FILE.subarray(sent));
  });
  const [first, second] = await Promise.all([PeerDaemon.start(stage, 'first'), PeerDaemon.start(stage, 'second')]);
  const add = async (page: Page) => {
    await enterUrl(page, `${origin}/model.bin`);
    await page.getByLabel('Share the file').check();
    await page.getByLabel('SHA-256').fill(SHA256);
    await page.keyboard.press('Enter');
  };
  await browser.visit(second.url, {}, async (page) => {
    await browser.visit(first.url, {}, async (fetcher) => {
      await add(fetcher);
      await fetcher.getByText('From the server', { exact: true }).waitFor();
      assert.equal(await button(fetcher, 'Re-check').count(), 0);
    });
    await add(page);
    await page.waitForURL('**/downloads/*');
    await page.getByText(/fetches it: [1-9]/).waitFor();
    await page.goBack();
    await page
      .getByRole('table')
      .getByText(/fetches it: [1-9]/)
      .waitFor();
    await page.getByRole('link', { name: 'model.bin' }).click();
    isSlow = false;
    await page.getByText('Downloaded model.bin').waitFor();
    await page.getByText('Sharing', { exact: true }).waitFor();
    const [{ id, sha1, web }] = await second.contents();
    assert.notEqual(sha1, web!.id);
    await page.waitForURL(`**/downloads/${id}`);
    await page.getByText(/^0 B from the server/).waitFor();
    await page.getByText(SHA256, { exact: true }).waitFor();
    await button(page, 'Create a link').waitFor();
    await assertAccessibleIn(page, VIEWS);
  });
  assert.ok(FILE.equals(readFileSync(stage.path('second-downloads/model.bin'))));
});

test('a file with credentials is saved beside one in its way, stays private, and can be deleted', {
  skip: browserMissing,
}, async (t) => {
  const stage = await Stage.open(t);
  const origin = await serve(t, ({ headers }, response) => {
    if (headers.authorization === 'Bearer secret') response.writeHead(200).end(FILE);
    else response.writeHead(401).end();
  });
  await stage.write('daemon-downloads/data.bin', 10);
  const daemon = await PeerDaemon.start(stage, 'daemon');
  const saved = stage.path('daemon-downloads/other.bin');
  await browser.visit(daemon.url, {}, async (page) => {
    await enterUrl(page, `${origin}/data.bin`);
    await page.getByText('Headers', { exact: true }).click();
    await page.getByLabel('Request headers').fill('Authorization: Bearer secret');
    await page.getByLabel('Let me choose').check();
    await assertAccessibleIn(page, VIEWS);
    await button(page, 'Download').click();
    await page.getByRole('heading', { name: 'Where to save it' }).waitFor();
    await button(page, 'Download').click();

    await button(page, 'Save elsewhere').click();
    await page.getByLabel('Name', { exact: true }).fill('other.bin');
    await button(page, 'Download').click();
    await page.getByText('Complete, not shared').waitFor();
    await page.getByText(SHA256, { exact: true }).waitFor();
    assert.ok(FILE.equals(readFileSync(saved)));
    const offered = page.getByRole('main').getByRole('button', { name: /Pause|Re-check|link|Share/ });
    assert.equal(await offered.count(), 0);
    await assertAccessibleIn(page, VIEWS);

    await button(page, 'Remove').click();
    await page.getByLabel('Also delete 1 file that this peer created').check();
    await button(page, 'Remove and delete').click();
    await page.getByText('Nothing here yet').waitFor();
  });
  await waitFor('the file to be deleted', () => !existsSync(saved));
  assert.equal(readFileSync(stage.path('daemon-downloads/data.bin')).length, 10);
});
