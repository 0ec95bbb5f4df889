import { NotMasterError, type ReplicatedLog } from '../../cluster/replicated-log.ts';
import { Queue } from '../../runtime/queue.ts';
import { AdmissionChanges, type AdmissionChangesOptions } from '../answering/admission/admission-changes.ts';
import { CatalogueChanges } from '../answering/catalogue/catalogue-changes.ts';
import { raiseDownloadCounts } from '../answering/download-counts.ts';
import { readIndex } from '../answering/read-index.ts';
import { PrivateChanges } from '../answering/users/private-changes.ts';
import type { AdmissionChange, ImportPlan, ImportResult } from '../base/admission.ts';
import type { PublishOutcome, StoredTorrent } from '../base/catalogue.ts';
import { LEVELS } from '../base/feature-levels.ts';
import { parseInfoHashList } from '../base/info-hash-list.ts';
import { levelProblem } from '../base/level-problem.ts';
import {
  type AdminRequest,
  bodyOf,
  isReadBarrier,
  type Outcome,
  refused,
  STATUS_DONE,
} from '../base/messages/forward-messages.ts';
import type { PackedHashes } from '../base/packed-hashes.ts';
import type { AppliedIndex } from '../state/applied-index.ts';
import type { TrackerState } from '../state/tracker-state.ts';
import { forAnyMaster, omitsFactors } from './level-5/forwarded-change.ts';
import { importDuringUpgrade } from './level-5/import-during-upgrade.ts';
import type { RequestForwarder } from './request-forwarder.ts';
import { Uploads } from './uploads.ts';

/** Handles the requests of operators and of the API. Any instance accepts them, and the master answers. */
export class AdminRequests {
  readonly #log: ReplicatedLog;
  readonly #state: TrackerState;
  readonly #applied: AppliedIndex;
  readonly #forwarder: RequestForwarder;
  readonly #privateChanges: PrivateChanges;
  readonly #admissionChanges: AdmissionChanges;
  readonly #catalogueChanges: CatalogueChanges;
  readonly #lists: Uploads<ImportPlan, ImportResult & Logged>;
  readonly #torrents: Uploads<StoredTorrent, { readonly outcome: PublishOutcome } & Logged>;

  constructor(options: AdminRequestsOptions) {
    const { log, state, applied, groups, forwarder } = options;
    const queue = new Queue();
    this.#log = log;
    this.#state = state;
    this.#applied = applied;
    this.#forwarder = forwarder;
    this.#privateChanges = new PrivateChanges(log, state, groups, queue);
    this.#admissionChanges = new AdmissionChanges({ ...options, queue });
    this.#catalogueChanges = new CatalogueChanges(options);
    this.#torrents = new Uploads((torrent, file) => this.#catalogueChanges.publish(torrent, file));
    this.#lists = new Uploads((plan, hashes) =>
      this.#hasDrafts ? this.#admissionChanges.import(plan, hashes) : this.#importDuringUpgrade(plan, hashes),
    );
  }

  /** Call this several times a second. */
  turn(): void {
    this.#admissionChanges.turn();
  }

  get #hasDrafts(): boolean {
    return this.#log.status.featureLevel >= LEVELS.blocking;
  }

  /** Returns the master's outcome, whether the master is this instance or another one. Never rejects. */
  async ask(request: AdminRequest): Promise<Outcome> {
    const level = levelOf(request);
    const problem = level === undefined ? undefined : levelProblem(this.#log.status, level);
    if (problem) return refused(problem);
    if (this.#hasDrafts) return this.#askMaster(request);
    if (request.type === 'import-list') return this.answer(request);
    const denied = request.type === 'change-admission' ? deniedBy(request.change) : [];
    if (denied.length === 0) return this.#askMaster(request);
    // A master of level 5 would not bring these into force.
    const { infoHashes } = parseInfoHashList(denied.join('\n'));
    return this.#importDuringUpgrade({ list: 'deny', action: 'add' }, infoHashes).then(done, refused);
  }

  #importDuringUpgrade(plan: ImportPlan, hashes: PackedHashes): Promise<ImportResult> {
    const ask = (request: AdminRequest) => this.#askMaster(request);
    return importDuringUpgrade({ log: this.#log, state: this.#state, ask }, plan, hashes);
  }

  async #askMaster(request: AdminRequest): Promise<Outcome> {
    if (this.#log.mayAnswer() || !this.#forwarder.canForward) return this.answer(request);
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
      const { index } = bodyOf<{ index?: string }>(outcome);
      if (index !== undefined) {
        // A client that reads from this instance next must see its own change.
        this.#log.hurry?.(BigInt(index));
        await this.#applied.reached(BigInt(index));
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
        if (isReadBarrier(request.change)) return this.answer({ type: 'read-barrier' });
        return this.#admissionChanges.make(request.change).then(doneAt, refused);
      case 'import-list':
        return this.#lists.receive(request).then(doneWithUpload, refused);
      case 'publish':
        return this.#torrents.receive(request).then(doneWithUpload, refused);
      case 'change-catalogue':
        return this.#catalogueChanges.make(request.change).then(doneAt, refused);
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

export interface AdminRequestsOptions extends Omit<AdmissionChangesOptions, 'queue'> {
  readonly applied: AppliedIndex;
  readonly forwarder: RequestForwarder;
}

function done(): Outcome {
  return { status: STATUS_DONE, body: new Uint8Array(0) };
}

function doneAt(index: bigint): Outcome {
  return doneWith({ index: String(index) });
}

interface Logged {
  readonly index?: bigint;
}

function doneWithUpload(made: Logged | undefined): Outcome {
  if (made === undefined) return done();
  const { index, ...result } = made;
  return doneWith({ index: index?.toString(), result });
}

function doneWith(body: object): Outcome {
  return { status: STATUS_DONE, body: new TextEncoder().encode(JSON.stringify(body)) };
}

function deniedBy(change: AdmissionChange): readonly string[] {
  return ('list' in change && change.list === 'deny' && change.add) || [];
}

/** Returns the feature level that a request needs, if a cluster may lack it. */
function levelOf(request: AdminRequest): number | undefined {
  if (request.type === 'publish' || request.type === 'change-catalogue') return LEVELS.catalogue;
  if (request.type !== 'change-admission') return undefined;
  return 'blockNetworks' in request.change || 'unblockNetworks' in request.change ? LEVELS.blocking : undefined;
}
