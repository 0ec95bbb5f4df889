import { parseInfoHash } from '../../bittorrent/info-hash.ts';
import { MAX_PUBLISHED, type StoredTorrent, secondHashOf, shortName } from '../base/catalogue.ts';
import { type CatalogueHead, headAfter, NEW_CATALOGUE, readCatalogue } from '../base/log/catalogue-operations.ts';
import { HASH_WORDS, InfoHashIndex } from '../swarms/info-hash-index.ts';
import { DIGEST_SEED, mix, StateHash } from '../swarms/state-hash.ts';
import { nameDigest, type SwarmTable, TableFullError } from '../swarms/swarm-table.ts';
import type { ContentAdmission } from './content-admission.ts';

type Identity = Pick<StoredTorrent, 'sha1' | 'sha256' | 'digest'>;

/** A record has the info hash, the second hash (or the first again), and the digest. */
const SECOND_HASH = HASH_WORDS;
const DIGEST = 2 * HASH_WORDS;
const DIGEST_WORDS = 2;
const STRIDE = DIGEST + DIGEST_WORDS;

/** What the serve thread knows of the published torrents. Their files are only in the tables: see ../db-manager/catalogue/. */
export class Catalogue {
  /** Zero for a cluster that has never used its catalogue. */
  readonly hash = new StateHash();
  readonly torrents = new InfoHashIndex(MAX_PUBLISHED, STRIDE);
  #head = NEW_CATALOGUE;
  readonly #table: SwarmTable;
  readonly #admission: ContentAdmission;

  constructor(table: SwarmTable, admission: ContentAdmission) {
    this.#table = table;
    this.#admission = admission;
  }

  get head(): CatalogueHead {
    return this.#head;
  }

  set head(head: CatalogueHead) {
    this.#toggleHead(-1);
    this.#head = head;
    this.#toggleHead(1);
  }

  has(sha1: string): boolean {
    return this.#find(sha1) >= 0;
  }

  /** Whether the torrent is published with this very file and these trackers. */
  hasExactly({ sha1, digest }: Identity): boolean {
    const id = this.#find(sha1);
    return id >= 0 && wordsOf(digest).every((word, at) => this.torrents.records[id * STRIDE + DIGEST + at] === word);
  }

  /** Applies the operation CATALOGUE at `at`. @param now seconds of cluster time @throws {BatchError} */
  apply(batch: Uint8Array, at: number, now: number): void {
    const { operation, bytes } = readCatalogue(batch, at);
    const head = headAfter(this.#head, operation, bytes.length);
    if (head === undefined) return;
    this.head = head;
    if (operation.type === 'retire') this.#remove(operation.sha1);
    if (operation.type !== 'publish') return;
    const { torrent } = operation;
    this.put(torrent);
    const name = shortName(torrent.name);
    const swarm = this.#table.open(wordsOf(torrent.sha1), 0, now);
    this.#table.rename(swarm, nameDigest(name, 0, name.length, torrent.size));
  }

  /** Only `apply` and the loading of the tables may call this. */
  put(torrent: Identity): void {
    const { sha1, digest } = torrent;
    this.#remove(sha1);
    const record = wordsOf(sha1 + (secondHashOf(torrent) ?? sha1) + digest);
    const id = this.torrents.add(record, 0);
    if (id < 0) throw new TableFullError('listed contents');
    this.torrents.records.set(record, id * STRIDE);
    this.#toggle(id, 1);
  }

  /** The caller clears the admission too. */
  clear(): void {
    this.torrents.clear();
    this.#head = NEW_CATALOGUE;
    this.hash.clear();
  }

  #find(sha1: string): number {
    return this.torrents.find(new Int32Array(parseInfoHash(sha1).buffer), 0);
  }

  #remove(sha1: string): void {
    const id = this.#find(sha1);
    if (id < 0) return;
    this.#toggle(id, -1);
    this.torrents.remove(id);
  }

  #toggle(id: number, sign: 1 | -1): void {
    const record = this.torrents.records.subarray(id * STRIDE, (id + 1) * STRIDE);
    this.hash.toggle(record.reduce(mix, DIGEST_SEED), sign);
    this.#admission.setPublished(record, 0, sign === 1);
    this.#admission.setPublished(record, SECOND_HASH, sign === 1);
  }

  #toggleHead(sign: 1 | -1): void {
    const text = JSON.stringify(this.#head);
    if (text !== JSON.stringify(NEW_CATALOGUE)) this.hash.toggle(Buffer.from(text).reduce(mix, DIGEST_SEED), sign);
  }
}

function wordsOf(hex: string): Int32Array {
  return new Int32Array(Uint8Array.fromHex(hex).buffer);
}
