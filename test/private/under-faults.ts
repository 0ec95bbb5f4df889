import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { Random } from '../../sim/random.ts';
import { ADMIN_TOKEN_VARIABLE } from '../../src/cli/options/access-tokens.ts';
import { newPasskey } from '../../src/tracker/users/passkeys.ts';
import { Stage, type StageMember } from '../faults/stage.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { waitFor } from '../harness/wait-for.ts';
import { type Engine, NAMES, type Surroundings } from './places.ts';
import { SimulatedClient, type World } from './simulated-client.ts';
import { Site } from './site.ts';

const ADMIN_TOKEN = 'the-admin-token-of-the-site';
const ELECTION_TIMEOUT_MS = 2_000;
const USERS = 10;
const CLIENTS = 20;
const CONTENTS = 8;
/** The cluster counts as serving once it has acknowledged this many more announces. */
const SOME_ANNOUNCES = 60;
const FOLLOW_MS = 300;

interface Scene {
  readonly stage: Stage;
  readonly surroundings: Surroundings;
  readonly random: Random;
  readonly victim: StageMember;
  /** Resolves when the other instances have a master among themselves, and it has answered clients. */
  readonly othersServe: () => Promise<void>;
}

export const FAULTS = {
  async kill({ victim, othersServe }: Scene) {
    await victim.kill();
    await othersServe();
    await victim.start();
  },
  async pause({ victim, othersServe }: Scene) {
    victim.pause();
    await othersServe();
    victim.resume();
  },
  async cut({ victim, surroundings, random, othersServe }: Scene) {
    await surroundings.cut(victim.name, random);
    await othersServe();
    await surroundings.heal();
  },
  async 'kill all'({ stage }: Scene) {
    const members = stage.alive;
    await Promise.all(members.map((member) => member.kill()));
    await Promise.all(members.map((member) => member.start()));
  },
};

export interface Fault {
  readonly kind: keyof typeof FAULTS;
  readonly hitsMaster: boolean;
}

/**
 * Lets simulated clients announce to a private cluster of three during faults, while a site follows the feed at changing instances.
 * At all times the site must have at least what was acknowledged. In the end it must have exactly that.
 */
export async function underFaults(
  t: TestContext,
  engine: Engine,
  seed: number,
  faults: Iterable<Fault>,
): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const surroundings = await engine.open(stack);
  const env = { [ADMIN_TOKEN_VARIABLE]: ADMIN_TOKEN };
  const stage = stack.use(
    await Stage.open({
      place: surroundings.place,
      electionTimeoutMs: ELECTION_TIMEOUT_MS,
      // Only one instance has the option. The others must be private as well.
      members: Object.fromEntries(
        NAMES.map((name) => [
          name,
          { env, args: [...surroundings.argsOf(name), ...(name === 'a' ? ['--private'] : [])] },
        ]),
      ),
    }),
  );
  await stage.begin();
  const members = stage.alive;
  await waitFor(
    'a private cluster',
    async () => (await stage.member('a').api.request('GET', '/readyz')).status === 200,
  );
  const site = new Site(ADMIN_TOKEN);
  const users = Array.from({ length: USERS }, (_, at) => ({
    id: String(at),
    passkey: newPasskey(),
    uploadFactor: 1 + (at % 2),
    downloadFactor: (at % 3) / 2,
  }));
  await site.change(members[1], 'users', { users });

  const ending = new AbortController();
  stack.defer(() => ending.abort());
  const world: World = {
    instances: members.map(({ name, host, clientPort }) => ({
      hosts: [host, surroundings.ipv6Of(name)],
      port: clientPort,
    })),
    contents: Array.from({ length: CONTENTS }, newInfoHash),
    truth: new Map(),
    counts: { acknowledged: 0, unanswered: 0, copies: 0, restarts: 0 },
    isOver: false,
    signal: ending.signal,
  };
  const random = new Random(seed);
  const clients = Array.from({ length: CLIENTS }, (_, at) =>
    new SimulatedClient(world, users[at % USERS], 10_000 + at, new Random(random.integer(1, 2 ** 30))).run(),
  );
  const following = follow(site, members, world, new Random(seed + 1));
  const causing = cause(faults, { stage, surroundings, random }, world).finally(() => {
    world.isOver = true;
  });
  try {
    const [caused] = await Promise.all([causing, following, ...clients]);
    t.diagnostic(`seed ${seed}, faults ${JSON.stringify(caused)}, announces ${JSON.stringify(world.counts)}`);
  } catch (error) {
    world.isOver = true;
    await causing.catch(() => {});
    for (const line of [`seed ${seed}`, ...(await stage.describe())]) t.diagnostic(line);
    throw error;
  }

  await waitFor('the end of the feed', () => site.follow(members[0]).then(() => true));
  assert.deepEqual(new Set(site.totals.keys()), new Set(world.truth.keys()));
  for (const [key, { user, sha1: _, seedingSeconds: __, ...totals }] of site.totals) {
    const truth = world.truth.get(key)!;
    const { uploadFactor, downloadFactor } = users[Number(user)];
    const credited = {
      creditedUpload: truth.uploaded * uploadFactor,
      creditedDownload: truth.downloaded * downloadFactor,
    };
    assert.deepEqual({ seed, key, ...totals }, { seed, key, ...truth, ...credited });
  }
  for (const member of members) {
    const fresh = new Site(ADMIN_TOKEN);
    await waitFor(`the feed of ${member.name}`, () => fresh.follow(member).then(() => true));
    for (const [key, { uploaded }] of site.totals) assert.equal(fresh.totals.get(key)?.uploaded, uploaded, member.name);
    assert.ok(users.every(({ passkey }) => !member.stderr.includes(passkey)));
  }
  await stage.agreed();
}

async function cause(faults: Iterable<Fault>, scene: Omit<Scene, 'victim' | 'othersServe'>, world: World) {
  const { stage, random } = scene;
  const serves = () => {
    const wanted = world.counts.acknowledged + SOME_ANNOUNCES;
    return waitFor('more acknowledged announces', () => world.isOver || world.counts.acknowledged >= wanted);
  };
  const caused: Record<string, number> = {};
  await serves();
  for (const { kind, hitsMaster } of faults) {
    if (world.isOver) break;
    const victim = hitsMaster ? await stage.master() : random.pick(stage.alive);
    const othersServe = async () => {
      await waitFor('another master', async () => {
        const others = stage.alive.filter((member) => member !== victim);
        return (await Promise.all(others.map(({ api }) => api.cluster()))).some(({ master, self }) => master === self);
      });
      await serves();
    };
    await FAULTS[kind]({ ...scene, victim, othersServe });
    await serves();
    caused[kind] = (caused[kind] ?? 0) + 1;
  }
  return caused;
}

async function follow(site: Site, members: readonly StageMember[], world: World, random: Random): Promise<void> {
  for (; !world.isOver; await pause(FOLLOW_MS)) {
    const acknowledged = new Map(world.truth);
    try {
      await site.follow(random.pick(members), 1_000);
    } catch (error) {
      if (PASSING.has((error as { code: string }).code)) continue;
      throw error;
    }
    for (const [key, { uploaded }] of acknowledged) {
      assert.ok((site.totals.get(key)?.uploaded ?? 0) >= uploaded, `the feed lacks acknowledged bytes of ${key}`);
    }
  }
}

const PASSING = new Set(['UNREACHABLE', 'NOT_MASTER', 'UNCERTAIN', 'TABLES_BEHIND']);
