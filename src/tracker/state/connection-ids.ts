import type { AddressFamily } from '../../net/address.ts';
import { SipHash } from './siphash.ts';

/**
 * Issues and checks the connection IDs of BEP 15, which prove that a client can receive at its source address. No state is
 * stored per client. The top 16 bits of an ID are the low bits of its time of issue. The other 48 bits are SipHash-2-4 over
 * these and the address, with a key that all instances of the cluster share. An ID is therefore valid on every instance, for
 * VALID_SECONDS of cluster time.
 *
 * The 16 bits repeat every 18 hours. Each such period has a key of its own, so an ID never becomes valid again.
 */
export class ConnectionIds {
  /** The last issued ID, as two signed words. */
  high = 0;
  low = 0;
  /** The cluster's key, as four words. */
  readonly key: Int32Array;
  /** Uses the cluster's key, from which the keys of the periods are derived. */
  readonly #master: SipHash;
  /** For the latest even period and the latest odd one. `#periods` says which these are. */
  readonly #hashes: [SipHash, SipHash];
  readonly #periods: [number, number] = [-1, -1];

  /** @param key 16 secret bytes */
  constructor(key: Uint8Array) {
    this.key = new Int32Array(Uint8Array.from(key).buffer);
    this.#master = new SipHash(key);
    this.#hashes = [this.#master, this.#master];
  }

  /**
   * Issues an ID and stores it in `high` and `low`.
   * @param words the address at `at`: one or four 32-bit words in native byte order
   * @param now in seconds of cluster time
   */
  issue(family: AddressFamily, words: Int32Array, at: number, now: number): void {
    const hash = this.#hashAt(now);
    digest(hash, family, words, at, now & 0xffff);
    this.high = (now << 16) | (hash.high & 0xffff);
    this.low = hash.low;
  }

  /** Returns true if the ID (two signed words) was issued to this address at most VALID_SECONDS ago. */
  isValid(high: number, low: number, family: AddressFamily, words: Int32Array, at: number, now: number): boolean {
    // Find the latest possible time of issue with the same low 16 bits.
    const age = ((now + MAX_AHEAD_SECONDS - (high >>> 16)) & 0xffff) - MAX_AHEAD_SECONDS;
    if (age > VALID_SECONDS) return false;
    return matches(this.#hashAt(now - age), high, low, family, words, at);
  }

  /** Returns the hash with the key of the period that contains the time. */
  #hashAt(time: number): SipHash {
    const period = Math.floor(time / PERIOD_SECONDS);
    const place = period & 1;
    if (this.#periods[place] !== period) {
      this.#periods[place] = period;
      this.#hashes[place] = new SipHash(this.#keyOf(period));
    }
    return this.#hashes[place];
  }

  #keyOf(period: number): Uint8Array {
    const key = new Int32Array(4);
    for (const half of [0, 1]) {
      this.#master.begin();
      this.#master.block(half, period);
      this.#master.finish(0, 0, 8);
      key.set([this.#master.low, this.#master.high], 2 * half);
    }
    return new Uint8Array(key.buffer);
  }
}

function matches(
  hash: SipHash,
  high: number,
  low: number,
  family: AddressFamily,
  words: Int32Array,
  at: number,
): boolean {
  digest(hash, family, words, at, high >>> 16);
  return low === hash.low && (high & 0xffff) === (hash.high & 0xffff);
}

/** @param time 16 bits */
function digest(hash: SipHash, family: AddressFamily, words: Int32Array, at: number, time: number): void {
  hash.begin();
  if (family === 4) {
    hash.finish(time, words[at], 6);
    return;
  }
  hash.block(words[at + 1], words[at]);
  hash.block(words[at + 3], words[at + 2]);
  hash.finish(0, time, 18);
}

const PERIOD_SECONDS = 0x1_0000;

/** BEP 15: a tracker accepts a connection ID until two minutes after it was sent. */
export const VALID_SECONDS = 120;

/**
 * How far in the future an ID may have been issued. This happens if the master that issued it was killed before it logged a
 * batch with that time, since cluster time then continues from the last batch. Without the key such IDs cannot be forged.
 */
export const MAX_AHEAD_SECONDS = 120;
