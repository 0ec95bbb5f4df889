// A sender's sockets. The search calls machines in all possible ways, writes their answers into the table of machines,
// and knows when all have answered. It also carries the invitations.

import { formatEndpoint, type PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { MemberKey } from '../../cluster/transport/member-key.ts';
import { afterInput } from '../../peer/base/after-input.ts';
import type { Sockets } from '../../peer/discovery/network/network.ts';
import type { RequestSocket } from '../../peer/discovery/network/request-socket.ts';
import { RecentMap } from '../../runtime/recent-map.ts';
import type { Scope } from '../../runtime/scope.ts';
import { callGroup, keyMarkOf, MACHINE_PORT, MessageSeal } from './machine-datagrams.ts';
import { MAX_MACHINES } from './machine-ids.ts';
import { type Ack, type Hello, type Invitation, TOKEN_BYTES } from './machine-messages.ts';
import { type KnownMachine, MachineTable, type MachineTableOptions } from './machine-table.ts';
import type { MachineDiscovery, Seeking } from './meetings/meeting.ts';
import { circleOf, SeenMachines } from './seen-machines.ts';
import { answersTo, isAddress, isAll, pinOf, sentAs } from './targets.ts';

/** The first ticks all ask who is there, unless that is known. Later, only one in EVERY_TICKS does. */
const EAGER_TICKS = 4;
const EVERY_TICKS = 5;
/**
 * The very first question is repeated in rounds, because an access point loses multicast. Even at 300 ms each way,
 * the answer to the last one is in time for the list of machines.
 */
const ROUND_MS = 110;
const ROUNDS = 8;
/** A machine that no roster lists has this many rounds to show itself, which is more than an access point needs. */
const LEAST_ROUNDS = 5;
/** A mailbox that has not answered for this long is no longer called. */
const FORGOTTEN_MS = 120_000;
/** Calls per tick in answer to knocks and meetings, whose sources can be forged. */
const MAX_MET = 1_000;

export interface MachineSearchOptions extends Pick<MachineTableOptions, 'tracker'> {
  /** The sockets close with it. */
  readonly scope: Scope;
  readonly discovery: MachineDiscovery;
  /** With a key, only machines that have it receive the offers, and they start without asking their users. */
  readonly key: MemberKey | null;
  /** This peer's port for other peers. */
  readonly port: number;
  /** The file of the machines that were seen before. Without it, none is missed. */
  readonly seenFile?: string | undefined;
}

export interface SearchEvents {
  acknowledged(ack: Ack, host: string): void;
  /** A machine that reads this peer's offers can be reached in a new way. */
  found(machine: KnownMachine): void;
}

export class MachineSearch {
  /** It also emits when `isComplete`, `hasRosterAnswered` or `slownessMs` has changed. */
  readonly table: MachineTable;
  readonly #options: MachineSearchOptions;
  readonly #scope: Scope;
  readonly #events: SearchEvents;
  readonly #seal: MessageSeal;
  readonly #plain = new MessageSeal(null);
  readonly #run: Uint8Array;
  readonly #group: PeerEndpoint;
  readonly #sockets: Sockets<RequestSocket>;
  /** The mailboxes that have answered lately, and are called again. */
  readonly #regulars = new RecentMap<string, { mailbox: PeerEndpoint; answeredAtMs: number }>(MAX_MACHINES);
  /** The mailboxes that were called in this round or tick. */
  readonly #met = new Set<string>();
  /** The mailboxes that have sent a hello in this search. */
  readonly #greeters = new RecentMap<string, true>(MAX_MACHINES);
  /** The other mailboxes that have made themselves known in this search. */
  readonly #awaited = new RecentMap<string, PeerEndpoint>(MAX_MET);
  /** The hosts that have answered a call to the group. */
  readonly #inGroup = new RecentMap<string, true>(MAX_MACHINES);
  /** Since the last tick. */
  #calls = 0;
  #mailbox: RequestSocket | undefined;
  #seekings: readonly Seeking[] = [];
  #ticks = 0;
  #rounds = 0;
  /** True if this search directly follows another one that found nobody outside the roster. */
  #trustsRoster = false;
  /** `isComplete`, `hasRosterAnswered` and `slownessMs`, as the table's listeners know them. */
  #toldProgress = '';
  #repeating: Scope | undefined;

  constructor(options: MachineSearchOptions, events: SearchEvents) {
    this.#options = options;
    this.#scope = options.scope;
    this.#run = options.scope.random.bytes(TOKEN_BYTES);
    this.#events = events;
    this.#seal = new MessageSeal(options.key);
    const { network } = options.discovery;
    const { scope, key, seenFile, tracker } = options;
    const circle = circleOf(network.settings.group, key);
    const seen = seenFile === undefined ? undefined : new SeenMachines(seenFile, circle, scope);
    this.table = new MachineTable({ clock: scope.clock, network, seen, tracker, hasKey: key !== null });
    scope.defer(() => this.table.save());
    this.#group = callGroup(network.settings.group);
    this.#sockets = network.askGroup(this.#group.host, (...received) => this.#receive(...received));
    this.#scope.defer(() => this.#sockets.close());
  }

  /** @throws {SocketError} if no UDP socket can be opened */
  async open(): Promise<void> {
    const { network, meetings } = this.#options.discovery;
    const mailbox = await network.openMailbox(0, (...received) => this.#receive(...received));
    this.#mailbox = mailbox;
    this.#scope.defer(() => mailbox.close());
    this.#seekings = meetings.map((meeting) => meeting.seek(mailbox.port, (machine) => this.#discovered(machine)));
    this.#scope.defer(() => this.rest());
    // Without IPv4 there is no group, and the other ways remain.
    await this.#sockets.refresh();
  }

  /** Milliseconds that the slowest way needs to reach all machines. */
  get slownessMs(): number {
    return Math.max(0, ...this.#seekings.map(({ slownessMs }) => slownessMs));
  }

  /** Like `slownessMs`, for the peers of one host. */
  slownessMsAt(host: string): number {
    return this.#inGroup.has(host) ? 0 : this.slownessMs;
  }

  /** True if every machine that is there has answered since `begin`. In many networks, nobody can tell. */
  get isComplete(): boolean {
    return this.#isCovered && !this.table.remembersTracker;
  }

  /** True once all members of the roster have answered, and nobody else has shown up after a repeated question. */
  get hasRosterAnswered(): boolean {
    if ((this.#rounds < 2 && !this.#trustsRoster) || this.#awaited.size > 0) return false;
    return this.#seekings.some(({ coverage }) => coverage === 'complete');
  }

  get #isCovered(): boolean {
    if (this.#rounds < LEAST_ROUNDS || this.#awaited.size > 0) return false;
    const coverages = this.#seekings.map(({ coverage }) => coverage);
    return coverages.includes('complete') && !coverages.includes('open');
  }

  /** Returns whether a target means this machine. On loopback, its other peers can be sent to. */
  isOwn(target: string): boolean {
    const { network } = this.#options.discovery;
    if (network.isForThisMachine || isAll(target) || pinOf(target)) return false;
    if (isAddress(target)) return network.isOwnAddress(target);
    return answersTo({ name: network.name, labels: ['localhost'] }, sentAs(target));
  }

  /** Begins a new search, for which earlier answers do not count. @param addresses as for `tick` */
  begin(addresses: Iterable<string>): void {
    const { network } = this.#options.discovery;
    const { hasRosterAnswered } = this;
    this.table.recall();
    this.#reset();
    this.#trustsRoster = hasRosterAnswered;
    this.tick(addresses);
    // A call opens this machine's firewall for the knock, so that the other one need not answer to the whole group.
    this.callAt(this.table.absent.map(({ host }) => host).filter((host) => network.isOnLink(host)));
  }

  /** Call this every second while machines are wanted. @param addresses of machines to call in any case */
  tick(addresses: Iterable<string>): void {
    this.#met.clear();
    this.#calls = 0;
    this.#tellProgress();
    const ticks = this.#ticks++;
    const isDue = ticks % EVERY_TICKS === 0;
    const isEager = ticks < EAGER_TICKS;
    if (isDue || isEager) this.callAt(addresses);
    this.callUnverified();
    if (!isDue && (!isEager || this.#isCovered)) return;
    for (const [name, { mailbox, answeredAtMs }] of this.#regulars) {
      if (this.#scope.clock.now() - answeredAtMs > FORGOTTEN_MS) this.#regulars.delete(name);
      else if (isDue || !this.#greeters.has(name)) this.#meet(mailbox);
    }
    if (isEager) for (const mailbox of this.#awaited.values()) this.#meet(mailbox);
    this.#toGroup(this.#call());
    for (const seeking of this.#seekings) seeking.ask(ticks === 0);
    if (ticks > 0) return;
    const repeating = this.#scope.child();
    this.#repeating = repeating;
    repeating.spawn(() => this.#repeat(repeating));
  }

  /** Calls machines by their addresses alone. */
  callAt(addresses: Iterable<string>): void {
    for (const host of addresses) this.#meet({ host, port: MACHINE_PORT });
  }

  /** Finds the machines that have just started, between the questions of `tick`. The others do not answer. */
  callNewcomers(): void {
    this.#toGroup(this.#call(true));
  }

  /** See `MachineTable.markUnverified`. */
  callUnverified(): void {
    for (const { contact } of this.table.unverified) this.#mailbox?.send(this.#call(), contact!.mailbox);
  }

  /** Lets the next tick begin a new search. */
  #reset(): void {
    this.#ticks = 0;
    this.#rounds = 0;
    this.#trustsRoster = false;
    this.#greeters.clear();
    this.#awaited.clear();
    void this.#repeating?.close();
  }

  /** Leaves the meetings until the next tick. */
  rest(): void {
    this.#reset();
    for (const seeking of this.#seekings) seeking.rest();
  }

  invite(invitation: Invitation, mailbox: PeerEndpoint): void {
    this.#mailbox?.send(this.#seal.seal(invitation), mailbox);
  }

  /** Rounds are counted, because the answers of a time in which this process stood still are not read yet. */
  async #repeat(scope: Scope): Promise<void> {
    while (this.#rounds < ROUNDS) {
      await scope.sleep(ROUND_MS);
      await afterInput(scope.clock);
      if (scope.isClosed) return;
      this.#rounds++;
      this.#tellProgress();
      if (this.#isCovered) return;
      this.#met.clear();
      if (this.#rounds < LEAST_ROUNDS) this.#toGroup(this.#call());
      for (const seeking of this.#seekings) seeking.askAgain?.();
    }
  }

  #tellProgress(): void {
    const progress = `${this.isComplete} ${this.hasRosterAnswered} ${this.slownessMs}`;
    if (progress === this.#toldProgress) return;
    this.#toldProgress = progress;
    this.table.changes.emit(undefined);
  }

  #toGroup(datagram: Uint8Array): void {
    for (const socket of this.#sockets.values()) socket.send(datagram, this.#group);
  }

  #call(isForNewcomers?: true): Uint8Array {
    return this.#plain.seal({ kind: 'call', run: this.#run, port: this.#options.port, isForNewcomers });
  }

  /** @param hasKnocked true if an earlier call may have met a firewall that is open now */
  #meet(mailbox: PeerEndpoint, hasKnocked = false): void {
    const key = `${formatEndpoint(mailbox)} ${hasKnocked}`;
    if (this.#met.has(key) || this.#calls >= MAX_MET + this.#regulars.size) return;
    this.#calls++;
    this.#met.add(key);
    this.#mailbox?.send(this.#call(), mailbox);
  }

  #receive(socket: RequestSocket, datagram: Uint8Array, from: PeerEndpoint): void {
    const opened = this.#seal.open(datagram);
    const message = opened ?? (this.#options.key === null ? undefined : this.#plain.open(datagram));
    if (message?.kind === 'knock' && socket !== this.#mailbox) this.#inGroup.set(from.host, true);
    if (message?.kind === 'knock') this.#discovered(from, true);
    else if (message?.kind === 'hello') {
      this.#greeted(message, from, opened !== undefined && message.hasKey === (this.#options.key !== null));
    } else if (opened?.kind === 'ack') {
      // Another peer has taken the mailbox, or the machine was silent for too long. Its reports count after a hello.
      if (!this.table.withProcess(opened)) this.#meet(from);
      this.#events.acknowledged(opened, from.host);
    }
  }

  #discovered(mailbox: PeerEndpoint, hasKnocked = false): void {
    const name = formatEndpoint(mailbox);
    // A machine ignores its own calls.
    const isOwn = this.#options.discovery.network.isOwnAddress(mailbox.host);
    if (!isOwn && !this.#greeters.has(name)) this.#awaited.set(name, mailbox);
    this.#meet(mailbox, hasKnocked);
  }

  #hasSameKey({ keyMark, instance }: Hello): boolean {
    const { key } = this.#options;
    return key !== null && keyMark !== undefined && keyMarkOf(key, instance).equals(keyMark);
  }

  #greeted(hello: Hello, mailbox: PeerEndpoint, accepts: boolean): void {
    if (Buffer.compare(hello.run, this.#run) !== 0) return;
    if (!accepts && this.#hasSameKey(hello)) return;
    const { clock, logger } = this.#scope;
    const name = formatEndpoint(mailbox);
    const process = Buffer.from(hello.instance).toString('hex');
    const member = hello.member && Buffer.from(hello.member).toString('hex');
    this.#greeters.set(name, true);
    this.#awaited.delete(name);
    for (const seeking of this.#seekings) seeking.greeted?.(process, member);
    const { before, machine } = this.table.greeted(hello, mailbox, accepts) ?? {};
    if (!machine) return;
    // Strangers must not push out the machines that have the key.
    const hasRoom = accepts || this.#regulars.size < MAX_MACHINES;
    if (hasRoom) this.#regulars.set(name, { mailbox, answeredAtMs: clock.now() });
    if (machine === before) return;
    logger.debug({ machine: hello.name, host: mailbox.host, accepts }, 'found a machine');
    if (!accepts) return;
    if (before?.contact) this.#checkRestart(before.contact.mailbox, mailbox);
    this.#events.found(machine);
  }

  /** A second clone behind one address looks like a restart of the first, until the first answers again. */
  #checkRestart(former: PeerEndpoint, present: PeerEndpoint): void {
    if (former.host !== present.host || former.port === present.port) return;
    if (this.#greeters.delete(formatEndpoint(former))) this.#discovered(former);
  }
}
