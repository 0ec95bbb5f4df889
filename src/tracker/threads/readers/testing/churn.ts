/** A table that never stops changing, and a check of what a reader finds in it. Each peer's address names its swarm. */

import { Random } from '../../../../runtime/testing/random.ts';
import { Announce } from '../../../answering/announce.ts';
import { LocalPeers } from '../../../answering/local-peers.ts';
import { PeerLookup } from '../../../answering/peer-lookup.ts';
import { DEFAULTS } from '../../../base/configuration.ts';
import { ServedState } from '../../../state/served-state.ts';
import { SwarmTable } from '../../../swarms/swarm-table.ts';
import { TableMemory } from '../../../swarms/table-memory.ts';

const SWARMS = 12;
const MOST_PEERS = 300;
/** So tight that regions must move to make room. */
const LIMITS = { swarms: SWARMS, peers4: 1_100, peers6: 4 };

const hashOf = (swarm: number) => Int32Array.of(swarm, 1, 2, 3, 4);
/** The middle word checks the others. */
const addressOf = (swarm: number, peer: number) => Uint16Array.of(0x0b + (swarm << 8), peer * 31 + swarm, 1 + peer);

export class Churn {
  readonly state = new ServedState(new SwarmTable(LIMITS));
  readonly #random: Random;
  /** The size that each swarm is heading for. */
  readonly #targets = new Array<number>(SWARMS).fill(0);
  #now = 0;

  constructor(seed: number) {
    this.#random = new Random(seed);
  }

  /** Makes one change: a peer joins, changes sides or expires, or an empty swarm is forgotten. */
  step(): void {
    const { table } = this.state;
    const { peers4: store } = table;
    const random = this.#random;
    const number = random.integer(0, SWARMS - 1);
    const swarm = table.open(hashOf(number), 0, ++this.#now);
    const count = store.countOf(swarm);
    if (count === this.#targets[number]) {
      this.#targets[number] = random.chance(0.5) ? 0 : random.integer(1, MOST_PEERS);
      table.forget(swarm);
    } else if (count > this.#targets[number]) {
      table.remove(swarm, store, addressOf(number, count - 1), 0, this.#now, this.#now);
    } else {
      const peer = random.chance(0.8) ? count : random.integer(0, count);
      table.announce(swarm, store, addressOf(number, peer), 0, random.chance(0.5), false, this.#now);
    }
    table.memory.stamps.publish();
  }
}

export class ChurnReader {
  readonly state: ServedState;
  /** Replies that could be used, and those of them that were wrong. */
  used = 0;
  wrong = 0;
  readonly #random: Random;
  readonly #lookup: PeerLookup;
  readonly #announce = new Announce();
  readonly #peers = new Uint16Array(3 * 200);

  constructor(buffers: SharedArrayBuffer[], seed: number) {
    this.state = new ServedState(new SwarmTable(LIMITS, new TableMemory(buffers)));
    this.#random = new Random(seed);
    this.#lookup = new PeerLookup(this.state, new LocalPeers(), DEFAULTS.serving);
  }

  /** Makes one reply. @param isProtected false uses it without a look at the stamps */
  answer(isProtected: boolean): void {
    const { memory } = this.state.table;
    const announce = this.#announce;
    const [swarm, own] = [this.#random.integer(0, SWARMS - 1), this.#random.integer(0, MOST_PEERS / 4)];
    announce.infoHashWords.set(hashOf(swarm));
    announce.addressWords.set(addressOf(swarm, own));
    announce.left = 1;
    announce.numWant = 200;
    memory.beginReading();
    this.#lookup.locate(announce);
    const count = this.#lookup.copyPeers(announce, this.#peers, 0, 200);
    if (isProtected && !memory.stamps.isIntact(swarm)) return;
    this.used++;
    const seen = new Set(this.#lookup.slot < 0 ? [] : [own]);
    let isRight = count >= 0;
    for (let at = 0; at < 3 * count; at += 3) {
      const peer = this.#peers[at + 2] - 1;
      isRight &&= !seen.has(peer) && addressOf(swarm, peer).every((word, i) => word === this.#peers[at + i]);
      seen.add(peer);
    }
    if (!isRight) this.wrong++;
  }
}
