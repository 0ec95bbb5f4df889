// The life of one delivery: when it is offered, rests and ends, and what is stored of it. It takes a step when its
// machines or its content have changed, and at its deadlines.

import { isDeepStrictEqual } from 'node:util';
import type { MemberKey } from '../../../cluster/transport/member-key.ts';
import type { PeerContent } from '../../../peer/content/peer-content.ts';
import type { NetworkIds } from '../../../peer/discovery/network/audience.ts';
import type { Jobs } from '../../../peer/store/database/jobs.ts';
import { CHANGES } from '../../../peer/store/storage.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { firstAfter, Wakeup } from '../../../runtime/wakeup.ts';
import type { DeliverySummary, MachineStatus } from '../../base/peer-control.ts';
import type { KnownMachine } from '../../machines/machine-table.ts';
import type { ContentOffers } from '../content-offers.ts';
import { shownMode } from '../delivery-mode.ts';
import { Recipients } from '../recipients.ts';
import type { SendingPeer } from '../sending-peer.ts';
import { DeliveryAudience, whileAway, withNetworks } from './delivery-audience.ts';
import { type DeliveryEnd, type DeliveryOrder, type DeliveryRecord, ordersOf } from './delivery-record.ts';
import { type RunOptions, sourceOf, startRun } from './delivery-run.ts';
import { shownTargets, statusOfRow, tally, tallyOfLaterClass, withoutRun, withoutSource } from './delivery-summary.ts';
import { type DeliveryStatus, DeliveryWait, hasAllBytes } from './delivery-wait.ts';
import { latecomersAmong, NO_LATECOMERS, stillAwaited } from './latecomers.ts';
import type { OpenDelivery } from './more-targets.ts';
import { HOW_TO_MAKE_A_KEY } from './needs-key.ts';
import { pinnedRecord } from './pinned-record.ts';

/** The pause before it tries again to open the sockets. */
const RETRY_MS = 1_000;
/** While machines are at work, their reports are saved at most this often. */
const SAVE_MS = 1_000;
/** The term is a date, and timers stand still while the machine sleeps. So none for the term is longer than this. */
const LONGEST_SLEEP_MS = 600_000;

export interface LoopParts {
  readonly scope: Scope;
  readonly peer: SendingPeer;
  readonly key: MemberKey | null;
  /** See `DeliveryRecord`. */
  readonly circle: string;
  /** The `circle` of this group without a key. */
  readonly keylessCircle: string;
  /** See `DeliveriesOptions`. */
  readonly receivingFolder: string | undefined;
  /** Undefined if deliveries end with the process. */
  readonly jobs: Jobs<DeliveryRecord> | undefined;
  readonly offers: () => Promise<ContentOffers>;
  /** Called when `status` may have changed. @param isUrgent true if a wait for it may be over */
  readonly onChange: (isUrgent: boolean) => void;
}

/** What only the process of the user's command has. */
export type Command = Pick<RunOptions, 'confirmations'>;

/** A search that wakes the loop when a machine comes. */
interface Watch {
  readonly offers: ContentOffers;
  readonly scope: Scope;
}

type State =
  | { readonly name: 'held'; readonly problem: string; readonly retries?: boolean; readonly isAway?: boolean }
  | {
      readonly name: 'open';
      readonly offers: ContentOffers;
      readonly wait: DeliveryWait;
    }
  | {
      readonly name: 'resting';
      readonly end: DeliveryEnd;
      /** Undefined until the sockets are open. */
      readonly watch?: Watch | undefined;
    }
  | { readonly name: 'ended'; readonly end: DeliveryEnd };

