import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { startCluster, type TestCluster } from '../harness/start-cluster.ts';
import { startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { browserMissing, type Page, TestBrowser } from './browser.ts';

describe('the settings', { skip: browserMissing }, () => {
  let browser: TestBrowser;
  before(async () => {
    browser = await TestBrowser.start();
  });
  after(() => browser?.[Symbol.asyncDispose]());

  const admission = async (url: string, list: 'allow' | 'deny') =>
    (await (await fetch(`${url}/api/v1/admission?list=${list}`)).json()) as { mode: string; sha1s: string[] };
  const members = (page: Page) => page.getByRole('table', { name: /^Instances/ });
  const outcomeOfRemoval = (page: Page) =>
    page
      .getByText(/^Removed .* from the cluster$/)
      .or(page.getByRole('dialog').getByRole('alert'))
      .innerText();
  const allowAllExceptDenied = async (page: Page, url: string) => {
    await page.getByText('All except the deny-list', { exact: true }).click();
    await waitFor('the mode', async () => (await admission(url, 'deny')).mode === 'deny');
  };

  describe('of a cluster', () => {
    /** Each test leaves three living voters. Only the last one leaves another member. */
    let cluster: TestCluster;
    before(async () => {
      cluster = await startCluster();
    });
    after(() => cluster?.[Symbol.asyncDispose]());

    test('any instance can change the admission lists and the mode', async () => {
      const [slave] = await cluster.slaves();
      const master = await cluster.master();
      const sha1 = Buffer.from(newInfoHash()).toString('hex');
      const denied = async () => (await admission(master.url, 'deny')).sha1s;
      await browser.visit(
        `${slave.url}/settings`,
        { servers: cluster.instances.map(({ url }) => url) },
        async (page) => {
          await page.getByRole('radio', { name: 'Deny-list', exact: true }).check({ force: true });
          await page.getByRole('textbox', { name: 'Add to the deny-list' }).fill(`${sha1.toUpperCase()} nonsense`);
          const add = page.getByRole('button', { name: 'Add', exact: true });
          await add.click();
          await page
            .getByText('“nonsense” is neither an info hash (40 hexadecimal digits) nor a magnet link')
            .waitFor();
          assert.deepEqual(await denied(), []);
          await page.getByRole('textbox', { name: 'Add to the deny-list' }).fill(sha1.toUpperCase());
          await add.click();
          const listed = page.getByRole('table', { name: 'The deny-list' }).getByText(sha1);
          await listed.waitFor();
          assert.deepEqual(await denied(), [sha1]);

          await allowAllExceptDenied(page, master.url);
          await page.getByRole('button', { name: /^Remove .* from the deny-list$/ }).click();
          await listed.waitFor({ state: 'detached' });
          assert.deepEqual(await denied(), []);
        },
      );
    });

    test('the master can step down, and a dead member can be removed once a new one has caught up', async () => {
      const [slave, dead] = await cluster.slaves();
      const master = await cluster.master();
      const servers = cluster.instances.map(({ url }) => url);
      await cluster.agree();
      await browser.visit(`${slave.url}/settings`, { servers }, async (page) => {
        await page.getByRole('button', { name: 'Change master' }).click();
        await page.getByRole('dialog').getByRole('button', { name: 'Change master' }).click();
        await members(page).getByRole('row', { name: master.listening.name }).getByText('Slave').waitFor();
      });
      const next = await cluster.waitForMaster();
      assert.notEqual(next, master);
      const gone = next === dead ? master : dead;
      const watched = cluster.instances.find((each) => each !== gone && each !== next)!;
      const { listening: added } = await cluster.add();
      const api = new TrackerApi(next);
      await waitFor('the master to see that the new member has caught up', async () => {
        const { members: all, commitIndex } = await api.cluster();
        return all.find(({ name }) => name === added.name)?.appliedIndex === commitIndex;
      });
      // The page offers the button immediately, but the master refuses for half a second.
      const options = { servers: cluster.instances.map(({ url }) => url), serversMayGo: true, refusals: true } as const;
      await browser.visit(`${watched.url}/settings`, options, async (page) => {
        const row = members(page).getByRole('row', { name: gone.listening.name });
        await row.getByText('stop it first').waitFor();
        await gone.stop('SIGKILL');
        await row.getByText('Dead', { exact: true }).waitFor();
        await row.getByRole('button', { name: 'Remove' }).click();
        await page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click();
        assert.equal(await outcomeOfRemoval(page), `Removed ${gone.listening.name} from the cluster`);
        await row.waitFor({ state: 'detached' });
      });
      // Membership changes one step at a time, so the last step may follow a moment later.
      const names = [next, watched].map(({ listening }) => listening.name).concat(added.name);
      await waitFor('the new member to vote instead of the old one', async () => {
        const all = (await api.cluster()).members;
        return all.length === names.length && all.every(({ name, voter }) => voter && names.includes(name));
      });
    });

    test('show a command that starts another instance, and it joins the cluster', async () => {
      const [{ url }] = cluster.living;
      await browser.visit(`${url}/settings`, { servers: cluster.instances.map((each) => each.url) }, async (page) => {
        await page.getByRole('button', { name: 'Add an instance' }).click();
        const command = await page.getByRole('dialog').locator('code').textContent();
        const words = command!.split(' ');
        assert.deepEqual(words.slice(0, 2), ['bin/swarmkeeper', 'tracker']);
        const value = (option: string) => words[words.indexOf(option) + 1];
        assert.equal(value('--name'), `${cluster.cluster}-4`);
        const { args } = cluster.network;
        for (const option of ['--cluster', '--group', '--member-group']) {
          assert.equal(value(option), args[args.indexOf(option) + 1]);
        }
        await using folder = await temporaryFolder();
        // Run the command unchanged, except for the data folder.
        const own = words.slice(2).filter((_, i, rest) => rest[i] !== '--data' && rest[i - 1] !== '--data');
        await using newcomer = await startSwarmkeeper({ network: cluster.network, args: own, dataDir: folder.path });
        await members(page)
          .getByRole('row', { name: value('--name') })
          .waitFor();
        assert.equal(newcomer.listening.name, value('--name'));
      });
    });
  });

  test('changes are possible only with the admin token', async () => {
    await using folder = await temporaryFolder();
    const tokenFile = join(folder.path, 'token');
    const token = 'a-token-of-more-than-sixteen-characters';
    await writeFile(tokenFile, token, { mode: 0o600 });
    await using instance = await startSwarmkeeper({ args: ['--admin-token-file', tokenFile] });
    await browser.visit(`${instance.url}/settings`, { refusals: true }, async (page) => {
      await page.getByText('Enter the admin token to change settings').waitFor();
      assert.ok(await page.getByRole('button', { name: 'Add', exact: true }).isDisabled());
      assert.equal(await page.getByRole('button', { name: 'Change master' }).count(), 0, 'there is no other instance');
      const status = await page.evaluate(
        "fetch('/api/v1/admission/mode', {method: 'PUT', headers: {'content-type': 'application/json'}, body: '{\"mode\":\"deny\"}'}).then(({status}) => status)",
      );
      assert.equal(status, 401);
      assert.equal((await admission(instance.url, 'deny')).mode, 'open');

      await page.getByLabel('Admin token').fill('wrong');
      await page.getByRole('button', { name: 'Sign in' }).click();
      await page.getByText('Wrong admin token').waitFor();
      await page.getByLabel('Admin token').fill(token);
      await page.getByRole('button', { name: 'Sign in' }).click();
      await page.getByText('You are signed in with the admin token').waitFor();
      await allowAllExceptDenied(page, instance.url);
    });
  });

  test('a token from a link of another site does not keep out the user who needs none', async () => {
    await using instance = await startSwarmkeeper();
    await browser.visit(`${instance.url}/settings#token=nonsense`, { refusals: true }, async (page) => {
      await page.getByText('You cannot change settings from here').waitFor();
      await page.getByRole('button', { name: 'Sign out' }).click();
      await page.getByText('You cannot change settings from here').waitFor({ state: 'detached' });
      await allowAllExceptDenied(page, instance.url);
    });
  });
});
