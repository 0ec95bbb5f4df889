// A delivery's one map from machine to outcome. A machine gets its line when the table of machines shows that a target
// includes it, present or absent. It keeps the line while it is off, restarts or changes its address, and through all
// runs of the delivery, until the user forgets it. Commands, lists and pages show the rows of this map.

import { isDeepStrictEqual } from 'node:util';
import { STALL_MS } from '../../peer/content/stall.ts';
import { Emitter } from '../../runtime/emitter.ts';
import type { Environment } from '../../runtime/scope.ts';
import { compareNames } from '../../runtime/text/name-order.ts';
import { firstAfter } from '../../runtime/wakeup.ts';
import { absentIdOf, isAbsentId } from '../machines/absent-id.ts';
import { absentOf, isAmong, isAt, type Likeness, pairUp } from '../machines/machine-ids.ts';
import type { MachineSearch } from '../machines/machine-search.ts';
import { type KnownMachine, type MachineTable, SILENT_MS } from '../machines/machine-table.ts';
import { upgradeReasonOf } from '../machines/other-protocol.ts';
import { isAddress, isAll, isCalled, pinOf, sentAs, shownTarget } from '../machines/targets.ts';
import { AddressPins, type StoredPins } from './address-pins.ts';
import type { Report } from './offer-messages.ts';
import { mayMeanOtherLogin, OneLogin, type RefusedTargets } from './one-login.ts';
import {
  awaitingUpgrade,
  deadlinesOf,
  type FinalOutcome,
  finalOutcomeOf,
  type LastReport,
  lastReport,
  progressOf,
  type Recipient,
  UNANSWERED,
} from './recipient-row.ts';
import { silentStall } from './recipient-stall.ts';
import {
  ANSWERED_MS,
  explainPin,
  explainTarget,
  GROUP_ANSWERED_MS,
  type Silence,
  silenceOf,
} from './silent-targets.ts';

/** A machine sends no report while it parses a long list of files. */
const SILENT_WITH_LONG_LIST_MS = 15_000;

/** A machine that is owed a delivery, as it is stored. */
export interface OwedMachine extends Likeness {
  /** The targets that include it, as the user gave them. */
  readonly targets: readonly string[];
  readonly outcome?: FinalOutcome | undefined;
}

export interface RecipientsOptions {
  /** The lines of earlier runs. */
  readonly machines?: readonly OwedMachine[];
  readonly pins?: StoredPins | undefined;
  /** True if its targets come from several commands. */
  readonly hasSeveralOrders?: boolean;
  /** A name or a typed address must then mean one login. */
  readonly isPrivate?: boolean;
  readonly refused?: RefusedTargets | undefined;
  /** A stored delivery may wait for days, so it leaves served machines alone. */
  readonly isStored?: boolean;
  /** True for a further try of a command. It too leaves alone the machines that have it, or have declined. */
  readonly isRetry?: boolean;
  /** No machine gets an offer from this Unix time on, even if the sender has slept through it. */
  readonly until?: number | null;
  /** Followers keep reporting, and are done only while they follow. */
  readonly isFollowed?: boolean;
  /** The next login of a served machine may belong to the next class, so it gets nothing unless the user names it. */
  readonly isForOneClass?: boolean;
  /** Returns whether a new machine that these targets include may get a line. By default, all may. */
  readonly isWelcome?: (targets: readonly string[]) => boolean;
  /** Returns whether a target may mean a machine at this address, whose network may be the wrong one. Default: true. */
  readonly isInNetwork?: (host: string, target: string) => boolean;
}

type Search = Pick<MachineSearch, 'table' | 'isComplete' | 'hasRosterAnswered' | 'slownessMs' | 'isOwn'>;

interface Line extends Likeness {
  readonly id: string;
  name: string;
  host: string;
  targets: readonly string[];
  outcome?: FinalOutcome | undefined;
  /** Only from the present run. */
  last?: LastReport | undefined;
  /** True if no machine was expected for it, so that it may be a second line of a known one. */
  isUnexpected?: boolean;
}

