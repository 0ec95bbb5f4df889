import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { DEADLINE_MS } from '../../src/runtime/testing/wait-for.ts';
import { startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { sendReport } from '../private/send-report.ts';
import { Site } from '../private/site.ts';
import { assertAccessibleIn, browserMissing, TestBrowser } from './browser.ts';

const VIEWS = [
  { colorScheme: 'dark', width: 390 },
  { colorScheme: 'light', width: 1_280 },
] as const;

test('the pages show an administrator the totals and clients of users, but no passkey, and can disable a user', {
  skip: browserMissing,
}, async () => {
  await using browser = await TestBrowser.start();
  await using folder = await temporaryFolder();
  const [tokenFile, token] = [join(folder.path, 'token'), 'a-token-of-more-than-sixteen-characters'];
  await writeFile(tokenFile, token, { mode: 0o600 });
  await using instance = await startSwarmkeeper({ args: ['--private', '--admin-token-file', tokenFile] });
  const site = new Site(token);
  const passkey = 'k'.repeat(32);
  const others = [{ id: 'bob', isEnabled: false }, { id: 'c'.repeat(64) }];
  await site.change(instance, 'users', { users: [{ id: 'ann', passkey, uploadFactor: 2 }, ...others] });
  const peerId = Buffer.from('-qB5020-<img src=x>\xff', 'latin1');
  const client = { passkey, infoHash: newInfoHash(), peerId, key: 1, port: 4_321, left: 1, event: undefined };
  const way = { protocol: 'http', host: '127.0.0.1', port: instance.clientPort, shape: 0 } as const;
  const bytes = 3 * 2 ** 30;
  for (const [uploaded, downloaded] of [
    [0, 0],
    [bytes, bytes],
    [2 ** 50, bytes],
  ]) {
    assert.ok(await sendReport({ ...client, uploaded, downloaded }, way, DEADLINE_MS));
  }

  await browser.visit(`${instance.url}/#token=${token}`, {}, async (page) => {
    await page.getByRole('link', { name: 'Users' }).click();
    await page
      .getByRole('row', { name: /^ann active 6\S* GiB 3\S* GiB reported implausible 3\S* GiB 2\.00/ })
      .waitFor();
    await assertAccessibleIn(page, VIEWS);
    await page.getByRole('searchbox', { name: 'Search the users' }).fill('a');
    await page.getByRole('link', { name: 'bob' }).waitFor({ state: 'detached' });
    await page.getByRole('link', { name: 'ann' }).click();
    await page.getByText(/PiB of upload and 0 B of download are not credited/).waitFor();
    await page.getByRole('row', { name: /^qBittorrent 5\.0\.2 127\.0\.0\.1:4321 / }).waitFor();
    await page.getByRole('checkbox', { name: 'Enabled' }).click();
    await page.getByText('disabled', { exact: true }).waitFor();
    assert.equal((await site.user(instance, 'ann')).isEnabled, false);
    await assertAccessibleIn(page, VIEWS);
    assert.ok(!(await page.content()).includes(passkey));
    await site.change(instance, 'users/ann/clients/remove', {});
    await page.getByText('No client is present').waitFor();
  });
});
