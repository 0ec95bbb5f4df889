import type { PeerSettings } from '../peer-process.ts';
import { Firewall } from '../world/firewall.ts';
import type { Machine } from '../world/machine.ts';
import { Network } from '../world/network.ts';
import { Traffic } from '../world/network-card.ts';
import type { World } from '../world/world.ts';
import { Layout } from './layout.ts';
import { Member } from './member.ts';
import type { SwarmOptions } from './swarm-options.ts';

/** The peers start within this time, so that their timers do not fire together. */
const STARTS_MS = 1_000;
/** They have run at least this long when the job begins. */
const REST_MS = 3_000;

/** One seeder and many machines on one network. */
export class Crowd {
  readonly world: World;
  readonly options: SwarmOptions;
  readonly seeder: Member;
  readonly members: readonly Member[];
  readonly layout: Layout;
  /** The members that will die, and the others. */
  readonly doomed: readonly Member[];
  readonly survivors: readonly Member[];

  constructor(world: World, options: SwarmOptions) {
    const { machines, bytesPerSecond, dying = 0 } = options;
    const network = new Network<Machine>(world);
    this.world = world;
    this.options = options;
    this.seeder = new Member(network, 'seed', bytesPerSecond);
    this.members = Array.from({ length: machines }, (_, at) => new Member(network, `m${at + 1}`, bytesPerSecond));
    const receivers = this.members.map(({ machine }) => machine);
    this.layout = new Layout(this.seeder.machine, receivers, options);
    this.doomed = world.random
      .shuffled(this.members.slice(options.stingy, machines - (options.slow ?? 0)))
      .slice(0, dying);
    this.survivors = this.members.filter((member) => !this.doomed.includes(member));
    if (options.hasFirewalls) for (const machine of network.machines.values()) machine.firewall = new Firewall();
  }

  /** Runs `swarmkeeper peer` on all members. */
  async startMembers(): Promise<void> {
    const { world, options } = this;
    const start = async (member: Member) => {
      await world.sleep(world.random.between(0, STARTS_MS));
      await member.start({ ...this.#settingsOf(member), uploadRate: options.uploadRate });
      if (this.#isTold) return;
      const machine = { name: member.machine.name, labels: [] };
      await member.call((peer) => peer.serve({ uploadFolder: '/uploads', machine }));
    };
    await Promise.all(this.members.map(start));
    await world.sleep(REST_MS);
  }

  /** Starts the peer of a command, as `share` and `send` do. */
  startSeeder(): Promise<void> {
    return this.seeder.start({ ...this.#settingsOf(this.seeder), keeps: 'nothing' });
  }

  /** Gives the links their handicaps, and counts their traffic from zero. */
  setUpLinks(): void {
    const { slow = 0, stingy = 0, islands = 1, seederShare = 1 } = this.options;
    const { network, card } = this.seeder.machine;
    card.bytesPerSecond *= seederShare;
    for (const [at, { machine }] of this.members.entries()) {
      if (at >= this.members.length - slow) machine.card.bytesPerSecond /= 10;
      if (at < stingy) machine.card.uploadShare = 0.01;
    }
    for (const machine of network.machines.values()) machine.card.traffic = new Traffic();
    this.layout.resetUsage();
    if (islands === 1) return;
    const island = new Map(this.members.map(({ machine }, at) => [machine, at % islands]));
    network.refusesAtCuts = true;
    network.isCut = (from, to) => island.has(from) && island.has(to) && island.get(from) !== island.get(to);
  }

  get #isTold(): boolean {
    return (this.options.job ?? 'torrent') === 'torrent';
  }

  #settingsOf({ machine }: Member): PeerSettings {
    return {
      ...(this.#isTold && { transport: 'tcp', localDiscovery: false }),
      ...(this.options.logged?.includes(machine.name) && { logging: { level: 'debug', format: 'json' } }),
    };
  }
}
