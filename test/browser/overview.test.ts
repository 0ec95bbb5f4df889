import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { announceContents } from '../harness/announce-contents.ts';
import { startCluster, type TestCluster } from '../harness/start-cluster.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { assertAccessibleIn, browserMissing, type Page, TestBrowser, waitOnPage } from './browser.ts';

const ANNOUNCE_PAUSE_MS = 100;

describe('the overview', { skip: browserMissing }, () => {
  let browser: TestBrowser;
  /** Each test but the last leaves all of its voters running. */
  let cluster: TestCluster;
  before(async () => {
    browser = await TestBrowser.start();
    cluster = await startCluster();
  });
  after(async () => {
    await browser?.[Symbol.asyncDispose]();
    await cluster?.[Symbol.asyncDispose]();
  });

  /** The table row of a member. */
  const row = (page: Page, name: string) =>
    page.getByRole('table', { name: 'Instances of the cluster' }).getByRole('row', { name });
  const happened = (page: Page) => page.getByRole('region', { name: 'Cluster events' });
  const picture = (page: Page) => page.getByRole('region', { name: 'Cluster', exact: true });
  /** A member in the picture. */
  const card = (page: Page, name: string) =>
    page.getByRole('list', { name: 'Instances' }).getByRole('listitem').filter({ hasText: name });
  const MOVING = '.picture-pulse, .picture-flow';

  test('has two columns of charts on a laptop, and the history before them on a phone', async () => {
    await browser.visit((await cluster.master()).url, { width: 1_280 }, async (page) => {
      const chart = (name: string) => page.getByRole('figure', { name });
      const topOf = async (name: string) => (await chart(name).boundingBox())!.y;
      await chart('Time to reply').getByText('No data').waitFor();
      // In one frame, because the history above the charts grows.
      const pair = chart('Replies per second').or(chart('Time to reply'));
      const [left, right] = await pair.evaluateAll((all) => all.map((each) => each.getBoundingClientRect().y));
      assert.equal(left, right);
      await page.setViewportSize({ width: 390, height: 800 });
      await page.locator('.picture-column').waitFor();
      assert.ok((await happened(page).boundingBox())!.y < (await topOf('Replies per second')));
    });
  });

  test('lists the announce URLs of all members, and the command for a torrent', async () => {
    await browser.visit((await cluster.master()).url, { width: 1_280 }, async (page) => {
      const urls = page.getByRole('region', { name: 'Announce URLs' });
      await urls.getByRole('button', { name: 'Copy all URLs' }).waitFor();
      const listed = await urls.getByRole('listitem').allTextContents();
      const expected = cluster.instances.flatMap(({ clientPort }) =>
        ['udp', 'http'].map((scheme) => `${scheme}://127.0.0.1:${clientPort}/announce`),
      );
      assert.deepEqual(listed.toSorted(), expected.toSorted());
      const command = await urls.locator('.command code').textContent();
      assert.match(command ?? '', /swarmkeeper publish FILE$/);
    });
  });

  test('shows the election and the new master when the master is killed, without a reload', async () => {
    const master = await cluster.master();
    const [slave] = await cluster.slaves();
    const servers = cluster.instances.map(({ url }) => url);
    await browser.visit(slave.url, { servers, serversMayGo: true }, async (page) => {
      await row(page, master.listening.name).getByText('Master').waitFor();
      const mark = await page.evaluate('globalThis.mark = 1');
      assert.equal(mark, 1);
      await card(page, master.listening.name).getByText('Master').waitFor();
      await card(page, master.listening.name).locator(MOVING).waitFor({ state: 'attached' });
      await Promise.all([waitOnPage(page, "document.querySelector('.picture-candidate')"), master.stop('SIGKILL')]);
      // Exactly, because the state hash in the row may contain `dead`.
      await row(page, master.listening.name).getByText('Dead', { exact: true }).waitFor();
      await page.getByText(`${master.listening.name} is dead`).first().waitFor();
      const next = await cluster.waitForMaster();
      assert.notEqual(next, master);
      await row(page, next.listening.name).getByText('Master').waitFor();
      // Their order depends on which slave is elected, so each is awaited on its own.
      // If the other slave is quicker to report the death, this one never suspects the master.
      const lost = new RegExp(`^${master.listening.name} (no longer responds|has died)`);
      await happened(page).getByText(lost).first().waitFor();
      await happened(page).getByText(`${next.listening.name} became the master`).first().waitFor();
      for (const step of [
        new RegExp(`${master.listening.name} (died|stopped responding)`),
        `${next.listening.name} asked for votes`,
        /took over after \d/,
      ]) {
        await page.getByRole('list', { name: 'Steps of the last failover' }).getByText(step).waitFor();
      }
      await picture(page).getByText('Live', { exact: true }).waitFor();
      await card(page, next.listening.name).getByText('Master').waitFor();
      await card(page, master.listening.name).getByText('Dead').waitFor();
      assert.equal(await card(page, master.listening.name).locator(MOVING).count(), 0);
      await assertAccessibleIn(page, [{ colorScheme: 'dark', width: 390 }]);
      assert.equal(await page.evaluate('globalThis.mark'), 1, 'the page must not have reloaded');
    });
    await cluster.restart(cluster.instances.indexOf(master));
    await cluster.agree();
  });

  test('shows the numbers of the cluster, even if it is opened on a slave', async () => {
    const master = await cluster.master();
    const servers = cluster.instances.map(({ url }) => url);
    const [slave] = await cluster.slaves();
    await browser.visit(slave.url, { servers }, async (page) => {
      await page.getByText('measured by the master').waitFor();
      const announces = page.getByLabel('Cluster statistics').locator('.tile', { hasText: 'Announces' });
      const stop = new AbortController();
      const load = (async () => {
        while (!stop.signal.aborted) {
          await announceContents(master.clientPort, [{ infoHash: newInfoHash(), name: 'busy', size: 1 }]);
          await sleep(ANNOUNCE_PAUSE_MS);
        }
      })();
      await announces
        .getByText(/^[1-9]/)
        .first()
        .waitFor();
      await picture(page)
        .getByText(/^[1-9]\d* requests/)
        .waitFor();
      await page.locator('.picture-reply .picture-flow').waitFor({ state: 'attached' });
      stop.abort();
      await load;
    });
  });

  test('shows a new slave that joins and catches up', async () => {
    const servers = cluster.instances.map(({ url }) => url);
    await browser.visit(servers[0], { servers }, async (page) => {
      await row(page, 'instance-2').waitFor();
      await cluster.add();
      await row(page, 'instance-3').getByText('Learner').waitFor();
      await row(page, 'instance-3').getByText('Alive').waitFor();
      await card(page, 'instance-3').getByText('no lag, no vote').waitFor();
      await happened(page)
        .getByText(/^instance-3 has joined/)
        .waitFor();
    });
  });

  test('switches to another member when its own instance dies, and says so', async () => {
    const [own] = await cluster.slaves();
    const number = cluster.instances.indexOf(own);
    const servers = cluster.instances.map(({ url }) => url);
    const others = cluster.instances.filter((each) => each !== own);
    await browser.visit(own.url, { servers, serversMayGo: true }, async (page) => {
      const status = page.getByRole('banner').getByRole('status');
      await status.getByText(`Connected to ${own.listening.name}`).waitFor();
      await own.stop('SIGKILL');
      await status.getByText(new RegExp(`(${others.map(({ listening }) => listening.name).join('|')})`)).waitFor();
      await row(page, own.listening.name).getByText('Dead', { exact: true }).waitFor();
      await page.getByRole('link', { name: 'Contents' }).first().click();
      await page.getByRole('heading', { name: 'Contents' }).waitFor();
      await page.getByRole('link', { name: 'Overview' }).click();
      await cluster.restart(number);
      await row(page, own.listening.name).getByText('Alive').waitFor();
    });
  });

  test('says when no server answers, and continues when they are back', async () => {
    await using single = await startCluster({ instances: 1 });
    const [only] = single.instances;
    await browser.visit(only.url, { serversMayGo: true }, async (page) => {
      const status = page.getByRole('banner').getByRole('status');
      await status.getByText('Connected to instance-0').waitFor();
      await only.stop('SIGKILL');
      await status.getByText('Connected to').waitFor({ state: 'detached' });
      await picture(page).getByText('Last known state').waitFor();
      await page.getByText('Connection lost. Trying to reconnect').waitFor();
      await picture(page).getByText('request rate unknown').waitFor();
      await single.restart(0);
      await status.getByText('Connected to instance-0').waitFor();
      await row(page, 'instance-0').getByText('Master').waitFor();
    });
  });

  test('draws no master without a majority, and nothing moves without a connection', async () => {
    const [first, second, own, learner] = cluster.instances;
    const servers = cluster.instances.map(({ url }) => url);
    await browser.visit(own.url, { servers, serversMayGo: true, still: false }, async (page) => {
      await picture(page).waitFor();
      await Promise.all([first.stop('SIGKILL'), second.stop('SIGKILL')]);
      await picture(page).getByText('A master needs 2 of the 3 voting instances').waitFor();
      await page.locator('.picture-master').waitFor({ state: 'detached' });
      await Promise.all([own.stop('SIGKILL'), learner?.stop('SIGKILL')]);
      await picture(page).getByText('Last known state').waitFor();
      assert.equal(await page.locator(MOVING).count(), 0);
    });
  });
});
