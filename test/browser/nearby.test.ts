import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { Stage } from '../peer/stage.ts';
import { assertAccessibleIn, browserMissing, TestBrowser } from './browser.ts';
import { PeerDaemon } from './peer-daemon.ts';
import { confirmPreview, uploadFile } from './send-steps.ts';

const PHONE = { width: 390 } as const;
const VIEWS = [
  { colorScheme: 'dark', width: 1_280 },
  { colorScheme: 'light', ...PHONE },
] as const;

let browser: TestBrowser;
before(async () => {
  if (!browserMissing) browser = await TestBrowser.start();
});
after(() => browser?.[Symbol.asyncDispose]());

async function drop(page: Page, target: Locator, name: string): Promise<void> {
  const dataTransfer = await page.evaluateHandle((name) => {
    const data = new DataTransfer();
    data.items.add(new File(['dropped'], name));
    return data;
  }, name);
  await target.dispatchEvent('drop', { dataTransfer });
}

test('without a tracker, the pages send to a machine nearby, list what it shares, and make links', {
  skip: browserMissing,
}, async (t) => {
  const stage = await Stage.open(t);
  const [mine, theirs] = await Promise.all([
    PeerDaemon.start(stage, 'mine', '--link-port', '0'),
    PeerDaemon.start(stage, 'theirs', '--label', 'lab-a'),
  ]);

  await t.test('a file goes only to the chosen machine, and both sides show the same code', async () => {
    await browser.visit(mine.url, PHONE, async (page) => {
      await page.getByText('Only this machine can find what you share').waitFor();
      const machine = page.locator('.room-tile');
      await machine.waitFor();
      await drop(page, page.getByRole('heading', { name: 'Room' }), 'missed.txt');
      await page.getByText(/Nothing was sent/).waitFor();

      await machine.click();
      await page
        .getByRole('dialog')
        .getByText(/version \d/)
        .waitFor();
      await page.getByRole('button', { name: 'Send files' }).click();
      await uploadFile(page, 'answer.txt', '42');
      const code = await page.locator('.short-code').first().textContent();
      assert.match(code!, /^[\d ]{6,}$/);
      await assertAccessibleIn(page, VIEWS);
      await browser.visit(theirs.url, PHONE, async (asked) => {
        assert.equal(await asked.locator('.short-code').textContent(), code);
        await assertAccessibleIn(asked, VIEWS);
        await page.getByRole('button', { name: /^Confirm the code/ }).click();
        await asked.getByRole('button', { name: /^Accept answer/ }).click();
        await asked.getByText('· Received').waitFor();
      });
      await page.getByRole('region', { name: 'Room' }).getByText('1 of 1 has it').waitFor();
      await page
        .getByRole('row', { name: /answer\.txt/ })
        .getByText('· Sent')
        .waitFor();
      await drop(page, machine, 'dropped.txt');
      await confirmPreview(page);
      await page.getByRole('link', { name: 'Open dropped.txt' }).waitFor();
      await drop(page, page.getByRole('button', { name: 'Send to lab-a' }), 'for-the-lab.txt');
      await confirmPreview(page);
      await page.getByRole('button', { name: /^dropped.txt ?: 0 of 1/ }).click();
      await page.getByRole('link', { name: 'Open dropped.txt' }).waitFor();
    });
    const sent = (await mine.contents()).map(({ name, sentBy }) => [name, sentBy !== undefined]);
    assert.deepEqual(sent.sort(), [
      ['answer.txt', true],
      ['dropped.txt', true],
      ['for-the-lab.txt', true],
    ]);
    const [from] = readdirSync(stage.path('theirs-downloads'));
    assert.equal(readFileSync(stage.path('theirs-downloads', from, 'answer.txt'), 'utf8'), '42');
    const [{ sha1 }] = await mine.contents();
    assert.equal((await fetch(`${mine.url}api/v1/contents/${sha1}/link`, { method: 'PUT' })).status, 409);
  });

  await t.test('the list says who shares a content', async () => {
    await stage.write('talk.pdf', 5_000);
    await theirs.share(stage.path('talk.pdf'), 'talk.pdf');
    await browser.visit(`${mine.url}contents`, PHONE, async (page) => {
      await page
        .getByRole('row', { name: /talk\.pdf/ })
        .getByText(/shared by/)
        .waitFor();
      await assertAccessibleIn(page, VIEWS);
    });
  });

  await t.test('a link shows names as text, runs no shared script, and can be ended', async () => {
    const odd = `<img src=x onerror=alert(1)> ${'long'.repeat(30)}.txt`;
    await stage.write(`site/${odd}`, 10);
    writeFileSync(stage.path('site/page.html'), `<p>still</p><script>document.body.textContent = 'ran'</script>`);
    const sha1 = await mine.share(stage.path('site'), 'site');
    await browser.visit(`${mine.url}downloads/${sha1}`, PHONE, async (page) => {
      await page.getByRole('button', { name: 'Create a link' }).click();
      await confirmPreview(page);
      const url = await page
        .getByRole('region', { name: /^Link for/ })
        .getByRole('link')
        .textContent();
      await assertAccessibleIn(page, VIEWS);
      await browser.visit(url!, { ...PHONE, blocked: true, refusals: true }, async (visitor) => {
        await visitor.getByRole('link', { name: odd }).waitFor();
        await assertAccessibleIn(visitor, VIEWS);
        const download = visitor.waitForEvent('download');
        await visitor.getByRole('link', { name: 'Download all as ZIP' }).click();
        assert.deepEqual([(await download).suggestedFilename(), await (await download).failure()], ['site.zip', null]);
        await visitor.getByRole('link', { name: 'page.html' }).click();
        await visitor.getByText('still').waitFor();
      });
      await page.getByRole('button', { name: 'End the link' }).click();
      await page.getByRole('button', { name: 'Create a link' }).waitFor();
      await assert.rejects(fetch(url!));
    });
  });
});
