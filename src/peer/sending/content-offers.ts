import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { formatEndpoint, type PeerEndpoint } from '../../bittorrent/magnet.ts';
import { Emitter } from '../../runtime/emitter.ts';
import { RecentMap } from '../../runtime/recent-map.ts';
import type { Scope } from '../../runtime/scope.ts';
import { MAX_MACHINES } from '../discovery/machine-ids.ts';
import { type ListedMachine, MachineRoster } from './machine-roster.ts';
import { type FoundMachine, MachineSearch, type MachineSearchOptions, type SearchEvents } from './machine-search.ts';
import { ENTRY_BYTES } from './message-fields.ts';
import { MAX_TARGETS_BYTES, type Offer, type Report, TOKEN_BYTES } from './offer-messages.ts';
import type { PrivateSender } from './private/private-sender.ts';
import { Recipients, type Sighting } from './recipients.ts';
import { circleOf, type SeenMachine, SeenMachines } from './seen-machines.ts';
import type { KnownMachine } from './silent-targets.ts';
import { isAddress, sentAs } from './targets.ts';

/**
 * How often an offer is repeated. Each repetition asks the machines for a report, and reaches those that were just
 * started.
 */
const REPEAT_MS = 1_000;
/**
 * How long a new search for machines takes in one network, and how long it continues after the last request for the
 * list.
 */
const LIST_MS = 1_500;
const LISTING_MS = 30_000;
const LOOK_MS = 50;
/**
 * A machine that receives nothing for this long may be unable to connect, so the sender tries it from its side. In a
 * crowd, it more likely waits for a busy sender, which further connections would slow down.
 */
const STALLED_MS = { least: 2_000, perMachine: 250, most: 15_000 };
/** How often the firewall is opened for a machine that may still connect. It stays open for 30 s. */
const ADMIT_MS = 10_000;
/** A stored delivery may wait for days. After these repeats, it leaves the settled machines in peace. */
const OPENING_REPEATS = 10;
/** From then on, only one repeat in this many goes to the group. That keeps release 0.2.0 from counting as silent. */
const GROUP_EVERY = 3;

/** The machines that get no more offers of a stored delivery, and the targets that include any of them. */
export interface Settled {
  readonly ids: ReadonlySet<string>;
  readonly targets: ReadonlySet<string>;
}

export interface OfferedContent {
  /** 20 bytes. */
  readonly infoHash: Uint8Array;
  readonly name: string;
  /** Bytes. */
  readonly size: number;
  readonly isFollowed?: boolean;
  /** See `Offer`. */
  readonly isResumed?: boolean | undefined;
  /** Adds the fields that change with the version or the targets. */
  readonly complete?: ((offer: Offer) => Offer) | undefined;
  /** Returns a report as it counts for the sender. */
  readonly judge?: (report: Report) => Report;
  /** Only for a stored delivery. */
  readonly settled?: (() => Settled) | undefined;
  /** Is told how many machines are about to download it, whenever more have answered. */
  readonly expect?: (receivers: number) => void;
}

export interface ContentOffersOptions extends MachineSearchOptions {
  /** The file of the machines that were seen before. Without it, none is missed. */
  readonly seenFile?: string | undefined;
  /** Returns the host of the tracker, if one answers. */
  readonly tracker?: (() => string | undefined) | undefined;
  /** Called with the port for peers of a machine that has accepted a public content, and receives nothing. */
  readonly onStalled?: ((sha1: string, peer: PeerEndpoint) => void) | undefined;
  /** Called when a delivery may be over: its last machine has finished, or all machines are found. */
  readonly onSettled?: ((sha1?: string) => void) | undefined;
}

interface Offered {
  readonly content: OfferedContent;
  /** As they are sent. */
  readonly to: readonly string[];
  readonly run: Uint8Array;
  readonly recipients: Recipients;
  readonly carrier: PrivateSender | undefined;
  /** Since when each machine has received nothing, by id. */
  readonly stalledAtMs: Map<string, number>;
  repeats: number;
}

