import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';

/** A way for those who seek machines and the machines to learn the addresses of each other's mailboxes. */
export interface Meeting {
  /** For a seeker. Nothing is sent before the first `ask`. */
  seek(port: number, onMachine: (mailbox: PeerEndpoint) => void): Seeking;
  /**
   * For a machine.
   * @param onSeeker returns false if the two are in touch already
   * @returns a function that ends the wait
   */
  wait(port: number, onSeeker: (mailbox: PeerEndpoint) => boolean): () => void;
}

export interface Seeking {
  /** Milliseconds until all machines have heard of a new seeker. */
  readonly slownessMs: number;
  ask(): void;
  /** Repeats the last `ask`. Only a way that can lose it needs this. */
  askAgain?(): void;
  /** Stops until the next `ask`, and leaves nothing open. */
  rest(): void;
}
