import type { OtherCluster } from '../../api/warnings/warning-types.ts';
import type { ClusterLookup } from '../../peer/control/locate-tracker.ts';
import type { TrackerAddress } from '../options/option-values.ts';
import { findSuccessor, hasMajority } from '../tracker-client/new-cluster.ts';
import type { ClusterView } from './cluster-watch.ts';

const LOOK_EVERY_MS = 10_000;

/** Looks in the background for a new cluster that has replaced the one of `up`; see `findSuccessor`. */
export class SuccessorWatch {
  readonly #instance: TrackerAddress;
  readonly #lookup: ClusterLookup;
  #successor: OtherCluster | undefined;
  #nextLookAtMs = 0;
  #hasLooked = false;

  constructor(instance: TrackerAddress, lookup: ClusterLookup) {
    this.#instance = instance;
    this.#lookup = lookup;
  }

  get hasLooked(): boolean {
    return this.#hasLooked;
  }

  /** Returns the view with the result of the last look, and begins the next one if it is due. */
  complete(view: ClusterView): ClusterView {
    if (performance.now() >= this.#nextLookAtMs) void this.#look(view);
    if (view.otherCluster?.relation !== undefined) return view;
    return { ...view, otherCluster: this.#successor ?? view.otherCluster };
  }

  async #look(view: ClusterView): Promise<void> {
    this.#nextLookAtMs = performance.now() + LOOK_EVERY_MS;
    const isStuck = view.members.some(({ voter }) => voter) && !hasMajority(view);
    const found = isStuck ? await this.#search() : undefined;
    this.#successor = await findSuccessor(view, this.#instance, found);
    this.#hasLooked = true;
  }

  async #search(): Promise<TrackerAddress | undefined> {
    const { findTracker } = await import('../tracker-client/find-tracker.ts');
    return await findTracker({ ...this.#lookup, isBrief: true }).catch(() => undefined);
  }
}
