import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { announceContents } from '../harness/announce-contents.ts';
import { startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { assertAccessible, browserMissing, TestBrowser } from './browser.ts';

/** Makes the browser a client behind a trusted proxy, so that it is not on this machine. */
const FROM_ELSEWHERE = { headers: { 'x-forwarded-for': '198.51.100.1' }, refusals: true } as const;
const TRUST = ['--trusted-proxy', '127.0.0.1'];
const TOKEN = 'a-token-for-viewers';

test('the pages for people without a token', { skip: browserMissing }, async (t) => {
  await using browser = await TestBrowser.start();
  await using folder = await temporaryFolder();
  const tokenFile = join(folder.path, 'token');
  await writeFile(tokenFile, TOKEN);

  await t.test('show how many peers a content has, but not their addresses', async () => {
    await using instance = await startSwarmkeeper();
    const infoHash = newInfoHash();
    await announceContents(instance.clientPort, [{ infoHash, name: 'a film', size: 1 }]);
    await browser.visit(`${instance.url}/contents/${formatInfoHash(infoHash)}`, {}, async (page) => {
      await page.getByText('1 peer (addresses hidden)').waitFor();
      await assertAccessible(page);
    });
  });

  await t.test('show the rows of the tables only for a token', async () => {
    await using instance = await startSwarmkeeper({ args: ['--admin-token-file', tokenFile] });
    await announceContents(instance.clientPort, [{ infoHash: newInfoHash(), name: 'a film', size: 1 }]);
    await browser.visit(`${instance.url}/tables`, { refusals: true }, async (page) => {
      await page.getByText('Sign in to see the rows').waitFor();
      await assertAccessible(page);
      await page.getByLabel('Token').fill(TOKEN);
      await page.getByRole('button', { name: 'Sign in' }).click();
      await page.getByRole('row', { name: '127.0.0.1 6881' }).waitFor();
    });
  });

  await t.test('tell a stranger what this is, and let the holder of a token sign in', async () => {
    await using instance = await startSwarmkeeper({ args: [...TRUST, '--viewer-token-file', tokenFile] });
    await browser.visit(instance.url, { ...FROM_ELSEWHERE, serversMayGo: true, unavailable: true }, async (page) => {
      await page.getByText('Nothing is published yet.').waitFor();
      await assertAccessible(page);
      await page.getByRole('link', { name: 'Operator' }).click();
      await page.getByRole('heading', { name: 'This is a BitTorrent tracker' }).waitFor();
      await assertAccessible(page);
      // A busy instance may fail to say that a token is necessary.
      await page.route('**/api/v1/cluster', (route) => route.fulfill({ status: 503 }), { times: 1 });
      await page.reload();
      await page.getByRole('heading', { name: 'This is a BitTorrent tracker' }).waitFor();
      await page.getByLabel('Token').fill('wrong');
      await page.getByRole('button', { name: 'Sign in' }).click();
      await page.getByText('Wrong token').waitFor();
      await page.getByLabel('Token').fill(TOKEN);
      await page.getByRole('button', { name: 'Sign in' }).click();
      await page.getByRole('heading', { name: instance.network.cluster }).waitFor();

      await writeFile(tokenFile, 'another-token-for-viewers');
      instance.process.kill('SIGHUP');
      await page.getByRole('heading', { name: 'This is a BitTorrent tracker' }).waitFor();
    });
  });
});
