import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { after, before, describe, test } from 'node:test';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { announceContents } from '../harness/announce-contents.ts';
import { type SwarmkeeperInstance, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { browserMissing, type Page, TestBrowser, waitOnPage } from './browser.ts';

const contentOf = (name: string, size = 1_000) => ({ infoHash: newInfoHash(), name, size });

describe('the contents', { skip: browserMissing }, () => {
  let browser: TestBrowser;
  /** For the tests that have only a few contents. */
  let instance: SwarmkeeperInstance;
  before(async () => {
    browser = await TestBrowser.start();
    instance = await startSwarmkeeper();
  });
  after(async () => {
    await browser?.[Symbol.asyncDispose]();
    await instance?.[Symbol.asyncDispose]();
  });

  const table = (page: Page) => page.getByRole('table', { name: 'Contents of the cluster' });
  /** The names in all rows, from top to bottom. */
  const names = (page: Page) => table(page).getByRole('rowheader').getByRole('link').allTextContents();

  test('appear as soon as a busy instance can list them, even if nothing changes', async () => {
    await announceContents(instance.clientPort, [contentOf('the only one')]);
    await browser.visit(instance.url, { unavailable: true }, async (page) => {
      const body = '{"error":{"code":"OVERLOADED","message":"too many searches are running"}}';
      const reply = { status: 503, contentType: 'application/json', body };
      await page.route(/api\/v1\/contents/, (route) => route.fulfill(reply), { times: 1 });
      await page.getByRole('link', { name: 'Contents' }).first().click();
      await page.getByText('too many searches are running').waitFor();
      await table(page).getByRole('link', { name: 'the only one' }).waitFor();
      assert.equal(await page.getByText('too many searches are running').count(), 0);
    });
  });

  test('say how old they are while the tables lag, and a new content has its page', async () => {
    await using instance = await startSwarmkeeper();
    await announceContents(instance.clientPort, [contentOf('stored')]);
    await browser.visit(`${instance.url}/contents`, {}, async (page) => {
      await table(page).getByRole('link', { name: 'stored' }).waitFor();
      using tool = new DatabaseSync(join(instance.dataDir, 'tracker.db'), { timeout: 10_000 });
      tool.exec('BEGIN IMMEDIATE');
      const fresh = contentOf('fresh');
      await announceContents(instance.clientPort, [fresh]);
      await page.goto(`${instance.url}/contents/${Buffer.from(fresh.infoHash).toString('hex')}`);
      await page.getByRole('heading', { name: 'fresh' }).waitFor();
      await page.goto(`${instance.url}/contents`);
      await page.getByText(/^As of .* ago/).waitFor();
      assert.deepEqual(await names(page), ['stored']);
      tool.exec('ROLLBACK');
      await table(page).getByRole('link', { name: 'fresh' }).waitFor();
      await page.getByText(/^As of/).waitFor({ state: 'detached' });
    });
  });

  test('can be sorted by the server in both directions, with paging', async () => {
    await using instance = await startSwarmkeeper();
    const contents = Array.from({ length: 120 }, (_, i) => contentOf(`film ${String(i).padStart(3, '0')}`, 1_000 * i));
    await announceContents(instance.clientPort, contents);
    await browser.visit(`${instance.url}/contents`, {}, async (page) => {
      await table(page).getByRole('button', { name: 'Name' }).click();
      await table(page).getByRole('link', { name: 'film 000' }).waitFor();
      const header = table(page).getByRole('columnheader', { name: 'Name' });
      assert.equal(await header.getAttribute('aria-sort'), 'ascending');
      assert.equal(await table(page).getAttribute('aria-rowcount'), '121', 'the count includes the header row');
      await page.getByRole('button', { name: 'Next' }).click();
      await table(page).getByRole('link', { name: 'film 050' }).waitFor();
      await table(page).getByRole('button', { name: 'Name' }).click();
      await table(page).getByRole('link', { name: 'film 119' }).waitFor();
      assert.equal(await header.getAttribute('aria-sort'), 'descending');
      await table(page).getByRole('button', { name: 'Size' }).click();
      await page.waitForURL(/sort=size/);
      await table(page).getByRole('link', { name: 'film 119' }).waitFor();
      await page.setViewportSize({ width: 390, height: 800 });
      await table(page)
        .getByText(/^shared /)
        .first()
        .waitFor();
    });
  });

  test('are found by a magnet link or a name with spaces around it, and Back returns to the place in the list', async () => {
    await using instance = await startSwarmkeeper();
    const contents = Array.from({ length: 120 }, (_, i) => contentOf(`film ${String(i).padStart(3, '0')}`));
    await announceContents(instance.clientPort, contents);
    await browser.visit(`${instance.url}/contents?sort=name`, {}, async (page) => {
      const search = page.getByRole('searchbox');
      const isOnly = (name: string) => waitFor(`only ${name}`, async () => (await names(page)).join() === name);
      await search.fill(`magnet:?dn=${'x'.repeat(300)}&xt=urn:btih:${formatInfoHash(contents[7].infoHash)}`);
      await isOnly('film 007');
      await search.fill(' film 008 ');
      await isOnly('film 008');
      await search.fill('film');
      await page.getByRole('button', { name: 'Next' }).click();
      const link = table(page).getByRole('link', { name: 'film 095' });
      await link.scrollIntoViewIfNeeded();
      const scrolled = await page.evaluate<number>('scrollY');
      assert.ok(scrolled > 500);
      for (const goBack of [() => page.goBack(), () => page.getByRole('link', { name: '← Contents' }).click()]) {
        await link.click();
        await page.getByRole('heading', { level: 1, name: 'film 095' }).waitFor();
        await goBack();
        await page.getByText('51–100 of 120').waitFor();
        await waitOnPage(page, `Math.abs(scrollY - ${scrolled}) < 2`);
        assert.equal(await search.inputValue(), 'film');
      }
    });
  });

  test('offer a command that runs in any folder', async () => {
    const content = contentOf('to get');
    await announceContents(instance.clientPort, [content]);
    const sha1 = formatInfoHash(content.infoHash);
    await browser.visit(`${instance.url}/contents/${sha1}`, {}, async (page) => {
      const [program] = (await page.getByText(` get ${sha1}`).innerText()).split(' ');
      assert.match(execFileSync(program, ['--version'], { cwd: '/', encoding: 'utf8' }), /\d+\.\d+/);
    });
  });

  test('have names that are always shown as text', async () => {
    const markup = '<img src=x onerror="document.title=1"><script>document.title=2</script>&amp;';
    const rightToLeft = 'שלום עולם.mkv';
    const override = 'photo\u202egpj.exe';
    const long = 'x'.repeat(255);
    const all = [markup, rightToLeft, override, long, ' ', '"', "'; DROP TABLE SWARM; --"].map((name) =>
      contentOf(name),
    );
    await announceContents(instance.clientPort, all);
    await browser.visit(`${instance.url}/contents?sort=name`, {}, async (page) => {
      await table(page).getByText(markup).waitFor();
      assert.equal(await table(page).locator('img, script').count(), 0);
      const shown = await names(page);
      for (const name of [markup, rightToLeft, long, "'; DROP TABLE SWARM; --"]) {
        assert.ok(shown.includes(name), `${name} in ${shown.join(' | ')}`);
      }
      assert.ok(
        !shown.some((name) => name.includes('\u202e')),
        'a name must not change the direction of the text after it',
      );
      const wide = await page.evaluate('document.documentElement.scrollWidth <= document.documentElement.clientWidth');
      assert.ok(wide, 'a long name must not widen the page');
      for (const name of [markup, rightToLeft, long]) {
        await table(page).getByRole('link', { name }).click();
        await page.getByRole('heading', { level: 1, name }).waitFor();
        await page.goBack();
        await table(page).getByText(markup).waitFor();
      }
      assert.match(await page.title(), /Contents/);
    });
  });
});
