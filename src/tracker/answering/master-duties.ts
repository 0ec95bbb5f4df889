import { randomBytes } from 'node:crypto';
import type { ReplicatedLog } from '../../cluster/replicated-log.ts';
import { BatchWriter, MAX_OPERATION_BYTES } from '../base/log/operations.ts';
import type { TrackerState } from '../state/tracker-state.ts';
import type { Expiry } from './expiry.ts';

/** The master's background tasks: it creates the cluster's secret and expires silent peers. */
export class MasterDuties {
  readonly #log: ReplicatedLog;
  readonly #state: TrackerState;
  readonly #expiry: Expiry;
  #secretIsUnderWay = false;

  constructor(log: ReplicatedLog, state: TrackerState, expiry: Expiry) {
    this.#log = log;
    this.#state = state;
    this.#expiry = expiry;
  }

  /** Runs the tasks. Call this every EXPIRY_TURN_MS. */
  turn(): void {
    if (!this.#log.mayAnswer()) return;
    this.giveSecret();
    this.#expiry.turn(Math.floor(this.#state.clock.now() / 1000));
  }

  /** Creates the key for connection IDs if the cluster has none. The other instances get it through the log. */
  giveSecret(): void {
    if (this.#state.connectionIds !== undefined || this.#secretIsUnderWay || !this.#log.mayAnswer()) return;
    this.#secretIsUnderWay = true;
    const writer = new BatchWriter(2 * MAX_OPERATION_BYTES);
    writer.secret(randomBytes(16));
    const done = () => {
      this.#secretIsUnderWay = false;
    };
    // If this proposal fails, the next turn tries again.
    this.#log.propose(writer.take(this.#state.clock.now())).then(done, done);
  }
}
