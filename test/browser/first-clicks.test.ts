import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { SwarmkeeperProcess, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { formatGroup, testNetwork } from '../harness/test-network.ts';
import { assertAccessible, browserMissing, TestBrowser } from './browser.ts';
import { confirmPreview } from './send-steps.ts';

describe('after `npm start`, a new user', { skip: browserMissing }, () => {
  let browser: TestBrowser;
  before(async () => {
    // This test visits the pages of both a cluster and a peer.
    browser = await TestBrowser.start({ whole: true });
  });
  after(() => browser[Symbol.asyncDispose]());

  test('can share with three clicks, and download with two, from the printed URL', async () => {
    await using folder = await temporaryFolder();
    const network = testNetwork();
    const group = ['--group', formatGroup(network.group)];
    const ports = ['--port', '0', '--peer-port', '0'];
    await writeFile(join(folder.path, 'mine.txt'), 'what is shared first');
    await using up = new SwarmkeeperProcess(
      [...['up', '--peer', '--instances', '1', ...ports, '--data', join(folder.path, 'here')], ...network.args],
      { env: { HOME: folder.path } },
    );
    const [, pages] = await up.until('it prints the URL of its pages', () => /^Cluster pages: +(\S+)/m.exec(up.stdout));
    const [, peer] = await up.until('it prints the URL of its peer', () =>
      /^Share and download: (\S+)/m.exec(up.stdout),
    );

    // Another user on the network, who shares a file.
    const theirs = join(folder.path, 'theirs.txt');
    await writeFile(theirs, 'a file of another user');
    const asPeer = [...group, '--interface', '127.0.0.1', '--host', '127.0.0.1', '--data', join(folder.path, 'there')];
    await using other = new SwarmkeeperProcess(['share', ...asPeer, '--json', theirs]);
    await other.until('it shares', () => other.jsonLines.find(({ event }) => event === 'seeding'));

    await browser.visit(pages, { servers: [peer] }, async (page) => {
      await assertAccessible(page);
      await page.getByRole('link', { name: 'Share a file' }).click();
      await page.getByRole('button', { name: 'Share mine.txt' }).click();
      await confirmPreview(page);
      await page.getByRole('link', { name: 'mine.txt' }).waitFor();

      await page.goto(`${pages}contents`);
      await page.getByRole('link', { name: 'mine.txt', exact: true }).waitFor();
      await page.getByRole('link', { name: 'Download theirs.txt' }).waitFor();
      await assertAccessible(page);
      await page.goto(pages);
      await page.getByRole('link', { name: 'Download' }).click();
      await page.getByRole('button', { name: 'Download theirs.txt' }).click();
      await page.getByRole('link', { name: 'Sharing: show theirs.txt' }).waitFor();
    });
    const got = join(folder.path, 'here', 'peer', 'downloads', 'theirs.txt');
    assert.equal(await waitFor('the download', () => readFile(got, 'utf8')), 'a file of another user');
  });
});
