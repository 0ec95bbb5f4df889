import { HASH_WORDS } from '../swarms/info-hash-index.ts';
import { mix } from '../swarms/state-hash.ts';

/**
 * Tracks which peers and swarms have logged changes that the table does not show yet. An announce of such a peer must not be
 * compared with the table. Instead it is logged too, after the earlier change.
 *
 * Every change stores the number of its group in slots chosen by a keyed hash. The change is pending until that group, or a later
 * one, is applied. Peers may share slots. The only effect is that an announce without changes may be logged unnecessarily; a
 * change is never missed.
 */
export class ChangesUnderWay {
  /** Another thread can construct one on this memory, and then call `hasPeer`. */
  readonly buffer: SharedArrayBuffer;
  readonly #numbers: Int32Array;
  // Each slot holds the last group with a change for its hash. Group numbers are compared modulo 2^32.
  /** Rules out most peers, and is small enough to stay in the processor's cache. */
  readonly #peersCoarse: Int32Array;
  readonly #peers: Int32Array;
  readonly #swarms = new Int32Array(SWARM_SLOTS);
  readonly #seed: number;
  #open = 1;

  constructor(shared?: SharedArrayBuffer) {
    this.buffer = shared ?? new SharedArrayBuffer(4 * (NUMBERS + COARSE_SLOTS + PEER_SLOTS));
    this.#numbers = new Int32Array(this.buffer, 0, NUMBERS);
    this.#peersCoarse = new Int32Array(this.buffer, 4 * NUMBERS, COARSE_SLOTS);
    this.#peers = new Int32Array(this.buffer, 4 * (NUMBERS + COARSE_SLOTS), PEER_SLOTS);
    if (shared === undefined) this.#numbers[SEED] = Math.random() * 2 ** 32;
    this.#seed = this.#numbers[SEED];
  }

  /** Closes the open group. @returns its number, for `applied` */
  nextGroup(): number {
    const group = this.#open;
    this.#open = (group + 1) | 0;
    return group;
  }

  /**
   * Records that the group is applied. Earlier groups are then either applied too or will never be. Do not call this for a
   * failed group, since it may still be committed. The next successful group settles it.
   */
  applied(group: number): void {
    Atomics.store(this.#numbers, APPLIED, group);
  }

  /** @param words compact address of the peer: 3 words for IPv4, 9 for IPv6 */
  addPeer(words: Uint16Array, at: number, count: number): void {
    const hash = this.#hashOfPeer(words, at, count);
    this.#peersCoarse[hash & (COARSE_SLOTS - 1)] = this.#open;
    this.#peers[(hash >>> COARSE_BITS) & (PEER_SLOTS - 1)] = this.#open;
    this.#numbers[LAST_WITH_PEERS] = this.#open;
  }

  hasPeer(words: Uint16Array, at: number, count: number): boolean {
    if (!this.#isUnderWay(this.#numbers[LAST_WITH_PEERS])) return false;
    const hash = this.#hashOfPeer(words, at, count);
    return (
      this.#isUnderWay(this.#peersCoarse[hash & (COARSE_SLOTS - 1)]) &&
      this.#isUnderWay(this.#peers[(hash >>> COARSE_BITS) & (PEER_SLOTS - 1)])
    );
  }

  /** @param words the five words of an info-hash */
  addSwarm(words: Int32Array, at: number): void {
    this.#swarms[this.#slotOfSwarm(words, at)] = this.#open;
  }

  hasSwarm(words: Int32Array, at: number): boolean {
    return this.#isUnderWay(this.#swarms[this.#slotOfSwarm(words, at)]);
  }

  #isUnderWay(group: number): boolean {
    return ((group - this.#numbers[APPLIED]) | 0) > 0;
  }

  /**
   * A cheap hash is sufficient: a lookup always reads at most two slots, and the secret seed prevents attackers from choosing
   * them. The info-hash is left out, since a peer rarely announces to two swarms within the same few milliseconds.
   */
  #hashOfPeer(words: Uint16Array, at: number, count: number): number {
    let hash = this.#seed;
    for (let word = 0; word < count; word++) hash = mix(hash, words[at + word]);
    return spread(hash);
  }

  #slotOfSwarm(words: Int32Array, at: number): number {
    let hash = this.#seed;
    for (let word = 0; word < HASH_WORDS; word++) hash = mix(hash, words[at + word]);
    return spread(hash) & (SWARM_SLOTS - 1);
  }
}

const [SEED, LAST_WITH_PEERS, APPLIED] = [0, 1, 2];
/** One cache line. */
const NUMBERS = 16;
const COARSE_BITS = 12;
const COARSE_SLOTS = 1 << COARSE_BITS;
/** Ten times the number of changes that all groups together can hold. */
const PEER_SLOTS = 1 << 18;
const SWARM_SLOTS = 1 << 14;

/** Makes every bit of the hash depend on all words. */
function spread(hash: number): number {
  const mixed = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  return mixed ^ (mixed >>> 13);
}
