// One path that a command delivers with its own peer. If changed files stop it, this delivers the next version, which
// lacks them. The command's wait sees the same machines through all tries.

import type { MachineStatus } from '../../../sharing/base/peer-control.ts';
import type { LocalPeer } from '../../../sharing/items/local-peer.ts';
import type { DeliveryTries, TryOptions } from '../../../sharing/send/deliveries/delivery-tries.ts';
import { hasAllBytes } from '../../../sharing/send/deliveries/delivery-wait.ts';
import type { SentContent } from './machine-lines.ts';

export interface Retry {
  readonly tries: DeliveryTries;
  /** Hashes the path again, and offers it. */
  readonly again: (options: TryOptions) => Promise<SentContent>;
}

export class DeliveredPath {
  /** That of the latest try. */
  content: SentContent;
  readonly #peer: LocalPeer;
  /** Undefined once a try has failed to begin. */
  #retry: Retry | undefined;
  /** The machines of the last try, while the next one is being prepared. */
  #held: MachineStatus[] | undefined;

  constructor(peer: LocalPeer, content: SentContent, retry: Retry | undefined) {
    this.#peer = peer;
    this.content = content;
    this.#retry = retry;
  }

  /** True from the failure of a try until the next one is offered. */
  get isRetrying(): boolean {
    return this.#held !== undefined || this.needsRetry;
  }

  get needsRetry(): boolean {
    return this.#held === undefined && this.#retry?.tries.isDue(this.content.sha1) === true;
  }

  get machines(): MachineStatus[] {
    const machines = this.#held ?? this.#peer.deliveries.status(this.content.sha1).machines;
    return this.isRetrying ? machines.map(stillWaiting) : machines;
  }

  /** Call this if it `needsRetry`. @throws as `Retry.again` */
  async retry(): Promise<void> {
    const { tries, again } = this.#retry!;
    const { sha1 } = this.content;
    this.#held = this.#peer.deliveries.status(sha1).machines;
    try {
      this.content = await again(tries.next(sha1));
    } catch (error) {
      this.#retry = undefined;
      throw error;
    } finally {
      this.#held = undefined;
    }
  }
}

/** The next try may still reach a machine that the last one could not supply. */
function stillWaiting(machine: MachineStatus): MachineStatus {
  const { stall: _, ...rest } = machine;
  if (hasAllBytes(machine) || machine.state === 'declined') return machine;
  return { ...rest, state: 'downloading', bytesPerSecond: 0, reason: null };
}
