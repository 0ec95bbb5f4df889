import { MachineIds } from '../discovery/machine-ids.ts';
import { ALL_MACHINES, type Report, type ReportState } from './offer-messages.ts';
import { answersTo, isAddress, isSameAddress, type Named, sentAs } from './targets.ts';

/** A machine that was offered a content. */
export interface Recipient {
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
  /** For both users to compare, if the content is private and there is no key. */
  readonly code?: string;
  readonly replaced?: { readonly folder: string; readonly files: number };
}

/** A machine that is known from elsewhere than its reports. */
export interface KnownMachine extends Named {
  readonly id: string;
  readonly host: string;
  /** Of its program, if it answers. */
  readonly version?: string;
  /** Why it may not report. */
  readonly reason: string | undefined;
  /** Whether it must get the content if `all` or a label includes it. Otherwise it only explains why a target is silent. */
  readonly isExpected: boolean;
}

export interface RecipientsOptions {
  /** Shared by all contents, so that a machine has the same id in each. */
  readonly ids?: MachineIds;
  readonly known?: () => readonly KnownMachine[];
}

/** A machine that reported nothing for this long counts as silent. It reports every second. */
export const SILENT_MS = 5_000;
/** Anybody on the network can claim to be a machine. */
export const MAX_RECIPIENTS = 4_096;

const UNCHECKED = 'its release does not check whether the files are still there';
const SILENT = { host: undefined, state: 'silent', bytesDone: 0, bytesPerSecond: 0 } as const;

interface Answered {
  readonly recipient: Recipient;
  readonly atMs: number;
}

/** The machines that should download one content, and how far they are. */
export class Recipients {
  readonly #to: readonly string[];
  readonly #ids: MachineIds;
  /** Release 0.2.0 does not name its process. Its challenge serves instead, which differs for each content. */
  readonly #oldIds = new MachineIds();
  readonly #known: () => readonly KnownMachine[];
  readonly #answered = new Map<string, Answered>();
  /** The targets that no machine has answered to. */
  readonly #unanswered: Set<string>;

  /** @param to names of machines, labels, addresses, or ALL_MACHINES */
  constructor(to: readonly string[], { ids = new MachineIds(), known = () => [] }: RecipientsOptions = {}) {
    this.#to = to;
    this.#ids = ids;
    this.#known = known;
    this.#unanswered = new Set(to.filter((target) => target.toLowerCase() !== ALL_MACHINES));
  }

  /** @returns the machine's id; undefined if there are too many machines */
  heard(report: Report, host: string, nowMs: number, code?: string): string | undefined {
    const { machine, instance, challenge, name, state, bytesDone, bytesPerSecond, calledAs, alsoCalled = [] } = report;
    const id = instance ? this.#ids.of(machine, instance, host) : this.#oldIds.of(machine, challenge, host);
    const before = id === undefined ? undefined : this.#answered.get(id)?.recipient;
    if (id === undefined || (!before && this.#answered.size >= MAX_RECIPIENTS)) return undefined;
    const isUnchecked = !instance && state === 'done' && (!before || before.reason === UNCHECKED);
    const reason = isUnchecked ? UNCHECKED : report.reason;
    const { replacedIn: folder, replacedFiles: files } = report;
    const sent = { ...(code && { code }), ...(folder && files ? { replaced: { folder, files } } : {}) };
    const recipient = { id, name, host, state, bytesDone, bytesPerSecond, reason, ...sent };
    this.#answered.set(id, { recipient, atMs: nowMs });
    for (const target of this.#unanswered) {
      if (sentAs(target) === calledAs || alsoCalled.includes(sentAs(target))) this.#unanswered.delete(target);
    }
    return id;
  }

  /** Returns the machines by name. Known ones that do not report are silent, and so is each target that nobody answers to. */
  at(nowMs: number): readonly Recipient[] {
    const rows: Recipient[] = [...this.#answered.values()].map(({ recipient, atMs }) => {
      // A machine that has the content may be switched off.
      const isSilent = recipient.state !== 'done' && nowMs - atMs > SILENT_MS;
      return isSilent ? { ...recipient, state: 'silent', bytesPerSecond: 0, reason: undefined } : recipient;
    });
    const others = this.#known().filter(({ id }) => !this.#answered.has(id));
    const absent = others.filter(
      (machine) => machine.isExpected && this.#to.some((target) => answersTo(machine, sentAs(target))),
    );
    for (const { id, name, reason } of absent) rows.push({ id, name, ...SILENT, reason });
    for (const target of this.#unanswered) {
      if (absent.some((machine) => answersTo(machine, sentAs(target)))) continue;
      const meant = others.find((each) =>
        isAddress(target) ? isSameAddress(each.host, target) : answersTo(each, sentAs(target)),
      );
      rows.push({ id: target, name: target, ...SILENT, reason: meant?.reason });
    }
    return rows.sort((a, b) => BY_NAME.compare(a.name, b.name));
  }

  /** The machines that a target would include if they had the sender's key. `at` explains a target that nobody answers to. */
  get leftOut(): readonly KnownMachine[] {
    const answered = this.#to.filter((target) => !this.#unanswered.has(target));
    return this.#known().filter(
      (machine) => !machine.isExpected && answered.some((target) => answersTo(machine, sentAs(target))),
    );
  }
}

export const BY_NAME = new Intl.Collator('en', { numeric: true });
