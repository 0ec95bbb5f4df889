import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { TestPeerApi } from '../../src/api/peer/testing/test-peer-api.ts';
import { browserMissing, TestBrowser } from './browser.ts';

const TOKEN = 'the-token-of-this-run_0123456789';

describe('a browser that the peer cannot identify', { skip: browserMissing }, () => {
  let browser: TestBrowser;
  before(async () => {
    browser = await TestBrowser.start();
  });
  after(() => browser[Symbol.asyncDispose]());

  test('can open the pages with the token in the URL, which then disappears from the address bar', async (t) => {
    const peer = await TestPeerApi.start(t, { token: TOKEN });
    const url = `http://127.0.0.1:${peer.api.port}/`;
    // These requests seem to come through a proxy, so they could be from any user.
    const headers = { 'x-forwarded-for': '192.0.2.1' };
    await browser.visit(url, { headers, refusals: true }, async (page) => {
      await page.getByText('only the user who runs this peer may use it').waitFor();
      await page.goto('about:blank');
      await page.goto(`${url}#token=${TOKEN}`);
      await page.getByText('Running', { exact: true }).waitFor();
      assert.equal(page.url(), url);
      await page.reload();
      await page.getByText('Running', { exact: true }).waitFor();
      const other = await page.context().newPage();
      await other.goto(`${url}share`);
      await other.getByRole('heading', { name: 'Share' }).first().waitFor();
    });
  });
});
