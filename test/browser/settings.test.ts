import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { startCluster, type TestCluster } from '../harness/start-cluster.ts';
import { type SwarmkeeperInstance, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { browserMissing, type Page, TestBrowser } from './browser.ts';

describe('the settings', { skip: browserMissing }, () => {
  let browser: TestBrowser;
  before(async () => {
    browser = await TestBrowser.start();
  });
  after(() => browser?.[Symbol.asyncDispose]());

  const admission = (instance: SwarmkeeperInstance, list: 'allow' | 'deny') => new TrackerApi(instance).admission(list);
  const settingsOf = (instance: SwarmkeeperInstance) => new TrackerApi(instance).link('/settings');
  const members = (page: Page) => page.getByRole('table', { name: /^Instances/ });
  const outcomeOfRemoval = (page: Page) =>
    page
      .getByText(/^Removed .* from the cluster$/)
      .or(page.getByRole('dialog').getByRole('alert'))
      .innerText();
  const allowAllExceptDenied = async (page: Page, instance: SwarmkeeperInstance) => {
    await page.getByRole('button', { name: 'Change …' }).click();
    await page.getByText('All except the deny-list', { exact: true }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Change' }).click();
    await waitFor('the mode', async () => (await admission(instance, 'deny')).mode === 'deny');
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
      const denied = async () => (await admission(master, 'deny')).sha1s;
      await browser.visit(
        await settingsOf(slave),
        { servers: cluster.instances.map(({ url }) => url) },
        async (page) => {
          const card = page.getByRole('region', { name: 'Allowed contents' });
          const field = card.getByRole('textbox', { name: 'Block contents' });
          await field.fill(`${sha1.toUpperCase()} nonsense`);
          const add = card.getByRole('button', { name: 'Block', exact: true });
          await add.click();
          await page
            .getByText('“nonsense” is neither an info hash (40 hexadecimal digits) nor a magnet link')
            .waitFor();
          assert.deepEqual(await denied(), []);
          await field.fill(sha1.toUpperCase());
          await add.click();
          const listed = page.getByRole('table', { name: 'The deny-list' }).getByTitle(sha1);
          await listed.waitFor();
          assert.deepEqual(await denied(), [sha1]);
          assert.equal((await admission(master, 'deny')).mode, 'deny');

          await card.getByRole('button', { name: /^Unblock/ }).click();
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
      await browser.visit(await settingsOf(slave), { servers }, async (page) => {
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
      await browser.visit(await settingsOf(watched), options, async (page) => {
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

  test('only an admin token allows changes, and no wrong token replaces a working one', async () => {
    await using folder = await temporaryFolder();
    const tokens = { admin: 'a-token-of-more-than-sixteen-characters', viewer: 'the-token-of-the-viewers' };
    for (const [kind, token] of Object.entries(tokens)) await writeFile(join(folder.path, kind), token);
    const args = Object.keys(tokens).flatMap((kind) => [`--${kind}-token-file`, join(folder.path, kind)]);
    await using instance = await startSwarmkeeper({ args });
    const url = `${instance.url}/settings`;
    await browser.visit(`${url}#token=${tokens.viewer}`, { refusals: true, serversMayGo: true }, async (page) => {
      const signIn = async (token: string) => {
        await page.getByLabel('Admin token').fill(token);
        await page.getByRole('button', { name: 'Sign in' }).click();
      };
      await page.getByText('Sign in to change settings').waitFor();
      assert.equal(await page.getByRole('button', { name: 'Block', exact: true }).count(), 0);
      for (const [wrong, message] of [
        ['wrong', 'Wrong token'],
        [tokens.viewer, 'This token allows only reading'],
        ['пароль-密码-🔑', 'Wrong token'],
      ]) {
        await signIn(wrong);
        await page.getByRole('alert').getByText(message).waitFor();
      }
      await page.goto(`${url}#token=outdated`);
      await page.getByText('This link does not sign you in').waitFor();
      await page.reload();
      await members(page).waitFor();

      await signIn(tokens.admin);
      await allowAllExceptDenied(page, instance);
      await page.getByRole('button', { name: 'Sign out' }).click();
      await page.getByRole('heading', { name: 'This is a BitTorrent tracker' }).waitFor();
      assert.ok(!(await page.content()).includes(instance.network.cluster));
      await page.reload();
      await page.getByRole('heading', { name: 'This is a BitTorrent tracker' }).waitFor();
    });
  });

  for (const fault of ['is slow', 'is unreachable']) {
    test(`a link still signs in after a reload, if the instance ${fault} at first`, async () => {
      await using instance = await startSwarmkeeper();
      await browser.visit(`${instance.url}/readyz`, { serversMayGo: true, refusals: true }, async (page) => {
        const asked = Promise.withResolvers();
        await page.route('**/api/v1/caller', asked.resolve, { times: 1 });
        await page.goto(await settingsOf(instance));
        const route = await asked.promise;
        if (fault === 'is unreachable') {
          await route.abort();
          await page.getByText('is not responding').waitFor();
        }
        await page.reload();
        await allowAllExceptDenied(page, instance);
        assert.equal(page.url(), `${instance.url}/settings`);
      });
    });
  }

  test('a default viewer who signs out keeps the pages, but not the rights, also in other tabs', async () => {
    await using instance = await startSwarmkeeper();
    await browser.visit(await settingsOf(instance), { refusals: true, serversMayGo: true }, async (page) => {
      await allowAllExceptDenied(page, instance);
      assert.equal(page.url(), `${instance.url}/settings`);
      const other = await page.context().newPage();
      await other.goto(page.url());
      await other.getByRole('heading', { name: 'Allowed contents' }).waitFor();
      await page.getByRole('button', { name: 'Sign out' }).click();
      for (const each of [page, other]) {
        await each.getByText('Sign in to change settings').waitFor();
        assert.equal(await each.getByRole('heading', { name: 'Allowed contents' }).count(), 0);
      }
    });
  });
});
