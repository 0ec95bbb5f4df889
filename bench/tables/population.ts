/** The peers of a public tracker, and log entries that change them. Every run makes the same ones. */

import {
  BatchWriter,
  FLAG_COMPLETED,
  FLAG_IPV6,
  OP_ANNOUNCE,
  OP_TOUCH,
} from '../../src/tracker/base/log/operations.ts';
import type { IndexedBatch } from '../../src/tracker/db-manager/tables/visit-operations.ts';
import { mix } from '../../src/tracker/swarms/state-hash.ts';

export const CHANGES_PER_ENTRY = 50;
const MS_PER_ENTRY = 2;
const LEFT = 1_000_000;

/** Each peer has an address of its own, and a fifth of them IPv6. The sizes of the contents have a long tail. */
export class Population {
  /** The number of each present peer. Its address and its content follow from that. */
  readonly #peers: Uint32Array;
  readonly #contents: number;
  readonly #writer = new BatchWriter(1 << 16);
  readonly #hash = new Int32Array(5);
  readonly #hashBytes = new Uint8Array(this.#hash.buffer);
  readonly #address = new Int32Array(5);
  readonly #addressBytes = new Uint8Array(this.#address.buffer);
  #newcomer: number;
  #draws = 0;
  #index = 0n;

  constructor(peers: number, contents: number) {
    this.#peers = new Uint32Array(peers).map((_, i) => i);
    this.#contents = contents;
    this.#newcomer = peers;
  }

  /** Every peer announces for the first time. */
  arrivals(): IndexedBatch[] {
    return this.#entries(this.#peers.length, (i) => this.#announce(OP_ANNOUNCE, 0, i, i % 2 === 0 ? 0 : LEFT));
  }

  /** Of five changes, two stop a peer, two start one that the tables have never seen, and one completes a download. */
  changes(count: number): IndexedBatch[] {
    let place = 0;
    return this.#entries(count, (i) => {
      if (i % 5 === 4) this.#announce(OP_ANNOUNCE, FLAG_COMPLETED, this.#peers[this.#anyPlace()], 0);
      else if ((i % 5) % 2 === 0) {
        place = this.#anyPlace();
        this.#writer.stop(this.#select(this.#peers[place]), this.#hashBytes, 0, this.#addressBytes, 0);
      } else {
        this.#peers[place] = this.#newcomer++;
        this.#announce(OP_ANNOUNCE, 0, this.#peers[place], LEFT);
      }
    });
  }

  signsOfLife(count: number): IndexedBatch[] {
    return this.#entries(count, () => this.#announce(OP_TOUCH, 0, this.#peers[this.#anyPlace()], LEFT));
  }

  #entries(count: number, write: (i: number) => void): IndexedBatch[] {
    const entries: IndexedBatch[] = [];
    for (let i = 0; i < count; i++) {
      write(i);
      if (this.#writer.operations < CHANGES_PER_ENTRY && i < count - 1) continue;
      const index = ++this.#index;
      entries.push({ index, batch: this.#writer.take(1e9 + Number(index) * MS_PER_ENTRY) });
    }
    return entries;
  }

  #announce(code: number, flags: number, peer: number, left: number): void {
    this.#writer.peer(code, flags | this.#select(peer), this.#hashBytes, 0, this.#addressBytes, 0, left);
  }

  /** Sets the info-hash and the address to those of a peer, and returns its flags. */
  #select(peer: number): number {
    const content = Math.floor(this.#contents * fraction(1, peer) ** 3);
    for (let word = 0; word < 5; word++) {
      this.#hash[word] = mix(word, content);
      this.#address[word] = mix(word, peer);
    }
    return peer % 5 === 1 ? FLAG_IPV6 : 0;
  }

  #anyPlace(): number {
    return Math.floor(this.#peers.length * fraction(2, this.#draws++));
  }
}

function fraction(seed: number, n: number): number {
  return (mix(mix(seed, n), 2) >>> 0) / 2 ** 32;
}
