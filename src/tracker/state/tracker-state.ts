import type { StateMachine } from '../../cluster/replicated-log.ts';
import type { AdmissionSummary } from '../base/admission.ts';
import { cutoffAt, OP_EXPIRE } from '../base/log/old-operations.ts';
import {
  ADDRESS_BYTES_4,
  ADDRESS_BYTES_6,
  BATCH_HEADER_BYTES,
  batchTime,
  draftPartAt,
  FLAG_COMPLETED,
  FLAG_FINISHED,
  FLAG_IPV6,
  networkAt,
  OP_ADMISSION_ADD,
  OP_ADMISSION_MODE,
  OP_ADMISSION_REMOVE,
  OP_ANNOUNCE,
  OP_CATALOGUE,
  OP_CONTENT,
  OP_DOWNLOADER,
  OP_DOWNLOADS,
  OP_DRAFT,
  OP_FORGET,
  OP_NETWORK,
  OP_PRIVATE,
  OP_SECRET,
  OP_STOP,
  OP_TAKEOVERS,
  OP_TOUCH,
  operationLength,
  PEER_ADDRESS,
  PEER_FLAGS,
  PEER_INFO_HASH,
  takeoversAt,
  viewOf,
} from '../base/log/operations.ts';
import { isChangeAt } from '../base/log/private-operations.ts';
import type { PeerStore } from '../swarms/peer-store.ts';
import { StateHash } from '../swarms/state-hash.ts';
import { nameDigest, SwarmTable } from '../swarms/swarm-table.ts';
import { AdmissionDraft } from './admission-draft.ts';
import { BlockedNetworks } from './blocked-networks.ts';
import { Catalogue } from './catalogue.ts';
import type { ClusterClock } from './cluster-clock.ts';
import { ConnectionIds } from './connection-ids.ts';
import { RecentDownloads } from './recent-downloads.ts';
import { ServedState } from './served-state.ts';
import { PrivateState } from './users/private-state.ts';

/**
 * The tracker's state in memory. Applies batches of operations from the log, which are described in operations.ts.
 * database-writer.ts applies the same operations to the SQLite tables.
 */
export class TrackerState extends ServedState implements StateMachine {
  readonly users = new PrivateState(this.admission);
  readonly draft = new AdmissionDraft(this.admission);
  readonly blockedNetworks = new BlockedNetworks();
  readonly catalogue = new Catalogue(this.table, this.admission);
  readonly recentDownloads = new RecentDownloads();
  readonly clock: ClusterClock;
  /** See `CatalogueState.index`. */
  catalogueIndex = 0n;
  /** True while the cluster is about to get an allow-list, see threads/serve/allow-list-wait.ts. */
  awaitsAllowList = false;
  /** Batches applied since the start. */
  batches = 0;
  /** Completed downloads in these batches. */
  downloads = 0;
  /** When masters took over recently, in seconds of cluster time, oldest first. See answering/lifetimes.ts. */
  takeovers: readonly number[] = [];

  // Buffers for operands, aligned as the table requires.
  readonly #hash = new Int32Array(5);
  readonly #hashBytes = new Uint8Array(this.#hash.buffer);
  readonly #address = new Uint16Array(9);
  readonly #addressBytes = new Uint8Array(this.#address.buffer);

  constructor(clock: ClusterClock, table = new SwarmTable()) {
    super(table);
    this.clock = clock;
  }

  /**
   * A 64-bit hash, in hexadecimal, of the contents, their peers, the admission rules, the catalogue and the users. Instances with the
   * same log position have the same hash, whether they applied the log or loaded a snapshot.
   */
  get stateHash(): string {
    const { table, admission, blockedNetworks, catalogue, users } = this;
    const peers = this.renewsInMemory ? table.peersHash : table.timedPeersHash;
    return StateHash.ofAll([table.swarmsHash, peers, admission.hash, blockedNetworks.hash, catalogue.hash, users.hash]);
  }

  get admissionSummary(): AdmissionSummary {
    const { modeName, allow, deny } = this.admission;
    const blockedNetworks = [...this.blockedNetworks.all].sort();
    return { mode: modeName, sizes: { allow: allow.size, deny: deny.size }, blockedNetworks };
  }

  /** True while the cluster would serve more than the operator permits. This instance then neither answers nor forwards. */
  get isWaiting(): boolean {
    return this.awaitsAllowList || this.users.isWaiting;
  }

  /**
   * True from the first operation TAKEOVERS on. Each instance then has its own idea of when a peer was last seen, so that time is no
   * longer part of the state hash.
   */
  get renewsInMemory(): boolean {
    return this.takeovers.length > 0;
  }

  /** Returns to the initial state, so that another state can be loaded. Keeps the memory for it. */
  reset(): void {
    this.table.clear();
    this.admission.clear();
    this.draft.clear();
    this.blockedNetworks.clear();
    this.users.clear();
    this.catalogue.clear();
    this.clock.reset();
    this.takeovers = [];
    this.connectionIds = undefined;
  }

