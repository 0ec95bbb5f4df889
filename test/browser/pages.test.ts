import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { inSoak } from '../../src/runtime/testing/variants.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { announceContents } from '../harness/announce-contents.ts';
import { startCluster } from '../harness/start-cluster.ts';
import { type SwarmkeeperInstance, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { assertAccessibleIn, browserMissing, type Page, TestBrowser, type View, waitOnPage } from './browser.ts';

/** Maximum size of everything that a page loads before it shows its content, in compressed bytes. */
const FIRST_LOAD_BYTES = 150_000;
/** A phone, a tablet and a desk. */
const VIEWS: readonly View[] = [
  { colorScheme: 'light', width: 390 },
  { colorScheme: 'dark', width: 820 },
  { colorScheme: 'light', width: 1_440 },
  ...inSoak(
    { colorScheme: 'dark', width: 390 },
    { colorScheme: 'light', width: 820 },
    { colorScheme: 'dark', width: 1_440 },
  ),
];

describe('the pages of the cluster', { skip: browserMissing }, () => {
  let browser: TestBrowser;
  let instance: SwarmkeeperInstance;
  before(async () => {
    browser = await TestBrowser.start();
    instance = await startSwarmkeeper();
  });
  after(async () => {
    await browser?.[Symbol.asyncDispose]();
    await instance?.[Symbol.asyncDispose]();
  });

  test('have a strict content security policy and no inline scripts or styles', async () => {
    for (const path of ['/', '/contents', '/settings']) {
      const response = await fetch(instance.url + path, { headers: { accept: 'text/html' } });
      const policy = response.headers.get('content-security-policy') ?? '';
      const rules = new Map(policy.split('; ').map((rule) => [rule.split(' ')[0], rule.split(' ').slice(1)]));
      assert.deepEqual(rules.get('default-src'), ["'none'"]);
      assert.deepEqual(rules.get('script-src'), ["'self'"]);
      assert.deepEqual(rules.get('style-src'), ["'self'"]);
      // Strangers get this policy too, so it cannot list the instances.
      assert.doesNotMatch(policy.replace('connect-src *;', ''), /unsafe|\*|https?:/);
      const html = await response.text();
      for (const [, attributes, content] of html.matchAll(/<script\b([^>]*)>([^<]*)<\/script>/g)) {
        assert.match(attributes, / src="\/[^"]+"/);
        assert.equal(content.trim(), '');
      }
      assert.doesNotMatch(html, /<style|\sstyle=|\son\w+=|javascript:/i);
    }
  });

  test(`load at most ${FIRST_LOAD_BYTES} compressed bytes`, async () => {
    for (const path of ['/', '/contents', '/settings']) {
      await browser.visit('about:blank', { servers: [instance.url] }, async (page) => {
        let bytes = 0;
        const assets: string[] = [];
        const session = await page.context().newCDPSession(page);
        await session.send('Network.enable');
        const urls = new Map<string, string>();
        session.on('Network.responseReceived', ({ requestId, response }) => {
          urls.set(requestId, response.url);
        });
        // Count bytes on the network, including headers. Event streams never finish, so they do not count.
        session.on('Network.loadingFinished', ({ requestId, encodedDataLength }) => {
          bytes += encodedDataLength;
          assets.push(`${urls.get(requestId)} ${encodedDataLength}`);
        });
        await page.goto(instance.url + path, { waitUntil: 'load' });
        await page.getByRole('heading', { level: 1 }).waitFor();
        await waitFor('the page, its scripts and its styles to be counted', () => assets.length >= 3);
        assert.ok(bytes <= FIRST_LOAD_BYTES, `${bytes} bytes: ${assets.join(', ')}`);
      });
    }
  });

  test('can all be reached with the keyboard, starting at the first element', async () => {
    await browser.visit(instance.url, {}, async (page) => {
      await page.getByRole('heading', { level: 1 }).waitFor();
      const focused = () =>
        page.evaluate("document.activeElement.textContent.trim() + ' ' + document.activeElement.tagName");
      await page.keyboard.press('Tab');
      assert.match(String(await focused()), /skip to content A/i);
      for (const [link, heading] of [
        ['Contents', 'Contents'],
        ['Settings', 'Settings'],
      ] as const) {
        for (let presses = 0; !String(await focused()).startsWith(link); presses++) {
          assert.ok(presses < 60, `the Tab key must reach ${link}`);
          await page.keyboard.press('Tab');
        }
        const outline = await page.evaluate(
          "(() => { const { outlineStyle, outlineWidth, boxShadow } = getComputedStyle(document.activeElement); return (outlineStyle !== 'none' && outlineWidth !== '0px') || boxShadow !== 'none'; })()",
        );
        assert.ok(outline, `the focus must be visible on ${link}`);
        await page.keyboard.press('Enter');
        await page.getByRole('heading', { level: 1, name: heading }).waitFor();
        // A moment later, the new heading gets the focus. Without waiting, it could take it from the next link.
        await waitOnPage(page, "document.activeElement.tagName === 'H1'");
      }
    });
  });

  test('are accessible in both themes and at three widths, and never wider than the window', async () => {
    await using cluster = await startCluster();
    const [dead] = await cluster.slaves();
    const watched = cluster.instances.find((each) => each !== dead)!;
    const content = { infoHash: newInfoHash(), name: 'A film.mkv', size: 700_000_000 };
    const others = Array.from({ length: 60 }, (_, i) => ({
      infoHash: newInfoHash(),
      name: `${i} `.repeat(40),
      size: i,
    }));
    await announceContents((await cluster.master()).clientPort, [content, ...others]);
    const sha1 = Buffer.from(content.infoHash).toString('hex');
    await new TrackerApi(watched).addToList('deny', others[1].infoHash);
    // A dead member makes the pages show a warning.
    await dead.stop('SIGKILL');
    const shows: [path: string, shown: (page: Page) => Promise<void>][] = [
      ['/', (page) => page.getByText(`${dead.listening.name} is dead`).first().waitFor()],
      ['/contents', (page) => page.getByRole('table').getByRole('link').first().waitFor()],
      [`/contents/${sha1}`, (page) => page.getByText('127.0.0.1:6881').first().waitFor()],
      ['/settings', (page) => page.getByRole('table', { name: 'The deny-list' }).getByRole('link').waitFor()],
    ];
    const servers = cluster.instances.map(({ url }) => url);
    await browser.visit(await new TrackerApi(watched).link(), { servers, serversMayGo: true }, async (page) => {
      for (const [path, shown] of shows) {
        await page.goto(watched.url + path);
        await shown(page);
        await assertAccessibleIn(page, VIEWS);
      }
    });
  });
});
