import type { OtherCluster } from '../../api/warnings/warning-types.ts';
import type { TrackerAddress } from '../options/option-values.ts';
import { askForInstances } from '../tracker-client/advertised-instances.ts';
import { findRelatedCluster } from '../tracker-client/related-cluster.ts';
import type { ClusterView } from './cluster-watch.ts';

const LOOK_EVERY_MS = 10_000;

/** Looks in the background for the old or the new cluster beside the one of `up`; see `findRelatedCluster`. */
export class RelatedClusterWatch {
  readonly #instance: TrackerAddress;
  #related: OtherCluster | undefined;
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
    // A healthy cluster looks only when this machine returns.
    const isInDoubt = !this.#hasLooked || this.#related !== undefined || view.members.some(({ alive }) => !alive);
    if (isInDoubt && performance.now() >= this.#nextLookAtMs) void this.#look(view);
    if (view.otherCluster?.relation !== undefined) return view;
    return { ...view, otherCluster: this.#related ?? view.otherCluster };
  }

  async #look(view: ClusterView): Promise<void> {
    this.#nextLookAtMs = performance.now() + LOOK_EVERY_MS;
    const advertised = () => askForInstances([this.#instance.host])();
    this.#related = await findRelatedCluster(view, this.#instance, advertised);
    this.#hasLooked = true;
  }
}
