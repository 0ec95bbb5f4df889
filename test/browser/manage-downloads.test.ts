import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { startCluster, type TestCluster } from '../harness/start-cluster.ts';
import { Stage } from '../peer/stage.ts';
import { assertAccessibleIn, browserMissing, type Page, TestBrowser } from './browser.ts';
import { PeerDaemon } from './peer-daemon.ts';
import { confirmPreview } from './send-steps.ts';

const VIEWS = [
  { colorScheme: 'dark', width: 1_280 },
  { colorScheme: 'light', width: 390 },
] as const;

let cluster: TestCluster;
let browser: TestBrowser;
before(async () => {
  if (browserMissing) return;
  cluster = await startCluster({ instances: 1 });
  browser = await TestBrowser.start();
});
after(async () => {
  await browser?.[Symbol.asyncDispose]();
  await cluster?.[Symbol.asyncDispose]();
});

test('a user can look inside a folder, choose files and a folder, and change the choice later', {
  skip: browserMissing,
}, async (t) => {
  const stage = await Stage.open(t, cluster.network);
  await stage.write('course/lesson 1/film.mkv', 300_000);
  await stage.write('course/lesson 1/slides.pdf', 40_000);
  await stage.write('course/lesson 2/film.mkv', 200_000);
  await stage.share(stage.path('course'));
  const daemon = await PeerDaemon.start(stage, 'daemon');
  await browser.visit(`${daemon.url}contents?search=course`, {}, async (page) => {
    await page.getByRole('button', { name: 'Look inside course' }).click();
    await page.getByRole('heading', { name: 'Nothing is downloaded yet' }).waitFor();
    // Use `click`, because `check` and `uncheck` fail if the box has disappeared when they look at it again. That happens as soon as
    // everything is downloaded.
    const box = (name: string) => page.getByRole('checkbox', { name: `Download ${name}`, exact: true });
    await box('lesson 2').click();
    await page.getByRole('button', { name: 'lesson 1', exact: true }).click();
    await box('slides.pdf').click();
    await page.getByText('1 of 2 chosen').waitFor();
    await page.getByRole('button', { name: 'Change' }).click();
    await page.getByLabel('New folder').fill('school');
    await page.getByRole('button', { name: 'Add', exact: true }).click();
    await page.getByText('daemon-downloads/school').waitFor();
    await assertAccessibleIn(page, VIEWS);
    await page.getByRole('button', { name: /^Download \d/ }).click();
    await page.getByText('Sharing', { exact: true }).waitFor();
    await stage.assertSame('course/lesson 1/film.mkv', 'daemon-downloads/school/course/lesson 1/film.mkv');

    await box('everything in course').click();
    await waitFor('the rest', async () => {
      const [{ state, bytesDone, size }] = await daemon.contents();
      return state === 'seeding' && bytesDone === size;
    });
  });
  await stage.assertSame('course', 'daemon-downloads/school/course');
});

test('looking inside an item leaves nothing behind, however the user leaves', { skip: browserMissing }, async (t) => {
  const stage = await Stage.open(t, cluster.network);
  await stage.write('album/song', 30_000);
  await stage.share(stage.path('album'));
  const daemon = await PeerDaemon.start(stage, 'daemon');
  const browse = `${daemon.url}contents?search=album`;
  await browser.visit(browse, {}, async (page) => {
    const files = page.getByRole('heading', { name: 'Nothing is downloaded yet' });
    const goHome = () => page.getByRole('navigation').getByRole('link', { name: 'Home' }).click();
    const look = async () => {
      await page.goto(browse);
      await page.getByRole('button', { name: 'Look inside album' }).click();
      await files.waitFor();
    };
    const reloadAndGoHome = async () => {
      await page.reload();
      await files.waitFor();
      await goHome();
    };
    for (const leave of [goHome, () => page.goBack(), () => page.goto('about:blank'), reloadAndGoHome]) {
      await look();
      await leave();
      await waitFor('an empty list', async () => (await daemon.contents()).length === 0);
    }
    await look();
    await page.getByRole('button', { name: /^Download \d/ }).click();
    await page.getByText('Sharing', { exact: true }).waitFor();
    await Promise.all([page.waitForResponse(/\/preview$/), goHome()]);
    assert.equal((await daemon.contents()).length, 1);
  });
});

test('a bad torrent file is named, and the good ones beside it are shown as added', {
  skip: browserMissing,
}, async (t) => {
  const stage = await Stage.open(t, cluster.network);
  await stage.write('good', 1_000);
  const [{ torrent }] = (await stage.share(stage.path('good'))).shared;
  const daemon = await PeerDaemon.start(stage, 'daemon');
  const fileOf = (name: string, buffer: Buffer) => ({ name, mimeType: 'application/x-bittorrent', buffer });
  const good = fileOf('good.torrent', readFileSync(torrent));
  await browser.visit(daemon.url, { badInput: true, refusals: true }, async (page) => {
    await page.getByRole('button', { name: 'Add a download' }).click();
    const dialog = page.getByRole('dialog');
    const input = dialog.getByLabel('Torrent files');
    await input.setInputFiles([
      fileOf('bad.torrent', Buffer.from('<html>')),
      good,
      fileOf('empty.torrent', Buffer.of()),
    ]);
    for (const line of ['bad.torrent was not added', 'good.torrent was added', 'empty.torrent was not added']) {
      await dialog.getByText(line).waitFor();
    }
    assert.doesNotMatch(await dialog.innerText(), /body/);
    assert.equal(await dialog.getByRole('textbox').getAttribute('aria-invalid'), null);
    await assertAccessibleIn(page, VIEWS);

    await page.route('**/api/v1/torrents*', async (route) => {
      const [known] = await daemon.contents();
      await route.fulfill({ status: 201, json: { ...known, warnings: ['it has 2 new trackers'] } });
    });
    await input.setInputFiles([good]);
    await page.getByRole('log').getByText('it has 2 new trackers').waitFor();
  });
});