/** One delivery. Only its steps change its state, one at a time. README.md has the diagram. */
export class DeliveryLoop {
  #wanted: DeliveryRecord;
  readonly #parts: LoopParts;
  readonly #command: Command | undefined;
  /** The entry that serves its content. Undefined for a watched path. */
  readonly #entryId: string | undefined;
  readonly #isPrivate: boolean;
  readonly #scope: Scope;
  readonly #recipients: Recipients;
  readonly #wakeup: Wakeup;
  #state: State;
  #audience: DeliveryAudience;
  #summary: DeliverySummary | undefined;
  /** The record in `peer.db`, as JSON. */
  #saved: string;
  #savedAtMs = Number.NEGATIVE_INFINITY;
  /** True while the record of a later command is being saved, and after that has succeeded. */
  #isSuperseded = false;
  #isUrgent = false;
  #hasWarned = false;
  #wasAway = false;
  /** The latecomers of the last run. One that reports from another address than it answers from still looks new. */
  #openedFor: ReadonlySet<string> = new Set();
  readonly #pinned = Promise.withResolvers<void>();
  #isPinning = true;
  #due = Promise.withResolvers<void>();

  /** @param record must be stored already @param command undefined after a restart */
  constructor(record: DeliveryRecord, parts: LoopParts, command?: Command) {
    // The networks may have been recognized since the command began.
    this.#wanted = withNetworks(record, parts.peer.discovery);
    this.#parts = parts;
    this.#command = command;
    this.#entryId = parts.peer.paths.entries.withSha1(record.id)?.id;
    this.#isPrivate = record.signed?.version.isPrivate ?? this.source?.isPrivate === true;
    this.#scope = parts.scope.child();
    this.#wakeup = new Wakeup(this.#scope, () => this.#due.resolve());
    this.#audience = new DeliveryAudience(this.#wanted, parts.peer.discovery);
    this.#scope.defer(parts.peer.discovery.networks.changes.on(() => this.#useNetworks()));
    this.#recipients = new Recipients(record.to, this.#scope, {
      machines: record.machines,
      pins: record.pins,
      refused: record.refused,
      isPrivate: this.source?.isPrivate === true,
      hasSeveralOrders: Boolean(record.earlier?.length),
      isStored: parts.jobs !== undefined,
      isRetry: record.continues !== undefined,
      isFollowed: record.mode === 'follow',
      isForOneClass: record.mode === 'keep-edits' && this.source?.isPrivate === true,
      until: record.until,
      isInNetwork: (host, target) => this.#audience.includes(host, target),
      isWelcome: (targets) => targets.some((target) => this.#forStrangers.includes(target)),
    });
    this.#recipients.changes.on((isUrgent) => this.wake(isUrgent));
    this.#state = record.end ? this.#stateAfter(record.end) : ABOUT_TO_BEGIN;
    this.#saved = JSON.stringify({ ...this.record, networks: record.networks });
    this.#scope.signal.addEventListener('abort', () => this.#due.resolve());
  }

  get record(): DeliveryRecord {
    const end = 'end' in this.#state ? this.#state.end : undefined;
    const { owed: machines, pins, refused } = this.#recipients;
    return { ...this.#wanted, machines, pins, refused, end };
  }

  get orders(): DeliveryOrder[] {
    return ordersOf(this.#wanted);
  }

  get source(): PeerContent | undefined {
    return this.#hasLostEntry ? undefined : sourceOf(this.#parts.peer, this.#wanted);
  }

  get hasChangedSource(): boolean {
    return this.source !== undefined && hasChanged(this.source);
  }

  /** True once a twin serves the sha1. */
  get #hasLostEntry(): boolean {
    const { entries } = this.#parts.peer.paths;
    return this.#entryId !== undefined && entries.get(this.#entryId) !== entries.withSha1(this.#wanted.id);
  }

  /** True once its content is removed or served from another path, or its path is no longer watched. */
  get isOrphan(): boolean {
    const { path } = this.#wanted;
    return path === undefined ? !this.source : !this.#parts.peer.paths.isWatched(path);
  }

  /** As of the last step, or the last `status`. */
  get summary(): DeliverySummary {
    return this.#summary ?? this.#summarize(this.#machines());
  }

  /** Defined while it has work to do, and waits for its network. */
  get stall(): MachineStatus['stall'] {
    return this.#state.name === 'held' && this.#state.isAway ? this.#audience.stall : undefined;
  }

  get lines(): Recipients['lines'] {
    return this.#recipients.lines;
  }

  get leftOut(): readonly KnownMachine[] {
    return this.#recipients.leftOut;
  }

  /** Undefined if another command cannot continue it. */
  get remainder(): OpenDelivery | undefined {
    const record = pinnedRecord(this.record);
    const hasEnded = this.#state.name === 'ended';
    // Corrections and hand-ins concern the whole class, also after one more pupil was served.
    const keepsMachines = record.mode === 'keep-edits' && record.end !== 'withdrawn';
    if ((hasEnded && !keepsMachines) || this.#recipients.hasExpired) return undefined;
    if (this.isOrphan || record.circle !== this.#parts.circle) return undefined;
    const mistyped = this.#recipients.rows.filter(({ mistake }) => mistake === 'name').map(({ id }) => id);
    const to = record.to.filter((target) => !mistyped.includes(target));
    return { record, to, forStrangers: hasEnded ? [] : this.#forStrangers };
  }

  status(): DeliveryStatus {
    const machines = this.#machines();
    const summary = this.#summarize(machines);
    if (!isDeepStrictEqual(summary, this.#summary)) this.source?.wake();
    this.#summary = summary;
    const { isSearchComplete } = this.#recipients;
    return { machines, ...(isSearchComplete && { isSearchComplete }) };
  }

  /** Resolves after the first step. */
  async start(): Promise<void> {
    const begun = Promise.withResolvers<void>();
    this.#scope.signal.throwIfAborted();
    this.#scope.spawn(() => this.#run(begun.resolve).finally(begun.resolve).finally(this.#pinned.resolve));
    await begun.promise;
  }

  /** Resolves once the record says which machine each typed address means. That takes a few seconds at most. */
  pinned(): Promise<void> {
    return this.#pinned.promise;
  }

  /** Asks for a step, because something has changed. */
  wake(isUrgent = false): void {
    this.#isUrgent ||= isUrgent;
    this.#wakeup.notify(isUrgent);
  }

  /** Offers it in further networks. @throws {StoreError} */
  async allow(networks: NetworkIds): Promise<void> {
    if (this.#state.name === 'ended') return;
    this.#useNetworks(networks);
    await this.#parts.jobs?.save(this.#wanted.id, this.record);
  }

  /** Saves the record of a later command, and closes. @throws {StoreError}; the delivery then continues as it was */
  async supersede(record: DeliveryRecord): Promise<void> {
    this.#isSuperseded = true;
    try {
      await this.#parts.jobs?.save(record.id, record);
    } catch (error) {
      this.#isSuperseded = false;
      this.wake();
      throw error;
    }
    await this.close();
  }

  /** Ends its offers, and saves what the machines have reported. */
  close(): Promise<void> {
    return this.#scope.close();
  }

  #useNetworks(added?: NetworkIds): void {
    if (this.#state.name === 'ended') return;
    const { discovery } = this.#parts.peer;
    this.#wanted = withNetworks(this.#wanted, discovery, added);
    this.#audience = new DeliveryAudience(this.#wanted, discovery);
    this.#recipients.meetAgain();
    this.wake(true);
  }

  async #run(onStep: () => void): Promise<void> {
    while (!this.#scope.isClosed) {
      this.#due = Promise.withResolvers();
      const begunAtMs = this.#scope.clock.now();
      // Before the step, so that no deadline can pass unnoticed between the two.
      this.#wakeup.at(this.#recipients.nextChangeMs);
      await this.#step();
      const { isPinning } = this.#recipients;
      const isSaved = await this.#save();
      this.#isPinning &&= isPinning;
      if (!isPinning) this.#pinned.resolve();
      this.#tell();
      onStep();
      if (isSaved && this.#state.name === 'ended') return;
      this.#wakeup.at(this.#nextDeadlineMs(begunAtMs, isSaved));
      await this.#due.promise;
    }
    if (this.#state.name !== 'open') return;
    const end = endOf(this.#machines());
    // Otherwise a restart during the short wait for latecomers would open a finished delivery again.
    const isOver = end !== undefined && this.#wanted.until !== null;
    this.#enter(isOver ? this.#stateAfter(end) : { name: 'held', problem: 'it has stopped' });
    await this.#save();
  }

  /** It also tells of a change that was undone since the last step, because a reader may have seen it. */
  #tell(): void {
    this.status();
    this.#parts.onChange(this.#isUrgent);
    this.#isUrgent = false;
    // The status of its content shows this stall too.
    const isAway = this.stall !== undefined;
    if (isAway !== this.#wasAway && this.source) this.#parts.peer.contents.tell(this.source.sha1);
    this.#wasAway = isAway;
  }

  #nextDeadlineMs(steppedAtMs: number, isSaved: boolean): number {
    const { clock } = this.#scope;
    const { until } = this.#wanted;
    const state = this.#state;
    const lacksSockets = state.name === 'held' ? state.retries : state.name === 'resting' && !state.watch;
    const hasTerm = until !== null && state.name !== 'ended';
    return Math.min(
      ...(lacksSockets ? [clock.now() + RETRY_MS] : []),
      ...(isSaved ? [] : [this.#savedAtMs + SAVE_MS]),
      ...(hasTerm ? [clock.now() + Math.min(LONGEST_SLEEP_MS, until - clock.unixMs())] : []),
      ...(hasTerm && state.name === 'open' ? [firstAfter(steppedAtMs, state.wait.deadlinesMs)] : []),
    );
  }

  async #step(): Promise<void> {
    const isAway = this.#state.name === 'open' && this.#audience.stall !== undefined;
    if (isAway || this.#recipients.needsNewRun) this.#enter(ABOUT_TO_BEGIN);
    const state = this.#state;
    if (state.name === 'ended') return;
    if (state.name === 'resting') return this.#enter(await this.#rest(state));
    const end = this.#dueEnd();
    if (end) this.#enter(this.#stateAfter(end));
    else if (state.name === 'held') this.#enter(await this.#open());
  }

  /** A delivery rests while a latecomer may come within its term. */
  #stateAfter(end: DeliveryEnd): State {
    const { until } = this.#wanted;
    const isFinal = end === 'expired' || end === 'withdrawn' || this.#needsConfirmation;
    const mayRest = !isFinal && this.#scope.clock.unixMs() < (until ?? 0) && this.#awaited.length > 0;
    return { name: mayRest ? 'resting' : 'ended', end };
  }

  async #rest(state: State & { name: 'resting' }): Promise<State> {
    const { circle } = this.#wanted;
    const { end, watch } = state;
    if (this.#stateAfter(end).name === 'ended' || circle !== this.#parts.circle) return { name: 'ended', end };
    if (!watch) return { ...state, watch: await this.#watch() };
    const present = watch.offers.table.present.filter(({ host }) =>
      this.#wanted.to.some((target) => this.#audience.includes(host, target)),
    );
    const late = latecomersAmong(present, this.#awaited, this.#recipients.owed);
    const places = late.map(({ machine, host }) => `${machine}@${host}`);
    if (places.every((place) => this.#openedFor.has(place))) return state;
    const opened = await this.#open();
    // Without a watch, the next step comes soon, and tries again.
    if (opened.name !== 'open') return { name: 'resting', end };
    this.#openedFor = new Set(places);
    return opened;
  }

  /** Returns undefined without a network. */
  async #watch(): Promise<Watch | undefined> {
    const offers = await this.#parts.offers().catch(() => undefined);
    if (!offers) return undefined;
    const scope = this.#scope.child();
    offers.keepSearching(scope);
    scope.defer(offers.table.changes.on((machine) => machine && this.wake()));
    // Some machines may have come already.
    this.wake();
    return { offers, scope };
  }

  get #hasRestarted(): boolean {
    return this.#command === undefined;
  }

  /** Such a delivery lasts only as long as a command would wait for it. Its record then only tells who has it. */
  get #needsConfirmation(): boolean {
    return this.#isPrivate && this.#wanted.circle === this.#parts.keylessCircle;
  }

  get #awaited(): readonly string[] {
    return stillAwaited(this.#wanted.latecomers ?? NO_LATECOMERS, this.#recipients.owed);
  }

  /** The targets under which a machine gets the delivery although the sender did not know it. */
  get #forStrangers(): readonly string[] {
    const { to, hasRested, closed = [], latecomers = NO_LATECOMERS } = this.#wanted;
    return hasRested ? latecomers.open : to.filter((target) => !closed.includes(target));
  }

  #dueEnd(): DeliveryEnd | undefined {
    const { until } = this.#wanted;
    const { clock } = this.#scope;
    const state = this.#state;
    if (until === null) return undefined;
    const machines = this.#machines();
    const isOver = state.name !== 'open' || state.wait.isOver(machines, clock.now(), this.#recipients.isSearchComplete);
    // A machine that has shown its code and is only paused may still continue, and its reason must stay visible.
    const mayContinue = machines.some((each) => each.state === 'paused' && each.code !== undefined);
    const hasGivenUp = isOver && state.name === 'open' && this.#needsConfirmation && !mayContinue;
    return (
      (isOver ? endOf(machines) : undefined) ?? (hasGivenUp || this.#recipients.hasExpired ? 'expired' : undefined)
    );
  }

  async #open(): Promise<State> {
    const { peer, key, circle, receivingFolder } = this.#parts;
    const held = (problem: string): State => ({ name: 'held', problem });
    if (this.#needsConfirmation && !this.#command?.confirmations) return held(NOBODY_CONFIRMS);
    if (circle !== this.#wanted.circle) return held(OTHER_CIRCLE);
    const { stall } = this.#audience;
    if (stall) return { name: 'held', problem: stall.message, isAway: true };
    const offers = await this.#parts.offers().catch((error: Error) => error);
    if (offers instanceof Error) return { name: 'held', problem: offers.message, retries: true };
    const content = this.source;
    if (!content?.download) return held(`the sender cannot supply it: ${content?.reason ?? 'its files are not open'}`);
    const record = this.#wanted;
    const isResumed = this.#hasRestarted || record.hasRested;
    startRun(offers, {
      ...this.#command,
      peer,
      key,
      receivingFolder,
      record,
      content,
      recipients: this.#recipients,
      isResumed,
    });
    this.wake();
    return { name: 'open', offers, wait: new DeliveryWait(this.#scope.clock.now()) };
  }

  #enter(state: State): void {
    const { id } = this.#wanted;
    const before = this.#state;
    if (state === before) return;
    this.#state = state;
    if (before.name === 'open') before.offers.withdraw(id);
    if (before.name === 'resting') void before.watch?.scope.close();
    if (state.name === 'resting') this.#wanted = { ...this.#wanted, hasRested: true };
    if (state.name !== before.name) this.#scope.logger.debug(`the delivery of ${id} is ${state.name}`);
  }

  /** @returns false if a later step must try again */
  async #save(): Promise<boolean> {
    const { jobs } = this.#parts;
    if (!jobs || this.#isSuperseded || this.#hasLostEntry) return true;
    const { record } = this;
    const json = JSON.stringify(record);
    if (json === this.#saved) return true;
    const nowMs = this.#scope.clock.now();
    if (!this.#isPinning && this.#recipients.unfinished > 0 && nowMs < this.#savedAtMs + SAVE_MS) return false;
    this.#savedAtMs = nowMs;
    try {
      await jobs.save(record.id, record);
      this.#saved = json;
      return true;
    } catch (error) {
      if (!this.#hasWarned) this.#scope.logger.warn(`cannot save who has ${record.id}: ${(error as Error).message}`);
      this.#hasWarned = true;
      return false;
    }
  }

  #machines(): MachineStatus[] {
    const state = this.#state;
    const machines = this.#recipients.rows.map(statusOfRow);
    if ('end' in state) {
      const isUnreached = state.end === 'expired' && this.#needsConfirmation;
      return withoutRun(machines, isUnreached ? NOT_REACHED : 'the delivery ended before it had everything');
    }
    // Back in its network, the next step opens it.
    if (state.name === 'held' && state.isAway) return this.stall ? whileAway(machines, this.stall) : machines;
    if (state.name === 'held') return this.#scope.isClosed ? machines : withoutRun(machines, state.problem);
    // A watched path recovers by itself, with its next version.
    const source = this.#wanted.mode === 'follow' ? undefined : this.source;
    if (source && this.#parts.jobs && hasChanged(source)) {
      // Only a public content can still come from the machines that have it.
      const mayArrive = ({ state, stall }: MachineStatus) => !source.isPrivate && state === 'downloading' && !stall;
      return machines.flatMap((machine) => (mayArrive(machine) ? machine : withoutSource([machine], SOURCE_CHANGED)));
    }
    return source?.state === 'paused' ? withoutSource(machines, source.reason) : machines;
  }

  #summarize(machines: readonly MachineStatus[]): DeliverySummary {
    const { to, mode, until, signed, answer, isLaterClass } = this.#wanted;
    const replaces = signed?.replaces !== undefined && { replaces: signed.replaces };
    const phase = 'end' in this.#state ? this.#state.end : this.#state.name;
    const isSettled = phase === 'complete' || phase === 'declined';
    const state = isSettled && machines.some((each) => each.state === 'incomplete') ? 'incomplete' : phase;
    const counted = isLaterClass ? tallyOfLaterClass(machines) : tally(machines);
    const answered = answer && { answerTo: answer.handOut, isUnchanged: answer.isUnchanged };
    const summary: DeliverySummary = {
      ...shownTargets(to, this.lines),
      ...replaces,
      ...answered,
      mode: shownMode(mode, this.#isPrivate),
      state,
      until,
      ...(this.#needsConfirmation && { needsConfirmation: true }),
      ...counted,
    };
    if (this.#state.name !== 'resting') return summary;
    return { ...summary, awaited: { labels: [...this.#awaited] } };
  }
}

/** Returns undefined while a machine may still get it. */
function endOf(machines: readonly MachineStatus[]): DeliveryEnd | undefined {
  const lacking = machines.filter((machine) => !hasAllBytes(machine));
  if (machines.length === 0 || lacking.some(({ state }) => state !== 'declined')) return undefined;
  return lacking.length === 0 ? 'complete' : 'declined';
}

/** A source that lacks pieces after a check looks for them like a download. */
function hasChanged({ state, reasonCode = '' }: PeerContent): boolean {
  return state === 'downloading' || reasonCode === 'FILE_EXISTS' || CHANGES.has(reasonCode);
}

const ABOUT_TO_BEGIN: State = { name: 'held', problem: 'it is about to begin' };
const SOURCE_CHANGED = 'its files have changed since; send it again';
const OTHER_CIRCLE = 'your peer had another key or group when you sent this; change that back, or send again';
const NOBODY_CONFIRMS = `it was sent without a key, so you must confirm its code; send it again, with \`swarmkeeper send\` or on the pages. To send unattended, ${HOW_TO_MAKE_A_KEY}`;
const NOT_REACHED = 'not reached, and without a key nothing waits for it; send it again when it is ready';
