import type { LogClient } from '../../../cluster/engine/log-client.ts';
import type { Subscriber } from '../../../cluster/engine/subscription.ts';
import type { NetworkSet } from '../../../net/cidr.ts';
import { freeBuffer } from '../../../runtime/free-buffer.ts';
import { notify } from '../../../runtime/threads/answer-calls.ts';
import { EXPIRY_TURN_MS } from '../../answering/expiry.ts';
import { loadState } from '../../db-manager/loading/load-state.ts';
import type { TablesLag } from '../../db-manager/tables/tables-lag.ts';
import { upgradeSnapshot } from '../../db-manager/tables/tables-snapshot.ts';
import type { AppliedIndex } from '../../state/applied-index.ts';
import type { TrackerState } from '../../state/tracker-state.ts';
import { RecentHashes } from '../inspection/recent-hashes.ts';
import { CatalogueWatch } from './catalogue-watch.ts';
import type { ServeNotice } from './serve-messages.ts';

export interface ReplicaParts {
  readonly log: LogClient;
  readonly state: TrackerState;
  readonly applied: AppliedIndex;
  readonly lag: TablesLag;
}

/** Applies the log to the state in memory. It tells the log how far the state is, and that this thread does not hang. */
export class Replica implements Subscriber {
  readonly hashes: RecentHashes;
  readonly catalogue: CatalogueWatch;
  /** Returns false if a further serve thread hangs. It is set only while clients are served, and there is no beat without it. */
  areReadersRunning: (() => boolean) | undefined;
  readonly #parts: ReplicaParts;
  readonly #onDelivered: () => void;
  /** True from a restore, which pauses the beat, until the next turn. */
  #isRestored = false;
  #publishedIndex = -1n;
  #publishedAt = performance.now();
  #publishedNetworks: NetworkSet | undefined;

  constructor(parts: ReplicaParts, onDelivered: () => void) {
    this.#parts = parts;
    this.#onDelivered = onDelivered;
    this.hashes = new RecentHashes(parts.applied.value, parts.state.stateHash);
    this.catalogue = new CatalogueWatch(parts.state, (catalogue) =>
      notify<ServeNotice>({ type: 'catalogue', catalogue }),
    );
    this.#publishNetworks();
    parts.state.draft.onProgress = () => this.#beat();
  }

  apply(index: bigint, batch: Uint8Array): void {
    const { state, lag } = this.#parts;
    state.apply(index, batch);
    this.hashes.add(index, state.stateHash);
    this.catalogue.update();
    lag.add(index, batch);
    freeBuffer(batch);
  }

  restore(index: bigint, path: string): void {
    const { log, state } = this.#parts;
    log.pauseBeat();
    this.#isRestored = true;
    upgradeSnapshot(path);
    state.reset();
    loadState(path, state);
    this.hashes.restart(index, state.stateHash);
    this.catalogue.update();
  }

  delivered(index: bigint): void {
    this.#parts.applied.advance(index);
    this.#onDelivered();
    if (this.#parts.state.blockedNetworks.addresses !== this.#publishedNetworks) this.#publishNetworks();
    if (performance.now() - this.#publishedAt < PUBLISH_MS) return;
    // While this thread catches up, its timers get no turn. It does not hang, though.
    this.#beat();
    this.publish();
  }

  turn(): void {
    this.#beat();
    this.#isRestored = false;
    this.catalogue.turn();
  }

  publish(): void {
    const { log, state, applied } = this.#parts;
    if (applied.value === this.#publishedIndex) return;
    this.#publishedIndex = applied.value;
    this.#publishedAt = performance.now();
    const hash = state.stateHash;
    notify<ServeNotice>({ type: 'state', index: applied.value, hash });
    log.reportState(applied.value, hash);
  }

  /** The main thread serves the browsers. */
  #publishNetworks(): void {
    const { addresses, all } = this.#parts.state.blockedNetworks;
    this.#publishedNetworks = addresses;
    notify<ServeNotice>({ type: 'blocked-networks', networks: [...all] });
  }

  #beat(): void {
    if (this.areReadersRunning === undefined) return;
    if (this.areReadersRunning() || this.#isRestored) this.#parts.log.beat();
  }
}

/** Progress is reported with each turn, and with any entry that is applied this long after the last report. */
const PUBLISH_MS = EXPIRY_TURN_MS + 50;
