import type { ReplicatedLog } from '../../../cluster/replicated-log.ts';

/**
 * Decides whether requests to the peers' multicast group are for this instance's cluster. The instance must first have listened
 * briefly for another cluster of the same name. If that cluster was there first, only it answers, so that peers get a single reply.
 */
export class GroupGate {
  readonly #opensAt = performance.now() + LISTEN_MS;
  #isLeftToOthers = false;

  constructor(log: ReplicatedLog) {
    log.on('members', ({ earlierCluster }) => {
      this.#isLeftToOthers = earlierCluster !== undefined;
    });
  }

  get isOpen(): boolean {
    return !this.#isLeftToOthers && this.hasListened;
  }

  get hasListened(): boolean {
    return performance.now() >= this.#opensAt;
  }
}

/** Members send every 100 ms, and then prove their identity over a connection. */
const LISTEN_MS = 400;
