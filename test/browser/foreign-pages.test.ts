import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, describe, test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { browserMissing, TestBrowser } from './browser.ts';

const SHA1 = 'ab'.repeat(20);

describe('a page of another website', { skip: browserMissing }, () => {
  let browser: TestBrowser;
  before(async () => {
    browser = await TestBrowser.start();
  });
  after(() => browser[Symbol.asyncDispose]());

  test('cannot add a content with an image, change anything or read events', async () => {
    await using instance = await startSwarmkeeper();
    const announce = `/announce?info_hash=${'%AB'.repeat(20)}&peer_id=${'x'.repeat(20)}&port=6881&left=0&event=started`;
    await using site = await servePage('<!doctype html><title>another site</title>');
    await browser.visit(site.url, { servers: [instance.url], refusals: true }, async (page) => {
      // Chromium does not report every reply that it hides from the page, so collect the distinct ones.
      const answers = new Set<string>();
      page.on('response', (response) => {
        if (response.url().startsWith(instance.url))
          answers.add(`${new URL(response.url()).pathname} ${response.status()}`);
      });
      await page.evaluate(
        `(async () => {
          const load = async (path) => {
            const image = new Image();
            image.src = ${JSON.stringify(instance.url)} + path;
            await image.decode().catch(() => {});
          };
          const ask = (method, path) => fetch(${JSON.stringify(instance.url)} + path, { method, mode: 'no-cors' });
          await load(${JSON.stringify(announce)});
          await load('/api/v1/events');
          await ask('GET', ${JSON.stringify(announce)});
          await ask('GET', '/api/v1/events');
          await ask('POST', '/api/v1/cluster/step-down');
        })()`,
      );
      await waitFor('a reply for each path', () => answers.size >= 3);
      assert.deepEqual([...answers].sort(), ['/announce 403', '/api/v1/cluster/step-down 401', '/api/v1/events 403']);
    });
    const api = new TrackerApi(instance);
    assert.deepEqual(await api.contents(), []);
    // Without a browser the same request is a normal announce.
    assert.equal((await fetch(instance.url + announce)).status, 200);
    assert.deepEqual(
      (await api.contents()).map(({ sha1 }) => sha1),
      [SHA1],
    );
  });
});

/** Serves a website with one page. Its host name differs from the instance's, so the browser treats it as another site. */
async function servePage(html: string): Promise<AsyncDisposable & { readonly url: string }> {
  const server = createServer((_request, response) => response.setHeader('content-type', 'text/html').end(html));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    url: `http://localhost:${(server.address() as AddressInfo).port}/`,
    async [Symbol.asyncDispose]() {
      server.closeAllConnections();
      server.close();
    },
  };
}