/**
 * Offers contents to other machines where a peer runs, for as long as it is open, and collects their reports.
 *
 * ```ts
 * const { scope, discovery, port } = peer;
 * const offers = await ContentOffers.open({ scope, discovery, key: null, port });
 * const recipients = offers.offer(content, ['lab-a']);
 * recipients.at(scope.clock.now()); // [{ name: 'lab-a-01', state: 'downloading', ... }, ...]
 * ```
 */
export class ContentOffers {
  readonly #options: ContentOffersOptions;
  readonly #scope: Scope;
  readonly #search: MachineSearch;
  readonly #roster: MachineRoster;
  /** By sha1. */
  readonly #offered = new Map<string, Offered>();
  /** By the hash in their datagrams, which is not the sha1 for private contents. */
  readonly #announced = new Map<string, Offered>();
  /** By the endpoint of a machine's peer. */
  readonly #admittedAtMs = new RecentMap<string, number>(MAX_MACHINES);
  readonly #arrivals = new Emitter();
  /** When the search began; undefined while it rests. */
  #searchesSinceMs: number | undefined;
  #listedAtMs = Number.NEGATIVE_INFINITY;
  #begunAtMs = Number.NEGATIVE_INFINITY;

  /** @throws the system's error if no UDP socket can be opened */
  static async open(options: ContentOffersOptions): Promise<ContentOffers> {
    const offers = new ContentOffers(options);
    try {
      await offers.#scope.run(() => offers.#search.open());
      return offers;
    } catch (error) {
      await offers.close();
      throw error;
    }
  }

