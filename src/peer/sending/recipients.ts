import type { Logger } from '../../runtime/logger.ts';
import { compareNames } from '../../runtime/text/name-order.ts';
import { STALL_MS } from '../content/stall.ts';
import { MachineIds } from '../discovery/machine-ids.ts';
import { type Report, type ReportState, TOKEN_BYTES } from './offer-messages.ts';
import { progressedAtMs, type RecipientStall, reportedStall, silentStall } from './recipient-stall.ts';
import {
  ANSWERED_MS,
  includes,
  isAll,
  type KnownMachine,
  OWN_MACHINE,
  type Silence,
  silenceOf,
  unknownTarget,
} from './silent-targets.ts';
import { answersTo, isAddress, isSameAddress, sentAs } from './targets.ts';

/** A machine that was offered a content. */
export interface Recipient extends Pick<Silence, 'mistake'> {
  /** Distinguishes machines of the same name, and several peers on one machine. */
  readonly id: string;
  /** The machine's name. If nothing has answered yet, the name that the user gave. */
  readonly name: string;
  /** Its address; undefined until it answers. */
  readonly host: string | undefined;
  /** `silent`: no report for a while, or none yet. */
  readonly state: ReportState | 'silent';
  readonly bytesDone: number;
  readonly bytesPerSecond: number;
  /** Why it does not continue. For a complete one, why that is not certain. */
  readonly reason: string | undefined;
  /** Set after STALL_MS without progress, unless it is complete, paused or has declined. */
  readonly stall?: RecipientStall;
  /** For both users to compare, if the content is private and there is no key. */
  readonly code?: string;
  readonly replaced?: { readonly folder: string; readonly files: number };
  /** See `MachineStatus`. */
  readonly savedAs?: string;
  readonly isBeside?: boolean;
  readonly edits?: { readonly kept: number; readonly setAside: number };
}

/** What identifies the machine behind an id. */
export interface Sighting {
  readonly id: string;
  /** The identity that it claims, which its clones share. */
  readonly machine: string;
  readonly name: string;
  readonly host: string;
  readonly addresses: readonly string[];
  /** The targets that include it, as the user gave them. */
  readonly targets: readonly string[];
  /** `gone`: it has reported in this run, and is silent now. `remembered`: only an earlier search has found it. */
  readonly presence: 'there' | 'gone' | 'remembered';
  /** True if it answers calls. Release 0.2.0 only reports. */
  readonly isListed: boolean;
}

export interface RecipientsOptions {
  /** Shared by all contents, so that a machine has the same id in each. */
  readonly ids?: MachineIds;
  readonly known?: () => readonly KnownMachine[];
  /** Returns how long even the slowest way has carried the offer. */
  readonly searchedMs?: (nowMs: number) => number;
  readonly isSearchComplete?: () => boolean;
  /** See `MachineSearch`. */
  readonly isUnique?: (address: string) => boolean;
  /** Returns whether a target is a name or an address of the sender. */
  readonly isOwn?: (target: string) => boolean;
  /** When the content was offered: on the clock of `nowMs`, and as Unix time. */
  readonly offeredAt?: { readonly ms: number; readonly unixMs: number };
  readonly logger?: Logger;
}

/** A machine that reported nothing for this long counts as silent. It reports every second. */
export const SILENT_MS = 5_000;
/** Anybody on the network can claim to be a machine. */
export const MAX_RECIPIENTS = 4_096;

const UNCHECKED = 'its release does not check whether the files are still there';
const SILENT = { host: undefined, state: 'silent', bytesDone: 0, bytesPerSecond: 0 } as const;

interface Answered {
  readonly recipient: Recipient;
  readonly report: Report;
  readonly atMs: number;
  readonly progressedAtMs: number;
}

/** The machines that should download one content, and how far they are. */
export class Recipients {
  /** Returns true if no further machine is expected to answer. */
  readonly isSearchComplete: () => boolean;
  readonly #logger: Logger | undefined;
  readonly #offeredAt: NonNullable<RecipientsOptions['offeredAt']>;
  readonly #isOwn: (target: string) => boolean;
  readonly #isUnique: (address: string) => boolean;
  readonly #to: readonly string[];
  readonly #ids: MachineIds;
  /** Release 0.2.0 does not name its process. Its challenge serves instead, which differs for each content. */
  readonly #oldIds = new MachineIds();
  readonly #known: () => readonly KnownMachine[];
  readonly #searchedMs: (nowMs: number) => number;
  readonly #answered = new Map<string, Answered>();
  /** The targets that no machine has answered to. */
  readonly #unanswered: Set<string>;

