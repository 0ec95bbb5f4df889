// The one table of the machines that this peer can send to. The search writes hellos and reports into it. Deliveries,
// commands and pages read it, and are notified of its changes.
//
// A machine is present while it answers. It is absent if the file of seen machines has it, and no present one stands
// for it. `./machine-ids.ts` has the rule for clones.

import { isDeepStrictEqual } from 'node:util';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { Clock } from '../../runtime/clock.ts';
import { Emitter } from '../../runtime/emitter.ts';
import { absentIdOf } from './absent-id.ts';
import { absentOf, type Likeness, MachineIds, pairUp } from './machine-ids.ts';
import type { Hello, Identity } from './machine-messages.ts';
import { cardAt, cardsOf } from './network-cards.ts';
import type { SeenMachine, SeenMachines } from './seen-machines.ts';
import { answersTo, isAddress, isSameAddress, type Pin, pinOf, sentAs, spellingOf } from './targets.ts';

/** A machine is present for this long after a hello. */
const PRESENT_MS = 12_000;
/** A hello of this age still shows who has an address. */
const FRESH_MS = 100;
/** A machine is present for this long after a report. It reports every second. */
export const SILENT_MS = 5_000;
/** The file of seen machines is written and read at most this often, unless a search begins or ends. */
const SAVE_MS = 5_000;
/** A machine that keeps answering is saved again after this time. */
const RENEW_MS = 3_600_000;

/** A row of the table. A change replaces the object. */
export interface KnownMachine extends SeenMachine {
  /** The same in all deliveries, until this process ends. An absent machine has that of `absentIdOf`. */
  readonly id: string;
  readonly isPresent: boolean;
  /** True if it is absent, and was last seen in another network. Only its labels include it. */
  readonly isElsewhere?: boolean | undefined;
  /** Why it ignores this peer's offers: only one side has a key, or the keys differ. */
  readonly refusal?: string | undefined;
  /** Only if it is present. */
  readonly contact?: { readonly hello: Hello; readonly mailbox: PeerEndpoint } | undefined;
}

export interface MachineTableOptions {
  readonly clock: Clock;
  readonly network: { isOnLink(host: string): boolean; isOwnAddress(host: string): boolean };
  /** Without it, no machine of an earlier process is missed. */
  readonly seen?: SeenMachines | undefined;
  /** Returns the host of the tracker, if one answers. */
  readonly tracker?: (() => string | undefined) | undefined;
  /** Whether this peer has a key for sending. */
  readonly hasKey: boolean;
}

interface Row {
  machine: KnownMachine;
  greetedAtMs: number;
  presentUntilMs: number;
  /** True from `markUnverified` until its next hello. */
  isUnverified?: boolean;
}

export class MachineTable {
  /** Emits a machine that reads offers when it comes or changes, and undefined for any other change. */
  readonly changes = new Emitter<KnownMachine | undefined>();
  readonly #options: MachineTableOptions;
  /** The present machines by id. Those with another key are kept apart, so that a stranger can displace nobody. */
  readonly #accepting = { ids: new MachineIds(), rows: new Map<string, Row>() };
  readonly #refusing = { ids: new MachineIds(), rows: new Map<string, Row>() };
  /** The file, as of the last `recall`. */
  #remembered: readonly SeenMachine[] = [];
  /** The identities that the user has forgotten, as of the last read of the file. */
  #forgotten = new Set<string>();
  #forgottenReadAtMs = Number.NEGATIVE_INFINITY;
  /** What the file still lacks, by id. */
  readonly #unsaved = new Map<string, KnownMachine>();
  #savedAtMs = Number.NEGATIVE_INFINITY;
  #tracker: string | undefined;
  /** Undefined after a change. */
  #absent: readonly KnownMachine[] | undefined;

  constructor(options: MachineTableOptions) {
    this.#options = options;
  }

