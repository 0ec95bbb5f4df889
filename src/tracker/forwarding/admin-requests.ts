import { NotMasterError, type ReplicatedLog } from '../../cluster/replicated-log.ts';
import { changeAdmission } from '../answering/admission-change.ts';
import { downloadCountsProblem, raiseDownloadCounts } from '../answering/download-counts.ts';
import type { LogGroups } from '../answering/log-group.ts';
import { readIndex } from '../answering/read-index.ts';
import { forAnyMaster, omitsFactors } from '../answering/users/forwarded-change.ts';
import { PrivateChanges } from '../answering/users/private-changes.ts';
import { levelOf, levelProblem } from '../answering/users/required-level.ts';
import { type AdminRequest, type Outcome, refused, STATUS_DONE } from '../base/messages/forward-messages.ts';
import type { AppliedIndex } from '../state/applied-index.ts';
import type { TrackerState } from '../state/tracker-state.ts';
import type { RequestForwarder } from './request-forwarder.ts';

/** Handles the requests of operators and of the API. Any instance accepts them, and the master answers. */
export class AdminRequests {
  readonly #log: ReplicatedLog;
  readonly #state: TrackerState;
  readonly #applied: AppliedIndex;
  readonly #forwarder: RequestForwarder;
  readonly #privateChanges: PrivateChanges;

  constructor({ log, state, applied, groups, forwarder }: AdminRequestsOptions) {
    this.#log = log;
    this.#state = state;
    this.#applied = applied;
    this.#forwarder = forwarder;
    this.#privateChanges = new PrivateChanges(log, state, groups);
  }

  /** Returns the master's outcome, whether the master is this instance or another one. Never rejects. */
  async ask(request: AdminRequest): Promise<Outcome> {
    if (this.#log.mayAnswer() || !this.#forwarder.canForward) return this.answer(request);
    // A master of an earlier release cannot read these requests.
    const problem =
      (request.type === 'change-private' && levelProblem(this.#log.status, levelOf(request.change))) ||
      (request.type === 'raise-downloads' && downloadCountsProblem(this.#log));
    if (problem) return refused(problem);
    if (request.type !== 'change-private') return this.#forward(request);
    if (omitsFactors(request.change)) {
      const barrier = await this.#forward({ type: 'read-barrier' });
      if (barrier.status !== STATUS_DONE) return barrier;
    }
    return this.#forward({ ...request, change: forAnyMaster(this.#state.users.contents, request.change) });
  }

  async #forward(request: AdminRequest): Promise<Outcome> {
    try {
      const outcome = await this.#forwarder.ask(request);
      if (('change' in request || request.type === 'read-barrier') && outcome.status === STATUS_DONE) {
        // A client that reads from this instance next must see its own change.
        const index = BigInt(JSON.parse(new TextDecoder().decode(outcome.body)).index);
        this.#log.hurry?.(index);
        await this.#applied.reached(index);
      }
      return outcome;
    } catch (error) {
      return refused(error as Error);
    }
  }

  /** Answers as the master; never rejects. */
  async answer(request: AdminRequest): Promise<Outcome> {
    switch (request.type) {
      case 'read-barrier':
        return readIndex(this.#log).then(doneAt, refused);
      case 'change-admission':
        return changeAdmission(request.change, this.#state.admission, this.#log, this.#state.clock).then(
          doneAt,
          refused,
        );
      case 'change-private':
        return this.#privateChanges.make(request.change).then(doneAt, refused);
      case 'raise-downloads':
        return raiseDownloadCounts(request.counts, this.#state, this.#log).then(doneAt, refused);
      case 'step-down':
        return this.#stepDown();
      case 'remove-member':
        return this.#log.removeMember(request.member).then(done, refused);
    }
  }

  async #stepDown(): Promise<Outcome> {
    const { role, master } = this.#log.status;
    if (role !== 'master') return refused(new NotMasterError(master));
    const failed = (error: Error) => refused(Object.assign(error, { code: 'HANDOVER_FAILED' }));
    return this.#log.transferMastership().then(done, failed);
  }
}

export interface AdminRequestsOptions {
  readonly log: ReplicatedLog;
  readonly state: TrackerState;
  readonly applied: AppliedIndex;
  readonly groups: LogGroups;
  readonly forwarder: RequestForwarder;
}

function done(): Outcome {
  return { status: STATUS_DONE, body: new Uint8Array(0) };
}

function doneAt(index: bigint): Outcome {
  return { status: STATUS_DONE, body: new TextEncoder().encode(JSON.stringify({ index: String(index) })) };
}
