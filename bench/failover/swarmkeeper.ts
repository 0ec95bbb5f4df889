/** Three instances of Swarmkeeper. One client asks by multicast, another asks a slave that survives. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { CLIENT, Lan } from '../../test/network/lan.ts';
import { LAST_RELEASE } from '../../test/upgrades/releases.ts';
import { openSetup, type Setup } from '../engines.ts';
import { Instance, type InstanceOptions, newClusterNames, settled } from '../instances.ts';
import { installRelease, LAUNCHER } from '../runner/install.ts';
import { AnnouncingClient } from './announcing-client.ts';
import { stepsOf } from './steps.ts';
import { MEMBERS, type RunningSystem, type System } from './system.ts';

/** One way, from each site to each other one. */
const BETWEEN_SITES_MS = 20;

/** The instances find each other by multicast. */
export const swarmkeeper: System = {
  name: 'swarmkeeper',
  start: (directory, setup) => runWithSetup(directory, setup, LAUNCHER),
};

/** The same with the last release. */
export const release: System = {
  name: `swarmkeeper ${LAST_RELEASE.version}`,
  start: async (directory, setup) => runWithSetup(directory, setup, (await installRelease(LAST_RELEASE)).launcher),
};

/** Each instance is at its own site, and the clients are close to all of them. Needs root, for network namespaces. */
export const sites: System = {
  name: 'swarmkeeper, three sites',
  faults: ['kill', 'stop', 'terminate'],
  async start(directory) {
    const names = ['a', 'b', 'c'];
    const lan = await Lan.open(names);
    await lan.separate({ delayMs: BETWEEN_SITES_MS, block: 'groups' });
    mkdirSync(directory, { recursive: true });
    const keyFile = join(directory, 'key');
    writeFileSync(keyFile, formatMemberKey(generateMemberKey()));
    const args = ['--key-file', keyFile, '--member', lan.host('a').address];
    const place = (i: number) => {
      const { address: host, namespace } = lan.host(names[i]!);
      return { host, args, on: <T>(start: () => T) => namespace.within(start) };
    };
    const system = await run(directory, place, lan.host(CLIENT).address);
    return {
      ...system,
      async close() {
        await system.close();
        await lan[Symbol.asyncDispose]();
      },
    };
  },
};

/** Starts the instances with this program and these further options. */
export async function runWithSetup(
  directory: string,
  setup: Setup,
  launcher: string,
  args: readonly string[] = [],
): Promise<RunningSystem> {
  const network = await openSetup(setup);
  const system = await run(directory, () => ({ launcher, args: [...network.args, ...args] }));
  return {
    ...system,
    async close() {
      await system.close();
      await network[Symbol.asyncDispose]();
    },
  };
}

/** @param place options of the instance with this number @param client address of the clients */
async function run(
  directory: string,
  place: (i: number) => Partial<InstanceOptions>,
  client?: string,
): Promise<RunningSystem> {
  const names = newClusterNames();
  const members = await Promise.all(
    Array.from({ length: MEMBERS }, (_, i) => {
      const name = `m${i}`;
      return Instance.start({ name, names, directory: join(directory, name), expect: MEMBERS, ...place(i) });
    }),
  );
  return {
    members,
    settled: () => settled(members),
    stepDown: (master) => (master as Instance).stepDown(),
    clients: (survivor) =>
      Promise.all([
        AnnouncingClient.open('multicast', names.group, client),
        AnnouncingClient.open('slave', survivor as Instance, client),
      ]),
    steps: (master) => stepsOf(master as Instance),
    async close() {
      await Promise.all(members.map((member) => member.stop('SIGKILL')));
    },
  };
}
