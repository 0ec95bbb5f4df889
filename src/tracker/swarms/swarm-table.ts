import { MACHINES_SWARM } from '../../bittorrent/machines-swarm.ts';
import { VERSION_SWARM_END } from '../../bittorrent/version-swarm.ts';
import { CodedError } from '../../runtime/coded-error.ts';
import { whole } from './growing-array.ts';
import { HASH_WORDS, InfoHashIndex } from './info-hash-index.ts';
import { PeerStore } from './peer-store.ts';
import { DIGEST_SEED, mix, StateHash } from './state-hash.ts';
import { COMPLETED, EMPTY_SINCE, NAME_TAG, OLDEST, RECORD_WORDS } from './swarm-record.ts';
import { TableMemory } from './table-memory.ts';

/**
 * Holds in memory which peers have which content. Only committed log entries change that.
 *
 * Every change depends only on the state and the operation, so replicas that apply the same log have the same swarms and peers. They
 * can compare their hashes.
 */
export class SwarmTable {
  readonly memory: TableMemory;
  readonly swarms: InfoHashIndex;
  readonly peers4: PeerStore;
  readonly peers6: PeerStore;
  readonly swarmsHash = new StateHash();
  readonly peersHash = new StateHash();
  /** Also covers when the peers were last seen. Members compare it until the log has the first TAKEOVERS. It means nothing after `PeerStore.renew`. */
  readonly timedPeersHash = new StateHash();
  /** The swarms that have peers, except those in which our peers only meet. */
  contentsWithPeers = 0;
  /** The records of the swarms (see swarm-record.ts). */
  #records: Int32Array;

