import { INFO_HASH_BYTES } from '../../bittorrent/info-hash.ts';
import { ADMISSION_ALLOW, ADMISSION_DENY, ADMISSION_OPEN } from '../base/log/operations.ts';
import { HASH_WORDS, InfoHashIndex } from '../swarms/info-hash-index.ts';
import { DIGEST_SEED, mix, StateHash } from '../swarms/state-hash.ts';
import type { TableMemory } from '../swarms/table-memory.ts';

/**
 * Decides which contents the tracker serves: all, only those on the allow-list, or all except those on the deny-list. A content that the
 * site has removed is not served in any mode.
 */
export class ContentAdmission {
  readonly allow: InfoHashIndex;
  readonly deny: InfoHashIndex;
  /** Derived from `SiteContents`, and so neither stored nor hashed here. */
  readonly removed: InfoHashIndex;
  /** Hash of the mode and both lists. */
  readonly hash = new StateHash();
  readonly #memory: TableMemory;
  /** One byte, at first ADMISSION_OPEN. */
  readonly #mode: Uint8Array;
  /** One byte, 0 while `removed` is empty. It saves most trackers a lookup per request; readers cannot see an index's size. */
  readonly #hasRemoved: Uint8Array;
  readonly #scratch = new Int32Array(INFO_HASH_BYTES / 4);

  constructor(memory: TableMemory) {
    this.#memory = memory;
    this.allow = new InfoHashIndex(MAX_LISTED, HASH_WORDS, memory);
    this.deny = new InfoHashIndex(MAX_LISTED, HASH_WORDS, memory);
    this.removed = new InfoHashIndex(MAX_LISTED, HASH_WORDS, memory);
    this.#mode = memory.fixed(Uint8Array, 1);
    this.#hasRemoved = memory.fixed(Uint8Array, 1);
  }

  get mode(): number {
    return this.#mode[0];
  }

  set mode(mode: number) {
    this.hash.toggle(mix(DIGEST_SEED, this.mode), -1);
    this.#memory.stamps.markAll();
    this.#mode[0] = mode;
    this.hash.toggle(mix(DIGEST_SEED, mode), 1);
  }

  /** Returns true if the content with this info-hash (five words at `at`) is served. */
  admits(words: Int32Array, at: number): boolean {
    if (this.isRemoved(words, at)) return false;
    if (this.mode === ADMISSION_OPEN) return true;
    if (this.mode === ADMISSION_ALLOW) return this.allow.find(words, at) >= 0;
    return this.deny.find(words, at) < 0;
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

  /** Adds nothing if the list is full. The master refuses such a change before it is logged. */
  add(list: number, infoHash: Uint8Array): void {
    const index = this.#list(list);
    if (index.find(this.#words(infoHash), 0) >= 0 || index.add(this.#scratch, 0) < 0) return;
    this.hash.toggle(this.#digest(index), 1);
  }

  remove(list: number, infoHash: Uint8Array): void {
    const index = this.#list(list);
    const id = index.find(this.#words(infoHash), 0);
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
    this.#hasRemoved[0] = 0;
    this.hash.clear();
  }

  /** Returns the digest of the info-hash in `#scratch` as an entry of the list. */
  #digest(list: InfoHashIndex): number {
    let digest = mix(DIGEST_SEED, list === this.deny ? ADMISSION_DENY : ADMISSION_ALLOW);
    for (const word of this.#scratch) digest = mix(digest, word);
    return digest;
  }

  #list(list: number): InfoHashIndex {
    return list === ADMISSION_DENY ? this.deny : this.allow;
  }

  #words(infoHash: Uint8Array): Int32Array {
    new Uint8Array(this.#scratch.buffer).set(infoHash.subarray(0, INFO_HASH_BYTES));
    return this.#scratch;
  }
}

/** Maximum number of info-hashes on one list. */
export const MAX_LISTED = 1 << 20;
