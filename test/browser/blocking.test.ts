import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { announceContents } from '../harness/announce-contents.ts';
import { type SwarmkeeperInstance, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, UdpClient } from '../harness/udp-client.ts';
import { assertAccessibleIn, browserMissing, type Page, TestBrowser } from './browser.ts';

const VIEWS = [
  { colorScheme: 'dark', width: 390 },
  { colorScheme: 'light', width: 1_280 },
] as const;

describe('blocking', { skip: browserMissing }, () => {
  let browser: TestBrowser;
  before(async () => {
    browser = await TestBrowser.start();
  });
  after(() => browser?.[Symbol.asyncDispose]());

  const share = async ({ clientPort }: SwarmkeeperInstance, name: string) => {
    const infoHash = newInfoHash();
    await announceContents(clientPort, [{ infoHash, name, size: 1 }]);
    return infoHash;
  };
  const isServed = async ({ clientPort }: SwarmkeeperInstance, infoHash: Uint8Array, localAddress = '127.0.0.1') => {
    await using client = await UdpClient.open('127.0.0.1', clientPort, { localAddress });
    try {
      await client.announce({ infoHash, port: 6_881 });
      return true;
    } catch (error) {
      assert.match((error as Error).message, /^the tracker replied/);
      return false;
    }
  };
  const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
  const confirm = async (page: Page, sentence: string, verb: string) => {
    const dialog = page.getByRole('dialog');
    await dialog.getByText(sentence).waitFor();
    await dialog.getByRole('button', { name: verb, exact: true }).click();
    await dialog.waitFor({ state: 'detached' });
  };

  test("a content's page blocks and unblocks it in every mode, and shows its name meanwhile", async () => {
    await using instance = await startSwarmkeeper();
    const api = new TrackerApi(instance);
    const infoHash = await share(instance, 'a <b>film</b>');
    await api.addToList('allow', infoHash);
    const path = `/contents/${formatInfoHash(infoHash)}`;
    await browser.visit(await api.link(path), { refusals: true }, async (page) => {
      for (const mode of ['open', 'deny', 'allow'] as const) {
        await api.setAdmissionMode(mode);
        await page.reload();
        await button(page, 'Block').click();
        await confirm(page, 'This refuses 1 content that has 1 peer now.', 'Block');
        await page.getByText('This content is blocked').waitFor();
        assert.equal(await isServed(instance, infoHash), false, mode);
        await page.reload();
        await page.getByRole('heading', { level: 1, name: 'a <b>film</b>' }).waitFor();
        await button(page, 'Unblock').click();
        await page.getByRole('heading', { name: 'How to download' }).waitFor();
        assert.equal(await isServed(instance, infoHash), true, mode);
      }
      await api.removeFromList('allow', infoHash);
      await button(page, 'Add to the allow-list').click();
      await page.getByRole('heading', { name: 'How to download' }).waitFor();
    });
    await browser.visit(instance.url + path, {}, async (page) => {
      await page.getByRole('heading', { name: 'How to download' }).waitFor();
      assert.equal(await button(page, 'Block').count(), 0, 'a viewer gets no button');
    });
  });

  test('arrow keys only choose a mode, and the page says what it would refuse', async () => {
    await using instance = await startSwarmkeeper();
    const api = new TrackerApi(instance);
    const kept = await share(instance, 'kept');
    const other = await share(instance, 'other');
    await browser.visit(await api.link('/settings'), {}, async (page) => {
      await button(page, 'Change …').click();
      await page.getByRole('radio', { name: 'All contents' }).focus();
      await page.keyboard.press('ArrowLeft');
      await page.getByText('This refuses 2 contents that have 2 peers now.').waitFor();
      await page.getByText('The allow-list is empty, so every announce will be refused.').waitFor();
      await button(page, 'Cancel').click();
      assert.equal((await api.admission('allow')).mode, 'open');

      await page.getByText('Allow-list', { exact: true }).click();
      await page.getByRole('textbox', { name: 'Add to the allow-list' }).fill(formatInfoHash(kept));
      await button(page, 'Add').click();
      await page.getByText('Added 1 content to the allow-list, which is not in force').waitFor();
      await button(page, 'Change …').click();
      await page.getByText('Only the allow-list', { exact: true }).click();
      await confirm(page, 'This refuses 1 content that has 1 peer now.', 'Change');
      assert.deepEqual([await isServed(instance, kept), await isServed(instance, other)], [true, false]);
      await page.getByRole('table', { name: 'The allow-list' }).getByRole('link', { name: 'kept' }).waitFor();
      await assertAccessibleIn(page, VIEWS);

      await button(page, 'Remove kept').click();
      await confirm(page, 'This refuses 1 content that has 1 peer now.', 'Remove');
      assert.equal(await isServed(instance, kept), false);
    });
  });

  test('removing the last row of a later page shows the page before it', async () => {
    await using instance = await startSwarmkeeper();
    const api = new TrackerApi(instance);
    await api.addToList('deny', ...Array.from({ length: 21 }, () => newInfoHash()));
    await browser.visit(await api.link('/settings'), {}, async (page) => {
      const rows = page.getByRole('table', { name: 'The deny-list' }).locator('tbody tr');
      await button(page, 'Next').click();
      await page
        .getByRole('table', { name: 'The deny-list' })
        .locator('tr[aria-rowindex="22"]:only-child button')
        .click();
      await rows.nth(19).waitFor();
      assert.equal((await api.admission('deny')).sha1s.length, 20);
    });
  });

  test('the network with the most peers can be blocked and unblocked', async () => {
    await using instance = await startSwarmkeeper();
    const api = new TrackerApi(instance);
    const infoHash = await share(instance, 'film');
    for (const host of ['127.7.7.1', '127.7.7.2', '127.7.7.3']) await isServed(instance, infoHash, host);
    await browser.visit(await api.link('/settings'), { badInput: true }, async (page) => {
      const card = page.getByRole('region', { name: 'Blocked networks' });
      const busiest = card.getByRole('table', { name: 'Networks with the most peers' });
      await button(page, 'Show the networks with the most peers').click();
      assert.match(await busiest.locator('tbody tr').first().innerText(), /^127\.7\.7\.0\/24\s+3\s/);
      await button(page, 'Block 127.7.7.0/24').click();
      await confirm(page, 'This removes 3 peers from 1 content', 'Block');
      await busiest.getByText('127.7.7.0/24').waitFor({ state: 'detached' });
      assert.equal((await api.content(infoHash)).peers.length, 1);
      assert.equal(await isServed(instance, infoHash, '127.7.7.1'), false);

      for (const [typed, outcome] of [
        ['2001:db8::/129', card.getByRole('alert').getByText('must be an address, or a network')],
        ['2001:DB8::1/32', button(page, 'Unblock 2001:db8::/32')],
      ] as const) {
        await card.getByRole('textbox').fill(typed);
        await card.getByRole('button', { name: 'Block', exact: true }).click();
        await outcome.waitFor();
      }
      await assertAccessibleIn(page, VIEWS);
      await button(page, 'Unblock 127.7.7.0/24').click();
      await button(page, 'Unblock 127.7.7.0/24').waitFor({ state: 'detached' });
      assert.equal(await isServed(instance, infoHash, '127.7.7.1'), true);
    });
  });
});
