import type { PacketKind } from '../world/network-card.ts';
import type { LayoutOptions } from './layout-options.ts';

/**
 * How the machines come to want the file.
 * - `torrent`: each gets the torrent, and the addresses of the seeder and of all earlier machines. Nobody searches.
 * - `share`, `send`: the seeder runs `share --to --wait` or `send`, and names them all.
 * - `get`, `follow`: each runs `get NAME` or `get NAME --follow`.
 */
export const JOBS = ['torrent', 'share', 'send', 'get', 'follow'] as const;
export type JobName = (typeof JOBS)[number];

/** Where a machine is connected: to the main switch, to the second one, or to the access point. */
export const PLACES = ['wired', 'far', 'laptop', 'weak'] as const;
export type Place = (typeof PLACES)[number];

export interface SwarmOptions extends LayoutOptions {
  readonly seed: number;
  /** Default: `torrent`. */
  readonly job?: JobName;
  /** Machines that fetch the content from one seeder. */
  readonly machines: number;
  readonly bytes: number;
  /** Hands out text, which shrinks to about a third, instead of random bytes. It needs the payload. */
  readonly isText?: boolean;
  /** Default: as `share` chooses it. */
  readonly pieceLength?: number | undefined;
  /** The bandwidth of each link in each direction. */
  readonly bytesPerSecond: number;
  /** Machines that ask for the content do so at random times within this period. */
  readonly spreadMs?: number;
  /** This many of the machines, the last ones, have a tenth of the bandwidth. */
  readonly slow?: number;
  /** This many of the machines, the first ones, upload with a hundredth of the bandwidth. */
  readonly stingy?: number;
  /** The machines' own limit for uploads, in bytes per second. The seeder has none. */
  readonly uploadRate?: number | undefined;
  /** The machines form this many groups, which reach the seeder but not each other. Default: 1. */
  readonly islands?: number;
  /** Gives the seeder and all machines a firewall. */
  readonly hasFirewalls?: boolean;
  /** This many of the machines die during their download. Half are killed, and the others lose power. */
  readonly dying?: number;
  /** Kills the seeder as soon as the surviving machines have all pieces between them. */
  readonly seederLeaves?: boolean;
  /** The bandwidth of the seeder, relative to the others. Below 1, its link sets the bound. Default: 1. */
  readonly seederShare?: number;
  /**
   * Makes it an update, in which the machines lack only one of this many pieces. The outcome is relative to those
   * pieces.
   */
  readonly changedOneIn?: number | undefined;
  /** The machines whose debug log goes to the trace: `seed`, `m1`, `m2` and so on. */
  readonly logged?: readonly string[] | undefined;
  /** When to give up. By default after several times the bound. */
  readonly limitMs?: number | undefined;
  /** Waits this long after the job, then counts packets for the same time. */
  readonly idleMs?: number;
}

/** What a machine has seen, from the start of the job until a second after its end. */
export interface Cost {
  readonly connections: number;
  /** Received packets. */
  readonly packets: number;
  readonly packetsByKind: Readonly<Record<PacketKind, number>>;
}

/** What the air and the trunk have carried until the end of the job. Undefined if the network has none. */
export interface SharedUsage {
  /** Bytes on the air per receiving laptop, relative to one copy with headers. A wired web server needs 1. */
  readonly airCopies: number | undefined;
  /** The time during which the air was busy. Unlike the bytes, it grows with a weak signal. */
  readonly airMs: number | undefined;
  /** Bytes towards the second switch, relative to one copy with headers. Its machines need only 1 between them. */
  readonly trunkCopies: number | undefined;
  /** The same for the other direction. */
  readonly trunkBackCopies: number | undefined;
}

export interface SwarmOutcome extends SharedUsage {
  /** The least time that the network needs for the job. A link, the air or the trunk sets it. */
  readonly boundMs: number;
  /**
   * For each surviving machine: the time until its download was complete, relative to the bound. It counts from the
   * machine's own command, or else from the end of the seeder's hashing. Infinity if it never was; the simulation does
   * not wait for slow machines.
   */
  readonly times: readonly number[];
  /** For each surviving machine, in the order of `times`. */
  readonly places: readonly Place[];
  /** From the end of the hashing until `share --to --wait` or `send` succeeded. Undefined if it did not. */
  readonly commandMs: number | undefined;
  /** Bytes that the seeder sent, with all headers, relative to the content. */
  readonly seederCopies: number;
  /** The same for all peers together, for each machine that fetches it. Anything above 1 is waste. */
  readonly copiesEach: number;
  /** Writes of all peers together, for each machine and piece. */
  readonly writesEach: number;
  readonly seeder: Cost;
  /** The mean of the surviving machines. */
  readonly receiver: Cost;
  /** The machine with the most packets. */
  readonly busiest: Cost;
  /** The mean cost of a receiver after the job. Defined only if `idleMs` is set. */
  readonly idle?: Cost;
  /** How many machines were still downloading when the seeder left. */
  readonly leftBehind: number;
  /** See `World.events`. */
  readonly events: number;
}
