import assert from 'node:assert/strict';
import { copyFile } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import { TestUdpTracker } from '../../src/peer/discovery/trackers/testing/test-udp-tracker.ts';
import { makeEntries } from '../../src/peer/disk/tree/testing/disk-tree.ts';
import { testContent } from '../../src/peer/store/testing/test-content.ts';
import { sendRange, serve, withWebSeeds } from '../../src/peer/swarm/web/testing/test-web-seed.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { freePorts } from '../harness/free-ports.ts';
import { startCluster, type TestCluster } from '../harness/start-cluster.ts';
import { Stage } from '../peer/stage.ts';
import { assertAccessible, assertAccessibleIn, browserMissing, type Page, TestBrowser, waitOnPage } from './browser.ts';
import { PeerDaemon } from './peer-daemon.ts';
import { confirmPreview } from './send-steps.ts';

const MIB = 1024 * 1024;
/** A limit in KiB/s, slow enough that a test can watch the download. */
const SLOWLY = ['--download-rate', '300'];

const VIEWS = [
  { colorScheme: 'dark', width: 1_280 },
  { colorScheme: 'light', width: 390 },
] as const;

let cluster: TestCluster;
let browser: TestBrowser;
/** For the tests that do not mind the contents of other tests. */
let commonDaemon: PeerDaemon;
const cleanup = new AsyncDisposableStack();
before(async () => {
  if (browserMissing) return;
  cluster = cleanup.use(await startCluster({ instances: 1 }));
  browser = cleanup.use(await TestBrowser.start());
  const stage = await Stage.open({ after: (close) => cleanup.defer(close as () => Promise<void>) }, cluster.network);
  commonDaemon = await PeerDaemon.start(stage, 'daemon');
});
after(() => cleanup.disposeAsync());

/** The progress of the whole content on the page, from 0 to 100. */
async function percentOf(page: Page): Promise<number> {
  return Number(await page.getByRole('progressbar', { name: 'Total progress' }).getAttribute('aria-valuenow'));
}

