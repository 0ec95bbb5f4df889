import { formatEndpoint, type PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { MemberKey } from '../../cluster/transport/member-key.ts';
import { RecentMap } from '../../runtime/recent-map.ts';
import type { Scope } from '../../runtime/scope.ts';
import { afterInput } from '../base/after-input.ts';
import type { Discovery } from '../discovery/discovery.ts';
import { MAX_MACHINES } from '../discovery/machine-ids.ts';
import type { Seeking } from '../discovery/machines/meeting.ts';
import type { Sockets } from '../discovery/network/network.ts';
import type { RequestSocket } from '../discovery/network/request-socket.ts';
import { keyMarkOf, MACHINE_PORT, OfferSeal, offerGroup } from './offer-datagrams.ts';
import { type Hello, type Offer, type Report, TOKEN_BYTES } from './offer-messages.ts';
import { isAll } from './silent-targets.ts';
import { answersTo, isAddress, isSameAddress, sentAs } from './targets.ts';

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
/** A machine that has not answered for this long is not listed. It is still called until it is forgotten. */
const PRESENT_MS = 12_000;
const FORGOTTEN_MS = 120_000;
/** Calls per tick in answer to knocks and introductions, whose sources can be forged. */
const MAX_MET = 1_000;

export interface MachineSearchOptions {
  /** The sockets close with it. */
  readonly scope: Scope;
  readonly discovery: Pick<Discovery, 'network' | 'meetings' | 'neighbours'>;
  /** With a key, only machines that have it receive the offers, and they start without asking their users. */
  readonly key: MemberKey | null;
  /** This peer's port for other peers. */
  readonly port: number;
}

export interface SearchEvents {
  report(report: Report, host: string, reply: (offer: Offer) => void): void;
  greeted(machine: FoundMachine): void;
  /** A machine has answered for the first time, or has proven that it has the key. */
  found(machine: FoundMachine): void;
  /** `isComplete` has become true in the first second. Later, nothing is gained by hearing of it immediately. */
  completed(): void;
}

/** A machine that has answered a call. */
export interface FoundMachine {
  readonly hello: Hello;
  readonly mailbox: PeerEndpoint;
  /** Whether it reads this peer's offers: both have the same key, or none. */
  readonly accepts: boolean;
  readonly heardAtMs: number;
}

/** A sender's side: finds the machines in all possible ways, and carries offers and reports. */
export class MachineSearch {
  readonly #options: MachineSearchOptions;
  readonly #scope: Scope;
  readonly #events: SearchEvents;
  readonly #seal: OfferSeal;
  readonly #plain = new OfferSeal(null);
  readonly #run: Uint8Array;
  readonly #group: PeerEndpoint;
  readonly #sockets: Sockets<RequestSocket>;
  /** By process. */
  readonly #found = new Map<string, FoundMachine>();
  /** The mailboxes that were called in this round or tick. */
  readonly #met = new Set<string>();
  /** The mailboxes that have sent a hello in this search. */
  readonly #greeters = new RecentMap<string, true>(MAX_MACHINES);
  /** The other mailboxes that have made themselves known in this search. */
  readonly #awaited = new RecentMap<string, PeerEndpoint>(MAX_MET);
  /** Since the last tick. */
  #calls = 0;
  #mailbox: RequestSocket | undefined;
  #seekings: readonly Seeking[] = [];
  #ticks = 0;
  #rounds = 0;
  #repeating: Scope | undefined;

  constructor(options: MachineSearchOptions, events: SearchEvents) {
    this.#options = options;
    this.#scope = options.scope;
    this.#run = options.scope.random.bytes(TOKEN_BYTES);
    this.#events = events;
    this.#seal = new OfferSeal(options.key);
    const { network } = options.discovery;
    this.#group = offerGroup(network.settings.group);
    this.#sockets = network.askGroup(this.#group.host, (...received) => this.#receive(...received));
    this.#scope.defer(() => this.#sockets.close());
  }

  /** @throws {SocketError} if no UDP socket can be opened */
  async open(): Promise<void> {
    const { network, meetings } = this.#options.discovery;
    const mailbox = await network.openMailbox(0, (...received) => this.#receive(...received));
    this.#mailbox = mailbox;
    this.#scope.defer(() => mailbox.close());
    this.#seekings = meetings.map((meeting) => meeting.seek(mailbox.port, (machine) => this.#heardOf(machine)));
    this.#scope.defer(() => this.rest());
    // Without IPv4 there is no group, and the other ways remain.
    await this.#sockets.refresh();
  }

  /** The machines that answer. */
  get present(): FoundMachine[] {
    const now = this.#scope.clock.now();
    return [...this.#found.values()].filter(({ heardAtMs }) => now - heardAtMs < PRESENT_MS);
  }

  /** Milliseconds that the slowest way needs to reach all machines. */
  get slownessMs(): number {
    return Math.max(0, ...this.#seekings.map(({ slownessMs }) => slownessMs));
  }

  /** True if every machine that is there has answered since `hurry`. In many networks, nobody can tell. */
  get isComplete(): boolean {
    if (this.#rounds < LEAST_ROUNDS || this.#awaited.size > 0) return false;
    const coverages = this.#seekings.map(({ coverage }) => coverage);
    return coverages.includes('complete') && !coverages.includes('open');
  }

  isOnLink(host: string): boolean {
    return this.#options.discovery.network.isOnLink(host);
  }

  /** Returns whether a target includes the machine. */
  includes({ hello, mailbox }: FoundMachine, target: string): boolean {
    if (!isAddress(target)) return answersTo(hello, target);
    if (isSameAddress(mailbox.host, target)) return true;
    return this.isUnique(target) && hello.addresses.some((address) => isSameAddress(address, target));
  }

  /** Outside this network, many machines have the same address, such as that of a bridge for containers. */
  isUnique(address: string): boolean {
    return this.isOnLink(address) && !this.#options.discovery.network.isOwnAddress(address);
  }

  /** Returns whether a target means this machine. On loopback, its other peers can be sent to. */
  isOwn(target: string): boolean {
    const { network } = this.#options.discovery;
    if (network.isForThisMachine || isAll(target)) return false;
    if (isAddress(target)) return network.isOwnAddress(target);
    return answersTo({ name: network.machine.hostname(), labels: ['localhost'] }, sentAs(target));
  }

  /** Call this every second while machines are wanted. @param addresses of machines to call in any case */
  tick(addresses: Iterable<string>): void {
    this.#met.clear();
    this.#calls = 0;
    const ticks = this.#ticks++;
    const isDue = ticks % EVERY_TICKS === 0;
    const isEager = ticks < EAGER_TICKS;
    if (isDue || isEager) this.callAt(addresses);
    if (!isDue && (!isEager || this.isComplete)) return;
    for (const [process, { mailbox, heardAtMs }] of this.#found) {
      if (this.#scope.clock.now() - heardAtMs > FORGOTTEN_MS) this.#found.delete(process);
      else if (isDue || !this.#greeters.has(formatEndpoint(mailbox))) this.#meet(mailbox);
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

  /** Lets the next tick begin a new search. */
  hurry(): void {
    this.#ticks = 0;
    this.#rounds = 0;
    this.#greeters.clear();
    this.#awaited.clear();
    void this.#repeating?.close();
  }

  /** Leaves the meetings until the next tick. */
  rest(): void {
    this.hurry();
    for (const seeking of this.#seekings) seeking.rest();
  }

  /** @param to one machine; by default the multicast group, which machines of release 0.2.0 hear too */
  send(offer: Offer, to?: FoundMachine): void {
    if (to) this.#mailbox?.send(this.#seal.seal(offer), to.mailbox);
    else this.#toGroup(this.#seal.seal(offer));
  }

  /** Rounds are counted, because the answers of a time in which this process stood still are not read yet. */
  async #repeat(scope: Scope): Promise<void> {
    while (this.#rounds < ROUNDS) {
      await scope.sleep(ROUND_MS);
      await afterInput(scope.clock);
      if (scope.isClosed) return;
      this.#rounds++;
      if (this.isComplete) return this.#events.completed();
      this.#met.clear();
      // Releases up to 0.4.0 knock at each of these.
      if (this.#rounds < LEAST_ROUNDS) this.#toGroup(this.#call());
      for (const seeking of this.#seekings) seeking.askAgain?.();
    }
  }

  #toGroup(datagram: Uint8Array): void {
    for (const socket of this.#sockets.values()) socket.send(datagram, this.#group);
  }

  #call(): Uint8Array {
    return this.#plain.seal({ kind: 'call', run: this.#run, port: this.#options.port });
  }

  /** @param hasKnocked true if an earlier call may have met a firewall that is open now */
  #meet(mailbox: PeerEndpoint, hasKnocked = false): void {
    const key = `${formatEndpoint(mailbox)} ${hasKnocked}`;
    if (this.#met.has(key) || this.#calls >= MAX_MET + this.#found.size) return;
    this.#calls++;
    this.#met.add(key);
    this.#mailbox?.send(this.#call(), mailbox);
  }

  #receive(socket: RequestSocket, datagram: Uint8Array, from: PeerEndpoint): void {
    const opened = this.#seal.open(datagram);
    const message = opened ?? (this.#options.key === null ? undefined : this.#plain.open(datagram));
    if (message?.kind === 'knock') this.#heardOf(from, true);
    else if (message?.kind === 'hello') {
      this.#greeted(message, from, opened !== undefined && message.hasKey === (this.#options.key !== null));
    } else if (opened?.kind === 'report') {
      // Release 0.2.0 never sends a hello, so nobody can tell how many such machines there are.
      if (!opened.instance) this.#awaited.set(formatEndpoint(from), from);
      this.#events.report(opened, from.host, (offer) => socket.send(this.#seal.seal(offer), from));
    }
  }

  #heardOf(mailbox: PeerEndpoint, hasKnocked = false): void {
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
    const process = Buffer.from(hello.instance).toString('hex');
    const known = this.#found.get(process);
    const heardAtMs = this.#scope.clock.now();
    if (known ? known.accepts && !accepts : this.#found.size >= MAX_MACHINES) return;
    if (!accepts && this.#hasSameKey(hello)) return;
    this.#greeters.set(formatEndpoint(mailbox), true);
    this.#awaited.delete(formatEndpoint(mailbox));
    const member = hello.member && Buffer.from(hello.member).toString('hex');
    for (const seeking of this.#seekings) seeking.greeted?.(process, member);
    // A machine with several addresses keeps the one that works.
    const isElsewhere = known !== undefined && known.mailbox.host !== mailbox.host;
    if (isElsewhere && known.accepts === accepts && heardAtMs - known.heardAtMs < PRESENT_MS / 2) return;
    // The port is that of a new process now.
    for (const [other, each] of known ? [] : this.#found) {
      const isReplaced = each.mailbox.host === mailbox.host && each.mailbox.port === mailbox.port;
      if (isReplaced && (accepts || !each.accepts)) this.#found.delete(other);
    }
    const machine = { hello, mailbox, accepts, heardAtMs };
    this.#found.set(process, machine);
    this.#events.greeted(machine);
    if (known?.accepts === accepts) return;
    this.#scope.logger.debug({ machine: hello.name, host: mailbox.host, accepts }, 'found a machine');
    this.#events.found(machine);
  }
}
