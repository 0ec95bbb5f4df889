import { compareNames } from '../../../runtime/text/name-order.ts';
import { MAX_RECIPIENTS, type Recipient, type Sighting } from '../../sending/recipients.ts';
import { absentOf } from '../../sending/seen-machines.ts';
import { isAll } from '../../sending/silent-targets.ts';
import { isAddress, isSameAddress } from '../../sending/targets.ts';

type Outcome = Pick<Recipient, 'state' | 'bytesDone' | 'reason' | 'savedAs' | 'isBeside' | 'edits' | 'replaced'>;

/** A machine that is owed a delivery, as it is stored. */
export interface LedgerEntry extends Pick<Sighting, 'machine' | 'name' | 'host' | 'targets'> {
  /** Only if it has the content, or has declined. */
  readonly outcome?: Outcome | undefined;
}

/** See `MachineIds`. */
type SuccessorOf = (id: string) => string | undefined;

interface Line {
  entry: LedgerEntry;
  /** True if no machine was expected for it, so that it may be a second line of a known one. */
  isUnexpected?: boolean;
  /** Undefined until the machine answers this process. */
  id?: string | undefined;
  /** Undefined if the present run says nothing about the machine. */
  row?: Recipient | undefined;
}

const SILENT = { host: undefined, state: 'silent', bytesDone: 0, bytesPerSecond: 0, reason: undefined } as const;

/**
 * The machines of a delivery through all its runs. A run knows only who answers now, under ids that end with the
 * process. Here a machine keeps its line while it is off, restarts or changes its address.
 */
export class Ledger {
  /** The ids of the machines that a target includes, but that must not get the delivery. */
  readonly strangers = new Set<string>();
  readonly #isDoneFinal: boolean;
  #lines: Line[];
  /** The ids that have lost their line to a later process. */
  readonly #retired = new Set<string>();
  /** A row for each target that no machine of the run answers to. */
  #unanswered: readonly Recipient[];

  /** @param isDoneFinal true if a machine that had the content stays served, whatever it reports later */
  constructor(to: readonly string[], entries: readonly LedgerEntry[], isDoneFinal: boolean) {
    this.#isDoneFinal = isDoneFinal;
    this.#lines = entries.map((entry) => ({ entry }));
    this.#unanswered = to.filter((target) => !isAll(target)).map((name) => ({ id: name, name, ...SILENT }));
  }

  get entries(): LedgerEntry[] {
    return this.#lines.map(({ entry }) => entry);
  }

