import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { ADMIN_TOKEN_VARIABLE } from '../../src/cli/options/access-tokens.ts';
import { Random } from '../../src/runtime/testing/random.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { newPasskey } from '../../src/tracker/answering/users/passkeys.ts';
import { Stage, type StageMember } from '../faults/stage.ts';
import { newCertificate, writeCertificate } from '../harness/certificate.ts';
import { temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { CLIENT } from '../network/lan.ts';
import { type Engine, NAMES, type Surroundings } from './places.ts';
import { Counts, PORTS, SimulatedClient, type World } from './simulated-client.ts';
import { Site } from './site.ts';
import { SiteChecks } from './site-checks.ts';

const ADMIN_TOKEN = 'the-admin-token-of-the-site';
const ELECTION_TIMEOUT_MS = 2_000;
const USERS = 10;
const CLIENTS = 20;
const CONTENTS = 8;
const HYBRIDS = 3;
/** A silent client departs after two of these. */
const INTERVAL_SECONDS = 2;
/** The cluster counts as serving once it has acknowledged this many more announces. */
const SOME_ANNOUNCES = 60;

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
 * Lets simulated clients announce to a private cluster of three by UDP, HTTP and HTTPS during faults, while a site follows both feeds at
 * changing instances. At all times the site must have at least the bytes that were acknowledged, and the clients that
 * the API lists. In the end it must have exactly the true totals and the true clients.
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
  const { certFile, keyFile } = writeCertificate(stack.use(await temporaryFolder()).path, newCertificate());
  const stage = stack.use(
    await Stage.open({
      place: surroundings.place,
      electionTimeoutMs: ELECTION_TIMEOUT_MS,
      args: ['--interval', String(INTERVAL_SECONDS), '--tls-cert', certFile, '--tls-key', keyFile],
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
  const contents = Array.from({ length: CONTENTS }, (_, at) => ({
    infoHash: newInfoHash(),
    secondHash: at < HYBRIDS ? newInfoHash() : undefined,
  }));
  await site.change(members[2], 'site/contents', {
    contents: contents.map(({ infoHash, secondHash }) => ({
      sha1: formatInfoHash(infoHash),
      secondHash: secondHash && formatInfoHash(secondHash),
    })),
  });

  const ending = new AbortController();
  stack.defer(() => ending.abort());
  const world: World = {
    instances: members.map(({ name, host, clientPort }) => ({
      hosts: [host, surroundings.ipv6Of(name)],
      port: clientPort,
    })),
    hosts: [surroundings.place?.client ?? '127.0.0.1', surroundings.ipv6Of(CLIENT)],
    intervalSeconds: INTERVAL_SECONDS,
    contents,
    truth: new Map(),
    counts: new Counts(),
    history: [],
    isListed: (peerId) => [...site.clients.values()].flat().some((client) => client.peerId === peerId),
    copiesExpireAt: 0,
    isOver: false,
    signal: ending.signal,
  };
  const random = new Random(seed);
  const newRandom = () => new Random(random.integer(1, 2 ** 30));
  const clients = Array.from(
    { length: CLIENTS },
    (_, at) => new SimulatedClient(world, users[at % USERS], 10_000 + at * PORTS, newRandom()),
  );
  const checks = new SiteChecks(
    site,
    members,
    world,
    users.map(({ id }) => id),
    newRandom(),
  );
  const causing = cause(faults, { stage, surroundings, random }, world).finally(() => {
    world.isOver = true;
  });
  try {
    const [caused] = await Promise.all([
      causing,
      checks.follow(),
      checks.manage(),
      ...clients.map((client) => client.run()),
    ]);
    // A third of the clients starts again and stays, and a third stays unless it has stopped. The others must depart.
    await Promise.all(clients.filter((_, at) => at % 3 === 0).map((client) => client.begin()));
    await checks.expect(clients.filter((_, at) => at % 3 !== 2));
    t.diagnostic(`seed ${seed}, faults ${JSON.stringify(caused)}, ${JSON.stringify(Object.fromEntries(world.counts))}`);
  } catch (error) {
    world.isOver = true;
    await causing.catch(() => {});
    for (const line of [`seed ${seed}`, ...(await stage.describe())]) t.diagnostic(line);
    throw error;
  }

  await waitFor('the end of the feed', () => site.follow(members[0]).then(() => true));
  // A pair whose clients have only started may have seeding time.
  const earned = [...site.totals].filter(([, { uploaded, downloaded }]) => uploaded + downloaded > 0);
  assert.deepEqual(new Set(earned.map(([key]) => key)), new Set(world.truth.keys()));
  for (const [key, totals] of earned) {
    const truth = world.truth.get(key)!;
    const { uploadFactor, downloadFactor } = users[Number(totals.user)];
    const credited = {
      creditedUpload: truth.uploaded * uploadFactor,
      creditedDownload: truth.downloaded * downloadFactor,
      implausibleUpload: 0,
      implausibleDownload: 0,
    };
    const expected = { ...totals, ...truth, ...credited };
    if (!isDeepStrictEqual(totals, expected)) {
      for (const line of world.history) if (line.startsWith(key)) t.diagnostic(line.slice(key.length));
    }
    assert.deepEqual(totals, expected);
  }
  for (const member of members) {
    const fresh = new Site(ADMIN_TOKEN);
    await waitFor(`the feed of ${member.name}`, () => fresh.follow(member).then(() => true));
    for (const [key, { uploaded }] of earned) assert.equal(fresh.totals.get(key)?.uploaded, uploaded, member.name);
    assert.ok(users.every(({ passkey }) => !member.stderr.includes(passkey)));
  }
  await stage.agreed();
}

async function cause(faults: Iterable<Fault>, scene: Omit<Scene, 'victim' | 'othersServe'>, world: World) {
  const { stage, random } = scene;
  const serves = () => {
    const wanted = world.counts.of('acknowledged') + SOME_ANNOUNCES;
    return waitFor('more acknowledged announces', () => world.isOver || world.counts.of('acknowledged') >= wanted);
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
