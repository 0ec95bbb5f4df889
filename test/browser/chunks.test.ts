import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { Stage } from '../peer/stage.ts';
import { assertAccessible, assertAccessibleIn, browserMissing, TestBrowser } from './browser.ts';
import { PeerDaemon } from './peer-daemon.ts';

const VIEWS = [
  { colorScheme: 'dark', width: 1_280 },
  { colorScheme: 'light', width: 390 },
] as const;

test('the details of a download show its rows of CHUNK as they arrive', { skip: browserMissing }, async (t) => {
  const stage = await Stage.open(t);
  await stage.write('film.mkv', 8 * 2 ** 20);
  const { shared } = await stage.share(stage.path('film.mkv'));
  const daemon = await PeerDaemon.start(stage, 'daemon', '--download-rate', '100K');
  await daemon.finds('film.mkv');
  await using browser = await TestBrowser.start();

  await browser.visit(daemon.url, {}, async (page) => {
    const card = page.getByRole('region', { name: 'CHUNK', exact: true });
    await page.getByRole('link', { name: 'See what others share' }).click();

    await t.test('an empty list has no pager', async () => {
      const pager = page.getByRole('navigation', { name: 'Pages of items' });
      await pager.waitFor();
      await page.getByLabel('Search files and folders').fill('nothing');
      await pager.waitFor({ state: 'detached' });
      await page.getByLabel('Search files and folders').fill('');
    });

    await page.getByRole('button', { name: 'Download film.mkv' }).click();
    await page.getByRole('link', { name: /: show film\.mkv/ }).click();
    await page.getByText('Details', { exact: true }).click();
    await card.getByRole('rowheader', { name: shared[0].sha1 }).first().waitFor();
    assert.deepEqual(await card.getByRole('columnheader').allInnerTexts(), ['sha1', 'offset']);
    assert.equal((await daemon.contents())[0].state, 'downloading');

    await daemon.liftLimits();
    const { pieceCount } = await (await fetch(`${daemon.url}api/v1/contents/${shared[0].sha1}/pieces`)).json();
    await card.getByText(`1–10 of ${pieceCount}`).waitFor();
    await card.getByRole('button', { name: 'Next' }).click();
    await card.getByText(`11–20 of ${pieceCount}`).waitFor();
    using database = new DatabaseSync(stage.path('daemon', 'peer', 'peer.db'));
    const rows = database.prepare('SELECT offset FROM CHUNK ORDER BY offset LIMIT 10 OFFSET 10').all();
    const offsets = rows.map(({ offset }) => String(offset));
    assert.deepEqual(await card.getByRole('cell').allInnerTexts(), offsets);
    await assertAccessibleIn(page, VIEWS);

    await t.test('a later page that has lost its rows leads back to the first', async () => {
      database.exec('PRAGMA busy_timeout = 5000; DELETE FROM CHUNK');
      await card.getByText('Nothing on this page').waitFor();
      await card.getByRole('button', { name: 'First' }).click();
      await card.getByRole('navigation').waitFor({ state: 'detached' });
      await card.getByText('No rows yet').waitFor();
      await assertAccessible(page);
    });
  });
});