  /** By name. */
  get rows(): Recipient[] {
    const answered = new Set(this.#lines.flatMap(({ entry }) => entry.targets));
    const rows = [...this.#lines.map(rowOf), ...this.#unanswered.filter(({ id }) => !answered.has(id))];
    return rows.sort((a, b) => compareNames(a.name, b.name));
  }

  /** The machines that need no more offers. */
  get settled(): readonly Readonly<Line>[] {
    const isSettled = (state?: string) => state === 'declined' || (state === 'done' && this.#isDoneFinal);
    return this.#lines.filter(({ entry }) => isSettled(entry.outcome?.state));
  }

  /** Takes what the present run knows. @param isWelcome false makes a machine a stranger */
  merge(
    rows: readonly Recipient[],
    sightings: readonly Sighting[],
    successorOf: SuccessorOf,
    isWelcome: (sighting: Sighting) => boolean = () => true,
  ): void {
    const rowsById = new Map(rows.map((row) => [row.id, row]));
    const targeted = sightings.filter(({ targets }) => targets.length > 0);
    if (this.#isDoneFinal) this.#findStrangers(targeted, isWelcome);
    const meant = targeted.filter(({ id }) => !this.strangers.has(id));
    const heard = meant.filter(({ presence }) => presence !== 'remembered');
    for (const line of this.#lines) line.row = undefined;
    const there = new Set(heard.filter(({ presence }) => presence === 'there').map(({ id }) => id));
    this.#mergeHeard(heard, there, rowsById);
    this.#dropMoved(there, successorOf);
    this.#mergeRemembered(meant, rowsById);
    this.#dropUntargeted(sightings);
    const ids = new Set(meant.map(({ id }) => id));
    this.#unanswered = rows.filter(({ id }) => !ids.has(id) && !this.strangers.has(id));
  }

  #findStrangers(targeted: readonly Sighting[], isWelcome: (sighting: Sighting) => boolean): void {
    this.strangers.clear();
    for (const sighting of targeted) if (!isWelcome(sighting)) this.strangers.add(sighting.id);
    // An address means the machine that had it first. Within days, DHCP may give it to another.
    for (const { id, name, targets } of targeted.filter(({ targets }) => targets.every(isAddress))) {
      const owners = this.entries.filter((entry) => entry.targets.some((target) => targets.includes(target)));
      if (owners.length > 0 && owners.every((owner) => owner.name !== name)) this.strangers.add(id);
    }
  }

  #mergeHeard(heard: readonly Sighting[], there: ReadonlySet<string>, rows: ReadonlyMap<string, Recipient>): void {
    const lines = new Map(this.#lines.map((line) => [line.id, line]));
    for (const sighting of heard) {
      const { id, machine, name, host, targets } = sighting;
      if (this.#retired.has(id) && !there.has(id)) continue;
      const line = lines.get(id) ?? this.#lineFor(sighting, there);
      if (!line) continue;
      line.row = rows.get(id);
      line.entry = { machine, name, host, targets, outcome: this.#outcomeOf(line) };
    }
  }

  /** Gives a new process the line of a machine that is not there under another id, or else a new line. */
  #lineFor(sighting: Sighting, there: ReadonlySet<string | undefined>): Line | undefined {
    const free = this.#lines.filter(({ id }) => !there.has(id));
    const alike = free.filter(({ entry }) => entry.machine === sighting.machine);
    const addresses = [sighting.host, ...sighting.addresses];
    const same = alike.find(({ entry }) => addresses.some((address) => isSameAddress(address, entry.host)));
    // Among clones, a served one that has moved must not take the line of one that still lacks the content.
    const moved = alike.find(({ entry }) => entry.outcome) ?? alike.at(0);
    const reinstalled = free.find(
      ({ id, entry }) => id === undefined && !entry.outcome && entry.name === sighting.name,
    );
    const line = same ?? moved ?? reinstalled ?? this.#add(sighting);
    if (!line) return undefined;
    // It may be a clone, so it must report again.
    if (!same && line.entry.outcome?.state === 'done') line.entry = { ...line.entry, outcome: undefined };
    if (line.id !== undefined) this.#retired.add(line.id);
    this.#retired.delete(sighting.id);
    line.id = sighting.id;
    return line;
  }

  /** A machine that changes its address within seconds has two lines, until its former process is known to be gone. */
  #dropMoved(there: ReadonlySet<string>, successorOf: SuccessorOf): void {
    for (const line of this.#lines) {
      const { id } = line;
      const successor = id === undefined || there.has(id) ? undefined : successorOf(id);
      const next = successor && this.#lines.find((each) => each.id === successor && each.isUnexpected);
      if (!next) continue;
      next.isUnexpected = false;
      this.#retired.add(id!);
      this.#lines = this.#lines.filter((each) => each !== line);
    }
  }

  #outcomeOf({ entry: { outcome }, row }: Line): Outcome | undefined {
    if (!row || row.state === 'silent' || (this.#isDoneFinal && outcome?.state === 'done')) return outcome;
    if (row.state !== 'done' && row.state !== 'declined') return undefined;
    const { state, bytesDone, reason, savedAs, isBeside, edits, replaced } = row;
    const arrival = { ...(savedAs !== undefined && { savedAs }), ...(isBeside && { isBeside }) };
    return { state, bytesDone, reason, ...arrival, ...(edits && { edits }), ...(replaced && { replaced }) };
  }

  #mergeRemembered(meant: readonly Sighting[], rows: ReadonlyMap<string, Recipient>): void {
    // Those that are there come first, so that a missing clone is not taken for one of them.
    const there = meant.filter(({ isListed }) => isListed);
    const remembered = meant.filter(({ presence }) => presence === 'remembered');
    for (const sighting of absentOf(remembered, absentOf(this.entries, there))) this.#add(sighting);
    for (const line of this.#lines) line.row ??= rows.get(absentIdOf(line.entry));
  }

  /** A machine that was only remembered with a label, and returns without it, is owed nothing. */
  #dropUntargeted(sightings: readonly Sighting[]): void {
    const others = sightings.filter(({ targets, isListed }) => isListed && targets.length === 0);
    const unheard = this.#lines.filter(
      ({ id, row, entry }) => id === undefined && !row && !entry.outcome && !entry.targets.some(isAddress),
    );
    const dropped = new Set(unheard.map(({ entry }) => entry));
    for (const entry of absentOf([...dropped], others)) dropped.delete(entry);
    this.#lines = this.#lines.filter(({ entry }) => !dropped.has(entry));
  }

  #add({ machine, name, host, targets, presence }: Sighting): Line | undefined {
    if (this.#lines.length >= MAX_RECIPIENTS) return undefined;
    const line = { entry: { machine, name, host, targets }, isUnexpected: presence !== 'remembered' };
    this.#lines.push(line);
    return line;
  }
}

function rowOf({ entry, id = absentIdOf(entry), row }: Line): Recipient {
  const { name, host, outcome } = entry;
  if (outcome) return { id, name, host, bytesPerSecond: 0, ...(row?.code && { code: row.code }), ...outcome };
  return row ?? { id, name, ...SILENT };
}

/** The form of `MachineRoster`. */
function absentIdOf({ machine, host }: LedgerEntry): string {
  return `${machine}@${host}`;
}
