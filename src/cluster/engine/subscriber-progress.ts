import type { Role } from '../replicated-log.ts';
import type { ClientMessage, CreditWindow, Grouping } from './log-messages.ts';

/** How far the log thread has fed a subscriber, and how much more it may send before the subscriber acknowledges. */
export class SubscriberProgress {
  /** True if it receives only entries that are also on this instance's disk. */
  readonly onDisk: boolean;
  /** Index of the last entry sent. */
  sent: number;
  inGroups: Grouping;
  /** Later entries wait for the next group. */
  #released: number;
  readonly #window: CreditWindow;
  /** Messages in flight or being processed, oldest first. The window limits their entries, and so their number. */
  readonly #unacknowledged: { readonly last: number; readonly entries: number; readonly bytes: number }[] = [];
  /** Entries and bytes in `#unacknowledged`. */
  #entries = 0;
  #bytes = 0;

  constructor({ after, window, onDisk, inGroups }: Extract<ClientMessage, { type: 'subscribe' }>) {
    this.sent = after;
    this.#window = window;
    this.onDisk = onDisk;
    this.inGroups = inGroups;
    this.#released = after;
  }

  /** Returns the last entry that need not wait for its group, while this instance has the given role. */
  releasedTo(role: Role): number {
    const isGrouped = this.inGroups === 'always' || (this.inGroups === 'as-slave' && role === 'slave');
    return isGrouped ? this.#released : Number.POSITIVE_INFINITY;
  }

  /** Lets the entries up to `index` pass without waiting for a group. */
  release(index: number): void {
    this.#released = Math.max(this.#released, index);
  }

  /** Ends the current group. If it is empty, the next entry need not wait: a single change gains nothing from it. */
  releaseGroup(commitIndex: number): void {
    this.release(this.sent >= commitIndex ? commitIndex + 1 : commitIndex);
  }

  /** What the window still has room for. Negative after an entry that exceeded it. */
  get credit(): CreditWindow {
    return { entries: this.#window.entries - this.#entries, bytes: this.#window.bytes - this.#bytes };
  }

  get hasCredit(): boolean {
    return this.#bytes < this.#window.bytes && this.#entries < this.#window.entries;
  }

  /** Returns true if the whole group fits into the window. Otherwise the subscriber lags and is fed from the log. */
  hasRoomFor(entries: number, bytes: number): boolean {
    return this.#entries + entries <= this.#window.entries && this.#bytes + bytes <= this.#window.bytes;
  }

  /** Counts a group of entries that is being sent. @param last index of its last entry */
  sending(last: number, entries: number, bytes: number): void {
    this.sent = last;
    this.#entries += entries;
    this.#bytes += bytes;
    this.#unacknowledged.push({ last, entries, bytes });
  }

  /** The subscriber has processed the entries up to `index`. */
  acknowledge(index: number): void {
    let count = 0;
    for (const message of this.#unacknowledged) {
      if (message.last > index) break;
      this.#entries -= message.entries;
      this.#bytes -= message.bytes;
      count++;
    }
    this.#unacknowledged.splice(0, count);
  }
}
