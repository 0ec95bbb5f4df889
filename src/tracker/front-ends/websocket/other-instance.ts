import { KIND_BROWSERS } from '../../base/messages/forward-messages.ts';
import type { Id, SwarmCounts } from './client-messages.ts';
import { encodeRecord, type InstanceRecord } from './instance-messages.ts';
import { EXPIRY_MS, MAX_PEERS } from './websocket-limits.ts';

export const NOBODY: SwarmCounts = { seeders: 0, leechers: 0, completed: 0 };

/** Records are sent in messages of about this size. A longer record is a message of its own. */
const BUNDLE_BYTES = 32 << 10;
/** After a hello, this many counts are sent at a time, so that they never fill the queue to the member. */
const COUNTS_PER_STEP = 2_000;
const STEP_MS = 10;
const KIND = Buffer.of(KIND_BROWSERS);

/** Another living instance: how many browsers it has in each swarm, and the records on their way to it. */
export class OtherInstance {
  /** False until its hello has arrived. */
  hasGreeted = false;
  readonly #send: (message: Uint8Array) => void;
  /** At most MAX_PEERS entries. Each announce at that instance renews one, so a lost message does no lasting harm. */
  readonly #swarms = new Map<Id, SwarmCounts & { readonly heardAt: number }>();
  #records: Buffer[] = [];
  #bytes = 0;
  #nextStep: NodeJS.Timeout | undefined;

  constructor(send: (message: Uint8Array) => void) {
    this.#send = send;
  }

  get hasBrowsers(): boolean {
    return this.#swarms.size > 0;
  }

  countsOf(infoHash: Id): SwarmCounts {
    return this.#swarms.get(infoHash) ?? NOBODY;
  }

  heardHello(): void {
    this.hasGreeted = true;
    this.#swarms.clear();
  }

  heardCounts(infoHash: Id, { seeders, leechers, completed }: SwarmCounts): void {
    // Deleting first keeps the map in the order in which its entries expire.
    this.#swarms.delete(infoHash);
    if (seeders + leechers === 0 || this.#swarms.size >= MAX_PEERS) return;
    this.#swarms.set(infoHash, { seeders, leechers, completed, heardAt: performance.now() });
  }

  expire(): void {
    const since = performance.now() - EXPIRY_MS;
    for (const [infoHash, { heardAt }] of this.#swarms) {
      if (heardAt >= since) break;
      this.#swarms.delete(infoHash);
    }
  }

  /** Sends a hello, and then the counts of all swarms of this instance. */
  greet(wantsHello: boolean, swarms: ReadonlyMap<Id, SwarmCounts>): void {
    this.tell({ type: 'hello', wantsHello });
    const rest = swarms.entries();
    const step = () => {
      for (let left = COUNTS_PER_STEP; left > 0; left--) {
        const { done, value } = rest.next();
        if (done) return;
        this.tell({ type: 'counts', infoHash: value[0], counts: value[1] });
      }
      this.#nextStep = setTimeout(step, STEP_MS);
    };
    clearTimeout(this.#nextStep);
    step();
  }

  /** Sends the record together with the others of this turn of the event loop. */
  tell(record: InstanceRecord): void {
    const bytes = encodeRecord(record);
    if (this.#bytes + bytes.length > BUNDLE_BYTES) this.#flush();
    if (this.#records.push(bytes) === 1) setImmediate(() => this.#flush());
    this.#bytes += bytes.length;
  }

  close(): void {
    clearTimeout(this.#nextStep);
  }

  #flush(): void {
    if (this.#records.length === 0) return;
    this.#send(Buffer.concat([KIND, ...this.#records]));
    this.#records = [];
    this.#bytes = 0;
  }
}
