import { createHash } from 'node:crypto';
import { PIECE_HASH_BYTES, parseInfo } from '../../src/bittorrent/metainfo.ts';
import { encodeInfo, planContent } from '../../src/bittorrent/metainfo-create.ts';
import { Bitfield } from '../../src/peer/base/bitfield.ts';
import { neighboursOf } from '../../src/peer/sending/neighbours.ts';
import { Random } from '../random.ts';
import { Timeline } from '../timeline.ts';
import { Machine, withHeaders } from './links.ts';
import { SimulatedPeer } from './simulated-peer.ts';

/** Messages of one turn of the event loop leave together, and a turn takes this long. */
const TURN_MS = 1;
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
  /** Makes it an update, in which the machines lack only one of this many pieces. The outcome is relative to those pieces. */
  readonly changedOneIn?: number | undefined;
  readonly trace?: ((line: string) => void) | undefined;
}

export interface SwarmOutcome {
  /**
   * For each machine: the time from its start until it had everything, relative to the bound, which is the time that a link needs
   * for the content. Slow machines are last. Infinity if it never had everything; the simulation does not wait for slow ones.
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
 * Simulates how one seeder hands a content to many machines. The peers run the real code in virtual time, so that an idea for the
 * choice of pieces can be tried within seconds. The same options always give the same outcome.
 */
export async function simulateSwarm(options: SwarmOptions): Promise<SwarmOutcome> {
  const {
    seed,
    machines,
    pieceLength,
    bytesPerSecond,
    spreadMs = 100,
    slow = 0,
    stingy = 0,
    islands = 1,
    isSent = false,
    changedOneIn = 1,
    seederShare = 1,
    trace,
  } = options;
  const random = new Random(seed);
  const timeline = new Timeline();
  const layout = planContent('content', [{ path: [], length: options.bytes }], pieceLength ? { pieceLength } : {});
  const sha1 = (of: Uint8Array) => new Uint8Array(createHash('sha1').update(of).digest());
  const info = parseInfo(encodeInfo(layout, new Uint8Array(PIECE_HASH_BYTES * layout.pieceCount)), sha1);
  const bytes = options.bytes / changedOneIn;
  const add = (number: number, isSeeder: boolean, rate: number) => {
    const have = Bitfield.full(info.pieceCount);
    for (let piece = 0; piece < info.pieceCount && !isSeeder; piece += changedOneIn) have.remove(piece);
    return new SimulatedPeer(new Machine(timeline, `10.0.0.${number}`, rate), info, have, timeline, random);
  };

  const seeder = add(1, true, bytesPerSecond * seederShare);
  const peers: SimulatedPeer[] = [];
  const startMs = Array.from({ length: machines }, () => random.between(0, spreadMs)).sort((a, b) => a - b);
  for (const [i, at] of startMs.entries()) {
    timeline.after(at, () => {
      const peer = add(i + 2, false, i >= machines - slow ? bytesPerSecond / 10 : bytesPerSecond);
      if (i < stingy) peer.machine.uploadShare = 0.01;
      const known = isSent ? neighboursOf([...peers, peer], i) : peers;
      const reached = known.filter((other) => peers.indexOf(other) % islands === i % islands);
      for (const other of [seeder, ...reached]) peer.connectTo(other);
      peers.push(peer);
    });
  }

  const boundMs = (withHeaders(bytes) / (bytesPerSecond * Math.min(1, seederShare))) * 1000;
  const isDone = () => {
    const fast = peers.slice(0, machines - slow);
    return fast.length === machines - slow && fast.every(({ doneMs }) => doneMs !== undefined);
  };
  let nextReportMs = 0;
  while (!isDone() && timeline.now < spreadMs + Math.max(LEAST_RUN_MS, MOST_TIMES_THE_BOUND * boundMs)) {
    timeline.runUntil(timeline.now + TURN_MS);
    // Lets the peers send what they queued in this turn.
    await new Promise((resolve) => setImmediate(resolve));
    if (!trace || timeline.now < nextReportMs) continue;
    nextReportMs += boundMs / REPORTS;
    trace(describe(timeline.now / boundMs, seeder, peers));
  }
  return {
    times: startMs.map((start, i) => ((peers[i]?.doneMs ?? Number.POSITIVE_INFINITY) - start) / boundMs),
    seederCopies: seeder.machine.sentBytes / withHeaders(bytes),
    copiesEach:
      [seeder, ...peers].reduce((sum, { machine }) => sum + machine.sentBytes, 0) / withHeaders(bytes) / machines,
    writesEach: [seeder, ...peers].reduce((sum, { machine }) => sum + machine.writes, 0) / info.pieceCount / machines,
  };
}

/** @param now relative to the bound */
function describe(now: number, seeder: SimulatedPeer, peers: readonly SimulatedPeer[]): string {
  const { size, pieceCount } = seeder.info;
  const seen = new Set(peers.flatMap(({ have }) => [...have])).size / pieceCount;
  const have = peers.map(({ bytesDone }) => bytesDone / size).sort((a, b) => a - b);
  const uploaded = peers.reduce((sum, { machine }) => sum + machine.sentBytes, 0) / peers.length / withHeaders(size);
  const copies = seeder.machine.sentBytes / withHeaders(size);
  const [least, median, most] = [have[0], have[have.length >> 1], have.at(-1)].map((each) => (each ?? 0).toFixed(2));
  return (
    `${now.toFixed(2)}: the seeder sent ${copies.toFixed(2)} copies, others ${uploaded.toFixed(2)} each; ` +
    `they have ${least} to ${most}, median ${median}, and ${seen.toFixed(2)} together`
  );
}
