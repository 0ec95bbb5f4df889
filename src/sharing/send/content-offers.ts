// Invites the machines of all deliveries, repeats the offers in their channels, and passes each report to the
// `Recipients` of its delivery. The search for machines runs only while something is offered, awaited or listed.

import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { formatEndpoint, type PeerEndpoint } from '../../bittorrent/magnet.ts';
import { RecentMap } from '../../runtime/recent-map.ts';
import type { Scope } from '../../runtime/scope.ts';
import { untilAborted } from '../../runtime/until-aborted.ts';
import { Wakeup } from '../../runtime/wakeup.ts';
import { MAX_MACHINES } from '../machines/machine-ids.ts';
import { type Ack, type Invitation, MAX_TARGETS_BYTES, TOKEN_BYTES } from '../machines/machine-messages.ts';
import { MachineSearch, type MachineSearchOptions, type SearchEvents } from '../machines/machine-search.ts';
import type { KnownMachine, MachineTable } from '../machines/machine-table.ts';
import { ENTRY_BYTES } from '../machines/message-fields.ts';
import { isAddress, sentAs } from '../machines/targets.ts';
import type { Caller, ChannelSender } from './channel/channel-sender.ts';
import type { Offer, Report } from './offer-messages.ts';
import type { Recipient } from './recipient-row.ts';
import { Recipients } from './recipients.ts';
import { ANSWERED_MS, GROUP_ANSWERED_MS } from './silent-targets.ts';

/** How often an offer is repeated. Each repetition asks the machines for a report. */
const REPEAT_MS = 1_000;
/**
 * How long a new search for machines takes in one network, and how long it continues after the last request for the
 * list.
 */
const LIST_MS = 1_500;
const LISTING_MS = 30_000;
/** If the list's time ends this much too late, the process has stood still. It gets as long again to read the answers. */
const OVERDUE_MS = 200;
/**
 * A machine that receives nothing for this long may be unable to connect, so the sender tries it from its side. In a
 * crowd, it more likely waits for a busy sender, which further connections would slow down.
 */
const STALLED_MS = { least: 2_000, perMachine: 250, most: 15_000 };
/** How often the firewall is opened for a machine that may still connect. It stays open for 30 s. */
const ADMIT_MS = 10_000;
/** A stored delivery may wait for days. After these repeats, it leaves the settled machines in peace. */
const OPENING_REPEATS = 10;
/** The wait for the other logins of a machine has steps of this length, and at least one. */
const LOGINS_STEP_MS = 10;

export interface OfferedContent {
  /** 20 bytes. */
  readonly infoHash: Uint8Array;
  readonly name: string;
  /** Bytes. */
  readonly size: number;
  /** For these two, see `Offer`. */
  readonly files?: number | undefined;
  readonly isResumed?: boolean | undefined;
  /** Adds the fields that change with the version or the targets. */
  readonly complete?: ((offer: Offer, machine: KnownMachine | undefined) => Offer) | undefined;
  /** Answers the `question` of a report. */
  readonly answer?: (report: Report, machine: KnownMachine | undefined) => Promise<Uint8Array | undefined>;
  /** Returns a report as it counts for the sender. */
  readonly judge?: (report: Report, machine: KnownMachine | undefined) => Report;
  /** True if it continues an earlier run. */
  readonly isContinued?: boolean | undefined;
  /** Returns whether its torrent exceeds SHORT_LIST_LIMITS. A machine may then be silent for longer. */
  readonly hasLongList?: () => boolean;
  /** Is told how many machines are about to download it, whenever more have answered. */
  readonly expect?: (receivers: number) => void;
}

export interface ContentOffersOptions extends MachineSearchOptions {
  /** Called with the port for peers of a machine that has accepted a public content, and receives nothing. */
  readonly onStalled?: ((sha1: string, peer: PeerEndpoint) => void) | undefined;
}

