import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { assertAccessible, browserMissing, TestBrowser } from '../browser/browser.ts';
import { otherUserMissing } from '../harness/other-user.ts';
import { LONG_ELECTION_TIMEOUT_MS, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { Lan, missingForLan } from '../network/lan.ts';
import { Terminals } from '../network/terminals.ts';

const MACHINES = ['a', 'b', 'c'];
const DATA = '.local/share/swarmkeeper/swarmkeeper';
const skip = missingForLan() || otherUserMissing || browserMissing;

test('a closed cluster on three machines', { skip }, async (t) => {
  await using folder = await temporaryFolder();
  await using lan = await Lan.open([...MACHINES, 'laptop']);
  await using terminals = new Terminals(folder.path, lan);
  const urlOf = (name: string) => `http://${lan.host(name).address}:6969`;
  const up = `swarmkeeper up --lan --election-timeout ${LONG_ELECTION_TIMEOUT_MS}`;
  const first = terminals.start('a', `${up} --viewer 192.0.2.7`);
  await first.until('it runs', () => first.stdout.includes('Press Ctrl-C'));
  for (const name of ['b', 'c']) {
    await terminals.run('a', `scp ${DATA}/cluster.key ${lan.host(name).address}:`);
    terminals.start(name, `${up} --member ${lan.host('a').address}:6968 --key-file cluster.key`);
  }
  for (const name of MACHINES) await waitFor(`${name} to vote`, async () => (await fetch(`${urlOf(name)}/readyz`)).ok);
  const token = terminals.read('a', `${DATA}/operator.token`).toString().trim();

  await t.test('`get NAME` works on the machine of a slave, and says on another one why it does not', async () => {
    await terminals.run('a', 'echo hello > notes.txt');
    const sharer = terminals.start('a', 'swarmkeeper share notes.txt --no-local-discovery --json');
    await sharer.until('it shares', () => sharer.jsonLines.find(({ event }) => event === 'seeding'));
    assert.match(await terminals.run('b', 'swarmkeeper contents'), /notes\.txt/);
    await terminals.run('b', 'swarmkeeper get notes.txt --no-seed --no-local-discovery');
    assert.equal(terminals.read('b', 'notes.txt').toString(), 'hello\n');
    const refused = await terminals.run('laptop', '! swarmkeeper get notes.txt --no-seed --no-local-discovery 2>&1');
    assert.match(refused, /does not show its list to this machine.*--viewer/s);
    await terminals.interrupt(sharer);
  });

  await t.test('once it is private, the commands need no option on its machines, and a token elsewhere', async () => {
    await terminals.run('c', 'swarmkeeper site --mode private');
    for (const name of MACHINES) {
      assert.match(await terminals.run(name, 'swarmkeeper status'), /master/);
      await terminals.run(name, `swarmkeeper members; swarmkeeper events; swarmkeeper users add user-of-${name}`);
    }
    const remote = `swarmkeeper status --tracker ${lan.host('b').address}`;
    assert.match(await terminals.run('laptop', `! ${remote} 2>&1`), /--admin-token-file/);
    await terminals.run('a', `scp ${DATA}/operator.token ${lan.host('laptop').address}:`);
    assert.match(await terminals.run('laptop', `${remote} --admin-token-file operator.token`), /master/);
  });

  await t.test('a browser on another machine signs in once, and sees the failover', async () => {
    await using browser = await TestBrowser.start();
    const options = { servers: MACHINES.map(urlOf), refusals: true, serversMayGo: true, blocked: true } as const;
    await browser.visit(urlOf('a'), options, async (page) => {
      const leaks: string[] = [];
      page.on('request', (request) => request.url().includes(token) && leaks.push(request.url()));
      const stranger = page.getByRole('heading', { name: 'This is a BitTorrent tracker' });
      await page.getByRole('link', { name: 'Operator' }).click();
      await stranger.waitFor();
      await assertAccessible(page);
      await page.getByLabel('Token').fill(token);
      await page.getByRole('button', { name: 'Sign in' }).click();
      const master = page.locator('.picture-master');
      await master.getByText('a', { exact: true }).waitFor();

      const slavePage = await page.context().newPage();
      await slavePage.goto(`${urlOf('b')}/#token=${token}`);
      await slavePage.locator('.picture-master').waitFor();
      await slavePage
        .getByText(/no data from a master/i)
        .first()
        .waitFor({ state: 'detached' });
      await slavePage.close();

      await terminals.cutPower('a');
      await master.getByText(/^[bc]$/).waitFor();
      await page.getByRole('link', { name: 'Users' }).click();
      await page.getByRole('link', { name: 'user-of-a' }).click();
      await page.getByRole('checkbox', { name: 'Enabled' }).click();
      await page.getByText('user-of-a is disabled').waitFor();

      await page.getByRole('button', { name: 'Sign out' }).click();
      await page.getByRole('checkbox', { name: 'Enabled' }).waitFor({ state: 'detached' });
      assert.deepEqual(leaks, []);
    });
  });
});
