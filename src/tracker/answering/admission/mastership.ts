import { NotMasterError, type ReplicatedLog } from '../../../cluster/replicated-log.ts';
import type { BatchWriter } from '../../base/log/operations.ts';
import type { ClusterClock } from '../../state/cluster-clock.ts';

/** Work that reads the state and then proposes batches. It fails once another master may have changed that state. */
export class Mastership {
  readonly #log: ReplicatedLog;
  readonly #clock: ClusterClock;
  readonly #term: bigint;

  /** @throws {NotMasterError} */
  constructor(log: ReplicatedLog, clock: ClusterClock) {
    this.#log = log;
    this.#clock = clock;
    this.#term = log.status.term;
    this.require();
  }

  /** @throws {NotMasterError} */
  require(): void {
    const { term, master } = this.#log.status;
    if (term !== this.#term || !this.#log.mayAnswer()) throw new NotMasterError(master);
  }

  /** Resolves with a log index that includes the writer's operations, if it has any. @throws as `ReplicatedLog.propose` */
  async propose(writer: BatchWriter): Promise<bigint> {
    this.require();
    if (writer.operations === 0) return this.#log.status.commitIndex;
    return await this.#log.propose(writer.take(this.#clock.now()));
  }
}
