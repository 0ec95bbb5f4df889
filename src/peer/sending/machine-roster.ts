import type { Clock } from '../../runtime/clock.ts';
import { localMinute } from '../../runtime/text/local-time.ts';
import { compareNames } from '../../runtime/text/name-order.ts';
import { MAX_MACHINES, MachineIds } from '../discovery/machine-ids.ts';
import type { FoundMachine, MachineSearch } from './machine-search.ts';
import type { Report } from './offer-messages.ts';
import { absentOf, labelsFrom, type SeenMachine, type SeenMachines } from './seen-machines.ts';
import type { KnownMachine } from './silent-targets.ts';

/** The file of seen machines is written at most this often, unless the search ends. */
const SAVE_MS = 5_000;
/** A machine that keeps answering is noted again after this time. */
const RENEW_MS = 3_600_000;

/** A machine that answers, for lists. `NearbyMachine` describes the fields. */
export interface ListedMachine {
  readonly id: string;
  readonly name: string;
  readonly host: string;
  readonly labels: string[];
  readonly version: string;
  readonly key: 'none' | 'same' | 'other';
  readonly accepts: boolean;
}

export interface MachineRosterOptions {
  readonly clock: Clock;
  readonly search: Pick<MachineSearch, 'present' | 'isOnLink'>;
  readonly seen: SeenMachines | undefined;
  /** Returns the host of the tracker, if one answers. */
  readonly tracker: () => string | undefined;
  /** Whether this peer has a key for sending. */
  readonly hasKey: boolean;
}