interface Run {
  readonly search: Search;
  readonly hasLongList: () => boolean;
  readonly begunAtMs: number;
  /** The Unix time at which the clock was 0. */
  readonly epochMs: number;
  readonly stopListening: () => void;
  isOutdated?: boolean;
}

export class Recipients {
  /** Emits when `rows` has changed, except by time: see `nextChangeMs`. The event is true if a wait may be over. */
  readonly changes = new Emitter<boolean>();
  /** Names of machines, labels, addresses, or `all`. */
  readonly to: readonly string[];
  readonly isStored: boolean;
  readonly #environment: Environment;
  readonly #options: RecipientsOptions;
  readonly #isDoneFinal: boolean;
  /** The targets, by the form in which reports repeat them. */
  readonly #bySent: ReadonlyMap<string, string[]>;
  /** By the id of the machine in the table. */
  readonly #lines = new Map<string, Line>();
  readonly #pins: AddressPins;
  /** Only for a private content. */
  readonly #oneLogin: OneLogin | undefined;
  #run: Run | undefined;
  /** True if the table has changed since `#reviewAbsent`. That looks at all lines, so it waits for a reader. */
  #needsReview = false;

  constructor(to: readonly string[], environment: Environment, options: RecipientsOptions = {}) {
    this.to = [...new Set(to)];
    this.isStored = options.isStored === true;
    this.#environment = environment;
    this.#options = options;
    this.#isDoneFinal = this.isStored && !options.isFollowed;
    this.#bySent = Map.groupBy(this.to, sentAs);
    this.#pins = new AddressPins(this.to, options.pins);
    this.#oneLogin = options.isPrivate ? new OneLogin(this.#lines, options.refused) : undefined;
    for (const machine of options.machines ?? []) this.#addAbsent(machine);
  }

