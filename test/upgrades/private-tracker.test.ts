import assert from 'node:assert/strict';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { askFile } from '../../src/cli/tracker-client/api-client.ts';
import { repeated } from '../../src/cli/tracker-client/repeated.ts';
import { TRIM_SLICE_ENTRIES } from '../../src/cluster/engine/log-messages.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { newPasskey } from '../../src/tracker/answering/users/passkeys.ts';
import { NEWEST_LEVEL } from '../../src/tracker/base/feature-levels.ts';
import { Stage, type StageMember } from '../faults/stage.ts';
import { LONG_ELECTION_TIMEOUT_MS, SWARMKEEPER } from '../harness/start-swarmkeeper.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { type Instance, keyOf, Site } from '../private/site.ts';
import { SteadyClient } from '../private/steady-client.ts';
import { LAST_RELEASE, programOf } from './releases.ts';

const SITE = { uploadFactor: 2, peersPerContent: 1 };
const USERS = [
  { id: 'ann', passkey: newPasskey(), uploadFactor: 1.5, downloadFactor: 1 },
  { id: 'bob', passkey: newPasskey(), uploadFactor: 1, downloadFactor: 0.5, peersPerContent: 2 },
];
const CONTENTS = [1, 0, 0.5].map((downloadFactor) => {
  const infoHash = newInfoHash();
  return { infoHash, sha1: formatInfoHash(infoHash), downloadFactor };
});
const PAUSE_MS = 100;

/** One client for each user in each content. */
class Community {
  readonly site = new Site();
  readonly pairs = USERS.flatMap((user) =>
    CONTENTS.map((content, at) => {
      const client = new SteadyClient(user.passkey, content.infoHash, at === 0 ? { left: 0 } : {});
      return { user, content, client };
    }),
  );
  readonly clients = this.pairs.map(({ client }) => client);

  async register(instance: Instance): Promise<void> {
    await this.site.change(instance, 'site', { isPrivate: true, ...SITE });
    await this.site.change(instance, 'users', { users: USERS });
    await this.site.change(instance, 'site/contents', { contents: CONTENTS.map(({ infoHash: _, ...rest }) => rest) });
  }

  async announce(instances: readonly Instance[], clients = this.clients): Promise<void> {
    await Promise.all(clients.map((client) => client.announce(instances)));
  }

  /** Lets clients announce until `work` is done. */
  async during(instances: readonly Instance[], work: () => Promise<void>, clients = this.clients): Promise<void> {
    let isDone = false;
    const announce = async () => {
      for (; !isDone; await pause(PAUSE_MS)) await this.announce(instances, clients);
    };
    const working = work().finally(() => {
      isDone = true;
    });
    const ends = await Promise.allSettled([working, announce()]);
    for (const end of ends) if (end.status === 'rejected') throw end.reason;
  }

  /** Checks the site's copy, whose cursor continues, and the whole feed of each instance. */
  async assertTotals(instances: readonly Instance[]): Promise<void> {
    const { site } = this;
    await repeated(() => site.follow(instances[0]));
    assert.equal(site.totals.size, this.pairs.length);
    for (const { user, content, client } of this.pairs) {
      const { uploaded, downloaded } = client.report;
      const totals = site.totals.get(keyOf({ user: user.id, sha1: content.sha1 }));
      const creditedUpload = uploaded * SITE.uploadFactor * user.uploadFactor;
      const creditedDownload = downloaded * content.downloadFactor * user.downloadFactor;
      assert.deepEqual(totals, { ...totals, uploaded, downloaded, creditedUpload, creditedDownload });
    }
    for (const instance of instances) {
      const fresh = new Site();
      await repeated(() => fresh.follow(instance));
      assert.equal(fresh.cursor, site.cursor);
      assert.deepEqual(fresh.totals, site.totals);
    }
  }

  /** Ann's only place in a content is taken. */
  async assertLimit(instance: Instance): Promise<void> {
    await assert.rejects(
      new SteadyClient(USERS[0].passkey, CONTENTS[0].infoHash).announce([instance]),
      /in only 1 client/,
    );
  }
}