/** Who is there, and who was there before and is missing now. */
export class MachineRoster {
  /**
   * Only machines that accept this peer's offers get their ids here. With a key, a stranger thus cannot confuse them.
   */
  readonly ids = new MachineIds();
  readonly #otherIds = new MachineIds();
  readonly #options: MachineRosterOptions;
  /** The machines that have answered since `begin`, by id. */
  readonly #answered = new Map<string, SeenMachine>();
  #remembered: readonly SeenMachine[] = [];
  #known: readonly KnownMachine[] | undefined;
  /** The ids of the machines that were noted since the last `save`. */
  readonly #unsaved = new Set<string>();
  #savedAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: MachineRosterOptions) {
    this.#options = options;
  }

  get listed(): ListedMachine[] {
    const byId = new Map<string, ListedMachine>();
    for (const machine of this.#options.search.present) {
      const { hello, mailbox, accepts } = machine;
      const id = this.idOf(machine);
      const key = !hello.hasKey ? 'none' : accepts ? 'same' : 'other';
      const about = { name: hello.name, host: mailbox.host, labels: [...hello.labels], version: hello.version };
      if (id !== undefined) byId.set(id, { id, ...about, key, accepts });
    }
    return [...byId.values()].sort((a, b) => compareNames(a.name, b.name) || compareNames(a.host, b.host));
  }

  /**
   * The machines that answer, and those that should. It changes at most once between two ticks, unless a machine is
   * new.
   */
  get known(): readonly KnownMachine[] {
    this.#known ??= this.#collect();
    return this.#known;
  }

  /** The machines that answer now, and read this peer's offers. */
  get present(): SeenMachine[] {
    const ids = this.#presentIds;
    return [...this.#answered].filter(([id]) => ids.has(id)).map(([, machine]) => machine);
  }

  /** Where machines of this network were seen before. */
  get rememberedHosts(): string[] {
    return this.#remembered.map(({ host }) => host).filter((host) => this.#options.search.isOnLink(host));
  }

  /** True if a tracker has led to machines before. It may be slow to answer today. */
  get remembersTracker(): boolean {
    return this.#remembered.some(({ tracker }) => tracker !== undefined);
  }

  /**
   * Call this when the user sends. Machines that have left since the last time are then missed, unless the user has
   * forgotten them.
   */
  begin(): void {
    this.save();
    this.#remembered = this.#options.seen?.read() ?? [];
    const present = this.#presentIds;
    // Those that still report are noted again within a second.
    for (const id of this.#answered.keys()) if (!present.has(id)) this.#answered.delete(id);
    this.#known = undefined;
  }

  /** Call this for each hello. */
  greeted(machine: FoundMachine): void {
    const { hello, mailbox, accepts } = machine;
    const id = (accepts ? this.ids : this.#otherIds).of(hello.machine, hello.instance, mailbox.host, hello.addresses);
    // After a pause of the search, it would be both present and missed.
    if (id !== undefined && accepts && !this.#answered.has(id)) this.found(machine);
  }

  idOf({ hello, accepts }: FoundMachine): string | undefined {
    return (accepts ? this.ids : this.#otherIds).find(hello.machine, hello.instance);
  }

  found(machine: FoundMachine): void {
    const id = this.idOf(machine);
    if (id !== undefined && machine.accepts) this.#note(id, machine.hello, machine.mailbox.host, machine.hello.labels);
    this.#known = undefined;
  }

  reported(id: string, report: Report, host: string): void {
    if (!this.#answered.has(id)) this.#note(id, report, host, labelsFrom(report.name, report.calledAs));
  }

  tick(): void {
    const { clock } = this.#options;
    this.#known = undefined;
    for (const machine of this.#options.search.present) {
      const seenAt = this.#answered.get(this.idOf(machine) ?? '')?.seenAt ?? 0;
      if (machine.accepts && clock.unixMs() - seenAt > RENEW_MS) this.found(machine);
    }
    if (clock.now() - this.#savedAtMs >= SAVE_MS) this.save();
    this.#forgetFormerAddresses();
  }

  save(): void {
    if (this.#unsaved.size === 0) return;
    this.#savedAtMs = this.#options.clock.now();
    // Leave out those that have left, because the user may have forgotten them since.
    const ids = this.#presentIds.union(this.#unsaved);
    this.#unsaved.clear();
    this.#options.seen?.add([...this.#answered].filter(([id]) => ids.has(id)).map(([, machine]) => machine));
  }

  /** A machine that has changed its address within seconds was present twice, and would be missed for days. */
  #forgetFormerAddresses(): void {
    const present = this.#presentIds;
    for (const [id, former] of this.#answered) {
      const successor = this.ids.successorOf(id);
      if (successor === undefined || present.has(id) || !present.has(successor)) continue;
      this.#answered.delete(id);
      const clones = this.#remembered.filter(({ machine }) => machine === former.machine);
      this.#options.seen?.moved(former, Math.max(1, clones.length));
    }
  }

  get #presentIds(): Set<string | undefined> {
    return new Set(this.#options.search.present.map((machine) => this.idOf(machine)));
  }

  #note(id: string, about: Pick<Report, 'machine' | 'name'>, host: string, labels: readonly string[]): void {
    if (!this.#answered.has(id) && this.#answered.size >= MAX_MACHINES) return;
    const { clock, search, tracker } = this.#options;
    const machine = Buffer.from(about.machine).toString('hex');
    const through = search.isOnLink(host) ? undefined : tracker();
    this.#answered.set(id, { machine, name: about.name, host, labels, tracker: through, seenAt: clock.unixMs() });
    this.#unsaved.add(id);
    this.#known = undefined;
  }

  #collect(): KnownMachine[] {
    const { search, tracker, hasKey } = this.#options;
    const hellos = new Map(search.present.map((machine) => [this.idOf(machine), machine.hello]));
    const present = this.listed.map(({ id, name, host, labels, version, key, accepts }) => {
      const reason = accepts ? undefined : key === 'none' ? NO_KEY : hasKey ? OTHER_KEY : NEEDS_KEY;
      const addresses = hellos.get(id)?.addresses;
      return { id, name, host, labels, version, reason, addresses, refuses: !accepts, isExpected: accepts };
    });
    // A laptop in another network does not miss the machines of the first.
    const isHere = (each: SeenMachine) => (each.tracker ? each.tracker === tracker() : search.isOnLink(each.host));
    const absent = absentOf(this.#remembered, [...this.#answered.values()]).filter(isHere);
    const missed = absent.map(({ machine, name, host, labels, seenAt }) => {
      const refuses = present.find((each) => each.id === machine && each.host === host)?.reason;
      // Without the comma, `withoutCodes` would take the digits for a code.
      const reason = refuses ?? `it was last seen at ${localMinute(seenAt).replace(' ', ', ')}`;
      // `isRemembered` recognizes this form.
      return { id: `${machine}@${host}`, name, host, labels, reason, refuses: refuses !== undefined, isExpected: true };
    });
    return [...present, ...missed];
  }
}

const NEEDS_KEY = 'it needs its key; run `swarmkeeper key FILE` once, or add --key-file FILE';
const OTHER_KEY = 'it has another key than yours; compare `swarmkeeper key` on both machines';
const NO_KEY = 'it has no key, but you have one; add --without-key, or give it your key';
