import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { Discovery } from '../../../peer/discovery/discovery.ts';

export interface MachineDiscovery extends Pick<Discovery, 'network' | 'neighbours'> {
  /** How machines are found, besides the multicast group for calls. */
  readonly meetings: readonly Meeting[];
}

/** A way for those who seek machines and the machines to learn the addresses of each other's mailboxes. */
export interface Meeting {
  /** The ID of this peer in the way's roster, if it has one. */
  readonly member?: string;
  /** For a seeker. Nothing is sent before the first `ask`. */
  seek(port: number, onMachine: (mailbox: PeerEndpoint) => void): Seeking;
  /**
   * For a machine.
   * @param onSeeker `isMissed` is true if the seeker says that it has no hello from this machine
   * @returns a function that ends the wait
   */
  wait(port: number, onSeeker: (mailbox: PeerEndpoint, isMissed?: boolean) => Knock): () => void;
}

/**
 * What a machine has sent to a seeker.
 * `none`: the two are in touch, or it has just knocked. `repeated`: the last knock has brought no call.
 */
export type Knock = 'none' | 'first' | 'repeated';

/**
 * `complete`: the way knows who is there, and all have answered.
 * `open`: more machines may come this way.
 * `unused`: none can.
 */
export type Coverage = 'complete' | 'open' | 'unused';

export interface Seeking {
  /** Milliseconds until all machines have learned of a new seeker. */
  readonly slownessMs: number;
  readonly coverage: Coverage;
  /** @param isFirst true if a new search begins, for which earlier answers do not count. `askAgain` follows soon */
  ask(isFirst: boolean): void;
  /** Repeats the last `ask`. Only a way that can lose it needs this. */
  askAgain?(): void;
  /** Call this for each hello, however the machine was found. @param member its `Meeting.member` */
  greeted?(process: string, member: string | undefined): void;
  /** Stops until the next `ask`, and leaves nothing open. */
  rest(): void;
}
