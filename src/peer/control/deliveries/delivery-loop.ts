import { isDeepStrictEqual } from 'node:util';
import type { MemberKey } from '../../../cluster/transport/member-key.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { compareNames } from '../../../runtime/text/name-order.ts';
import type { PeerContent } from '../../content/peer-content.ts';
import type { ContentOffers, Settled } from '../../sending/content-offers.ts';
import type { Recipients, Sighting } from '../../sending/recipients.ts';
import type { SeenMachine } from '../../sending/seen-machines.ts';
import type { SendingPeer } from '../../sending/sending-peer.ts';
import { isAll, type KnownMachine } from '../../sending/silent-targets.ts';
import type { Jobs } from '../../store/jobs.ts';
import { CHANGES } from '../../store/storage.ts';
import type { DeliverySummary, MachineStatus } from '../peer-control.ts';
import type { DeliveryEnd, DeliveryRecord } from './delivery-record.ts';
import { type RunOptions, sourceOf, startRun } from './delivery-run.ts';
import { statusOfRow, tally, withoutRun, withoutSource } from './delivery-summary.ts';
import { type DeliveryStatus, DeliveryWait } from './delivery-wait.ts';
import {
  isAmong,
  type Latecomers,
  latecomersAmong,
  NO_LATECOMERS,
  stillAwaited,
  withoutForgotten,
} from './latecomers.ts';
import { Ledger } from './ledger.ts';

/** The pause between two steps. A step can also be asked for. */
const STEP_MS = 1_000;
/** The same while it rests. Only its expiry needs these steps. */
const RESTING_STEP_MS = 600_000;

export interface LoopParts {
  readonly scope: Scope;
  readonly peer: SendingPeer;
  readonly key: MemberKey | null;
  /** See `DeliveryRecord`. */
  readonly circle: string;
  /** Undefined if deliveries end with the process. */
  readonly jobs: Jobs<DeliveryRecord> | undefined;
  readonly offers: () => Promise<ContentOffers>;
  /** Returns all machines that the user has seen, and not forgotten. */
  readonly seen: () => readonly SeenMachine[];
}

/** What only the process of the user's command has. */
export type Command = Pick<RunOptions, 'confirm'>;

/** A search that wakes the loop when a machine comes. */
interface Watch {
  readonly offers: ContentOffers;
  readonly scope: Scope;
}