  apply(index: bigint, batch: Uint8Array): void {
    const view = viewOf(batch);
    const time = batchTime(batch, view);
    this.clock.advanceTo(time);
    const seen = Math.floor(time / 1000);
    for (let at = BATCH_HEADER_BYTES; at < batch.length;) {
      const length = operationLength(batch, at);
      this.#applyOperation(batch, view, at, length, seen);
      if (batch[at] > OP_FORGET && this.#concernsCatalogue(batch, at)) this.catalogueIndex = index;
      this.table.memory.stamps.publish();
      at += length;
    }
    this.batches++;
  }

  /** Applies TOUCH operations that did not come through the log. @throws {BatchError} */
  applyRenewals(batch: Uint8Array): void {
    const view = viewOf(batch);
    // This instance may become the master, and no sign of life may be later than its takeover.
    const seen = Math.floor(Math.min(batchTime(batch, view), this.clock.now()) / 1000);
    for (let at = BATCH_HEADER_BYTES; at < batch.length;) {
      const length = operationLength(batch, at);
      if (batch[at] === OP_TOUCH) this.#applyToPeer(batch, view, at, length, seen);
      at += length;
    }
  }

  /** @param key the key for connection IDs, 16 bytes */
  setSecret(key: Uint8Array): void {
    this.connectionIds = new ConnectionIds(key);
  }

  /** Whether the operation may have changed which torrents the instance hands out. */
  #concernsCatalogue(batch: Uint8Array, at: number): boolean {
    const code = batch[at];
    if (code === OP_CATALOGUE) return true;
    if (this.catalogue.torrents.size === 0) return false;
    if (code === OP_PRIVATE) return isChangeAt(batch, at);
    return code === OP_DRAFT || (code >= OP_ADMISSION_MODE && code <= OP_ADMISSION_REMOVE);
  }

  #applyOperation(batch: Uint8Array, view: DataView, at: number, length: number, now: number): void {
    switch (batch[at]) {
      case OP_ANNOUNCE:
      case OP_TOUCH:
      case OP_STOP:
      case OP_EXPIRE:
        this.#applyToPeer(batch, view, at, length, now);
        return;
      case OP_CONTENT: {
        this.#loadHash(batch, at + 1);
        const nameBytes = batch[at + 29];
        const tag = nameDigest(batch, at + 30, nameBytes, view.getFloat64(at + 21, true));
        this.table.setName(this.table.open(this.#hash, 0, now), tag);
        return;
      }
      case OP_DOWNLOADS: {
        this.#loadHash(batch, at + 1);
        const swarm = this.table.open(this.#hash, 0, now);
        this.table.setCompleted(swarm, Math.max(this.table.completedOf(swarm), view.getUint32(at + 21, true)));
        return;
      }
      case OP_FORGET: {
        this.#loadHash(batch, at + 1);
        const swarm = this.table.swarms.find(this.#hash, 0);
        if (swarm >= 0 && !this.admission.isPublished(this.#hash, 0)) this.table.forget(swarm);
        return;
      }
      case OP_ADMISSION_MODE:
      case OP_ADMISSION_ADD:
      case OP_ADMISSION_REMOVE:
        this.admission.apply(batch, at);
        return;
      case OP_DRAFT:
        this.draft.add(draftPartAt(batch, at));
        return;
      case OP_NETWORK: {
        const { network, isBlocked } = networkAt(batch, at);
        this.blockedNetworks.set(network, isBlocked);
        return;
      }
      case OP_PRIVATE:
        this.users.apply(batch, at, now);
        return;
      case OP_CATALOGUE:
        this.catalogue.apply(batch, at, now);
        return;
      case OP_DOWNLOADER:
        this.recentDownloads.add(view.getFloat64(at + 1, true));
        return;
      case OP_TAKEOVERS:
        this.takeovers = takeoversAt(batch, at);
        return;
      case OP_SECRET:
        this.setSecret(batch.slice(at + 1, at + 17));
    }
  }

  #applyToPeer(batch: Uint8Array, view: DataView, at: number, length: number, now: number): void {
    const { table } = this;
    const flags = batch[at + PEER_FLAGS];
    const store = flags & FLAG_IPV6 ? table.peers6 : table.peers4;
    const addressBytes = flags & FLAG_IPV6 ? ADDRESS_BYTES_6 : ADDRESS_BYTES_4;
    this.#loadHash(batch, at + PEER_INFO_HASH);
    for (let i = 0; i < addressBytes; i++) this.#addressBytes[i] = batch[at + PEER_ADDRESS + i];
    if (flags & FLAG_FINISHED) this.#finish(store);
    if (batch[at] === OP_ANNOUNCE) {
      const left = view.getFloat64(at + length - 8, true);
      const swarm = table.open(this.#hash, 0, now);
      const before = table.completedOf(swarm);
      table.announce(swarm, store, this.#address, 0, left === 0, (flags & FLAG_COMPLETED) !== 0, now);
      this.downloads += table.completedOf(swarm) - before;
      return;
    }
    const swarm = table.swarms.find(this.#hash, 0);
    if (swarm < 0) return;
    if (batch[at] === OP_TOUCH) table.touch(swarm, store, this.#address, 0, now);
    else if (batch[at] === OP_STOP) table.remove(swarm, store, this.#address, 0, FOREVER, now);
    else table.remove(swarm, store, this.#address, 0, cutoffAt(view, at + PEER_ADDRESS + addressBytes), now);
  }

  #finish(store: PeerStore): void {
    const { table } = this;
    const swarm = table.swarms.find(this.#hash, 0);
    if (swarm < 0) return;
    const before = table.completedOf(swarm);
    table.finish(swarm, store, this.#address, 0);
    this.downloads += table.completedOf(swarm) - before;
  }

  #loadHash(batch: Uint8Array, at: number): void {
    for (let i = 0; i < 20; i++) this.#hashBytes[i] = batch[at + i];
  }
}

const FOREVER = 0x7fff_ffff;
