import type { PeerContent } from '../../src/peer/content/peer-content.ts';
import { wantedTorrent } from '../../src/peer/content/wanted-content.ts';
import { Peer } from '../../src/peer/control/peer.ts';
import { neighboursOf } from '../../src/peer/sending/neighbours.ts';
import { Scope } from '../../src/runtime/scope.ts';
import { DATA, DOWNLOADS, environmentOf, GROUP, PORT } from './peer-process.ts';
import { noise, SOURCE_PATH } from './scenario/source.ts';
import { withHeaders } from './world/links.ts';
import { Machine } from './world/machine.ts';
import { Network } from './world/network.ts';
import { Process } from './world/process.ts';
import { TcpTransport } from './world/tcp-transport.ts';
import { World } from './world/world.ts';

/** The simulation gives up this many times the bound after the last start, but no sooner than LEAST_RUN_MS. */
const MOST_TIMES_THE_BOUND = 6;
const LEAST_RUN_MS = 15_000;
/** Progress reports within the time of the bound. */
const REPORTS = 20;

export interface SwarmOptions {
  readonly seed: number;
  /** Machines that fetch the content from one seeder. */
  readonly machines: number;
  readonly bytes: number;
  /** Default: as `share` chooses it. */
  readonly pieceLength?: number | undefined;
  /** The bandwidth of each link in each direction. */
  readonly bytesPerSecond: number;
  /** The machines start at random times within this period. */
  readonly spreadMs?: number;
  /** This many of the machines have a tenth of the bandwidth. */
  readonly slow?: number;
  /** This many of the machines, the first ones, upload with a hundredth of the bandwidth. */
  readonly stingy?: number;
  /** The machines form this many groups, which reach the seeder but not each other. Default: 1. */
  readonly islands?: number;
  /** True if a machine connects only to its neighbours, as with `send`. */
  readonly isSent?: boolean;
  /** The bandwidth of the seeder, relative to the others. Below 1, its link sets the bound. Default: 1. */
  readonly seederShare?: number;
  /**
   * Makes it an update, in which the machines lack only one of this many pieces. The outcome is relative to those
   * pieces.
   */
  readonly changedOneIn?: number | undefined;
}

export interface SwarmOutcome {
  /**
   * For each machine: the time from its start until it had everything, relative to the bound, which is the time that
   * a link needs
   * for the content. Slow machines are last. Infinity if it never had everything; the simulation does not wait for
   * slow ones.
   */
  readonly times: readonly number[];
  /** Bytes that the seeder sent, with all headers, relative to the content. */
  readonly seederCopies: number;
  /** The same for all peers together, for each machine that fetches it. Anything above 1 is waste. */
  readonly copiesEach: number;
  /** Writes of all peers together, for each machine and piece. */
  readonly writesEach: number;
}

/**
 * Simulates how one seeder hands a content to many machines, so that an idea for the choice of pieces can be tried
 * within seconds. The same options always give the same outcome.
 */
export function simulateSwarm(options: SwarmOptions, print?: (line: string) => void): Promise<SwarmOutcome> {
  const world = new World(options.seed, print);
  return world.run(() => measure(world, options));
}

/** A machine with a whole peer, which knows only the addresses that it is given or that other peers tell it. */
class Member {
  readonly machine: Machine;
  content: PeerContent | undefined;
  /** From the start of its download until it had everything. */
  tookMs = Number.POSITIVE_INFINITY;
  readonly #process: Process;
  readonly #peer: Promise<Peer>;

  constructor(network: Network, name: string) {
    this.machine = new Machine(network, name, Number.POSITIVE_INFINITY);
    const process = new Process(this.machine);
    this.#process = process;
    this.#peer = process.call(() =>
      Peer.open({
        scope: Scope.root(environmentOf(process)),
        peerTransport: () => new TcpTransport(process),
        dataFolder: DATA,
        port: PORT,
        cluster: { group: GROUP },
        localDiscovery: false,
      }),
    );
  }

  get isDone(): boolean {
    return Number.isFinite(this.tookMs);
  }

  async share(bytes: Uint8Array, { pieceLength, isSent = false }: SwarmOptions): Promise<void> {
    const { paths } = await this.#peer;
    this.machine.disk.save(SOURCE_PATH, bytes);
    // The peers of a private content do not tell each other of further ones.
    const options = { isPrivate: isSent, ...(pieceLength && { pieceLength }) };
    this.content = (await this.#process.call(() => paths.share(SOURCE_PATH, options))).content;
  }

  /** Resolves when it has the seeder's content. */
  async get(seeder: Member, others: readonly Member[]): Promise<void> {
    const { contents } = await this.#peer;
    const wanted = wantedTorrent(seeder.content!.wanted.metainfo!, 'the torrent');
    const peers = [seeder, ...others].map(({ machine }) => ({ host: machine.host, port: PORT }));
    const content = await this.#process.call(() => contents.download(wanted, { folder: DOWNLOADS, peers }));
    this.content = content;
    await this.#process.until(() => content.download?.have.isFull === true);
  }
}