type State =
  | { readonly name: 'held'; readonly problem: string }
  | {
      readonly name: 'open';
      readonly offers: ContentOffers;
      readonly recipients: Recipients;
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
  readonly #scope: Scope;
  #ledger: Ledger;
  #state: State;
  #summary: DeliverySummary | undefined;
  /** The record in `peer.db`, as JSON. */
  #saved: string;
  #hasWarned = false;
  /** The latecomers of the last run. One that reports from another address than it answers from still looks new. */
  #openedFor: ReadonlySet<string> = new Set();
  #due = Promise.withResolvers<void>();

  /** @param record must be stored already @param command undefined after a restart */
  constructor(record: DeliveryRecord, parts: LoopParts, command?: Command) {
    this.#wanted = record;
    this.#parts = parts;
    this.#command = command;
    this.#scope = parts.scope.child();
    this.#ledger = new Ledger(record.to, record.machines, record.until !== null);
    this.#state = record.end ? this.#stateAfter(record.end) : ABOUT_TO_BEGIN;
    this.#saved = JSON.stringify(this.record);
    this.#scope.signal.addEventListener('abort', () => this.wake());
  }

  get record(): DeliveryRecord {
    const end = 'end' in this.#state ? this.#state.end : undefined;
    return { ...this.#wanted, machines: this.#ledger.entries, end };
  }

  get source(): PeerContent | undefined {
    return sourceOf(this.#parts.peer, this.#wanted);
  }

  /** True once its content is removed, or its path is no longer watched. */
  get isOrphan(): boolean {
    const { path } = this.#wanted;
    return path === undefined ? !this.source : !this.#parts.peer.paths.isWatched(path);
  }

  /** As of the last step, or the last `status`. */
  get summary(): DeliverySummary {
    return this.#summary ?? this.#summarize(this.#machines());
  }

  get leftOut(): readonly KnownMachine[] {
    return this.#state.name === 'open' ? this.#state.recipients.leftOut : [];
  }

  status(): DeliveryStatus {
    const state = this.#state;
    const machines = this.#machines();
    const summary = this.#summarize(machines);
    if (!isDeepStrictEqual(summary, this.#summary)) this.source?.wake();
    this.#summary = summary;
    const isSearchComplete = state.name !== 'open' || state.recipients.isSearchComplete();
    return { machines, ...(isSearchComplete && { isSearchComplete }) };
  }

  /** Resolves after the first step. */
  async start(): Promise<void> {
    const begun = Promise.withResolvers<void>();
    this.#scope.signal.throwIfAborted();
    this.#scope.spawn(() => this.#run(begun.resolve).finally(begun.resolve));
    await begun.promise;
  }

  wake(): void {
    this.#due.resolve();
  }

  /** Ends its offers, and saves what the machines have reported. */
  close(): Promise<void> {
    return this.#scope.close();
  }

  async #run(onStep: () => void): Promise<void> {
    while (!this.#scope.isClosed) {
      this.#due = Promise.withResolvers();
      await this.#step();
      const isSaved = await this.#save();
      this.status();
      onStep();
      if (isSaved && this.#state.name === 'ended') return;
      const isResting = isSaved && this.#state.name === 'resting' && this.#state.watch !== undefined;
      const timer = this.#scope.after(isResting ? RESTING_STEP_MS : STEP_MS, () => this.wake());
      await this.#due.promise;
      timer.cancel();
    }
    if (this.#state.name !== 'open') return;
    const end = endOf(this.#machines());
    // Otherwise a restart during the short wait for latecomers would open a finished delivery again.
    const isOver = end !== undefined && this.#wanted.until !== null;
    this.#enter(isOver ? this.#stateAfter(end) : { name: 'held', problem: 'it has stopped' });
    await this.#save();
  }

  async #step(): Promise<void> {
    const state = this.#state;
    if (state.name === 'ended') return;
    if (state.name === 'resting') return this.#enter(await this.#rest(state));
    const end = this.#dueEnd();
    if (end) this.#enter(this.#stateAfter(end));
    else if (state.name === 'held') this.#enter(await this.#open());
    this.#merge();
  }

  /** A delivery rests while a latecomer may come within its term. */
  #stateAfter(end: DeliveryEnd): State {
    const { until, confirms } = this.#wanted;
    const { open, known } = this.#awaited;
    const isFinal = end === 'expired' || end === 'withdrawn' || (confirms && this.#hasRestarted);
    const mayRest = !isFinal && this.#scope.clock.unixMs() < (until ?? 0) && open.length + known.length > 0;
    return { name: mayRest ? 'resting' : 'ended', end };
  }

  async #rest(state: State & { name: 'resting' }): Promise<State> {
    const { to, circle, latecomers = NO_LATECOMERS } = this.#wanted;
    const { end, watch } = state;
    this.#wanted = { ...this.#wanted, latecomers: withoutForgotten(latecomers, this.#parts.seen()) };
    if (this.#stateAfter(end).name === 'ended' || circle !== this.#parts.circle) return { name: 'ended', end };
    if (!watch) return { ...state, watch: await this.#watch() };
    const late = latecomersAmong(watch.offers.present, to, this.#awaited, this.#ledger.entries);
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
    offers.watch(scope, () => this.wake());
    // Some machines may have come already.
    scope.after(STEP_MS, () => this.wake());
    return { offers, scope };
  }

  get #hasRestarted(): boolean {
    return this.#command === undefined;
  }

  get #awaited(): Latecomers {
    const { open, known } = stillAwaited(this.#wanted.latecomers ?? NO_LATECOMERS, this.#ledger.entries);
    return { open: this.#meaningStrangers(open), known };
  }

  /** This machine may have started in another network, where `all` without a key means the wrong people. */
  #meaningStrangers(targets: readonly string[]): readonly string[] {
    const isNarrowed = this.#hasRestarted && this.#parts.key === null && this.source?.isPrivate !== false;
    return isNarrowed ? targets.filter((target) => !isAll(target)) : targets;
  }

  /** Returns the test of whether a machine that a target includes may get the delivery. */
  #welcome(): (sighting: Sighting) => boolean {
    const { to, hasRested, latecomers = NO_LATECOMERS } = this.#wanted;
    const open = this.#meaningStrangers(hasRested ? latecomers.open : to);
    if (open.length === to.length) return () => true;
    const known = [...this.#ledger.entries, ...latecomers.known];
    return (sighting) => sighting.targets.some((target) => open.includes(target)) || isAmong(sighting, known);
  }

  #dueEnd(): DeliveryEnd | undefined {
    const { until } = this.#wanted;
    const { clock } = this.#scope;
    const state = this.#state;
    if (until === null) return undefined;
    const machines = this.#machines();
    const isOver =
      state.name !== 'open' || state.wait.isOver(machines, clock.now(), state.recipients.isSearchComplete());
    return (isOver ? endOf(machines) : undefined) ?? (clock.unixMs() >= until ? 'expired' : undefined);
  }

  async #open(): Promise<State> {
    const { peer, key, circle, jobs } = this.#parts;
    const held = (problem: string): State => ({ name: 'held', problem });
    if (circle !== this.#wanted.circle) return held(OTHER_CIRCLE);
    if (this.#hasRestarted && this.#wanted.confirms) return held(NOBODY_CONFIRMS);
    const offers = await this.#parts.offers().catch((error: Error) => error);
    if (offers instanceof Error) return held(offers.message);
    const content = this.source;
    if (!content?.download) return held(`the sender cannot supply it: ${content?.reason ?? 'its files are not open'}`);
    const record = this.#wanted;
    const knowsAny = this.#ledger.entries.length + this.#awaited.known.length > 0;
    if (!knowsAny && this.#meaningStrangers(record.to).length === 0) return held(NOBODY_KNOWN);
    const isResumed = this.#hasRestarted || record.hasRested;
    const settled = jobs && (() => this.#settled());
    const recipients = startRun(offers, { ...this.#command, peer, key, record, content, settled, isResumed });
    return { name: 'open', offers, recipients, wait: new DeliveryWait(this.#scope.clock.now()) };
  }

  #enter(state: State): void {
    const { id, to, until } = this.#wanted;
    const before = this.#state;
    if (state === before) return;
    this.#state = state;
    if (before.name === 'open') before.offers.withdraw(id);
    if (before.name === 'resting') void before.watch?.scope.close();
    if (state.name === 'resting') this.#wanted = { ...this.#wanted, hasRested: true };
    // The reasons of the run would grow stale.
    if ('end' in state) this.#ledger = new Ledger(to, this.#ledger.entries, until !== null);
    if (state.name !== before.name) this.#scope.logger.debug(`the delivery of ${id} is ${state.name}`);
  }

  /** @returns false if the next step must try again */
  async #save(): Promise<boolean> {
    const { jobs } = this.#parts;
    if (!jobs) return true;
    const { record } = this;
    const json = JSON.stringify(record);
    try {
      if (json !== this.#saved) await jobs.save(record.id, record);
      this.#saved = json;
      return true;
    } catch (error) {
      if (!this.#hasWarned) this.#scope.logger.warn(`cannot save who has ${record.id}: ${(error as Error).message}`);
      this.#hasWarned = true;
      return false;
    }
  }

  #merge(): void {
    if (this.#state.name !== 'open') return;
    const { recipients } = this.#state;
    const nowMs = this.#scope.clock.now();
    const successorOf = (id: string) => recipients.successorOf(id);
    this.#ledger.merge(recipients.at(nowMs), recipients.sightings(nowMs), successorOf, this.#welcome());
  }

  #settled(): Settled {
    this.#merge();
    const { settled, strangers } = this.#ledger;
    return {
      ids: new Set(settled.flatMap(({ id }) => id ?? [])).union(strangers),
      targets: new Set(settled.flatMap(({ entry }) => [entry.name, ...entry.targets])),
    };
  }

  #machines(): MachineStatus[] {
    this.#merge();
    const state = this.#state;
    const machines = this.#ledger.rows.map(statusOfRow);
    if ('end' in state) return withoutRun(machines, 'the delivery ended before it had everything');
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
    const { to, mode, until } = this.#wanted;
    const state = 'end' in this.#state ? this.#state.end : this.#state.name;
    const summary = { to: [...to], mode, state, until, ...tally(machines) };
    if (this.#state.name !== 'resting') return summary;
    const { open, known } = this.#awaited;
    return { ...summary, awaited: { labels: [...open], names: known.map(({ name }) => name).sort(compareNames) } };
  }
}

/** Returns undefined while a machine may still get it. */
function endOf(machines: readonly MachineStatus[]): DeliveryEnd | undefined {
  const lacking = machines.filter(({ state }) => state !== 'done');
  if (machines.length === 0 || lacking.some(({ state }) => state !== 'declined')) return undefined;
  return lacking.length === 0 ? 'complete' : 'declined';
}

/** A source that lacks pieces after a check looks for them like a download. */
function hasChanged({ state, reasonCode = '' }: PeerContent): boolean {
  return state === 'downloading' || reasonCode === 'FILE_EXISTS' || CHANGES.has(reasonCode);
}

const ABOUT_TO_BEGIN: State = { name: 'held', problem: 'it is about to begin' };
const SOURCE_CHANGED = 'its files have changed since; send it again';
const OTHER_CIRCLE = 'your peer had another key or group when you sent this; start it as it was, or send again';
const NOBODY_CONFIRMS = 'its code must be confirmed, and the sender has restarted; send again';
const NOBODY_KNOWN = 'no machine answered before the sender restarted; send again';
