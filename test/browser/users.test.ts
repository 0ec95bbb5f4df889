import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { DEADLINE_MS } from '../harness/wait-for.ts';
import { sendReport } from '../private/send-report.ts';
import { Site } from '../private/site.ts';
import { assertAccessibleIn, browserMissing, TestBrowser } from './browser.ts';

const VIEWS = [
  { colorScheme: 'dark', width: 390 },
  { colorScheme: 'light', width: 1_280 },
] as const;

test('the pages show the totals of users but no passkey, and can disable a user', {
  skip: browserMissing,
}, async () => {
  await using browser = await TestBrowser.start();
  await using instance = await startSwarmkeeper({ args: ['--private'] });
  const site = new Site();
  const passkey = 'k'.repeat(32);
  const others = [{ id: 'bob', isEnabled: false }, { id: 'c'.repeat(64) }];
  await site.change(instance, 'users', { users: [{ id: 'ann', passkey, uploadFactor: 2 }, ...others] });
  const client = { passkey, infoHash: newInfoHash(), peerId: new Uint8Array(20), key: 1, port: 1, left: 1 };
  const way = { protocol: 'http', host: '127.0.0.1', port: instance.clientPort, shape: 0 } as const;
  for (const bytes of [0, 3 * 2 ** 30]) {
    assert.ok(await sendReport({ ...client, event: undefined, uploaded: bytes, downloaded: bytes }, way, DEADLINE_MS));
  }

  await browser.visit(instance.url, {}, async (page) => {
    await page.getByRole('link', { name: 'Users' }).click();
    await page.getByRole('row', { name: /^ann active 6\S* GiB 3\S* GiB reported 3\S* GiB 2\.00/ }).waitFor();
    await assertAccessibleIn(page, VIEWS);
    await page.getByRole('searchbox', { name: 'Search the users' }).fill('a');
    await page.getByRole('link', { name: 'bob' }).waitFor({ state: 'detached' });
    await page.getByRole('link', { name: 'ann' }).click();
    await page.getByRole('checkbox', { name: 'Enabled' }).click();
    await page.getByText('disabled', { exact: true }).waitFor();
    assert.equal((await site.user(instance, 'ann')).isEnabled, false);
    await assertAccessibleIn(page, VIEWS);
    assert.ok(!(await page.content()).includes(passkey));
  });
});