test('a user can sort and select downloads, and delete them with their files', { skip: browserMissing }, async (t) => {
  const stage = await Stage.open(t, cluster.network);
  const names = ['part 10', 'part 2', 'small'];
  for (const name of names) await stage.write(name, name === 'small' ? 1_000 : 60_000);
  await stage.share(...names.map((name) => stage.path(name)));
  const daemon = await PeerDaemon.start(stage, 'daemon');
  for (const name of names) await daemon.download(name);
  await browser.visit(daemon.url, {}, async (page) => {
    const shown = () => page.getByRole('table').getByRole('link').allTextContents();
    await waitFor('the newest to be first', async () => (await shown())[0] === 'small');
    await page.getByText(/ free$/).waitFor();
    await page.getByRole('combobox', { name: 'Order' }).selectOption('Name');
    await waitFor('the order by name', async () => (await shown()).join() === 'part 2,part 10,small');

    await page.getByRole('checkbox', { name: 'Select part 2' }).check();
    await page.getByRole('checkbox', { name: 'Select part 10' }).check();
    const actions = page.getByRole('region', { name: 'Selected items' });
    await actions.getByText('2 selected').waitFor();
    await assertAccessibleIn(page, VIEWS);
    await actions.getByRole('button', { name: 'Pause' }).click();
    await waitFor('both to be paused', async () => {
      const states = (await daemon.contents()).map(({ state }) => state);
      return states.filter((state) => state === 'paused').length === 2;
    });
    await actions.getByRole('button', { name: 'Remove' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByRole('checkbox', { name: 'Also delete 2 files that this peer created' }).check();
    await assertAccessibleIn(page, VIEWS);
    await dialog.getByText('part 10').waitFor();
    await dialog.getByRole('button', { name: 'Remove and delete' }).click();
    await waitFor('one to be left', async () => (await shown()).join() === 'small');
  });
  // The list forgets a content before its files are deleted.
  const left = () => names.filter((name) => existsSync(stage.path('daemon-downloads', name))).join();
  await waitFor('the files of the others to be deleted', () => left() === 'small');
});

/** Drops a folder on the page. A script cannot create one, so this imitates what the browser passes on. */
async function dropFolder(page: Page, name: string, files: Readonly<Record<string, string>>): Promise<void> {
  await page.evaluate(
    ([name, files]) => {
      const { document, Event, File } = globalThis as unknown as {
        document: { body: { dispatchEvent(event: object): void } };
        Event: new (type: string, options: object) => object;
        File: new (parts: string[], name: string) => object;
      };
      const entryOf = (name: string, text: string) => ({
        name,
        isDirectory: false,
        file: (done: (file: object) => void) => done(new File([text], name)),
      });
      const folderOf = (name: string, entries: object[]) => ({
        name,
        isDirectory: true,
        createReader: () => ({ readEntries: (done: (entries: object[]) => void) => done(entries.splice(0, 1)) }),
      });
      const inside = Object.entries(files).map(([name, text]) => entryOf(name, text));
      const folder = folderOf(name, [folderOf('inside', inside), entryOf('top.txt', 'the first')]);
      const item = { kind: 'file', webkitGetAsEntry: () => folder, getAsFile: () => null };
      const drop = new Event('drop', { bubbles: true, cancelable: true });
      Object.defineProperty(drop, 'dataTransfer', { value: { types: ['Files'], items: [item] } });
      document.body.dispatchEvent(drop);
    },
    [name, files] as const,
  );
}

test('a folder can be dropped on any page, and everything in it is shared', { skip: browserMissing }, async (t) => {
  const stage = await Stage.open(t, cluster.network);
  const daemon = await PeerDaemon.start(stage, 'daemon');
  await browser.visit(`${daemon.url}transfer`, {}, async (page) => {
    await page.getByRole('heading', { level: 1, name: 'Transfer' }).waitFor();
    await dropFolder(page, 'holiday', { 'a.txt': 'one', 'b.txt': 'two' });
    await page.getByRole('heading', { level: 1, name: 'Share' }).waitFor();
    await confirmPreview(page);
    await page.getByRole('link', { name: 'holiday' }).click();
    await page.getByText('3 files').waitFor();
    await page.getByRole('button', { name: 'inside' }).click();
    await page.getByText('b.txt').waitFor();
  });
  assert.deepEqual(
    (await daemon.contents()).map(({ name, size }) => [name, size]),
    [['holiday', 15]],
  );
});
