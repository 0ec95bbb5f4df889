import { ConnectionIds } from './connection-ids.ts';
import type { ServedState } from './served-state.ts';
import type { TrackerState } from './tracker-state.ts';

/** The memory in which readers see the writer's state. */
export interface SharedWithReaders {
  /** See `TableMemory`. */
  readonly table: SharedArrayBuffer[];
  /** See `ChangesUnderWay`. */
  readonly underWay: SharedArrayBuffer;
  readonly facts: SharedArrayBuffer;
}

export interface WriterFacts {
  readonly state: TrackerState;
  /** The last entry that the state has; 0 while the writer holds datagrams, or must not answer. */
  readonly position: bigint;
  readonly holdsHttp: boolean;
}

/** What readers must know beside the table. The writer publishes it four times a second, and whenever it may have changed. */
export class SharedFacts {
  readonly buffer: SharedArrayBuffer;
  readonly #position: BigInt64Array;
  readonly #words: Int32Array;
  readonly #key: Int32Array;

  constructor(buffer = new SharedArrayBuffer(8 + 4 * (WORDS + KEY_WORDS))) {
    this.buffer = buffer;
    this.#position = new BigInt64Array(buffer, 0, 1);
    this.#words = new Int32Array(buffer, 8, WORDS);
    this.#key = new Int32Array(buffer, 8 + 4 * WORDS, KEY_WORDS);
  }

  publish({ state, position, holdsHttp }: WriterFacts): void {
    const { connectionIds, users } = state;
    state.table.memory.stamps.publish();
    this.#words[SECONDS] = state.clock.now() / 1000;
    this.#words[CONFIRM_BEFORE] = state.confirmBefore;
    this.#words[IS_PRIVATE] = Number(users.isPrivate);
    this.#words[HOLDS_HTTP] = Number(holdsHttp);
    if (connectionIds !== undefined) this.#key.set(connectionIds.key);
    Atomics.store(this.#position, 0, connectionIds === undefined || state.isWaiting ? 0n : position);
  }

  /** Read this first. The other facts are then at least as new. */
  get position(): bigint {
    return Atomics.load(this.#position, 0);
  }

  /** Cluster time. */
  get seconds(): number {
    return this.#words[SECONDS];
  }

  get isPrivate(): boolean {
    return this.#words[IS_PRIVATE] === 1;
  }

  get holdsHttp(): boolean {
    return this.#words[HOLDS_HTTP] === 1;
  }

  /** Gives a reader's state the master's takeover and the secret. */
  update(state: ServedState): void {
    state.confirmBefore = this.#words[CONFIRM_BEFORE];
    const known = state.connectionIds?.key;
    for (let word = 0; word < KEY_WORDS; word++) {
      if (known?.[word] === this.#key[word]) continue;
      state.connectionIds = new ConnectionIds(new Uint8Array(Int32Array.from(this.#key).buffer));
      return;
    }
  }
}

const SECONDS = 0;
const IS_PRIVATE = 1;
const HOLDS_HTTP = 2;
const CONFIRM_BEFORE = 3;
const WORDS = 4;
const KEY_WORDS = 4;