interface Offered {
  readonly content: OfferedContent;
  /** As they are sent. */
  readonly to: readonly string[];
  readonly hasAddresses: boolean;
  readonly run: Uint8Array;
  readonly recipients: Recipients;
  readonly channels: ChannelSender;
  /** Since when each machine has tried to connect, by id. */
  readonly connectingAtMs: Map<string, number>;
  /** Since when each machine has received nothing, by id. */
  readonly stalledAtMs: Map<string, number>;
  /** Whether the other logins of each machine have had time to answer, by id. */
  readonly logins: Map<string, 'awaited' | 'known'>;
  repeats: number;
}

/**
 * Offers contents to other machines where a peer runs, for as long as it is open, and collects their reports.
 *
 * ```ts
 * const { scope, discovery, port } = peer;
 * const offers = await ContentOffers.open({ scope, discovery, key: null, port });
 * const recipients = new Recipients(['lab-a'], scope);
 * offers.offer(content, recipients, channels);
 * recipients.changes.on(() => show(recipients.rows)); // [{ name: 'lab-a-01', state: 'downloading', ... }, ...]
 * ```
 */
export class ContentOffers {
  readonly table: MachineTable;
  readonly #options: ContentOffersOptions;
  readonly #scope: Scope;
  readonly #search: MachineSearch;
  /** By sha1. */
  readonly #offered = new Map<string, Offered>();
  /** By the id in their invitations. */
  readonly #invitations = new Map<string, Offered>();
  /** By the endpoint of a machine's peer. */
  readonly #admittedAtMs = new RecentMap<string, number>(MAX_MACHINES);
  /** The number of open scopes of `keepSearching`. */
  #searchers = 0;
  /** The same for `searchAhead`. */
  #searchersAhead = 0;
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
    const scope = options.scope.child();
    this.#scope = scope;
    const events: SearchEvents = {
      acknowledged: (ack, host) => this.#acknowledged(ack, host),
      found: (machine) => {
        for (const offered of this.#offered.values()) this.#sendTo(machine, offered, true);
      },
    };
    this.#search = new MachineSearch({ ...options, scope }, events);
    this.table = this.#search.table;
    scope.every(REPEAT_MS, () => this.#repeat());
    scope.defer(() => {
      for (const sha1 of this.#offered.keys()) this.withdraw(sha1);
    });
  }

  /** Offers a content, in place of an earlier offer of it. Machines that already have it check it again. */
  offer(content: OfferedContent, recipients: Recipients, channels: ChannelSender): void {
    const sha1 = formatInfoHash(content.infoHash);
    const { random, logger } = this.#scope;
    const { to } = recipients;
    this.withdraw(sha1);
    logger.debug(`offering ${sha1} to ${to.join(', ')}`);
    const run = random.bytes(TOKEN_BYTES);
    const targets = [...new Set(to.map(sentAs))];
    const hasAddresses = targets.some(isAddress);
    const offered = {
      content,
      to: targets,
      hasAddresses,
      run,
      recipients,
      channels,
      connectingAtMs: new Map(),
      stalledAtMs: new Map(),
      logins: new Map(),
      repeats: 0,
    };
    this.#offered.set(sha1, offered);
    this.#invitations.set(formatInfoHash(channels.id), offered);
    channels.listen({
      isOwed: (caller) => this.#isOwed(offered, caller),
      offerFor: (caller) => this.#offerFor(offered, caller),
      receive: (report, host, code, reply) => this.#receive(offered, report, host, code, reply),
    });
    this.search();
    this.#search.callAt(targets.filter(isAddress));
    recipients.beginRun(this.#search, content.hasLongList);
    this.#search.callUnverified();
    this.#announce(offered, true);
  }

  /** Begins a new search for machines. Each offer does so, unless one has just begun. */
  search(): void {
    // Once is enough for the many files of one command.
    if (this.#scope.clock.now() - this.#begunAtMs >= REPEAT_MS || this.#search.isComplete) this.#begin();
  }

  /** Ends an offer. Machines that have begun to download continue. */
  withdraw(sha1: string): void {
    const offered = this.#offered.get(sha1);
    if (!offered) return;
    offered.recipients.endRun();
    this.#offered.delete(sha1);
    this.#invitations.delete(formatInfoHash(offered.channels.id));
    this.#scope.logger.debug(`the offer of ${sha1} has ended`);
    void offered.channels.close();
  }

  /**
   * Returns the machines that answer. It waits for them if nobody has asked lately. Rejects if this is closed
   * meanwhile.
   */
  async machines(): Promise<KnownMachine[]> {
    this.#listedAtMs = this.#scope.clock.now();
    await this.#awaitAnswers(this.#searchesSinceMs ?? this.#begin());
    // A delivery that follows must know these machines.
    this.table.save();
    return this.#answering;
  }

  /** See `MachineSearch`. */
  isOwn(target: string): boolean {
    return this.#search.isOwn(target);
  }

  /** Keeps searching until the scope closes, although nothing may be offered. */
  keepSearching(scope: Scope): void {
    this.#searchers++;
    scope.defer(() => this.#searchers--);
    if (this.#searchesSinceMs === undefined) this.#begin();
  }

  /** Like `keepSearching`, while a content is hashed. Its first offer then finds the table filled. */
  searchAhead(scope: Scope): void {
    this.#searchersAhead++;
    scope.defer(() => this.#searchersAhead--);
    this.keepSearching(scope);
  }

  /**
   * Gives the machines time to answer, and returns the rows that a delivery to these targets would have. Nothing is
   * offered. @throws the reason of the scope's signal
   */
  async rowsFor(to: readonly string[], scope: Scope): Promise<Recipient[]> {
    const recipients = new Recipients(to, scope);
    this.search();
    this.searchAhead(scope);
    recipients.beginRun(this.#search);
    scope.defer(() => recipients.endRun());
    // In steps, so that the answers are read even if this process stands still for a while.
    for (let ms = 0; ms < GROUP_ANSWERED_MS + this.#search.slownessMs; ms += REPEAT_MS) await scope.sleep(REPEAT_MS);
    return recipients.rows;
  }

  /** Can be called twice. */
  close(): Promise<void> {
    return this.#scope.close();
  }

  get #answering(): KnownMachine[] {
    const { table } = this;
    const refusing = table.refusing.filter(({ id, host }) => table.get(id)?.host !== host);
    return [...table.present, ...refusing];
  }

  async #awaitAnswers(sinceMs: number): Promise<void> {
    const remainingMs = () => {
      const isEmpty = this.#answering.length === 0;
      if (!isEmpty && this.#search.isComplete) return 0;
      // A busy machine answers late, and an empty list would say that none runs.
      return sinceMs + LIST_MS + Math.max(this.#search.slownessMs, isEmpty ? LIST_MS : 0) - this.#scope.clock.now();
    };
    if (remainingMs() <= 0) return;
    const scope = this.#scope.child();
    const over = Promise.withResolvers<void>();
    const check = () => (remainingMs() > 0 ? wakeup.at(scope.clock.now() + remainingMs()) : over.resolve());
    const wakeup: Wakeup = new Wakeup(scope, check);
    scope.defer(this.table.changes.on((machine) => wakeup.notify(machine === undefined)));
    check();
    await untilAborted(over.promise, scope.signal).finally(() => scope.close());
    if (remainingMs() < -OVERDUE_MS) await this.#scope.sleep(OVERDUE_MS);
  }

  #repeat(): void {
    const nowMs = this.#scope.clock.now();
    const isListing = nowMs - this.#listedAtMs < LISTING_MS;
    const isInUse = this.#offered.size > 0 || this.#searchers > this.#searchersAhead || isListing;
    const isAhead = !isInUse && this.#searchersAhead > 0;
    // The machines that were there at the user's command are owed the delivery.
    this.table.expire(isAhead && nowMs - this.#begunAtMs > LIST_MS);
    if (isInUse || isAhead) this.#search.tick(this.#addresses);
    else if (this.#searchesSinceMs !== undefined) {
      this.#searchesSinceMs = undefined;
      this.#begunAtMs = Number.NEGATIVE_INFINITY;
      this.#search.rest();
    }
    for (const offered of this.#offered.values()) this.#announce(offered, false);
    if (this.#offered.values().some((offered) => !isLate(offered))) this.#search.callNewcomers();
  }

  /** @returns when the search began */
  #begin(): number {
    this.#begunAtMs = this.#scope.clock.now();
    this.#searchesSinceMs ??= this.#begunAtMs;
    this.#search.begin(this.#addresses);
    return this.#searchesSinceMs;
  }

  get #addresses(): Set<string> {
    return new Set(this.#offered.values().flatMap(({ to }) => to.filter(isAddress)));
  }

  #announce(offered: Offered, isFirst: boolean): void {
    const { channels, recipients } = offered;
    // After a sleep of this machine, the timer for the term is late.
    if (recipients.hasExpired) {
      recipients.changes.emit(true);
      return;
    }
    offered.repeats++;
    for (const machine of this.table.present) this.#sendTo(machine, offered, isFirst);
    // Complete recipients of a private content need their channels to find those that are behind.
    const mayHelp = () => !channels.isPublic && recipients.rows.some(({ state }) => state === 'downloading');
    if (isLate(offered) && !mayHelp())
      channels.dismiss((report) => !recipients.needsOffers(this.table.idOf(report) ?? ''));
    channels.repeat();
  }

  #sendTo(machine: KnownMachine, offered: Offered, isFirst: boolean): void {
    if (!offered.recipients.needsOffers(machine.id)) return;
    const mayBeAmbiguous = offered.recipients.mayBeAmbiguous(machine);
    // Its next hello decides whether a target means it.
    if ((mayBeAmbiguous || offered.recipients.isPinning) && this.table.unverified.includes(machine)) return;
    const logins = offered.logins.get(machine.id);
    if (logins !== 'known' && mayBeAmbiguous) {
      offered.logins.set(machine.id, 'awaited');
      if (logins === undefined) this.#scope.spawn(() => this.#sendAfterSearch(machine, offered));
      return;
    }
    const own = [...new Set(offered.recipients.targetsOf(machine).map(sentAs))];
    const { hello, mailbox } = machine.contact!;
    const { port } = hello;
    // A machine follows an invitation without waiting for a reply to its ack.
    if (isFirst && port && own.length > 0) this.#admit({ host: mailbox.host, port });
    const addressee = offered.hasAddresses && { instance: hello.instance };
    for (const targets of inDatagrams(own)) {
      this.#search.invite({ ...this.#invitationTo(offered, targets), ...addressee }, mailbox);
    }
  }

  /** In steps, so that the answers are read even if this process stands still for a while. */
  async #sendAfterSearch({ id, host }: KnownMachine, offered: Offered): Promise<void> {
    for (let ms = 0; ms < ANSWERED_MS + this.#search.slownessMsAt(host); ms += LOGINS_STEP_MS) {
      await this.#scope.sleep(LOGINS_STEP_MS);
      if (this.#search.hasRosterAnswered) break;
    }
    offered.logins.set(id, 'known');
    const machine = this.table.get(id);
    const isOffered = this.#offered.get(formatInfoHash(offered.content.infoHash)) === offered;
    if (machine && isOffered) this.#sendTo(machine, offered, true);
  }

  #isOwed({ recipients }: Offered, caller: Caller): boolean {
    const machine = this.table.withProcess(caller);
    if (!machine || !recipients.needsOffers(machine.id)) return false;
    return recipients.targetsOf(machine).some((target) => sentAs(target) === caller.calledAs);
  }

  /** Each ack shows that its machine has no channel yet. */
  #acknowledged(ack: Ack, host: string): void {
    const offered = this.#invitations.get(formatInfoHash(ack.id));
    if (!offered) return;
    this.#admit({ host, port: ack.port });
    const machine = this.table.withProcess(ack);
    if (!machine || !offered.channels.isPublic) return;
    const { connectingAtMs, channels } = offered;
    const nowMs = this.#scope.clock.now();
    const sinceMs = connectingAtMs.getOrInsert(machine.id, nowMs);
    // Half of the time, because the pieces will then wait for a connection from this side too.
    if (nowMs - sinceMs < stalledMsAmong(connectingAtMs.size) / 2) return;
    connectingAtMs.set(machine.id, nowMs);
    channels.dial({ host: machine.host, port: ack.port });
  }

  #admit(peer: PeerEndpoint): void {
    const name = formatEndpoint(peer);
    const nowMs = this.#scope.clock.now();
    if (nowMs - (this.#admittedAtMs.get(name) ?? Number.NEGATIVE_INFINITY) < ADMIT_MS) return;
    this.#admittedAtMs.set(name, nowMs);
    this.#options.discovery.neighbours?.admit(peer);
  }

  /** @returns false if the machine must not get the content */
  #receive(
    offered: Offered,
    report: Report,
    host: string,
    code: string | undefined,
    reply: (offer: Offer) => void,
  ): boolean {
    if (Buffer.compare(report.run, offered.run) !== 0) return false;
    const now = this.#scope.clock.now();
    const unfinishedBefore = offered.recipients.unfinished;
    const { judge = (same) => same } = offered.content;
    const machine = this.table.withProcess(report);
    const id = offered.recipients.receive(judge(report, machine), host, code);
    if (id === undefined) return false;
    const { unfinished } = offered.recipients;
    if (unfinished > unfinishedBefore) offered.content.expect?.(unfinished);
    if (report.question) this.#scope.spawn(() => this.#answer(offered, report, machine, reply));
    const { connectingAtMs, stalledAtMs, content, channels } = offered;
    connectingAtMs.delete(id);
    if (!channels.isPublic) return true;
    // The download may begin long after the invitation, when its user has decided.
    if (report.state !== 'done' && report.state !== 'declined') this.#admit({ host, port: report.port });
    if (report.state !== 'downloading' || report.bytesPerSecond > 0) stalledAtMs.delete(id);
    else if (!stalledAtMs.has(id)) stalledAtMs.set(id, now);
    else if (now - stalledAtMs.get(id)! >= stalledMsAmong(unfinished)) {
      stalledAtMs.delete(id);
      this.#options.onStalled?.(formatInfoHash(content.infoHash), { host, port: report.port });
    }
    return true;
  }

  async #answer(offered: Offered, report: Report, machine: KnownMachine | undefined, reply: (offer: Offer) => void) {
    const answer = await offered.content.answer?.(report, machine);
    if (!answer || this.#offered.get(formatInfoHash(offered.content.infoHash)) !== offered) return;
    reply({ ...this.#offerOf(offered, [report.calledAs], machine), answer });
  }

  #invitationTo({ channels: { id, isPublic }, run }: Offered, to: readonly string[]): Invitation {
    const { discovery, port } = this.#options;
    return { kind: 'invitation', id, run, port, from: discovery.network.name, to, isPublic };
  }

  /** It names the target by which the machine has answered, and the others that include the same machine. */
  #offerFor(offered: Offered, caller: Caller): Offer {
    const machine = this.table.withProcess(caller);
    const others = machine ? offered.recipients.targetsOf(machine).map(sentAs) : [];
    const [to] = inDatagrams([...new Set([caller.calledAs, ...others])]);
    return this.#offerOf(offered, to, machine);
  }

  #offerOf({ content, run }: Offered, to: readonly string[], machine?: KnownMachine): Offer {
    const { infoHash, name, size, files, isResumed, complete = (same) => same } = content;
    const from = this.#options.discovery.network.name;
    const offer: Offer = {
      kind: 'offer',
      infoHash,
      name,
      size,
      files,
      mode: 'plain',
      to,
      from,
      run,
      ...(isResumed && { isResumed }),
    };
    return complete(offer, machine);
  }
}

function stalledMsAmong(machines: number): number {
  const { least, perMachine, most } = STALLED_MS;
  return Math.min(most, Math.max(least, perMachine * machines));
}

/** Returns whether nobody waits at a command for this offer any more. */
function isLate({ content, recipients, repeats }: Offered): boolean {
  return content.isContinued || (recipients.isStored && repeats > OPENING_REPEATS);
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