  private constructor(options: ContentOffersOptions) {
    this.#options = options;
    const { seenFile, tracker = () => undefined } = options;
    const scope = options.scope.child();
    const { clock } = scope;
    this.#scope = scope;
    const events: SearchEvents = {
      report: (report, host, reply) => this.#receive(report, host, reply),
      greeted: (machine) => this.#roster.greeted(machine),
      found: (machine) => {
        this.#roster.found(machine);
        for (const offered of this.#offered.values()) this.#sendTo(machine, offered, true, offered.content.settled?.());
        this.#arrivals.emit();
      },
      completed: () => options.onSettled?.(),
    };
    this.#search = new MachineSearch({ ...options, scope }, events);
    const circle = circleOf(options.discovery.network.settings.group, options.key);
    const seen = seenFile === undefined ? undefined : new SeenMachines(seenFile, circle, scope);
    this.#roster = new MachineRoster({ clock, search: this.#search, seen, tracker, hasKey: options.key !== null });
    scope.every(REPEAT_MS, () => this.#repeat());
    scope.defer(() => {
      for (const sha1 of this.#offered.keys()) this.withdraw(sha1);
      this.#roster.save();
    });
  }

  /**
   * Offers a content, in place of an earlier offer of it. Machines that already have it check it again.
   * @param to names of machines, labels, addresses, or `all`
   * @param carrier for a private content
   */
  offer(content: OfferedContent, to: readonly string[], carrier?: PrivateSender): Recipients {
    const sha1 = formatInfoHash(content.infoHash);
    if (this.#offered.get(sha1)?.carrier !== carrier) this.withdraw(sha1);
    const known = () => (content.isFollowed ? this.#roster.known.map(asFollower) : this.#roster.known);
    const { clock, random, logger } = this.#scope;
    logger.debug(`offering ${sha1} to ${to.join(', ')}`);
    const offeredAtMs = clock.now();
    const searchedMs = (nowMs: number) => nowMs - offeredAtMs - this.#search.slownessMs;
    const offeredAt = { ms: offeredAtMs, unixMs: clock.unixMs() };
    const search = {
      known,
      searchedMs,
      isSearchComplete: () => this.#isSearchComplete,
      isOwn: (target: string) => this.#search.isOwn(target),
      isUnique: (address: string) => this.#search.isUnique(address),
    };
    const recipients = new Recipients(to, { ids: this.#roster.ids, ...search, offeredAt, logger });
    const run = random.bytes(TOKEN_BYTES);
    const targets = [...new Set(to.map(sentAs))];
    const offered = { content, to: targets, run, recipients, carrier, stalledAtMs: new Map(), repeats: 0 };
    this.#offered.set(sha1, offered);
    this.#announced.set(formatInfoHash(carrier?.id ?? content.infoHash), offered);
    if (carrier) carrier.onReport = (report, host, code, reply) => this.#heard(offered, report, host, code, reply);
    this.search();
    this.#search.callAt(targets.filter(isAddress));
    // The caller needs the result to tell which of the present machines are settled.
    if (!content.isResumed) this.#announce(offered, true);
    return recipients;
  }

  /** Begins a new search for machines. Each offer does so, unless one has just begun. */
  search(): void {
    // Once is enough for the many files of one command.
    if (this.#scope.clock.now() - this.#begunAtMs >= REPEAT_MS || this.#search.isComplete) this.#begin();
  }

  /** Ends an offer. Machines that have begun to download continue. */
  withdraw(sha1: string): void {
    const { carrier } = this.#offered.get(sha1) ?? {};
    if (this.#offered.delete(sha1)) this.#scope.logger.debug(`the offer of ${sha1} has ended`);
    this.#announced.delete(carrier ? formatInfoHash(carrier.id) : sha1);
    void carrier?.close();
  }

  /**
   * Returns the machines that answer. It waits for them if nobody has asked lately. Rejects if this is closed
   * meanwhile.
   */
  async machines(): Promise<ListedMachine[]> {
    this.#listedAtMs = this.#scope.clock.now();
    const sinceMs = this.#searchesSinceMs ?? this.#begin();
    // A machine whose firewall drops multicast DNS may need a second to make itself known, so an empty list gets twice
    // the time.
    const listMs = () => LIST_MS + Math.max(this.#search.slownessMs, this.#search.present.length === 0 ? LIST_MS : 0);
    // Counted, because the answers of a time in which this process stood still are not read yet.
    for (let waitedMs = this.#scope.clock.now() - sinceMs; waitedMs < listMs(); waitedMs += LOOK_MS) {
      if (this.#isSearchComplete && this.#search.present.length > 0) break;
      await this.#scope.sleep(LOOK_MS);
    }
    // A delivery that follows must know these machines.
    this.#roster.save();
    return this.#roster.listed;
  }

  /** See `MachineRoster`. */
  get present(): SeenMachine[] {
    return this.#roster.present;
  }

  /** Keeps searching until the scope closes, although nothing may be offered. */
  watch(scope: Scope, onArrival: () => void): void {
    scope.defer(this.#arrivals.on(onArrival));
    if (this.#searchesSinceMs === undefined) this.#begin();
  }

  /** Can be called twice. */
  close(): Promise<void> {
    return this.#scope.close();
  }

  get #isSearchComplete(): boolean {
    return this.#search.isComplete && !this.#roster.remembersTracker;
  }

  #repeat(): void {
    this.#roster.tick();
    const isListing = this.#scope.clock.now() - this.#listedAtMs < LISTING_MS;
    if (this.#offered.size > 0 || this.#arrivals.hasListeners || isListing) this.#seek();
    else if (this.#searchesSinceMs !== undefined) {
      this.#searchesSinceMs = undefined;
      this.#begunAtMs = Number.NEGATIVE_INFINITY;
      this.#search.rest();
    }
    for (const offered of this.#offered.values()) this.#announce(offered, false);
  }

  /** @returns when the search began */
  #begin(): number {
    this.#begunAtMs = this.#scope.clock.now();
    this.#roster.begin();
    this.#search.hurry();
    const sinceMs = this.#seek();
    // A call opens this machine's firewall for the knock, so that the other one need not answer to the whole group.
    this.#search.callAt(this.#roster.rememberedHosts);
    return sinceMs;
  }

  /** @returns when the search began */
  #seek(): number {
    this.#search.tick(new Set(this.#offered.values().flatMap(({ to }) => to.filter(isAddress))));
    this.#searchesSinceMs ??= this.#scope.clock.now();
    return this.#searchesSinceMs;
  }

  /** Everybody hears the group, so a long list leaves out the machines that get offers of their own. */
  #repeatedToGroup({ to }: Offered): readonly string[] {
    const names = namesIn(to);
    if (inDatagrams(names).length <= 1) return names;
    const found = this.#search.present.flatMap(({ hello, accepts }) => (accepts ? hello.name.toLowerCase() : []));
    const direct = new Set(found.flatMap((name) => [name, name.split('.')[0]]));
    return names.filter((name) => !direct.has(name.toLowerCase()));
  }

  /** A settled machine that heard the offer after its restart would fetch again what its user has deleted. */
  #lateToGroup({ to, recipients, repeats, carrier }: Offered, settled: Settled): readonly string[] {
    if (carrier || repeats % GROUP_EVERY !== 0) return [];
    const needsGroup = ({ id, presence, isListed }: Sighting) =>
      presence === 'there' && !isListed && !settled.ids.has(id);
    const needed = recipients.sightings(this.#scope.clock.now()).filter(needsGroup);
    const spared = settled.targets.difference(new Set(needed.flatMap(({ targets }) => targets)));
    return [...new Set(namesIn(to)).difference(new Set(spared.values().map(sentAs)))];
  }

  #announce(offered: Offered, isFirst: boolean): void {
    const { content, carrier, recipients } = offered;
    const settled = content.settled?.();
    offered.repeats++;
    const isLate = settled && (content.isResumed || offered.repeats > OPENING_REPEATS);
    // These come first, because a machine that has heard the group would report again on the direct path.
    for (const machine of this.#search.present) this.#sendTo(machine, offered, isFirst, settled);
    const repeated = () => (isLate ? this.#lateToGroup(offered, settled) : this.#repeatedToGroup(offered));
    const names = isFirst ? namesIn(offered.to) : repeated();
    for (const targets of inDatagrams(names)) this.#search.send(this.#datagramOf(offered, targets));
    // Complete recipients help those that are behind.
    if (carrier && isLate && !recipients.at(this.#scope.clock.now()).some(({ state }) => state === 'downloading')) {
      const idOf = ({ machine, instance }: Report) => instance && this.#roster.ids.find(machine, instance);
      carrier.dismiss((report) => settled.ids.has(idOf(report) ?? ''));
    }
    carrier?.ask((calledAs, host) => this.#offerOf(offered, this.#targetsBeside(offered, calledAs, host)));
  }

  #sendTo(machine: FoundMachine, offered: Offered, isFirst: boolean, settled: Settled | undefined): void {
    if (!machine.accepts || settled?.ids.has(this.#roster.idOf(machine) ?? '')) return;
    const own = offered.to.filter((target) => this.#search.includes(machine, target));
    const { port } = machine.hello;
    // A machine follows an invitation without waiting for a reply to its report.
    if (isFirst && port && own.length > 0) this.#admit({ host: machine.mailbox.host, port });
    for (const targets of inDatagrams(own)) this.#search.send(this.#datagramOf(offered, targets), machine);
  }

  /** Returns the target by which a machine answered an invitation, and the others that include the same machine. */
  #targetsBeside({ to }: Offered, calledAs: string, host: string): readonly string[] {
    const meant = this.#search.present.filter((each) => each.accepts && this.#search.includes(each, calledAs));
    // If several peers share the address, each picks its own names.
    const there = meant.length === 1 ? meant : meant.filter((each) => this.#search.includes(each, host));
    const others = to.filter((target) => there.some((each) => this.#search.includes(each, target)));
    return inDatagrams([...new Set([calledAs, ...others])])[0];
  }

  #receive(report: Report, host: string, reply: (offer: Offer) => void): void {
    const offered = this.#announced.get(formatInfoHash(report.infoHash));
    if (offered === undefined || Buffer.compare(report.run, offered.run) !== 0) return;
    // Before the reply, so that the machine finds the way open.
    if (report.port && report.state !== 'done' && report.state !== 'declined') this.#admit({ host, port: report.port });
    if (!offered.carrier) this.#heard(offered, report, host, undefined, reply);
  }

  #admit(peer: PeerEndpoint): void {
    const name = formatEndpoint(peer);
    const nowMs = this.#scope.clock.now();
    if (nowMs - (this.#admittedAtMs.get(name) ?? Number.NEGATIVE_INFINITY) < ADMIT_MS) return;
    this.#admittedAtMs.set(name, nowMs);
    this.#options.discovery.neighbours?.admit(peer);
  }

  #heard(offered: Offered, report: Report, host: string, code: string | undefined, reply: (offer: Offer) => void) {
    if (Buffer.compare(report.run, offered.run) !== 0) return;
    // With a key, no user is asked. The machine only waits for the answer to its challenge.
    const isChallenge = report.state === 'asked' && this.#options.key !== null;
    const state = isChallenge ? 'downloading' : report.state;
    const now = this.#scope.clock.now();
    const unfinishedBefore = offered.recipients.unfinished;
    const { judge = (same) => same } = offered.content;
    const id = offered.recipients.heard(judge({ ...report, state }), host, now, code);
    if (id === undefined) return;
    this.#roster.reported(id, report, host);
    const { unfinished } = offered.recipients;
    if (unfinished > unfinishedBefore) offered.content.expect?.(unfinished);
    if (unfinished === 0 && unfinishedBefore > 0) this.#options.onSettled?.(formatInfoHash(offered.content.infoHash));
    if (isChallenge) reply({ ...this.#offerOf(offered, [report.calledAs]), echo: report.challenge });
    const { stalledAtMs, content, carrier } = offered;
    if (report.state !== 'downloading' || report.bytesPerSecond > 0 || carrier) stalledAtMs.delete(id);
    else if (!stalledAtMs.has(id)) stalledAtMs.set(id, now);
    else if (now - stalledAtMs.get(id)! >= stalledMsAmong(unfinished) && report.port) {
      stalledAtMs.delete(id);
      this.#options.onStalled?.(formatInfoHash(content.infoHash), { host, port: report.port });
    }
  }

  #datagramOf(offered: Offered, to: readonly string[]): Offer {
    const offer = this.#offerOf(offered, to);
    const { carrier } = offered;
    return carrier ? { ...offer, infoHash: carrier.id, name: '', size: 0, isInvitation: true } : offer;
  }

  #offerOf({ content, run }: Offered, to: readonly string[]): Offer {
    const { infoHash, name, size, isResumed, complete = (same) => same } = content;
    const from = this.#options.discovery.network.machine.hostname();
    const { port } = this.#options;
    return complete({ kind: 'offer', infoHash, name, size, to, port, from, run, ...(isResumed && { isResumed }) });
  }
}

function stalledMsAmong(machines: number): number {
  const { least, perMachine, most } = STALLED_MS;
  return Math.min(most, Math.max(least, perMachine * machines));
}

function namesIn(to: readonly string[]): string[] {
  return to.filter((target) => !isAddress(target));
}

function asFollower(machine: KnownMachine): KnownMachine {
  const reason = 'its release cannot be asked to follow; run `swarmkeeper get NAME --follow` there, or upgrade it';
  return machine.version?.startsWith('0.3.') ? { ...machine, reason } : machine;
}

/** Divides the targets among as many datagrams as they need. */
function inDatagrams(to: readonly string[]): readonly (readonly string[])[] {
  const datagrams: string[][] = [];
  let bytes = Number.POSITIVE_INFINITY;
  for (const name of to) {
    const length = Buffer.byteLength(name) + ENTRY_BYTES;
    if (bytes + length > MAX_TARGETS_BYTES) {
      datagrams.push([]);
      bytes = 0;
    }
    bytes += length;
    datagrams.at(-1)!.push(name);
  }
  return datagrams;
}
