import type { OtherCluster } from '../../api/warnings/warning-types.ts';
import type { TrackerAddress } from '../options/option-values.ts';
import { findSuccessor } from '../tracker-client/new-cluster.ts';
import type { ClusterView } from './cluster-watch.ts';

const LOOK_EVERY_MS = 10_000;

/** Looks in the background for a new cluster that has replaced the one of `up`; see `findSuccessor`. */
export class SuccessorWatch {
  readonly #instance: TrackerAddress;
  #successor: OtherCluster | undefined;
  #nextLookAtMs = 0;
  #hasLooked = false;

  constructor(instance: TrackerAddress) {
    this.#instance = instance;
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
    this.#successor = await findSuccessor(view, this.#instance);
    this.#hasLooked = true;
  }
}
