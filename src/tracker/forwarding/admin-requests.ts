import { NotMasterError, type ReplicatedLog } from '../../cluster/replicated-log.ts';
import { changeAdmission } from '../answering/admission-change.ts';
import { downloadCountsProblem, raiseDownloadCounts } from '../answering/download-counts.ts';
import type { LogGroups } from '../answering/log-group.ts';
import { PrivateChanges } from '../answering/users/private-changes.ts';
import { levelOf, levelProblem } from '../answering/users/required-level.ts';
import { type ForwardedRequest, type Outcome, refused, STATUS_DONE } from '../base/messages/forward-messages.ts';
import type { ClientConnection, HttpHandler } from '../front-ends/http/http-handler.ts';
import type { MasterHttp, RespondHttp } from '../front-ends/http/master-http.ts';
import type { AppliedIndex } from '../state/applied-index.ts';
import type { TrackerState } from '../state/tracker-state.ts';
import type { RequestForwarder } from './request-forwarder.ts';

/**
 * Handles requests that do not arrive by UDP: HTTP announces and administration. Any instance accepts them, and the master
 * answers.
 */
export class AdminRequests {
  readonly #log: ReplicatedLog;
  readonly #state: TrackerState;
  readonly #applied: AppliedIndex;
  readonly #frontEnd: MasterHttp;
  readonly #http: HttpHandler;
  readonly #forwarder: RequestForwarder;
  readonly #privateChanges: PrivateChanges;

  constructor({ log, state, applied, groups, frontEnd, http, forwarder }: AdminRequestsOptions) {
    this.#log = log;
    this.#state = state;
    this.#applied = applied;
    this.#frontEnd = frontEnd;
    this.#http = http;
    this.#forwarder = forwarder;
    this.#privateChanges = new PrivateChanges(log, state, groups);
  }

  /** Returns the master's outcome, whether the master is this instance or another one. Never rejects. */
  async ask(request: ForwardedRequest, client?: ClientConnection): Promise<Outcome> {
    if (request.type === 'http') return this.#askByHttp(request, client);
    if (this.#log.mayAnswer() || !this.#forwarder.canForward) return this.answer(request);
    // A master of an earlier release cannot read these requests.
    const problem =
      (request.type === 'change-private' && levelProblem(this.#log.status, levelOf(request.change))) ||
      (request.type === 'raise-downloads' && downloadCountsProblem(this.#log));
    if (problem) return refused(problem);
    try {
      const outcome = await this.#forwarder.ask(request);
      if ('change' in request && outcome.status === STATUS_DONE) {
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
  async answer(request: ForwardedRequest): Promise<Outcome> {
    switch (request.type) {
      case 'http':
        return this.#answerByHttp(request);
      case 'change-admission':
        return this.#change(changeAdmission(request.change, this.#state.admission, this.#log, this.#state.clock));
      case 'change-private':
        return this.#change(this.#privateChanges.make(request.change));
      case 'raise-downloads':
        return this.#change(raiseDownloadCounts(request.counts, this.#state, this.#log));
      case 'step-down':
        return this.#stepDown();
      case 'remove-member':
        return this.#removeMember(request.member);
    }
  }

  #askByHttp({ path, query, ip }: HttpRequest, client: ClientConnection | undefined): Promise<Outcome> {
    return new Promise((resolve) => {
      if (path === '/announce') this.#http.announce(query, Uint8Array.from(ip), respondTo(resolve), client);
      else this.#http.scrape(query, Uint8Array.from(ip), respondTo(resolve));
    });
  }

  #answerByHttp({ path, query, ip }: HttpRequest): Promise<Outcome> {
    return new Promise((resolve) => {
      // The instance that forwarded the request then looks for the new master.
      const onNoMaster = () => resolve(refused(new NotMasterError(undefined)));
      this.#frontEnd[path === '/announce' ? 'announce' : 'scrape'](
        query,
        Uint8Array.from(ip),
        respondTo(resolve),
        onNoMaster,
      );
    });
  }

  async #change(made: Promise<bigint>): Promise<Outcome> {
    try {
      const index = await made;
      return { status: STATUS_DONE, body: new TextEncoder().encode(JSON.stringify({ index: String(index) })) };
    } catch (error) {
      return refused(error as Error);
    }
  }

  async #stepDown(): Promise<Outcome> {
    const { role, master } = this.#log.status;
    if (role !== 'master') return refused(new NotMasterError(master));
    try {
      await this.#log.transferMastership();
      return { status: STATUS_DONE, body: new Uint8Array(0) };
    } catch (error) {
      return refused(Object.assign(error as Error, { code: 'HANDOVER_FAILED' }));
    }
  }

  async #removeMember(member: string): Promise<Outcome> {
    try {
      await this.#log.removeMember(member);
      return { status: STATUS_DONE, body: new Uint8Array(0) };
    } catch (error) {
      return refused(error as Error);
    }
  }
}

export interface AdminRequestsOptions {
  readonly log: ReplicatedLog;
  readonly state: TrackerState;
  readonly applied: AppliedIndex;
  readonly groups: LogGroups;
  /** Answers requests as the master. */
  readonly frontEnd: MasterHttp;
  /** Answers requests on any instance, by forwarding them if necessary. */
  readonly http: HttpHandler;
  readonly forwarder: RequestForwarder;
}

type HttpRequest = Extract<ForwardedRequest, { type: 'http' }>;

function respondTo(resolve: (outcome: Outcome) => void): RespondHttp {
  return (status, body) => resolve({ status, body: body.slice() });
}