async function measure(world: World, options: SwarmOptions): Promise<SwarmOutcome> {
  const { machines, bytesPerSecond, spreadMs = 100, slow = 0, changedOneIn = 1, seederShare = 1 } = options;
  const network = new Network(world);
  const seeder = new Member(network, 'seed');
  const members = Array.from({ length: machines }, (_, at) => new Member(network, `m${at + 1}`));
  await publish(seeder, members, options);
  setUpLinks(seeder, members, options);

  const startsMs = members.map(() => world.random.between(0, spreadMs)).sort((a, b) => a - b);
  const join = async (member: Member, at: number) => {
    await world.sleep(startsMs[at]);
    const startMs = world.now;
    await member.get(seeder, options.isSent ? neighboursOf(members.slice(0, at + 1), at) : members.slice(0, at));
    member.tookMs = world.now - startMs;
  };
  Promise.all(members.map(join)).catch((error) => world.fail(error));

  const copyBytes = withHeaders(options.bytes / changedOneIn);
  const boundMs = (copyBytes / (bytesPerSecond * Math.min(1, seederShare))) * 1000;
  const endMs = world.now + spreadMs + Math.max(LEAST_RUN_MS, MOST_TIMES_THE_BOUND * boundMs);
  const isDone = () => members.slice(0, machines - slow).every((member) => member.isDone);
  while (world.now < endMs && !(await world.until(isDone, boundMs / REPORTS))) {
    world.log('', describe(seeder, members, copyBytes));
  }
  const all = [seeder, ...members];
  return {
    times: members.map(({ tookMs }) => tookMs / boundMs),
    seederCopies: total([seeder], 'sentBytes') / copyBytes,
    copiesEach: total(all, 'sentBytes') / copyBytes / machines,
    writesEach: total(all, 'writes') / seeder.content!.download!.info.pieceCount / machines,
  };
}

/** Shares the content. For an update, the members first get its earlier version. */
async function publish(seeder: Member, members: readonly Member[], options: SwarmOptions): Promise<void> {
  const { changedOneIn = 1 } = options;
  const { world } = seeder.machine;
  const { random } = world;
  const bytes = noise(random, options.bytes);
  await seeder.share(bytes, options);
  if (changedOneIn === 1) return;
  for (const member of members) await member.get(seeder, []);
  await world.until(() => members.every(({ content }) => content?.state === 'seeding'), LEAST_RUN_MS);
  const { pieceLength } = seeder.content!.download!.info;
  for (let at = 0; at < bytes.length; at += changedOneIn * pieceLength) noise(random, pieceLength).copy(bytes, at);
  await seeder.share(bytes, options);
}

function setUpLinks(seeder: Member, members: readonly Member[], options: SwarmOptions): void {
  const { bytesPerSecond, slow = 0, stingy = 0, islands = 1, seederShare = 1 } = options;
  seeder.machine.card.reset(bytesPerSecond * seederShare);
  for (const [at, { machine }] of members.entries()) {
    machine.card.reset(at >= members.length - slow ? bytesPerSecond / 10 : bytesPerSecond);
    if (at < stingy) machine.card.uploadShare = 0.01;
  }
  seeder.machine.network.refusesAtCuts = true;
  const island = new Map(members.map(({ machine }, at) => [machine, at % islands]));
  seeder.machine.network.isCut = (from, to) =>
    island.has(from) && island.has(to) && island.get(from) !== island.get(to);
}

function total(members: readonly Member[], counter: 'sentBytes' | 'writes'): number {
  return members.reduce((sum, { machine }) => sum + machine.card[counter], 0);
}

function describe(seeder: Member, members: readonly Member[], copyBytes: number): string {
  const { pieceCount } = seeder.content!.download!.info;
  const pieces = members.map(({ content }) => [...(content?.download?.have ?? [])]);
  const together = new Set(pieces.flat()).size / pieceCount;
  const shares = pieces.map(({ length }) => (length / pieceCount).toFixed(2)).sort();
  const copies = total([seeder], 'sentBytes') / copyBytes;
  const uploaded = total(members, 'sentBytes') / members.length / copyBytes;
  return (
    `the seeder sent ${copies.toFixed(2)} copies, others ${uploaded.toFixed(2)} each; they have ${shares[0]} to ` +
    `${shares.at(-1)}, median ${shares[shares.length >> 1]}, and ${together.toFixed(2)} together`
  );
}