  /** @param to names of machines, labels, addresses, or ALL_MACHINES */
  constructor(to: readonly string[], options: RecipientsOptions = {}) {
    const { ids = new MachineIds(), known = () => [], searchedMs = () => 0, offeredAt, logger } = options;
    this.isSearchComplete = options.isSearchComplete ?? (() => false);
    this.#logger = logger;
    this.#offeredAt = offeredAt ?? { ms: 0, unixMs: 0 };
    this.#to = to;
    this.#isUnique = options.isUnique ?? (() => false);
    this.#isOwn = options.isOwn ?? (() => false);
    this.#ids = ids;
    this.#known = known;
    this.#searchedMs = searchedMs;
    this.#unanswered = new Set(to.filter((target) => !isAll(target)));
  }

  /** The number of machines that have answered and are still at work, or wait for their users. */
  get unfinished(): number {
    const isUnfinished = ({ report }: Answered) => report.state === 'asked' || report.state === 'downloading';
    return this.#answered.values().reduce((count, each) => count + Number(isUnfinished(each)), 0);
  }

  /** @returns the machine's id; undefined if there are too many machines */
  heard(report: Report, host: string, nowMs: number, code?: string): string | undefined {
    const { machine, instance, challenge, name, state, bytesDone, bytesPerSecond, calledAs, alsoCalled = [] } = report;
    const id = instance ? this.#ids.of(machine, instance, host) : this.#oldIds.of(machine, challenge, host);
    const before = id === undefined ? undefined : this.#answered.get(id)?.recipient;
    if (id === undefined || (!before && this.#answered.size >= MAX_RECIPIENTS)) return undefined;
    const isUnchecked = !instance && state === 'done' && (!before || before.reason === UNCHECKED);
    const reason = isUnchecked ? UNCHECKED : report.reason;
    const recipient = {
      id,
      name,
      host,
      state,
      bytesDone,
      bytesPerSecond,
      reason,
      ...(code && { code }),
      ...arrivalIn(report),
    };
    if (state !== before?.state) this.#logger?.debug({ machine: name, host, reason }, `a recipient is ${state}`);
    const progressMs = progressedAtMs(report, nowMs, this.#answered.get(id));
    this.#answered.set(id, { recipient, report, atMs: nowMs, progressedAtMs: progressMs });
    for (const target of this.#unanswered) {
      if (sentAs(target) === calledAs || alsoCalled.includes(sentAs(target))) this.#unanswered.delete(target);
    }
    return id;
  }

  /**
   * Returns the machines by name. Known ones that do not report are silent, and so is each target that nobody answers
   * to.
   */
  at(nowMs: number): readonly Recipient[] {
    const answered = [...this.#answered.values()].map((each) => this.#rowOf(each, nowMs));
    const isStalled = nowMs - this.#offeredAt.ms >= STALL_MS;
    const since = this.#offeredAt.unixMs;
    const unheard = this.#unheard(nowMs).map((row) =>
      isStalled ? { ...row, stall: { ...silentStall(false, row.reason), since } } : row,
    );
    return [...answered, ...unheard].sort((a, b) => compareNames(a.name, b.name));
  }

  /** Returns the machines that have reported, and all others that would read an offer. */
  sightings(nowMs: number): Sighting[] {
    const all = new Map<string, Sighting>();
    const names = this.#to.filter((target) => !isAddress(target)).map((target) => ({ target, sent: sentAs(target) }));
    const addressed = this.#to.filter(isAddress);
    for (const known of this.#known().filter(({ isExpected }) => isExpected)) {
      const { id, name, host, addresses = [] } = known;
      const isListed = known.version !== undefined;
      const targets = names.filter(({ sent }) => answersTo(known, sent)).map(({ target }) => target);
      if (isListed) targets.push(...addressed.filter((target) => this.#isAt(known, target)));
      const presence = isListed ? 'there' : 'remembered';
      all.set(id, { id, machine: identityIn(id), name, host, addresses, targets, presence, isListed });
    }
    const bySent = Map.groupBy(this.#to, sentAs);
    for (const [id, { recipient, report, atMs }] of this.#answered) {
      const { addresses = [], isListed = false } = all.get(id) ?? {};
      const called = [report.calledAs, ...(report.alsoCalled ?? [])];
      const targets = called.flatMap((each) => bySent.get(each) ?? each);
      const presence = isListed || nowMs - atMs <= SILENT_MS ? 'there' : 'gone';
      const about = { id, machine: identityIn(id), name: recipient.name, host: recipient.host! };
      all.set(id, { ...about, addresses, targets, presence, isListed });
    }
    return [...all.values()];
  }

  /** See `MachineIds`. */
  successorOf(id: string): string | undefined {
    return this.#ids.successorOf(id);
  }

  #isAt({ host, addresses = [] }: KnownMachine, address: string): boolean {
    return [host, ...(this.#isUnique(address) ? addresses : [])].some((each) => isSameAddress(each, address));
  }

  #rowOf({ recipient, report, atMs, progressedAtMs }: Answered, nowMs: number): Recipient {
    // A machine that has the content may be switched off.
    const isSilent = recipient.state !== 'done' && nowMs - atMs > SILENT_MS;
    const row: Recipient = isSilent
      ? { ...recipient, state: 'silent', bytesPerSecond: 0, reason: undefined }
      : recipient;
    if (progressedAtMs > nowMs - STALL_MS) return row;
    const stall = isSilent ? silentStall(true) : reportedStall(report);
    const since = Math.round(this.#offeredAt.unixMs + progressedAtMs - this.#offeredAt.ms);
    return stall ? { ...row, stall: { ...stall, since } } : row;
  }

  /** Returns the rows of the machines and targets that have never reported. */
  #unheard(nowMs: number): Recipient[] {
    const rows: Recipient[] = [];
    const known = this.#known();
    const searchedMs = this.#searchedMs(nowMs);
    const others = known.filter(({ id }) => !this.#answered.has(id));
    const absent = others.flatMap((machine) => {
      const target = machine.isExpected ? this.#to.find((each) => answersTo(machine, sentAs(each))) : undefined;
      if (target === undefined) return [];
      rows.push({ id: machine.id, name: machine.name, ...SILENT, ...silenceOf(target, [machine], searchedMs) });
      return machine;
    });
    const isLate = searchedMs >= ANSWERED_MS;
    const isAnswered = this.#answered.size > 0 || known.some(({ version }) => version !== undefined);
    // `all` needs a row only to say that every machine has another key.
    const isEmpty = rows.length === 0 && this.#answered.size === 0;
    const all = isLate && isEmpty && others.length > 0 ? this.#to.filter(isAll).slice(0, 1) : [];
    for (const target of [...this.#unanswered, ...all]) {
      if (absent.some((machine) => answersTo(machine, sentAs(target)))) continue;
      const meant = others.filter((machine) => includes(target, machine));
      const isUnknown = !known.some((machine) => includes(target, machine));
      // A clone has the same name, so the search must have had its time.
      const isOwn = (isLate || this.isSearchComplete()) && this.#isOwn(target);
      const unknown = () => (isOwn ? OWN_MACHINE : isLate && unknownTarget(target, known, isAnswered));
      const silence = meant.length > 0 ? silenceOf(target, meant, searchedMs) : isUnknown && unknown();
      rows.push({ id: target, name: target, ...SILENT, reason: undefined, ...silence });
    }
    return rows;
  }

  /**
   * The machines that a target would include if they had the sender's key. `at` explains a target that nobody answers
   * to.
   */
  get leftOut(): readonly KnownMachine[] {
    const answered = this.#answered.size === 0 ? [] : this.#to.filter((target) => !this.#unanswered.has(target));
    return this.#known().filter(
      (machine) => !machine.isExpected && answered.some((target) => answersTo(machine, sentAs(target))),
    );
  }
}

/** Each form of an id begins with it. */
function identityIn(id: string): string {
  return id.slice(0, 2 * TOKEN_BYTES);
}

function arrivalIn(report: Report): Pick<Recipient, 'savedAs' | 'isBeside' | 'edits' | 'replaced'> {
  const { savedAs, isBeside, editsKept: kept = 0, editsSetAside: setAside = 0 } = report;
  const { replacedIn: folder, replacedFiles: files } = report;
  return {
    ...(savedAs !== undefined && { savedAs }),
    ...(isBeside && { isBeside }),
    ...(kept + setAside > 0 && { edits: { kept, setAside } }),
    ...(folder && files ? { replaced: { folder, files } } : {}),
  };
}
