import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { test } from 'node:test';
import { EXTENDED_HANDSHAKE, encodeExtendedHandshake } from '../../src/bittorrent/extension-protocol.ts';
import { parseInfoHash } from '../../src/bittorrent/info-hash.ts';
import { encodeExtended, encodeHandshake } from '../../src/bittorrent/peer-wire.ts';
import { TestUdpTracker } from '../../src/peer/discovery/trackers/testing/test-udp-tracker.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { announceContents } from '../harness/announce-contents.ts';
import { startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { assertHarmless, HOSTILE, HOSTILE_NAME, READABLE } from '../output/strangers-text.ts';
import { Stage } from '../peer/stage.ts';
import { browserMissing, type Page, TestBrowser } from './browser.ts';

/** Checks all texts that the page shows or offers to screen readers. */
async function assertHarmlessPage(page: Page): Promise<void> {
  const texts: string[] = await page.evaluate(`(() => {
    const texts = [document.title];
    const nodes = document.createTreeWalker(document.getElementById('app'), NodeFilter.SHOW_TEXT | NodeFilter.SHOW_ELEMENT);
    while (nodes.nextNode()) {
      const node = nodes.currentNode;
      if (node.nodeType === Node.TEXT_NODE) texts.push(node.data);
      else for (const name of ['title', 'aria-label', 'aria-valuetext', 'placeholder']) texts.push(node.getAttribute(name) ?? '');
    }
    return texts;
  })()`);
  assert.ok(texts.some((text) => text.includes(READABLE)));
  texts.forEach(assertHarmless);
}

test('text from other people cannot deceive the reader of a page', { skip: browserMissing }, async (t) => {
  await using browser = await TestBrowser.start();
  await using instance = await startSwarmkeeper();
  await announceContents(instance.clientPort, [{ infoHash: newInfoHash(), name: HOSTILE_NAME, size: 1 }]);

  await t.test('names on the pages of the cluster', async () => {
    await browser.visit(`${instance.url}/contents`, {}, async (page) => {
      await page.getByRole('link', { name: READABLE }).waitFor();
      await assertHarmlessPage(page);
      await page.getByRole('link', { name: READABLE }).click();
      await page.getByRole('heading', { level: 1, name: READABLE }).waitFor();
      await assertHarmlessPage(page);
    });
  });

  const stage = await Stage.open(t);
  await stage.write('open/shared', 100_000);
  const folders = ['--data', stage.path('daemon'), '--downloads', stage.path('downloads')];
  const daemon = stage.run('peer', ...folders, '--api-port', '0', '--share-folder', stage.path('open'));
  const { url, port } = await daemon.until('it listens', () =>
    daemon.jsonLines.find(({ event }) => event === 'listening'),
  );
  const add = async (path: string, body: object) => {
    const headers = { 'content-type': 'application/json' };
    const reply = await fetch(`${url}api/v1/${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
    assert.ok(reply.ok, await reply.text());
  };

  await t.test('error messages of trackers on the pages of a peer', async () => {
    await using tracker = await TestUdpTracker.open();
    tracker.manner = ({ kind }) => (kind === 'connect' ? 'reply' : { error: HOSTILE });
    await stage.write(HOSTILE_NAME, 100_000);
    const { shared } = await stage.share(stage.path(HOSTILE_NAME), '--private', '--announce', tracker.url);
    const added = await fetch(`${url}api/v1/torrents`, {
      method: 'POST',
      headers: { 'content-type': 'application/x-bittorrent' },
      body: await readFile(shared[0].torrent),
    });
    assert.ok(added.ok);
    await browser.visit(`${url}downloads/${shared[0].sha1}`, {}, async (page) => {
      await page.getByText('Details', { exact: true }).click();
      await page.getByText('the tracker refused: film').first().waitFor();
      await assertHarmlessPage(page);
    });
  });

  await t.test('names of clients on the pages of a peer', async () => {
    await add('shares', { path: stage.path('open/shared') });
    const sha1 = await waitFor('the content to be shared', async () => {
      const { contents } = (await (await fetch(`${url}api/v1/contents`)).json()) as {
        contents: { name: string; state: string; sha1: string }[];
      };
      return contents.find(({ name, state }) => name === 'shared' && state === 'seeding')?.sha1;
    });
    const socket = connect(port as number, '127.0.0.1');
    await once(socket, 'connect');
    const features = { extended: true, fast: false, dht: false };
    const peerId = Buffer.from('-XX0000-\x1b[2J\x9b\u202eabc'.padEnd(20), 'latin1').subarray(0, 20);
    socket.write(encodeHandshake({ infoHash: parseInfoHash(sha1), peerId, features }));
    const handshake = encodeExtendedHandshake({ extensions: new Map(), client: HOSTILE });
    socket.write(encodeExtended(EXTENDED_HANDSHAKE, handshake));
    await browser.visit(`${url}downloads/${sha1}`, {}, async (page) => {
      await page.getByText('Details', { exact: true }).click();
      await page.getByRole('table', { name: 'Peers of shared' }).getByText('film').waitFor();
      await assertHarmlessPage(page);
    });
    socket.destroy();
  });
});
