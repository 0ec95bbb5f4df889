import type { LocalPeer } from '../../../src/sharing/items/local-peer.ts';
import { openPeerIn, type PeerSettings } from '../peer-process.ts';
import { Machine } from '../world/machine.ts';
import type { Network } from '../world/network.ts';
import { Process } from '../world/process.ts';

/** A machine of a crowd, with one run of a whole peer. */
export class Member {
  readonly machine: Machine;
  readonly process: Process;
  /** When each content was first complete here, by sha1, the earliest first. */
  readonly completedAtMs = new Map<string, number>();
  /** When its user asked for the latest content; undefined if that comes unasked. */
  askedAtMs: number | undefined;
  #peer: LocalPeer | undefined;

  constructor(network: Network<Machine>, name: string, bytesPerSecond: number) {
    this.machine = new Machine(network, name, bytesPerSecond);
    this.process = new Process(this.machine);
  }

  async start(settings: PeerSettings): Promise<void> {
    this.#peer = await openPeerIn(this.process, settings);
    this.#peer.on((event) => {
      if (event.type !== 'state') return;
      const { sha1, state } = event.content;
      if (state === 'seeding' && !this.completedAtMs.has(sha1)) this.completedAtMs.set(sha1, this.machine.world.now);
    });
  }

  call<Result>(command: (peer: LocalPeer) => Promise<Result>): Promise<Result> {
    return this.process.call(() => command(this.#peer!));
  }

  /** Gives a command that nobody waits for. If it fails, the run does. */
  spawn(command: (peer: LocalPeer) => Promise<unknown>): void {
    this.call(command).catch((error) => this.process.crashed(error));
  }

  /** Returns one bit for each piece that it has; no bytes until it knows the torrent. */
  pieces(sha1: string): Uint8Array {
    return this.process.peek(() => {
      const content = this.#peer?.has(sha1) ? this.#peer.content(sha1) : undefined;
      return content?.layout ? content.pieces().have : new Uint8Array(0);
    });
  }
}
