import { parseInfoHash } from '../../../bittorrent/info-hash.ts';
import { NotMasterError, type ReplicatedLog } from '../../../cluster/replicated-log.ts';
import type { Queue } from '../../../runtime/queue.ts';
import { AdmissionError, MAX_LISTED } from '../../base/admission.ts';
import {
  ADMISSION_ALLOW,
  ADMISSION_OPERATION_BYTES,
  BatchWriter,
  MAX_OPERATION_BYTES,
  OP_ADMISSION_ADD,
  OP_ADMISSION_REMOVE,
} from '../../base/log/operations.ts';
import { encodeChange, newFeedId } from '../../base/log/private-operations.ts';
import type { PrivateChange } from '../../base/user-records.ts';
import type { TrackerState } from '../../state/tracker-state.ts';
import { requireRoom } from '../admission/list-difference.ts';
import type { LogGroups } from '../log-group.ts';
import { changedContents, changedUsers, checkedPair, checkedTotals, patched } from './changed-records.ts';
import { Departures } from './departures.ts';
import { PrivateChangeError } from './private-change-error.ts';

const MAX_WAITING = 64;

/**
 * Writes changes to the log on the master. It takes one at a time, so that each is checked against the result of all
 * earlier ones.
 */
export class PrivateChanges {
  readonly #log: ReplicatedLog;
  readonly #state: TrackerState;
  readonly #departures: Departures;
  readonly #queue: Queue;
  #waiting = 0;

  constructor(log: ReplicatedLog, state: TrackerState, groups: LogGroups, queue: Queue) {
    this.#queue = queue;
    this.#log = log;
    this.#state = state;
    this.#departures = new Departures(groups, state.users.clients);
  }

  /**
   * Resolves with the log index of the change once it is durable and applied.
   * @throws {PrivateChangeError}; {@link AdmissionError}; the errors of `ReplicatedLog.propose`
   */
  async make(change: PrivateChange): Promise<bigint> {
    if (this.#waiting === MAX_WAITING) {
      throw new PrivateChangeError('OVERLOADED', 'too many changes are waiting; send fewer at a time');
    }
    this.#waiting++;
    return this.#queue.run(() => this.#make(change)).finally(() => this.#waiting--);
  }

  async #make(change: PrivateChange): Promise<bigint> {
    if (change.removeClients !== undefined) {
      this.#requireMaster();
      await this.#departures.remove(checkedPair(this.#state.users, change.removeClients), this.#state.users.contents);
    }
    this.#requireMaster();
    return this.#log.propose(this.#batchOf(change));
  }

  #requireMaster(): void {
    // Without the lease, the state may lack changes.
    if (!this.#log.mayAnswer()) throw new NotMasterError(this.#log.status.master);
  }

  #batchOf(change: PrivateChange): Uint8Array {
    const { users, admission, clock } = this.#state;
    const { contents, listed, unlisted } = changedContents(users.contents, change);
    if (listed.length > 0) requireRoom('allow', admission.allow.size + listed.length);
    if (unlisted.length > 0 && admission.removed.size + unlisted.length > MAX_LISTED) {
      throw new AdmissionError(
        'ADMISSION_LIST_FULL',
        `a cluster remembers at most ${MAX_LISTED} removed info-hashes; use the allow-list`,
      );
    }
    const operation = encodeChange({
      site: patched(users.site, change.site ?? {}),
      removeUsers: change.removeUsers ?? [],
      users: changedUsers(users, change),
      contents,
      totals: (change.totals ?? []).flatMap((each) => checkedTotals(users, each)),
      feedId: newFeedId(),
    });
    const admissions = (listed.length + unlisted.length) * ADMISSION_OPERATION_BYTES;
    const writer = new BatchWriter(MAX_OPERATION_BYTES + operation.length + admissions);
    writer.encoded(operation, operation.length);
    for (const sha1 of unlisted) writer.admission(OP_ADMISSION_REMOVE, ADMISSION_ALLOW, parseInfoHash(sha1));
    for (const sha1 of listed) writer.admission(OP_ADMISSION_ADD, ADMISSION_ALLOW, parseInfoHash(sha1));
    return writer.take(clock.now());
  }
}
