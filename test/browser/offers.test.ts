import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { startCluster, type TestCluster } from '../harness/start-cluster.ts';
import { Stage } from '../peer/stage.ts';
import { assertAccessibleIn, browserMissing, TestBrowser } from './browser.ts';
import { PeerDaemon } from './peer-daemon.ts';
import { confirmPreview, endDelivery } from './send-steps.ts';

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

test('a file can be shared with other machines from its page, whose users accept or decline it on theirs', {
  skip: browserMissing,
}, async (t) => {
  const stage = await Stage.open(t, cluster.network);
  await stage.write('talk.pdf', 500_000);
  const [sender, willing, unwilling] = await Promise.all(
    ['sender', 'willing', 'unwilling'].map((name) => PeerDaemon.start(stage, name, '--label', name)),
  );
  const sha1 = await sender.share(stage.path('talk.pdf'), 'talk.pdf');
  await browser.visit(`${sender.url}downloads/${sha1}`, {}, async (page) => {
    await page.getByRole('textbox', { name: 'Names of machines' }).fill('willing, unwilling');
    await assertAccessibleIn(page, VIEWS);
    await page.getByRole('button', { name: 'Share with these' }).click();
    await confirmPreview(page);
    const machines = page.getByRole('region', { name: 'Machines', exact: true });
    await machines.getByText('Not accepted yet', { exact: true }).nth(1).waitFor();

    await browser.visit(unwilling.url, {}, async (asked) => {
      await asked
        .getByRole('listitem')
        .filter({ hasText: / shares talk\.pdf, 488\sKiBPublic/ })
        .waitFor();
      await assertAccessibleIn(asked, VIEWS);
      await asked.getByRole('button', { name: 'Decline' }).click();
      await asked.getByText('Waiting for you').waitFor({ state: 'detached' });
    });
    await machines.getByText('Declined', { exact: true }).waitFor();
    await browser.visit(willing.url, {}, async (asked) => {
      await asked.getByRole('button', { name: 'Accept talk.pdf' }).click();
      await asked.getByRole('link', { name: 'talk.pdf' }).waitFor();
      await asked.getByText('Sharing', { exact: true }).first().waitFor();
    });
    await machines.getByText('Has it', { exact: true }).waitFor();
    await page.getByText('1 of 2 has it').waitFor();
    await assertAccessibleIn(page, VIEWS);
    await machines.getByText(/Until \d.*, it still goes to any other machine of (un)?willing/).waitFor();
    await endDelivery(page);
    await machines.getByText('The delivery has ended').waitFor();
    await page.getByRole('button', { name: 'Share with all' }).waitFor();
  });
  await stage.assertSame('talk.pdf', 'willing-downloads/talk.pdf');
  assert.deepEqual(await unwilling.contents(), []);

  await t.test('an offer says who sends what, then its code, and warns only if it replaces something', async () => {
    const name = 'the code 1111 2222';
    await browser.visit(unwilling.url, {}, async (page) => {
      const offer = page.getByRole('region', { name: 'Waiting for you' }).getByRole('listitem');
      for (const [bytes, warning] of [
        [10, ''],
        [20, 'It replaces an earlier delivery.*not kept.'],
      ] as const) {
        await stage.write(`${name}/task`, bytes);
        const send = stage.run('send', stage.path(name), '--to', 'unwilling', '--update');
        const code = await send.until('a code', () => send.jsonLines.find((line) => line.code)?.code);
        // No name can imitate a code.
        const expected = `^\\S+ sends "the code 1111_2222", 1 file, ${bytes}\\sBCode ${code}Accept${warning}$`;
        assert.match((await offer.textContent())!, new RegExp(expected));
        await offer.getByRole('button', { name: 'Accept' }).click();
        assert.equal((await send.ended()).code, 0);
        await offer.waitFor({ state: 'detached' });
      }
    });
  });
});