  /** The present machines that read this peer's offers. */
  get present(): KnownMachine[] {
    return Array.from(this.#accepting.rows.values(), ({ machine }) => machine);
  }

  /** The present machines that do not. */
  get refusing(): KnownMachine[] {
    return Array.from(this.#refusing.rows.values(), ({ machine }) => machine);
  }

  /** The machines that have read this peer's offers before, and do not now. */
  get absent(): readonly KnownMachine[] {
    this.#absent ??= this.#findAbsent(this.#remembered);
    return this.#absent;
  }

  /** The present machines that must show that they still have their addresses. */
  get unverified(): KnownMachine[] {
    return [...this.#accepting.rows.values()].filter(({ isUnverified }) => isUnverified).map(({ machine }) => machine);
  }

  /** A row lasts for seconds after its machine has left an address. Its next hello then counts as a change. */
  markUnverified(target: string): void {
    for (const row of this.#accepting.rows.values()) {
      const isFresh = this.#options.clock.now() - row.greetedAtMs < FRESH_MS;
      if (!isFresh && this.includes(row.machine, target)) row.isUnverified = true;
    }
  }

  /** True if a tracker has led to machines before. It may be slow to answer today. */
  get remembersTracker(): boolean {
    return this.#remembered.some(({ tracker }) => tracker !== undefined);
  }

  /** Returns each machine once. Unlike `absent`, it has those that have come and gone during this search. */
  list(): KnownMachine[] {
    const refusing = this.refusing.filter(({ id, host }) => this.get(id)?.host !== host);
    const absent = this.#findAbsent(this.#read()).filter(({ refusal }) => !refusal);
    return [...this.present, ...refusing, ...absent];
  }

  /** Forgets an absent machine of `list`. @returns false if there is none @throws the system's error */
  forget(id: string): boolean {
    const machine = this.list().find((each) => !each.isPresent && each.id === id);
    if (!machine) return false;
    this.#options.seen?.forgetOne(machine);
    this.recall();
    return true;
  }

  /** Returns whether the user has forgotten a machine. Any of her commands may have done that. */
  isForgotten({ machine }: Likeness): boolean {
    return this.#forgotten.has(machine);
  }

  /** Returns one of `present`. */
  get(id: string): KnownMachine | undefined {
    return this.#accepting.rows.get(id)?.machine;
  }

  /** Returns the present machine that has this process. */
  withProcess(identity: Identity): KnownMachine | undefined {
    return this.get(this.idOf(identity) ?? '');
  }

  /** Returns the id of a process that has spoken before. */
  idOf({ machine, instance }: Identity): string | undefined {
    return this.#accepting.ids.find(machine, instance);
  }

  /** Returns the id under which a machine that has stopped answering has probably returned, at a new address. */
  movedTo(id: string): string | undefined {
    return this.get(id) ? undefined : this.#accepting.ids.successorOf(id);
  }

  /** Returns whether a target includes a machine. The former address of an absent one may be another's by now. */
  includes(machine: KnownMachine, target: string): boolean {
    const pin = pinOf(target);
    if (pin) return this.#isPinned(machine, pin);
    if (machine.isElsewhere) return machine.labels.some((label) => spellingOf(label) === spellingOf(target));
    if (!isAddress(target)) return answersTo(machine, sentAs(target));
    if (!machine.contact) return false;
    if (isSameAddress(machine.host, target)) return true;
    // Outside this network, many machines have the same address, such as that of a bridge for containers.
    const { network } = this.#options;
    const isUnique = network.isOnLink(target) && !network.isOwnAddress(target);
    return isUnique && machine.contact.hello.addresses.some((address) => isSameAddress(address, target));
  }

  /**
   * Takes a hello.
   * @param accepts whether both sides have the same key, or none
   * @returns the row before and after, which are one object if nothing is new; undefined if the hello does not count
   */
  greeted(hello: Hello, mailbox: PeerEndpoint, accepts: boolean) {
    const nowMs = this.#options.clock.now();
    const isSameProcess = (machine?: KnownMachine) =>
      isDeepStrictEqual(machine?.contact?.hello.instance, hello.instance);
    // A machine with a key sends each hello both sealed and plain.
    if (!accepts && isSameProcess(this.withProcess(hello))) return undefined;
    const { ids, rows } = accepts ? this.#accepting : this.#refusing;
    const id = ids.of(hello.machine, hello.instance, mailbox.host, hello.addresses);
    if (id === undefined) return undefined;
    const row = rows.get(id);
    const before = row?.machine;
    // A machine with several addresses keeps the one that works.
    const isElsewhere = row && isSameProcess(before) && row.machine.host !== mailbox.host;
    if (isElsewhere && nowMs - row.greetedAtMs < PRESENT_MS / 2) return undefined;
    const contact = { hello, mailbox };
    const times = { greetedAtMs: nowMs, presentUntilMs: nowMs + PRESENT_MS };
    if (before && !row.isUnverified && isDeepStrictEqual(before.contact, contact)) {
      rows.set(id, { machine: before, ...times });
      return { before, machine: before };
    }
    const refusal = accepts ? undefined : refusalOf(hello, this.#options.hasKey);
    const machine: KnownMachine = { ...this.#describe(id, hello, mailbox.host), refusal, contact };
    // The process has proven its key, or has taken the port of an earlier one.
    const isReplaced = (other: KnownMachine) =>
      other.host === mailbox.host && other.contact?.mailbox.port === mailbox.port;
    for (const other of this.refusing)
      if (isReplaced(other) || isSameProcess(other)) this.#refusing.rows.delete(other.id);
    for (const other of accepts ? this.present : []) if (isReplaced(other)) rows.delete(other.id);
    rows.set(id, { machine, ...times });
    this.#changed(accepts ? machine : undefined);
    return { before, machine };
  }

  /** Takes a report as a sign of life. @returns undefined unless a hello has made its machine present */
  reported({ machine, instance }: Identity, host: string): KnownMachine | undefined {
    const { ids, rows } = this.#accepting;
    const row = rows.get(ids.of(machine, instance, host) ?? '');
    if (row) row.presentUntilMs = Math.max(row.presentUntilMs, this.#options.clock.now() + SILENT_MS);
    return row?.machine;
  }

  /** Reads the file again when a search begins. Other commands add machines to it, and the user forgets some. */
  recall(): void {
    this.#remembered = this.#read();
    this.#readForgotten();
    this.#changed();
  }

  /**
   * Removes the machines that have stopped answering, and keeps the file fresh. Call it with each round of offers.
   * @param isAhead true if nothing is offered yet. A new machine that comes and goes meanwhile must not be missed later
   */
  expire(isAhead = false): void {
    const { clock, tracker } = this.#options;
    if (!isAhead && clock.now() - this.#savedAtMs >= SAVE_MS) this.save();
    if (clock.now() - this.#forgottenReadAtMs >= SAVE_MS) this.#readForgotten();
    this.#removeSilent();
    if (isAhead) for (const id of this.#unsaved.keys()) if (!this.get(id)) this.#unsaved.delete(id);
    for (const [id, row] of this.#accepting.rows) {
      if (clock.unixMs() - row.machine.seenAt <= RENEW_MS) continue;
      row.machine = { ...row.machine, seenAt: clock.unixMs() };
      this.#unsaved.set(id, row.machine);
    }
    if (this.#tracker === tracker?.()) return;
    this.#tracker = tracker?.();
    this.#changed();
  }

  save(): void {
    if (this.#unsaved.size === 0) return;
    const { clock, seen } = this.#options;
    this.#savedAtMs = clock.now();
    // All present ones go together, so that a new clone does not replace the line of another.
    const machines = new Set([...this.present, ...this.#unsaved.values()]);
    if (seen?.add([...machines].map(asSeen)) ?? true) this.#unsaved.clear();
  }

  /** Without a card, only the address tells clones apart. */
  #isPinned(known: KnownMachine, { machine, host, card }: Pin): boolean {
    if (known.machine !== machine) return false;
    if (card !== undefined) return known.card === card || cardsOf(known.contact?.hello).includes(card);
    const addresses = [known.host, ...(known.contact?.hello.addresses ?? [])];
    if (addresses.some((each) => isSameAddress(each, host))) return true;
    const lists = [this.present, this.#remembered];
    return lists.every((list) => list.filter((each) => each.machine === machine).length <= 1);
  }

  #read(): SeenMachine[] {
    this.save();
    const unsaved = [...this.#unsaved.values()].map(asSeen);
    return [...unsaved, ...absentOf(this.#options.seen?.read() ?? [], unsaved)];
  }

  #readForgotten(): void {
    this.#forgottenReadAtMs = this.#options.clock.now();
    const forgotten = this.#options.seen?.readForgotten() ?? new Set<string>();
    // These count again, although the file does not say so yet.
    for (const { machine } of this.#unsaved.values()) forgotten.delete(machine);
    if (isDeepStrictEqual(forgotten, this.#forgotten)) return;
    this.#forgotten = forgotten;
    this.#remembered = this.#remembered.filter((machine) => !this.isForgotten(machine));
    this.#changed();
  }

  #removeSilent(): void {
    const nowMs = this.#options.clock.now();
    const rows = [...this.#accepting.rows.values(), ...this.#refusing.rows.values()];
    const silent = new Set(rows.filter(({ presentUntilMs }) => nowMs > presentUntilMs).map(({ machine }) => machine));
    if (silent.size === 0) return;
    // A machine is missed with the labels that it had last.
    const pairs = pairUp(this.#remembered, this.present);
    this.#remembered = this.#remembered.map((each) => {
      const latest = pairs.get(each);
      return latest && silent.has(latest) ? asSeen(latest) : each;
    });
    for (const { id, refusal } of silent) (refusal ? this.#refusing : this.#accepting).rows.delete(id);
    for (const machine of silent) if (!machine.refusal) this.#forgetIfMoved(machine);
    this.#changed();
  }

  #changed(machine?: KnownMachine): void {
    this.#absent = undefined;
    if (machine) this.#unsaved.set(machine.id, machine);
    if (machine) this.#forgotten.delete(machine.machine);
    this.changes.emit(machine);
  }

  #describe(id: string, hello: Hello, host: string): KnownMachine {
    const { clock, network } = this.#options;
    const { name, labels } = hello;
    const machine = Buffer.from(hello.machine).toString('hex');
    const tracker = network.isOnLink(host) ? undefined : this.#options.tracker?.();
    const card = cardAt(hello, host);
    return { id, machine, name, host, card, labels, tracker, seenAt: clock.unixMs(), isPresent: true };
  }

  /** A machine that has changed its address within seconds was present twice, and would be missed for days. */
  #forgetIfMoved(former: KnownMachine): void {
    if (!this.get(this.movedTo(former.id) ?? '')) return;
    this.save();
    const clones = this.#remembered.filter(({ machine }) => machine === former.machine);
    this.#options.seen?.moved(former, Math.max(1, clones.length));
  }

  #findAbsent(remembered: readonly SeenMachine[]): KnownMachine[] {
    const { network, tracker } = this.#options;
    const { refusing } = this;
    const isHere = (each: SeenMachine) => (each.tracker ? each.tracker === tracker?.() : network.isOnLink(each.host));
    // A laptop in another network does not miss the machines of the first. But a room whose subnet was renumbered looks
    // like another network, so a label that exists here counts its machines everywhere.
    const here = [...this.present, ...remembered.filter(isHere)];
    const labels = new Set(here.flatMap((each) => each.labels.map(spellingOf)));
    const isMissed = (each: SeenMachine) => isHere(each) || each.labels.some((label) => labels.has(spellingOf(label)));
    const absent = absentOf(remembered, this.present).filter(isMissed);
    return absent.map((each) => {
      const refusal = refusing.find(({ machine, host }) => machine === each.machine && host === each.host)?.refusal;
      return { ...each, id: absentIdOf(each), isPresent: false, isElsewhere: !isHere(each), refusal };
    });
  }
}

function asSeen({ machine, name, host, card, labels, tracker, seenAt }: KnownMachine): SeenMachine {
  return { machine, name, host, card, labels, tracker, seenAt };
}

function refusalOf(hello: Hello, hasKey: boolean): string {
  if (!hello.hasKey) return 'it has no key, but you have one; add --without-key, or give it your key';
  if (hasKey) return 'it has another key than yours; compare `swarmkeeper key` on both machines';
  return 'it needs its key; run `swarmkeeper key FILE` once, or add --key-file FILE';
}