  /** One row for each machine, and for each target that includes none. By name. */
  get rows(): Recipient[] {
    this.#reviewAbsent();
    const nowMs = this.#environment.clock.now();
    const table = this.#run?.search.table;
    const absent = new Map(table?.absent.map((machine) => [machine.id, machine]));
    const searchedMs = nowMs - this.#searchedSinceMs;
    const machines = Array.from(this.#lines.values(), (line) => {
      const upgrade = this.#isOwed(line) ? upgradeReasonOf(table?.get(line.id)) : undefined;
      if (upgrade) return { id: line.id, name: line.name, host: line.host, ...awaitingUpgrade(upgrade) };
      if (line.outcome || line.last) return this.#reportedRow(line, nowMs);
      const machine = isAbsentId(line.id) ? absent.get(absentIdOf(line)) : table?.get(line.id);
      const reason = table && !table.get(line.id) ? this.#explainPins(line, table) : undefined;
      const silence = reason ? { reason } : machine && silenceOf(line.targets[0], [machine], searchedMs);
      return this.#unansweredRow(line.id, line.name, silence, nowMs);
    });
    const targets = this.#unanswered(searchedMs).map((target) => {
      const silence = this.#run && explainTarget(target, this.#run.search, searchedMs);
      return this.#unansweredRow(target, shownTarget(target), silence, nowMs);
    });
    const refused = Array.from(this.#oneLogin?.refused ?? [], ([target, reason]) =>
      this.#unansweredRow(target, target, { reason, mistake: 'name', isAmbiguous: true }, nowMs),
    );
    return [...machines, ...targets, ...refused].sort((a, b) => compareNames(a.name, b.name));
  }

  /** When `rows` may next change without an event, because a machine has been silent for too long. */
  get nextChangeMs(): number {
    if (!this.#run) return Number.POSITIVE_INFINITY;
    const sinceMs = this.#searchedSinceMs;
    const ofRun = [sinceMs + ANSWERED_MS, sinceMs + GROUP_ANSWERED_MS, this.#run.begunAtMs + STALL_MS];
    const ofLines = this.#lines.values().flatMap(({ last, outcome }) => (last && !outcome ? deadlinesOf(last) : []));
    const justAfter = [...ofRun, ...ofLines].map((ms) => ms + 1);
    return firstAfter(this.#environment.clock.now(), justAfter);
  }

  /** By the ids of their rows. */
  get lines(): ReadonlyMap<string, OwedMachine> {
    this.#reviewAbsent();
    return this.#lines;
  }

  /** The lines, for the stored record. */
  get owed(): OwedMachine[] {
    const lines = [...this.lines.values()];
    return lines.map(({ machine, name, host, targets, outcome }) => ({ machine, name, host, targets, outcome }));
  }

  /** For the stored record. */
  get pins(): StoredPins | undefined {
    return this.#pins.stored;
  }

  /** For the stored record. */
  get refused(): RefusedTargets | undefined {
    return this.#oneLogin?.refused.size ? Object.fromEntries(this.#oneLogin.refused) : undefined;
  }

  /** True while it waits to see which machine has a typed address. */
  get isPinning(): boolean {
    return this.#run !== undefined && !this.#pins.areComplete && !this.#hasSearched;
  }

  /** True if a machine must get another option than this run has offered it. */
  get needsNewRun(): boolean {
    return this.#run?.isOutdated === true;
  }

  /** True if no further machine is expected to answer. Only `all` and labels wait for machines that no roster lists. */
  get isSearchComplete(): boolean {
    const search = this.#run?.search;
    if (!search || search.isComplete) return true;
    return search.hasRosterAnswered && this.to.every((target) => namesMachine(search.table, target));
  }

  /** The number of machines that have answered and are still at work, or wait for their users. */
  get unfinished(): number {
    const isUnfinished = ({ last }: Line) => last?.report.state === 'asked' || last?.report.state === 'downloading';
    return this.#lines.values().reduce((count, line) => count + Number(isUnfinished(line)), 0);
  }

  /** The machines that a target would include if they had the sender's key, unless `rows` explains that target. */
  get leftOut(): KnownMachine[] {
    const table = this.#run?.search.table;
    if (!table?.refusing.length) return [];
    const answered = new Set(this.#lines.values().flatMap(({ last, targets }) => (last ? targets : [])));
    const names = [...answered].filter((target) => !isAddress(target));
    return table.refusing.filter((machine) => names.some((target) => table.includes(machine, target)));
  }

  get hasExpired(): boolean {
    return this.#environment.clock.unixMs() >= (this.#options.until ?? Number.POSITIVE_INFINITY);
  }

  /** Returns the targets that include a machine; none between runs. */
  targetsOf(machine: KnownMachine): string[] {
    const table = this.#run?.search.table;
    if (!table) return [];
    return this.to.filter(
      (target) => this.#pins.includes(table, machine, target) && this.#mayMean(table, machine, target),
    );
  }

  /** Returns whether the other logins of a machine must have had time to answer before it is invited. */
  mayBeAmbiguous(machine: KnownMachine): boolean {
    return this.#oneLogin !== undefined && this.targetsOf(machine).every((each) => mayMeanOtherLogin(machine, each));
  }

  needsOffers(id: string): boolean {
    const line = this.#lines.get(id);
    if (!line || this.hasExpired || upgradeReasonOf(this.#run?.search.table.get(id))) return false;
    return this.#isOwed(line);
  }

  /** Follows the table of machines until `endRun`. @param hasLongList see `OfferedContent` */
  beginRun(search: Search, hasLongList = () => false): void {
    const { table } = search;
    const { clock } = this.#environment;
    const stopListening = table.changes.on((machine) => {
      if (machine) this.#meet(table, [machine]);
      // A machine without a card looks like a clone of its former self, until that has left the table.
      else if (this.to.some(isAddress)) this.#meet(table, table.present);
      this.#needsReview = true;
      this.changes.emit(machine === undefined && this.isSearchComplete);
    });
    this.#run = {
      search,
      hasLongList,
      begunAtMs: clock.now(),
      epochMs: clock.unixMs() - clock.now(),
      stopListening,
    };
    this.#pins.begin(table);
    this.#oneLogin?.begin(table, this.to);
    this.#meet(table, table.present);
    this.#needsReview = true;
    this.#reviewAbsent();
  }

  /** Call this when `isInNetwork` may have other answers. */
  meetAgain(): void {
    const table = this.#run?.search.table;
    if (table) this.#meet(table, table.present);
  }

  /** Keeps only the final outcomes, because the rest would grow stale. */
  endRun(): void {
    this.#reviewAbsent();
    this.#run?.stopListening();
    this.#run = undefined;
    for (const line of this.#lines.values()) line.last = undefined;
  }

  /** Takes a report of the present run. @returns the machine's id; undefined if it must not get the delivery */
  receive(report: Report, host: string, code?: string): string | undefined {
    const table = this.#run?.search.table;
    const machine = table?.reported(report, host);
    if (!table || !machine) return undefined;
    const claimed = [report.calledAs, ...report.alsoCalled].flatMap((each) => this.#bySent.get(each) ?? []);
    // A machine answers to any address that is sent to it.
    const own = claimed.filter((target) => !isAddress(target) || this.#pins.includes(table, machine, target));
    const targets = own.filter((target) => this.#mayMean(table, machine, target));
    const line = this.#admits(machine, targets) ? this.#lineFor(table, machine, targets) : undefined;
    if (!line) return undefined;
    if (!line.last) this.#oneLogin?.use(machine, targets);
    const { clock, logger } = this.#environment;
    const nowMs = clock.now();
    const stateBefore = line.last?.report.state;
    const rowBefore = line.last && this.#reportedRow(line, nowMs);
    line.host = host;
    const silentAtMs = nowMs + (this.#run!.hasLongList() ? SILENT_WITH_LONG_LIST_MS : SILENT_MS);
    line.last = lastReport(report, { code, atMs: nowMs, silentAtMs }, line.last);
    if (!this.#isDoneFinal || line.outcome?.state !== 'done') line.outcome = finalOutcomeOf(line.last);
    const { name, state, reason } = report;
    if (state !== stateBefore) logger.debug({ machine: name, host, reason }, `a recipient is ${state}`);
    if (isDeepStrictEqual(rowBefore, this.#reportedRow(line, nowMs))) return line.id;
    const isBehind = ({ id, last }: Line) => last?.report.state === stateBefore && !isAbsentId(id);
    this.changes.emit(state !== stateBefore && !this.#lines.values().some(isBehind));
    return line.id;
  }

  get #hasSearched(): boolean {
    return this.#environment.clock.now() - this.#searchedSinceMs >= GROUP_ANSWERED_MS;
  }

  /** From this time on, even the slowest way has carried the offer. */
  get #searchedSinceMs(): number {
    return this.#run ? this.#run.begunAtMs + this.#run.search.slownessMs : Number.POSITIVE_INFINITY;
  }

  /** Returns whether the outcome of a machine is still open to change. */
  #isOwed({ outcome }: Line): boolean {
    if (!outcome) return true;
    if (this.#options.isRetry) return false;
    return !(outcome.state === 'done' ? this.#isDoneFinal : this.isStored);
  }

  #mayMean(table: MachineTable, machine: KnownMachine, target: string): boolean {
    return this.#isInNetwork(machine, target) && !this.#oneLogin?.bars(table, machine, target);
  }

  #isInNetwork({ host, isElsewhere }: KnownMachine, target: string): boolean {
    // Its former address says nothing about where it will answer.
    if (isElsewhere) return true;
    return this.#options.isInNetwork?.(host, target) ?? true;
  }

  #meet(table: MachineTable, present: readonly KnownMachine[]): void {
    // A stranger who has a typed address in another network must not be pinned to it.
    const machines = present.filter((machine) => this.to.some((target) => this.#isInNetwork(machine, target)));
    for (const machine of machines) this.#pins.pinPresent(table, machine);
    for (const machine of machines) this.#oneLogin?.check(table, machine, (each) => this.targetsOf(each));
    const met = machines.map((machine) => ({ machine, targets: this.targetsOf(machine) }));
    for (const { machine, targets } of met) this.#separateClone(machine, targets);
    const admitted = met.filter(({ machine, targets }) => this.#admits(machine, targets));
    for (const { machine, targets } of admitted) this.#lineFor(table, machine, targets);
  }

  #explainPins({ targets }: Line, { present }: MachineTable): string | undefined {
    const pinned = targets.flatMap((target) => this.#pins.of(target));
    return pinned.map((target) => explainPin(target, present)).find(Boolean);
  }

  /** A clone at the address of a chosen machine gets its id in the table, but must not get its line. */
  #separateClone({ id }: KnownMachine, targets: readonly string[]): void {
    const line = this.#lines.get(id);
    if (!line || fitsAddresses(line, targets)) return;
    this.#lines.delete(id);
    this.#addAbsent(line);
  }

  #admits(machine: KnownMachine, targets: readonly string[]): boolean {
    if (targets.length === 0) return false;
    if (!this.#isDoneFinal || this.#lines.has(machine.id)) return true;
    if (targets.some(pinOf)) return true;
    const lines = [...this.#lines.values()];
    if (this.#options.isForOneClass && this.#isNextLogin(machine, lines)) return false;
    return (this.#options.isWelcome?.(targets) ?? true) || isAmong(machine, lines);
  }

  /** A login that answers during the search was there at the command. Peers on loopback have no card, and are no logins. */
  #isNextLogin(present: KnownMachine, lines: readonly Line[]): boolean {
    const { machine, name, card, contact } = present;
    if (card === undefined || lines.some((line) => line.machine === machine)) return false;
    const here = { ...present, addresses: contact?.hello.addresses };
    const earlier = lines.filter((line) => line.name === name && isAt(here, line.host));
    return earlier.some(({ outcome, last }) => outcome?.state === 'done' && (!last || this.#hasSearched));
  }

  /** Returns the line of a present machine: its own, that of its former self, or a new one. */
  #lineFor(table: MachineTable, present: KnownMachine, targets: readonly string[]): Line | undefined {
    const { id, machine, name, host } = present;
    const own = this.#lines.get(id);
    if (own) {
      const added = targets.filter((target) => !own.targets.includes(target));
      const isRenamed = own.name !== name;
      if (added.some(isAddress)) this.#nameAgain(own);
      own.targets = [...own.targets, ...added];
      own.name = name;
      if (added.length > 0 || isRenamed) this.changes.emit(false);
      return own;
    }
    const likeness = { machine, name, host, addresses: present.contact?.hello.addresses };
    const former = this.#formerSelf(table, likeness, targets);
    if (former) this.#lines.delete(former.id);
    // At a new address it may be a clone, so it must report again.
    const mayBeClone = former?.outcome?.state === 'done' && !isAt(likeness, former.host);
    const isNamedAgain = targets.some((target) => isAddress(target) && !former?.targets.includes(target));
    const outcome = mayBeClone || isNamedAgain ? undefined : former?.outcome;
    const line = { id, machine, name, host, targets, outcome, isUnexpected: !former };
    this.#lines.set(id, line);
    return line;
  }

  /** The address may come from a later command, with another option. */
  #nameAgain(line: Line): void {
    if (!this.#options.hasSeveralOrders) return;
    line.outcome = undefined;
    this.#run!.isOutdated ||= line.last !== undefined;
  }

  #formerSelf(table: MachineTable, present: Likeness, targets: readonly string[]): Line | undefined {
    // A namesake inherits no outcome, and no line of a machine that has answered this process.
    const isAlike = ({ id, machine, name, outcome }: Line) =>
      machine === present.machine || (name === present.name && isAbsentId(id) && !outcome);
    const free = [...this.#lines.values()].filter(
      (line) => isAlike(line) && fitsAddresses(line, targets) && !table.get(line.id),
    );
    // Among clones, a served one that has moved must not take the line of one that still lacks the content.
    const servedFirst = free.sort((a, b) => Number(!a.outcome) - Number(!b.outcome));
    return pairUp(servedFirst, [present]).keys().next().value;
  }

  /** Gives lines to the absent machines, and removes the lines that stand for nobody. */
  #reviewAbsent(): void {
    const table = this.#run?.search.table;
    if (!table) return;
    if (!this.#needsReview) return;
    this.#needsReview = false;
    for (const [id, line] of this.#lines) {
      // A machine that changes its address within seconds has two lines, until its former process is gone.
      const next = this.#lines.get(table.movedTo(id) ?? '');
      if (!next?.isUnexpected || !fitsAddresses(line, next.targets)) continue;
      next.isUnexpected = false;
      this.#lines.delete(id);
    }
    for (const line of this.#lines.values()) {
      const isAwaited = !line.outcome && !table.get(line.id) && !line.targets.some(isAddress);
      if (isAwaited && table.isForgotten(line)) this.#lines.delete(line.id);
    }
    const away = [...this.#lines.values()].filter(({ id }) => !table.get(id));
    const absent = table.absent.map((each) => ({ ...each, targets: this.targetsOf(each) }));
    const meant = absent.filter((each) => this.#admits(each, each.targets));
    for (const each of absentOf(meant, away)) this.#addAbsent(each);
    for (const [{ targets }, line] of pairUp(meant, away)) {
      if (fitsAddresses(line, targets)) line.targets = [...new Set([...line.targets, ...targets.filter(isAddress)])];
    }
    // A machine that was only remembered with a label, and returns without it, is owed nothing.
    const unanswered = away.filter(
      ({ id, outcome, targets }) => isAbsentId(id) && !outcome && !targets.some(isAddress),
    );
    const others = table.present.filter(({ id }) => !this.#lines.has(id));
    for (const { id } of pairUp(absentOf(unanswered, meant), others).keys()) this.#lines.delete(id);
  }

  #addAbsent(owed: OwedMachine): void {
    const { machine, name, host, targets, outcome } = owed;
    let id = absentIdOf(owed);
    // Clones behind one address have the same.
    for (let number = 2; this.#lines.has(id); number++) id = `${absentIdOf(owed)}-${number}`;
    this.#lines.set(id, { id, machine, name, host, targets, outcome });
  }

  /** Returns the targets that need a row of their own. */
  #unanswered(searchedMs: number): string[] {
    const answered = new Set(this.#lines.values().flatMap(({ targets }) => targets));
    const named = this.to.filter(
      (target) => !isAll(target) && !answered.has(target) && !this.#oneLogin?.refused.has(target),
    );
    // `all` needs a row only to say that every machine has another key.
    const isRefused = this.#lines.size === 0 && searchedMs >= ANSWERED_MS && this.#run?.search.table.refusing.length;
    return isRefused ? [...named, ...this.to.filter(isAll).slice(0, 1)] : named;
  }

  #reportedRow({ id, name, host, outcome, last }: Line, nowMs: number): Recipient {
    const progress = outcome ? { bytesPerSecond: 0, ...outcome } : progressOf(last!, nowMs, this.#run!.epochMs);
    return { id, name, host, ...progress, ...(last?.code && { code: last.code }) };
  }

  #unansweredRow(id: string, name: string, silence: Silence | undefined, nowMs: number): Recipient {
    const row = { id, name, ...UNANSWERED, ...silence };
    const run = this.#run;
    if (!run || nowMs - run.begunAtMs < STALL_MS) return row;
    return { ...row, stall: { ...silentStall(false, row.reason), since: Math.round(run.epochMs + run.begunAtMs) } };
  }
}

/** Returns whether a target is the name or the address of present machines, and no group. */
function namesMachine(table: MachineTable, target: string): boolean {
  const meant = table.present.filter((machine) => table.includes(machine, target));
  return meant.length > 0 && (isAddress(target) || meant.every((machine) => isCalled(machine, target)));
}

/** Returns whether a machine with these targets is the one that the addresses of a line are pinned to. */
function fitsAddresses(line: Line, targets: readonly string[]): boolean {
  return line.targets.every((target) => !isAddress(target) || targets.includes(target));
}
