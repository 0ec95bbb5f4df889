import { INFO_HASH_BYTES } from '../../bittorrent/info-hash.ts';
import { type AdmissionMode, MAX_LISTED } from '../base/admission.ts';
import { MAX_PUBLISHED } from '../base/catalogue.ts';
import {
  ADMISSION_ALLOW,
  ADMISSION_DENY,
  ADMISSION_NAMES,
  ADMISSION_OPEN,
  OP_ADMISSION_ADD,
  OP_ADMISSION_MODE,
  OP_ADMISSION_REMOVE,
} from '../base/log/operations.ts';
import { HASH_WORDS, InfoHashIndex } from '../swarms/info-hash-index.ts';
import { DIGEST_SEED, mix, StateHash } from '../swarms/state-hash.ts';
import { TableFullError } from '../swarms/swarm-table.ts';
import type { TableMemory } from '../swarms/table-memory.ts';

/**
 * Decides which contents the tracker serves: all, all except those on the deny-list, or of these only those on the allow-list and the
 * published ones. A content that the site has removed is not served in any mode.
 */
export class ContentAdmission {
  readonly allow: InfoHashIndex;
  readonly deny: InfoHashIndex;
  /** Derived from `SiteContents`, and so neither stored nor hashed here. */
  readonly removed: InfoHashIndex;
  /** The same for both hashes of the torrents in the `Catalogue`. */
  readonly published: InfoHashIndex;
  /** Hash of the mode and both lists. */
  readonly hash = new StateHash();
  readonly #memory: TableMemory;
  /** One byte, at first ADMISSION_OPEN. */
  readonly #mode: Uint8Array;
  /** One byte, 0 while `removed` is empty. It saves most trackers a lookup per request; readers cannot see an index's size. */
  readonly #hasRemoved: Uint8Array;
  readonly #scratch = new Int32Array(HASH_WORDS);
  readonly #scratchBytes = new Uint8Array(this.#scratch.buffer);

  constructor(memory: TableMemory) {
    this.#memory = memory;
    this.allow = new InfoHashIndex(LIST_CAPACITY, HASH_WORDS, memory);
    this.deny = new InfoHashIndex(LIST_CAPACITY, HASH_WORDS, memory);
    this.removed = new InfoHashIndex(MAX_LISTED, HASH_WORDS, memory);
    this.published = new InfoHashIndex(2 * MAX_PUBLISHED, HASH_WORDS, memory);
    this.#mode = memory.fixed(Uint8Array, 1);
    this.#hasRemoved = memory.fixed(Uint8Array, 1);
  }

  get mode(): number {
    return this.#mode[0];
  }

  get modeName(): AdmissionMode {
    return ADMISSION_NAMES[this.mode];
  }

  set mode(mode: number) {
    this.hash.toggle(mix(DIGEST_SEED, this.mode), -1);
    this.#memory.stamps.markAll();
    this.#mode[0] = mode;
    this.hash.toggle(mix(DIGEST_SEED, mode), 1);
  }

  /** Returns true if the content with this info-hash (five words at `at`) is served. */
  admits(words: Int32Array, at: number): boolean {
    if (this.mode === ADMISSION_ALLOW && this.allow.find(words, at) < 0 && !this.isPublished(words, at)) return false;
    return !this.blocks(words, at);
  }

  /** Returns true if the content is refused even if it is allowed or published. */
  blocks(words: Int32Array, at: number): boolean {
    return this.isRemoved(words, at) || (this.mode !== ADMISSION_OPEN && this.deny.find(words, at) >= 0);
  }

  isPublished(words: Int32Array, at: number): boolean {
    return this.published.find(words, at) >= 0;
  }

  setPublished(words: Int32Array, at: number, isPublished: boolean): void {
    const id = this.published.find(words, at);
    if (isPublished && id < 0) this.published.add(words, at);
    if (!isPublished && id >= 0) this.published.remove(id);
  }

  isRemoved(words: Int32Array, at: number): boolean {
    return this.#hasRemoved[0] === 1 && this.removed.find(words, at) >= 0;
  }

  setRemoved(infoHash: Uint8Array, isRemoved: boolean): void {
    const id = this.removed.find(this.#words(infoHash), 0);
    if (isRemoved && id < 0) this.removed.add(this.#scratch, 0);
    if (!isRemoved && id >= 0) this.removed.remove(id);
    this.#hasRemoved[0] = Number(this.removed.size > 0);
  }

  /** Applies the operation at `at`, if it changes the mode or a list. */
  apply(operations: Uint8Array, at: number): void {
    const code = operations[at];
    if (code === OP_ADMISSION_MODE) this.mode = operations[at + 1];
    if (code === OP_ADMISSION_ADD) this.add(operations[at + 1], operations, at + 2);
    if (code === OP_ADMISSION_REMOVE) this.remove(operations[at + 1], operations, at + 2);
  }

  /** @throws {TableFullError} */
  add(list: number, bytes: Uint8Array, at = 0): void {
    const index = this.#list(list);
    const hash = index.hashOf(this.#words(bytes, at), 0);
    if (index.findHashed(hash, this.#scratch, 0) >= 0) return;
    if (index.add(this.#scratch, 0, hash) < 0) throw new TableFullError('listed contents');
    this.hash.toggle(this.#digest(index), 1);
  }

  remove(list: number, bytes: Uint8Array, at = 0): void {
    const index = this.#list(list);
    const id = index.find(this.#words(bytes, at), 0);
    if (id < 0) return;
    index.remove(id);
    this.hash.toggle(this.#digest(index), -1);
  }

  /** Sets the mode to open and empties all lists. Keeps their memory for later entries. */
  clear(): void {
    this.mode = ADMISSION_OPEN;
    this.allow.clear();
    this.deny.clear();
    this.removed.clear();
    this.published.clear();
    this.#hasRemoved[0] = 0;
    this.hash.clear();
  }

  /** Returns the digest of the info-hash in `#scratch` as an entry of the list. */
  #digest(list: InfoHashIndex): number {
    let digest = mix(DIGEST_SEED, list === this.deny ? ADMISSION_DENY : ADMISSION_ALLOW);
    for (let word = 0; word < HASH_WORDS; word++) digest = mix(digest, this.#scratch[word]);
    return digest;
  }

  #list(list: number): InfoHashIndex {
    return list === ADMISSION_DENY ? this.deny : this.allow;
  }

  #words(bytes: Uint8Array, at = 0): Int32Array {
    for (let byte = 0; byte < INFO_HASH_BYTES; byte++) this.#scratchBytes[byte] = bytes[at + byte];
    return this.#scratch;
  }
}

/** Only the master enforces MAX_LISTED. Stored lists can be longer, and memory must hold whatever the tables hold. */
const LIST_CAPACITY = 2 * MAX_LISTED;