test(`a private cluster of ${LAST_RELEASE.version} is upgraded one instance at a time, and no byte is lost or counted twice`, async (t) => {
  const program = await programOf(LAST_RELEASE);
  const args = ['--keep-log', '1', '--replace-after', '2', '--election-timeout', String(LONG_ELECTION_TIMEOUT_MS)];
  await using stage = await Stage.open({ program, args });
  await stage.begin();
  const old = await stage.master();
  const [first, second] = stage.alive.filter((member) => member !== old);
  const all = [old, first, second];
  const community = new Community();
  const { site, clients } = community;

  async function restart(member: StageMember, next: string, meanwhile?: () => Promise<void>): Promise<void> {
    assert.equal((await member.instance.stop()).code, 0);
    await meanwhile?.();
    member.program = next;
    await member.start();
    await stage.voters(3);
  }

  /** @param fallBehind makes the member lack entries that have left the log, so that the master sends it the tables */
  async function restartWithSnapshot(
    member: StageMember,
    next: string,
    fallBehind: () => Promise<void>,
  ): Promise<void> {
    const snapshots = () => readdir(join(member.dataDir, 'snapshots')).catch(() => []);
    const before = await snapshots();
    await community.during(all, () => restart(member, next, fallBehind));
    await stage.agreed();
    assert.ok((await snapshots()).some((name) => !before.includes(name)));
  }

  async function assertMixed(): Promise<void> {
    await community.announce(all);
    await community.assertTotals(all);
    for (const member of all) await community.assertLimit(member);
    for (const { cluster } of await stage.agreed()) assert.equal(cluster.featureLevel, LAST_RELEASE.level);
  }

  await community.register(old);
  await community.announce(all);
  await community.announce(all);
  await community.assertTotals(all);

  t.diagnostic('an old master sends its tables to an upgraded instance');
  await restartWithSnapshot(first, SWARMKEEPER, () => overflowLog(site, old));
  assert.equal(await stage.master(), old);
  await assertMixed();

  t.diagnostic('an upgraded master sends its tables to an old instance');
  await community.during(all, () => restart(second, SWARMKEEPER));
  await restartWithSnapshot(old, program, async () => {
    await rm(old.dataDir, { recursive: true });
    await trimmedBeyond(await stage.master(), 1);
  });
  assert.notEqual(await stage.master(), old);
  await site.change(old, 'users', { users: [{ id: 'cid', mayLeech: false }] });
  await assertMixed();

  t.diagnostic('the last instance is upgraded, and half of the clients change their key at that moment');
  const keeping = clients.filter((_, at) => at % 2 === 0);
  const changing = clients.filter((_, at) => at % 2 === 1);
  const upgrade = async () => {
    await restart(old, SWARMKEEPER);
    await reachNewestLevel(all);
  };
  await community.during(all, upgrade, keeping);
  for (const client of changing) client.changeKey();
  await community.announce(all);
  await community.assertTotals(all);
  await community.assertLimit(old);
  await site.followClients(old);
  assert.equal([...site.clients.values()].flat().length, clients.length);
  await stage.agreed();
});

async function reachNewestLevel(members: readonly StageMember[]): Promise<void> {
  await waitFor('the newest feature level everywhere', async () => {
    const seen = await Promise.all(members.map(({ api }) => api.cluster()));
    return seen.every(({ featureLevel }) => featureLevel === NEWEST_LEVEL);
  });
}

/** Together these changes have more than the MiB of --keep-log. */
const OVERFLOWING_CHANGES = 1_024;

/** Makes the master drop all entries that its log has now. */
async function overflowLog(site: Site, master: StageMember): Promise<void> {
  const { commitIndex: before } = await master.api.cluster();
  let changes = OVERFLOWING_CHANGES + TRIM_SLICE_ENTRIES + 2;
  const change = async (id: string) => {
    while (changes-- > 0) await site.change(master, 'users', { users: [{ id, passkey: newPasskey() }] });
  };
  await Promise.all(['w', 'x', 'y', 'z'].map((letter) => change(letter.repeat(64))));
  await trimmedBeyond(master, before);
}

/** Waits until the log of the master begins after this index. */
async function trimmedBeyond(master: StageMember, index: number): Promise<void> {
  // A backup makes the tables durable. Otherwise the log waits for their next checkpoint.
  await (await askFile({ host: master.host, port: master.clientPort }, '/api/v1/backup', {})).toArray();
  await waitFor('the master to trim its log', async () => {
    const { commitIndex } = await master.api.cluster();
    return commitIndex - (await master.api.metric('log_entries')) > index;
  });
}
