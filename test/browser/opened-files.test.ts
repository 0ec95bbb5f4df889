import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { after, before, describe, test } from 'node:test';
import { TestPeerApi } from '../../src/api/peer/testing/test-peer-api.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { assertAccessible, browserMissing, TestBrowser } from './browser.ts';

/** Seconds of the sound that the test plays. */
const SECONDS = 20;
const HOSTILE = `<!doctype html><title>harmless</title>
<script>document.title = 'it ran'; fetch('/api/v1/rates', { method: 'PUT', body: '{"upload":2048}' });</script>
<img src="/api/v1/contents" onerror="document.title = 'it ran'">
<iframe src="/"></iframe>
<form action="/api/v1/contents" method="post"><button>Press me</button></form><p>a page of a stranger</p>`;

describe('the files of a content', { skip: browserMissing }, () => {
  let browser: TestBrowser;
  before(async () => {
    browser = await TestBrowser.start();
  });
  after(() => browser[Symbol.asyncDispose]());

  test('can be played, opened and saved on the page, and a page among them cannot use the peer', async (t) => {
    const peer = await TestPeerApi.start(t);
    await peer.write('all/sound.wav', 0);
    await writeFile(peer.path('all/sound.wav'), sound());
    await writeFile(peer.path('all/page.html'), HOSTILE);
    const { content } = await peer.peer.paths.share(peer.path('all'));
    const url = `http://127.0.0.1:${peer.api.port}/downloads/${content.sha1}`;
    await browser.visit(url, { blocked: true, refusals: true }, async (page) => {
      await page.getByRole('button', { name: 'Play sound.wav' }).click();
      const player = async (what: string) => Number(await page.evaluate(`document.querySelector('video').${what}`));
      await waitFor('the sound to play', async () => (await player('currentTime')) > 0);
      assert.equal(Math.round(await player('duration')), SECONDS);
      await assertAccessible(page);
      await page.getByRole('dialog').getByRole('button', { name: 'Close', exact: true }).click();

      const saving = page.waitForEvent('download');
      await page.getByRole('link', { name: 'Save page.html' }).click();
      const saved = await saving;
      assert.equal(saved.suggestedFilename(), 'page.html');
      assert.equal(await readFile(await saved.path(), 'utf8'), HOSTILE);

      const opening = page.context().waitForEvent('page');
      await page.getByRole('link', { name: 'Open page.html' }).click();
      const opened = await opening;
      await opened.getByText('a page of a stranger').waitFor();
      await opened.getByRole('button', { name: 'Press me' }).click();
      assert.equal(await opened.title(), 'harmless');
      // Even if a script ran there, it would belong to no site, and the peer would refuse it.
      assert.equal(await opened.evaluate('self.origin'), 'null');
      const reply = await opened.evaluate("fetch('/api/v1/contents').then(() => 'answered', () => 'refused')");
      assert.equal(reply, 'refused');
    });
    assert.deepEqual((await peer.ask('GET', '/peer')).body.rates, { upload: null, download: null });
  });
});

/** Returns a WAV file with a tone: 8,000 samples of one byte per second. */
function sound(): Uint8Array {
  const rate = 8_000;
  const samples = Uint8Array.from({ length: rate * SECONDS }, (_, i) => 128 + 60 * Math.sin(i / 3));
  const head = Buffer.alloc(44);
  head.write('RIFF', 0);
  head.writeUInt32LE(36 + samples.length, 4);
  head.write('WAVEfmt ', 8);
  head.writeUInt32LE(16, 16);
  head.writeUInt16LE(1, 20);
  head.writeUInt16LE(1, 22);
  head.writeUInt32LE(rate, 24);
  head.writeUInt32LE(rate, 28);
  head.writeUInt16LE(1, 32);
  head.writeUInt16LE(8, 34);
  head.write('data', 36);
  head.writeUInt32LE(samples.length, 40);
  return Buffer.concat([head, samples]);
}