  constructor(limits: SwarmTableLimits = DEFAULT_LIMITS, memory = new TableMemory()) {
    const { swarms, peers4, peers6 } = limits;
    this.memory = memory;
    this.swarms = new InfoHashIndex(swarms, RECORD_WORDS, memory);
    this.#records = this.swarms.records;
    this.peers4 = new PeerStore(3, peers4 * ARENA_SLACK, this.#records, memory);
    this.peers6 = new PeerStore(9, peers6 * ARENA_SLACK, this.#records, memory);
    memory.onGrowth(() => {
      this.#records = whole(this.#records);
    });
  }

  /** The arrays that announces read at random positions. */
  get largeArrays(): readonly ArrayBufferView[] {
    const { peers4, peers6 } = this;
    return [this.#records, peers4.words, peers4.seen, peers6.words, peers6.seen];
  }

  get peers(): number {
    return this.peers4.peers + this.peers6.peers;
  }

  get seeders(): number {
    return this.peers4.allSeeders + this.peers6.allSeeders;
  }

  seedersOf(swarm: number): number {
    return this.peers4.seedersOf(swarm) + this.peers6.seedersOf(swarm);
  }

  leechersOf(swarm: number): number {
    return this.peers4.countOf(swarm) + this.peers6.countOf(swarm) - this.seedersOf(swarm);
  }

  /** Returns the number of completed downloads. */
  completedOf(swarm: number): number {
    return this.#records[swarm * RECORD_WORDS + COMPLETED];
  }

  isNamed(swarm: number): boolean {
    return this.#records[swarm * RECORD_WORDS + NAME_TAG] !== 0;
  }

  /** Returns when the last peer left, in seconds of cluster time. */
  emptySince(swarm: number): number {
    return this.#records[swarm * RECORD_WORDS + EMPTY_SINCE];
  }

  /** The hash of the swarms and their peers, in hexadecimal. */
  get stateHash(): string {
    return StateHash.ofAll([this.swarmsHash, this.timedPeersHash]);
  }

  /** Empties the table. Keeps the memory for later entries. */
  clear(): void {
    this.swarms.clear();
    this.contentsWithPeers = 0;
    this.peers4.clear();
    this.peers6.clear();
    this.swarmsHash.clear();
    this.peersHash.clear();
    this.timedPeersHash.clear();
  }

  /**
   * Returns the swarm of an info-hash (five words at `at`). Creates it if necessary.
   * @throws {TableFullError} if there is no room
   */
  open(words: Int32Array, at: number, seen: number): number {
    const hash = this.swarms.hashOf(words, at);
    const found = this.swarms.findHashed(hash, words, at);
    if (found >= 0) return found;
    const swarm = this.swarms.add(words, at, hash);
    if (swarm < 0) throw new TableFullError('swarms');
    for (let word = HASH_WORDS; word < RECORD_WORDS; word++) this.#records[swarm * RECORD_WORDS + word] = 0;
    this.#records[swarm * RECORD_WORDS + EMPTY_SINCE] = seen;
    this.#records[swarm * RECORD_WORDS + OLDEST] = NEVER;
    this.#toggleSwarm(swarm, 1);
    return swarm;
  }

  /** Returns a time, in seconds of cluster time, before which no peer of the swarm was last seen. */
  oldestOf(swarm: number): number {
    return this.#records[swarm * RECORD_WORDS + OLDEST];
  }

  /** Records that no peer of the swarm was last seen before `oldest`. The caller must have checked all of them. */
  setOldest(swarm: number, oldest: number): void {
    this.#records[swarm * RECORD_WORDS + OLDEST] = oldest;
  }

  /**
   * Adds or updates a peer.
   * @param completed true if the peer reported `completed`; this counts as a download if it was not a seeder before
   * @param seen in seconds of cluster time
   */
  announce(
    swarm: number,
    store: PeerStore,
    words: Uint16Array,
    at: number,
    seeder: boolean,
    completed: boolean,
    seen: number,
  ): void {
    const slot = store.find(swarm, words, at);
    const wasSeeder = slot >= 0 && store.isSeeder(swarm, slot);
    if (completed && seeder && !wasSeeder) this.setCompleted(swarm, this.completedOf(swarm) + 1);
    if (slot < 0) {
      const wasEmpty = this.isEmpty(swarm);
      if (!store.add(swarm, words, at, seeder, seen)) throw new TableFullError('peers');
      if (wasEmpty && this.#hasContent(swarm)) this.contentsWithPeers++;
      this.#togglePeer(swarm, store, words, at, seeder, seen, 1);
      return;
    }
    const before = store.seenOf(swarm, slot);
    // A renewal may have overtaken the log.
    const latest = Math.max(before, seen);
    this.#togglePeer(swarm, store, words, at, wasSeeder, before, -1);
    store.renew(swarm, slot, latest);
    if (wasSeeder !== seeder) store.changeSides(swarm, slot);
    this.#togglePeer(swarm, store, words, at, seeder, latest, 1);
  }

  /** Counts a download if the peer is listed as a leecher. */
  finish(swarm: number, store: PeerStore, words: Uint16Array, at: number): void {
    const slot = store.find(swarm, words, at);
    if (slot >= 0 && !store.isSeeder(swarm, slot)) this.setCompleted(swarm, this.completedOf(swarm) + 1);
  }

  /** Updates when a peer was last seen. Does nothing if the peer is not in the swarm. */
  touch(swarm: number, store: PeerStore, words: Uint16Array, at: number, seen: number): void {
    const slot = store.find(swarm, words, at);
    if (slot >= 0) this.announce(swarm, store, words, at, store.isSeeder(swarm, slot), false, seen);
  }

  /** Removes a peer if it is in the swarm and was last seen no later than `cutoff`, in seconds of cluster time. */
  remove(swarm: number, store: PeerStore, words: Uint16Array, at: number, cutoff: number, now: number): void {
    const slot = store.find(swarm, words, at);
    if (slot < 0) return;
    const seen = store.seenOf(swarm, slot);
    if (seen > cutoff) return;
    this.#togglePeer(swarm, store, words, at, store.isSeeder(swarm, slot), seen, -1);
    store.remove(swarm, slot);
    if (!this.isEmpty(swarm)) return;
    this.#records[swarm * RECORD_WORDS + EMPTY_SINCE] = now;
    if (this.#hasContent(swarm)) this.contentsWithPeers--;
  }

  isEmpty(swarm: number): boolean {
    return this.peers4.countOf(swarm) === 0 && this.peers6.countOf(swarm) === 0;
  }

  /** Removes a swarm if it has no peers. */
  forget(swarm: number): void {
    if (!this.isEmpty(swarm)) return;
    this.#toggleSwarm(swarm, -1);
    this.swarms.remove(swarm);
  }

  setCompleted(swarm: number, completed: number): void {
    this.memory.stamps.mark(this.#records[swarm * RECORD_WORDS]);
    this.#toggleSwarm(swarm, -1);
    this.#records[swarm * RECORD_WORDS + COMPLETED] = completed;
    this.#toggleSwarm(swarm, 1);
  }

  /** Stores the digest of the content's name, unless it already has one. */
  setName(swarm: number, tag: number): void {
    if (!this.isNamed(swarm)) this.rename(swarm, tag);
  }

  rename(swarm: number, tag: number): void {
    this.#toggleSwarm(swarm, -1);
    this.#records[swarm * RECORD_WORDS + NAME_TAG] = tag;
    this.#toggleSwarm(swarm, 1);
  }

  #hasContent(swarm: number): boolean {
    const end = swarm * RECORD_WORDS + HASH_WORDS;
    return !endsWith(this.#records, end, MACHINES_WORDS) && !endsWith(this.#records, end, VERSION_END_WORDS);
  }

  /** Adds (sign 1) or removes (-1) a peer's digest in the hashes. */
  #togglePeer(
    swarm: number,
    store: PeerStore,
    words: Uint16Array,
    at: number,
    seeder: boolean,
    seen: number,
    sign: 1 | -1,
  ): void {
    let a = digestOfSwarm(this.#records, swarm);
    for (let word = 0; word < store.stride; word++) a = mix(a, words[at + word]);
    a = mix(a, seeder ? 1 : 2);
    this.peersHash.toggle(a, sign);
    this.timedPeersHash.toggle(mix(a, seen), sign);
  }

  #toggleSwarm(swarm: number, sign: 1 | -1): void {
    const nameTag = this.#records[swarm * RECORD_WORDS + NAME_TAG];
    const a = mix(mix(digestOfSwarm(this.#records, swarm), this.completedOf(swarm)), nameTag);
    this.swarmsHash.toggle(a, sign);
  }
}

export interface SwarmTableLimits {
  readonly swarms: number;
  readonly peers4: number;
  readonly peers6: number;
}

const NEVER = 0x7fff_ffff;

const MACHINES_WORDS = wordsOf(MACHINES_SWARM);
const VERSION_END_WORDS = wordsOf(VERSION_SWARM_END);

/** Maximum size of a table. The master enforces it, so that no replica runs out of room while applying the log. */
export const DEFAULT_LIMITS: SwarmTableLimits = { swarms: 12 << 20, peers4: 40 << 20, peers6: 12 << 20 };

/** After this many seconds without peers the master removes a swarm, including its name and its number of downloads. */
export const FORGET_AFTER_SECONDS = 24 * 3600;

/**
 * A region has room for up to four times as many peers as it holds. The rest stays free, so that a growing swarm gets a
 * larger region without moving many others: clients wait meanwhile.
 */
const ARENA_SLACK = 6;

/** The table has no room. This means that the limits were not checked before the operation was logged. */
export class TableFullError extends CodedError<'TABLE_FULL'> {
  override readonly name = 'TableFullError';
  constructor(what: 'swarms' | 'peers' | 'listed contents') {
    super('TABLE_FULL', `the table of ${what} is full`);
  }
}

/**
 * Returns a digest of a content's name and size, never 0. It is part of the state hash, and marks the content as named.
 */
export function nameDigest(name: Uint8Array, at: number, bytes: number, size: number): number {
  let digest = mix(mix(bytes, size % 2 ** 32), size / 2 ** 32);
  for (let i = 0; i < bytes; i++) digest = mix(digest, name[at + i]);
  return digest || 1;
}

function digestOfSwarm(records: Int32Array, swarm: number): number {
  let digest = DIGEST_SEED;
  for (let word = 0; word < HASH_WORDS; word++) digest = mix(digest, records[swarm * RECORD_WORDS + word]);
  return digest;
}

function wordsOf(hex: string): Int32Array {
  return new Int32Array(Uint8Array.from(Buffer.from(hex, 'hex')).buffer);
}

function endsWith(records: Int32Array, end: number, words: Int32Array): boolean {
  for (let word = 0; word < words.length; word++) if (records[end - words.length + word] !== words[word]) return false;
  return true;
}
