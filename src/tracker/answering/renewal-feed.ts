import type { MemberId, ReplicatedLog } from '../../cluster/replicated-log.ts';
import { BatchError, BatchWriter, FLAG_IPV6, OP_TOUCH } from '../base/log/operations.ts';
import { KIND_RENEWALS } from '../base/messages/forward-messages.ts';
import type { TrackerState } from '../state/tracker-state.ts';
import type { Announce } from './announce.ts';
import { NOT_MASTER } from './lifetimes.ts';

/**
 * Passes the renewals that the log lacks to the memory of the other instances, so that their API shows when a peer was last seen.
 * Expiry does not depend on them, so lost ones are not repeated.
 *
 * A message is its kind, followed by a batch of TOUCH operations.
 */
export class RenewalFeed {
  readonly #log: Members;
  readonly #state: TrackerState;
  readonly #writer = new BatchWriter(MESSAGE_BYTES);
  #receivers: readonly MemberId[] = [];

  constructor(log: Members, state: TrackerState) {
    this.#log = log;
    this.#state = state;
    this.send();
    log.onMessage((_, message) => {
      if (message[0] === KIND_RENEWALS) this.#receive(message.subarray(1));
    });
  }

  add({ family, infoHash, address, left }: Announce): void {
    if (this.#receivers.length === 0) return;
    this.#writer.peer(OP_TOUCH, family === 6 ? FLAG_IPV6 : 0, infoHash, 0, address, 0, left);
    if (!this.#writer.hasRoom) this.send();
  }

  /** Sends the renewals since the last call. Call this several times a second. */
  send(): void {
    const { members, self } = this.#log.status;
    this.#receivers = members.filter(({ id, alive }) => alive && id !== self).map(({ id }) => id);
    if (this.#writer.operations === 0) return;
    const batch = this.#writer.take(this.#state.clock.now());
    for (const receiver of this.#receivers) {
      const message = new Uint8Array(1 + batch.length);
      message[0] = KIND_RENEWALS;
      message.set(batch, 1);
      this.#log.send(receiver, message);
    }
  }

  #receive(batch: Uint8Array): void {
    const state = this.#state;
    // After a takeover, a late message would pass for a renewal that this instance has logged.
    if (!state.renewsInMemory || state.confirmBefore !== NOT_MASTER) return;
    try {
      state.applyRenewals(batch);
    } catch (error) {
      if (!(error instanceof BatchError)) throw error;
    }
  }
}

type Members = Pick<ReplicatedLog, 'status' | 'send' | 'onMessage'>;

/** About 900 renewals. */
const MESSAGE_BYTES = 32 << 10;