test('a file can be shared on one page and downloaded on another, with a pause', {
  skip: browserMissing,
}, async (t) => {
  const stage = await Stage.open(t, cluster.network);
  await stage.write('film.mkv', 12 * MIB);
  const seeder = await PeerDaemon.start(stage, 'seeder');
  const leecher = await PeerDaemon.start(stage, 'leecher', ...SLOWLY);

  await browser.visit(seeder.url, {}, async (page) => {
    await page.getByRole('link', { name: 'Share files' }).click();
    await page.getByRole('button', { name: 'Upload', exact: true }).click();
    const chooser = page.waitForEvent('filechooser');
    await page.getByRole('button', { name: 'Choose files' }).click();
    await (await chooser).setFiles(stage.path('film.mkv'));
    await confirmPreview(page);
    await page.getByText('Shared', { exact: true }).waitFor();
    await page.getByRole('link', { name: 'film.mkv' }).click();
    await page.getByRole('heading', { name: 'film.mkv' }).waitFor();
    assert.equal(
      await page.getByRole('img', { name: /^Pieces of/ }).count(),
      0,
      'the map of a finished item is a detail',
    );
    await page.getByText('Details', { exact: true }).click();
    await page.getByText(/[\d,]+ pieces of /).waitFor();
  });

  await browser.visit(leecher.url, {}, async (page) => {
    await page.getByRole('link', { name: 'See what others share' }).click();
    await page.getByRole('button', { name: 'Download film.mkv' }).click();
    await page.getByRole('link', { name: /: show film\.mkv/ }).click();
    await page.getByText('Downloading', { exact: true }).waitFor();
    const first = await waitFor('the first percent', () => percentOf(page));
    await waitFor('more progress', async () => (await percentOf(page)) > first);
    const pieces = page.getByRole('img', { name: /^Pieces of film\.mkv: [\d,]+ of [\d,]+ complete/ });
    // A lone seeder announces each piece only when it sends it.
    assert.doesNotMatch((await pieces.getAttribute('aria-label')) ?? '', /no connected peer has/);
    await page.getByText('Details', { exact: true }).click();
    const peers = page.getByRole('table', { name: 'Connected peers of film.mkv' });
    await peers.getByText('Swarmkeeper').waitFor();
    assert.match((await peers.textContent())!, /100\s?%/);

    await page.getByRole('button', { name: 'Pause' }).click();
    await page.getByText('Paused', { exact: true }).waitFor();
    // Not `bytesDone`, because the last pieces may still be on their way to the disk.
    const [{ downloaded }] = await leecher.contents();
    await assertAccessible(page);
    const [{ state, downloaded: later }] = await leecher.contents();
    assert.deepEqual([state, later], ['paused', downloaded]);

    await leecher.liftLimits();
    await page.getByRole('button', { name: 'Resume' }).click();
    await page.getByText('Sharing', { exact: true }).waitFor();
    await page
      .getByRole('group')
      .getByRole('img', { name: /^Pieces of film\.mkv: all / })
      .waitFor();
    await page.getByRole('button', { name: 'Re-check' }).click();
    await page.getByText('Sharing', { exact: true }).waitFor();

    await page.getByRole('button', { name: 'Remove' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click();
    await page.getByRole('link', { name: 'See what others share' }).waitFor();
  });
  assert.deepEqual(await leecher.contents(), []);
  await stage.assertSame('film.mkv', 'leecher-downloads/film.mkv');
});

test('a torrent can be added by its URL, and the page lists its web seeds', { skip: browserMissing }, async (t) => {
  const content = testContent([{ path: [], length: MIB }], { pieceLength: 65_536 });
  const { url } = await serve(t, (request, response) => {
    if (request.url === '/x.torrent') response.end(withWebSeeds(content, `${url}old/`, url).metainfo);
    else if (request.url === '/content') sendRange(content, request, response);
    else response.writeHead(404).end();
  });
  const daemon = await PeerDaemon.start(await Stage.open(t, cluster.network), 'daemon', ...SLOWLY);
  await browser.visit(daemon.url, {}, async (page) => {
    await page.getByRole('button', { name: 'Add a download' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByRole('textbox').fill(`${url}x.torrent`);
    await dialog.getByRole('checkbox', { name: /choose the files/ }).uncheck();
    await dialog.getByRole('button', { name: 'Download', exact: true }).click();
    await waitFor('the download', async () => (await daemon.contents())[0]?.state === 'seeding');
    await page.getByText('Details', { exact: true }).click();
    const seeds = page.getByRole('table', { name: 'Web seeds of content' });
    await seeds.getByText(url, { exact: true }).waitFor();
    await seeds.getByText(/cannot send content: .* 404/).waitFor();
    await assertAccessibleIn(page, VIEWS);
  });
});

test('the details of a download list its trackers, without passkeys', { skip: browserMissing }, async (t) => {
  await using working = await TestUdpTracker.open();
  Object.assign(working, { peers: [{ host: '127.0.0.1', port: 9 }], seeders: 7, leechers: 1 });
  const daemon = await PeerDaemon.start(await Stage.open(t, cluster.network), 'daemon');
  const urls = [working.url, `http://127.0.0.1:9/announce/${'c0ffee'.repeat(5)}`];
  await browser.visit(daemon.url, {}, async (page) => {
    await page.getByRole('button', { name: 'Add a download' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByRole('textbox').fill(`magnet:?xt=urn:btih:${'ab'.repeat(20)}&dn=film&tr=${urls.join('&tr=')}`);
    await dialog.getByRole('button', { name: 'Download', exact: true }).click();
    await page.getByText('Details', { exact: true }).click();
    const rows = page.getByRole('table', { name: 'Trackers of film' }).getByRole('row');
    await rows.filter({ hasText: /working, 7 seeders, 1 leecherlast announce (?:just now|.* ago)1in \d/ }).waitFor();
    await rows.filter({ hasText: /announce\/\*\*\*failed: .*ECONNREFUSED.*in \d+ s/ }).waitFor();
    await rows.filter({ hasText: 'your cluster, working' }).waitFor();
    await assertAccessibleIn(page, VIEWS);
  });
});

test('dropped files are shared, whatever their names, and pages show names as text', {
  skip: browserMissing,
}, async (t) => {
  const stage = await Stage.open(t, cluster.network);
  const daemon = await PeerDaemon.start(stage, 'daemon');
  const names = [
    '<img src=x onerror=document.title=1>.txt',
    'תמונה של החתול.jpg',
    `${'n'.repeat(251)}.bin`,
    '"quoted" & <b>bold<b>',
  ];
  await browser.visit(`${daemon.url}share`, {}, async (page) => {
    const dropped = await page.evaluateHandle((names) => {
      const { DataTransfer, File } = globalThis as unknown as {
        DataTransfer: new () => { items: { add(file: object): void } };
        File: new (parts: string[], name: string) => object;
      };
      const data = new DataTransfer();
      for (const name of names) data.items.add(new File([`the bytes of ${name}`], name));
      return data;
    }, names);
    await page.getByRole('region', { name: 'Files to share' }).dispatchEvent('drop', { dataTransfer: dropped });
    await confirmPreview(page);
    for (const name of names) await page.getByRole('link', { name, exact: true }).waitFor();
    await assertAccessible(page);
    await page.getByRole('link', { name: names[0], exact: true }).click();
    await page.getByRole('heading', { name: names[0], exact: true }).waitFor();
    await assertAccessible(page);
    await page.getByRole('link', { name: '← Home' }).click();
    for (const name of names) await page.getByRole('link', { name, exact: true }).waitFor();
    await assertAccessible(page);
    await page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name: 'Browse' }).click();
    for (const name of names) {
      await page.getByRole('searchbox', { name: 'Search files and folders' }).fill(name);
      await page.getByRole('link', { name: `Sharing: show ${name}` }).waitFor();
    }
    assert.equal(await page.locator('main img').count(), 0);
    assert.equal(await page.title(), 'Browse · Swarmkeeper');
  });
  const shared = (await daemon.contents()).map(({ name, state }) => [name, state]);
  assert.deepEqual(shared.sort(), names.map((name) => [name, 'seeding']).sort());
});

test('contents of the share folder can be chosen from a list, with only the keyboard', {
  skip: browserMissing,
}, async (t) => {
  const stage = await Stage.open(t, cluster.network);
  await stage.write('open/albums/one/song.flac', 100_000);
  await stage.write('open/notes.txt', 100);
  const daemon = await PeerDaemon.start(stage, 'daemon', '--share-folder', stage.path('open'));
  await browser.visit(`${daemon.url}share`, {}, async (page) => {
    const press = async (name: string) => {
      const button = page.getByRole('button', { name, exact: true }).first();
      await button.focus();
      await page.keyboard.press('Enter');
    };
    await press('albums');
    await page.getByRole('button', { name: 'one', exact: true }).waitFor();
    await assertAccessible(page);
    await press('Share one');
    await press('Share now');
    await page.getByRole('link', { name: 'one', exact: true }).waitFor();
    await page.getByText('Shared', { exact: true }).waitFor();
    await press('open');
    await page.getByRole('button', { name: 'Share notes.txt' }).waitFor();
  });
  assert.deepEqual(
    (await daemon.contents()).map(({ name }) => name),
    ['one'],
  );
});

test('the page says when the peer is gone or was stopped there, and continues when it is back', {
  skip: browserMissing,
}, async (t) => {
  const stage = await Stage.open(t, cluster.network);
  await stage.write('kept', 100_000);
  const port = ['--api-port', String(freePorts(1)[0])];
  const first = await PeerDaemon.start(stage, 'daemon', ...port);
  await first.share(stage.path('kept'), 'kept');
  await browser.visit(first.url, { serversMayGo: true }, async (page) => {
    await page.getByText('Sharing', { exact: true }).first().waitFor();
    first.process.kill('SIGKILL');
    await first.process.ended();
    await page.getByText('The peer is not responding').waitFor();
    await page.getByRole('link', { name: 'kept' }).waitFor();
    const second = await PeerDaemon.start(stage, 'daemon', ...port);
    await page.getByText('The peer is not responding').waitFor({ state: 'hidden' });
    await page.getByRole('button', { name: 'Pause kept' }).click();
    await page.getByRole('button', { name: 'Resume kept' }).waitFor();

    await page.getByRole('button', { name: 'Stop the peer' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Stop' }).click();
    await page.getByText('The peer has stopped').waitFor();
    assert.equal(await page.getByText('not responding').count(), 0);
    assert.equal((await second.process.ended()).code, 0);
    await assertAccessible(page);
    const third = await PeerDaemon.start(stage, 'daemon', ...port);
    await page.getByRole('button', { name: 'Resume kept' }).waitFor();
    third.process.kill('SIGKILL');
    await page.getByText('The peer is not responding').waitFor();
  });
});

// It comes before the other tests of the common peer, because it expects no traffic.
test('the page can set rate limits, and shows a chart of the received data', { skip: browserMissing }, async () => {
  await browser.visit(`${commonDaemon.url}transfer`, {}, async (page) => {
    await page.getByRole('img', { name: /^Bytes per second\. Downloaded: now 0 B\/s/ }).waitFor();
    await page.getByRole('link', { name: 'Change limits' }).click();
    const field = page.getByLabel('Download limit (MiB/s)');
    await field.fill('much');
    await page.getByText('Enter a number of MiB per second').waitFor();
    await field.fill('1.5');
    // The message disappears after a few seconds, so let the page itself look for it.
    const applied = waitOnPage(page, "document.querySelector('[role=log]').textContent.includes('Limits saved')");
    await field.press('Enter');
    await applied;
    await page.goBack();
    await page.getByText('Download: 1.50 MiB/s').waitFor();
    await assertAccessible(page);
  });
  const reply = await fetch(`${commonDaemon.url}api/v1/peer`);
  assert.deepEqual(((await reply.json()) as { rates: object }).rates, { download: 1.5 * MIB, upload: null });
});

test('downloads can be added by name or torrent file, and errors appear next to the field', {
  skip: browserMissing,
}, async (t) => {
  const stage = await Stage.open(t, cluster.network);
  await stage.write('by-name', 100_000);
  await stage.write('by-file', 100_000);
  const { shared } = await stage.share(stage.path('by-name'), stage.path('by-file'));
  const torrent = shared.find(({ name }) => name === 'by-file')!.torrent;
  await commonDaemon.finds('by-name');
  await browser.visit(commonDaemon.url, { refusals: true }, async (page) => {
    const open = () => page.getByRole('button', { name: 'Add a download' }).click();
    await open();
    const dialog = page.getByRole('dialog');
    await dialog.getByRole('textbox').fill('nothing of that name');
    await page.keyboard.press('Enter');
    await dialog.getByRole('alert').getByText('nothing shared is named "nothing of that name"').waitFor();
    await assertAccessible(page);
    await dialog.getByRole('textbox').fill('by-name');
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'by-name' }).waitFor();
    await page.getByText('Sharing', { exact: true }).waitFor();
    await page.getByRole('link', { name: '← Home' }).click();
    await open();
    const chooser = page.waitForEvent('filechooser');
    await dialog.getByRole('button', { name: 'Choose torrent files' }).click();
    await (await chooser).setFiles(torrent);
    await page.getByRole('heading', { name: 'by-file' }).waitFor();
    await page.getByText('Sharing', { exact: true }).waitFor();
  });
});

test("the page names a user's file that is in the way of a download, and lets the user decide", {
  skip: browserMissing,
}, async (t) => {
  const stage = await Stage.open(t, cluster.network);
  await stage.write('plans.txt', 50_000);
  await stage.share(stage.path('plans.txt'));
  await stage.write('there-downloads/plans.txt', 10);
  await copyFile(stage.path('there-downloads/plans.txt'), stage.path('mine'));
  const there = await PeerDaemon.start(stage, 'there');
  await browser.visit(`${there.url}contents?search=plans`, {}, async (page) => {
    await page.getByRole('button', { name: 'Download plans.txt' }).click();
    const reason = 'plans.txt already exists and is not part of this download';
    await page.getByRole('log').getByText(`Download stopped: ${reason}`).waitFor();
    await page.getByRole('button', { name: 'Close message' }).click();
    await page.getByRole('link', { name: 'Stopped: show plans.txt' }).click();
    await page.getByText(reason).waitFor();
    await assertAccessible(page);
    await page.getByRole('link', { name: '← Home' }).click();
    await page.getByRole('row').getByText(reason).waitFor();
    await page.getByRole('link', { name: 'plans.txt' }).click();
    await page.getByRole('button', { name: 'Save elsewhere' }).click();
    const download = page.getByRole('dialog').getByRole('button', { name: 'Download' });
    assert.ok(await download.isDisabled(), 'the place must change first');
    await page.getByLabel('Name').fill('their plans.txt');
    await assertAccessible(page);
    await download.click();
    await page.getByText('Saved as').waitFor();
    await waitFor('the download', async () => (await there.contents())[0].state === 'seeding');
    await stage.assertSame('plans.txt', 'there-downloads/their plans.txt');
    await stage.assertSame('mine', 'there-downloads/plans.txt');

    await page.getByRole('button', { name: 'Remove' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click();
    await waitFor('the download to be removed', async () => (await there.contents()).length === 0);
    await page.goto(`${there.url}contents?search=plans`);
    await page.getByRole('button', { name: 'Download plans.txt' }).click();
    await page.getByRole('link', { name: 'Stopped: show plans.txt' }).click();
    await page.getByRole('button', { name: 'Replace it' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Replace' }).click();
    await waitFor('the download', async () => (await there.contents())[0]?.state === 'seeding');
    await stage.assertSame('plans.txt', 'there-downloads/plans.txt');
  });
});

test('the pages are accessible in both themes and on a phone', { skip: browserMissing }, async (t) => {
  const stage = await Stage.open(t, cluster.network);
  await stage.write('audited/a', 200_000);
  await stage.write('audited/b', 0);
  const daemon = await PeerDaemon.start(stage, 'daemon');
  await browser.visit(daemon.url, {}, async (page) => {
    await assertAccessible(page);
    const sha1 = await daemon.share(stage.path('audited'), 'audited');
    for (const path of ['', `downloads/${sha1}`, 'contents', 'share', 'transfer', 'nowhere']) {
      await page.goto(daemon.url + path);
      await page.getByRole('heading', { level: 1 }).waitFor();
      await assertAccessibleIn(page, VIEWS);
    }
  });
});

test('on a narrow phone, the download button is on the screen, even next to a long name', {
  skip: browserMissing,
}, async (t) => {
  const stage = await Stage.open(t, cluster.network);
  const name = `a long name ${'of a film '.repeat(10)}.mkv`;
  await stage.write(name, 1000);
  await stage.share(stage.path(name));
  const width = 320;
  await browser.visit(`${commonDaemon.url}contents`, { width, height: 640 }, async (page) => {
    const button = page.getByRole('button', { name: /^Download a long name/ });
    await button.waitFor();
    const box = await button.boundingBox();
    assert.ok(box && box.x >= 0 && box.x + box.width <= width, JSON.stringify(box));
    // Fails if something covers it.
    await button.click({ trial: true });
  });
});

test('the pages say what a share leaves out, and what a copy lacks', { skip: browserMissing }, async (t) => {
  const stage = await Stage.open(t, cluster.network);
  makeEntries(
    stage.folder,
    'course/task',
    'course/<b>notes -> task',
    'course/<i>up -> ..',
    'b-downloads/course/<b>notes',
  );
  const leecher = await PeerDaemon.start(stage, 'b');
  const sha1 = await commonDaemon.share(stage.path('course'), 'course');
  await leecher.download('course');
  await browser.visit(`${commonDaemon.url}share`, {}, async (page) => {
    await page.getByText('Not shared: <i>up; these links lead outside the folder').waitFor();
  });
  await browser.visit(`${leecher.url}downloads/${sha1}`, {}, async (page) => {
    await page.getByText('Links not copied: <b>notes; something else has its name.').waitFor();
  });
});
