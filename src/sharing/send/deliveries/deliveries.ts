// Takes the user's commands for deliveries in their order, and keeps one loop for each delivery. Commands, routes and
// pages read the machines here, and listen to `changes`.

import { INFO_HASH_DIGITS } from '../../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { MemberKey } from '../../../cluster/transport/member-key.ts';
import type { PeerContent } from '../../../peer/content/peer-content.ts';
import type { NetworkIds } from '../../../peer/discovery/network/audience.ts';
import type { Jobs } from '../../../peer/store/database/jobs.ts';
import { Emitter } from '../../../runtime/emitter.ts';
import { KeyedQueue } from '../../../runtime/queue.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { compareNames } from '../../../runtime/text/name-order.ts';
import { shownName } from '../../../runtime/text/visible-text.ts';
import { Wakeup } from '../../../runtime/wakeup.ts';
import type {
  DeliverySummary,
  FollowerStatus,
  MachineStatus,
  NearbyMachine,
  SendOptions,
} from '../../base/peer-control.ts';
import { closedError, PeerError, unknownContent } from '../../base/peer-error.ts';
import { deliveryJobs } from '../../entries/entry-jobs.ts';
import type { KnownMachine, MachineTable } from '../../machines/machine-table.ts';
import { upgradeReasonOf } from '../../machines/other-protocol.ts';
import { circleOf, type SeenMachine, SeenMachines } from '../../machines/seen-machines.ts';
import { coversTarget, isAddress } from '../../machines/targets.ts';
import type { HandOutCommand } from '../../versions/signing/hand-outs.ts';
import { Confirmations } from '../channel/confirmations.ts';
import type { ContentOffers, ContentOffersOptions } from '../content-offers.ts';
import type { DeliveryMode } from '../delivery-mode.ts';
import type { SendingPeer } from '../sending-peer.ts';
import { absentFollowers, foreignFollowers } from './absent-followers.ts';
import type { Command, DeliveryLoop } from './delivery-loop.ts';
import { type DeliveryOrder, type DeliveryRecord, LIFETIME_MS, ordersOf, RECORD_FORMAT } from './delivery-record.ts';
import { requireDeliverable } from './delivery-request.ts';
import type { DeliveryStatus } from './delivery-wait.ts';
import { ofOtherEntries, withOrders } from './equal-paths.ts';
import { latecomersOf } from './latecomers.ts';
import { needsKeyError } from './needs-key.ts';
import { OpenQuestions } from './open-questions.ts';
import { pinnedRecord } from './pinned-record.ts';
import { seenFileIn } from './remembered-machines.ts';

/** The paths of one command follow each other within this time. */
const SAME_COMMAND_MS = 1_000;

export interface DeliveriesOptions extends Pick<ContentOffersOptions, 'key'> {
  /** The folder for the data of all peers of the user, where the machines that were seen are remembered. */
  readonly userFolder?: string | undefined;
  /** The data folder of the user's peer that receives offers. Without it, nothing that is sent names a hand-out. */
  readonly receivingFolder?: string | undefined;
}

/** Without a key, one of these answers for the user. Several paths of one command share their `confirmations`. */
export type Confirming = Command & Pick<SendOptions, 'confirm'>;

export interface HandOutChoices extends Pick<HandOutCommand, 'again' | 'series'> {
  /** See `TorrentChoices`. */
  readonly answeredItem?: string | undefined;
}

/** How the classroom learns that a delivery begins or ends. */
export interface DeliveryObserver {
  /** Is awaited before the version is signed. @returns further fields for the record */
  note(content: PeerContent, record: DeliveryRecord, choices: HandOutChoices): Promise<Partial<DeliveryRecord>>;
  /** Must call `endDelivery`. */
  end(sha1: string, endDelivery: () => Promise<void>): Promise<void>;
}

interface DeliverChoices extends Confirming, Pick<SendOptions, 'keepOthers'>, HandOutChoices {
  /** `Deliveries.circle` at the time of the user's command. */
  readonly circle?: string;
  /** Further targets with modes of their own, as in `DeliveryRecord.earlier`. */
  readonly others?: readonly DeliveryOrder[];
  /** The last try of the same command. Its machines keep their outcomes. */
  readonly lastTry?: DeliveryRecord | undefined;
}

/** The deliveries of a peer, at most one for each content. The sockets open with the first, which most peers never have. */
export class Deliveries {
  /** Emits when the table of machines, the `status` of a delivery or any followers have changed. */
  readonly changes = new Emitter();
  observer: DeliveryObserver | undefined;
  /** Only a peer that serves has any: those of the deliveries without `confirm`. */
  readonly questions: OpenQuestions;
  readonly #wakeup: Wakeup;
  readonly #peer: SendingPeer;
  readonly #scope: Scope;
  readonly #options: DeliveriesOptions;
  /** By the id of their records. */
  readonly #loops = new Map<string, DeliveryLoop>();
  /** The ids of those that ask machines to follow. */
  readonly #followed = new Set<string>();
  /** The commands for each id, in their order. */
  readonly #commands = new KeyedQueue<string>();
  /** See `expect`. */
  readonly #expected = new WeakMap<PeerContent, NetworkIds>();
  #key: MemberKey | null;
  /** Commands wait for it. It never rejects. */
  #keyChange: Promise<unknown> | undefined;
  #offers: Promise<ContentOffers> | undefined;
  #jobs: Jobs<DeliveryRecord> | undefined;
  #lastCommand: { readonly known: readonly SeenMachine[]; readonly atMs: number } | undefined;

  constructor(peer: SendingPeer, options: DeliveriesOptions) {
    this.#peer = peer;
    this.#scope = peer.scope.child();
    this.#options = options;
    this.#key = options.key;
    this.questions = new OpenQuestions(this.#scope.random);
    peer.paths.twins.isDelivered = (sha1) => this.#loops.has(sha1) || !this.#commands.isIdle(sha1);
    this.#wakeup = new Wakeup(this.#scope, () => this.changes.emit());
    this.#scope.defer(peer.versions.onMachines(() => this.changes.hasListeners && this.#wakeup.notify()));
  }

  /** Resumes the stored deliveries, and stores all later ones. @throws {StoreError} */
  async restore(): Promise<void> {
    this.#jobs = deliveryJobs(this.#peer.paths.entries);
    for (const [id, record] of await this.#jobs.all()) {
      if (record.format > RECORD_FORMAT) this.#scope.logger.warn(`the delivery of ${id} needs a later release`);
      else await this.#enqueue(id, async () => this.#loops.has(id) || (await this.#resume(record)));
    }
  }

  /** See `DeliveryRecord`. */
  get circle(): string {
    return circleOf(this.#peer.discovery.network.settings.group, this.#key);
  }

  /**
   * Does what a restart with another key would: all runs and passes end, and only the deliveries that were made with
   * this key resume. Calls must not overlap.
   */
  async useKey(key: MemberKey | null): Promise<void> {
    const earlierCommands = this.#commands.drained();
    const change = this.#scope.run(() => earlierCommands.then(() => this.#restartWith(key)));
    this.#keyChange = Promise.allSettled([change]);
    await change;
  }

  /** Call it before hashing for a private delivery. @throws {PeerError} NEEDS_KEY if nobody could confirm a code */
  requireKeyOrUser({ confirm, confirmations }: Confirming): void {
    if (this.#key === null && !confirm && !confirmations && !this.questions.isShown) throw needsKeyError();
  }

  /** Call it before hashing. Any target but an address may be a label. @throws DAMAGED_MACHINES */
  requireKnownMachines(to: readonly string[]): void {
    if (!to.every(isAddress)) this.#seen?.requireUndamaged();
  }

  /** Looks for machines while a content is still being hashed, so that its delivery can end sooner. */
  prepare(): void {
    // The delivery tries again, and reports the failure.
    const failed = (error: unknown) => this.#scope.logger.debug(`cannot look for machines yet: ${error}`);
    this.#scope.spawn(() => this.#opened().then((offers) => offers.search(), failed));
  }

  /**
   * Like `prepare`, but it keeps looking until the hashing has ended.
   * @param known from `knownBefore`
   */
  async searchWhile<Result>(known: readonly SeenMachine[], hash: () => Promise<Result>): Promise<Result> {
    const scope = this.#scope.child();
    this.#lastCommand = { known, atMs: scope.clock.now() };
    const failed = (error: unknown) => scope.logger.debug(`cannot look for machines yet: ${error}`);
    const search = (offers: ContentOffers) => scope.isClosed || offers.searchAhead(scope);
    this.#scope.spawn(() => this.#opened().then(search, failed));
    return await hash().finally(() => void scope.close());
  }

  /**
   * Returns the rows of the targets after a few seconds if all of them are mistyped names, and otherwise none.
   * @throws the reason of the scope's signal
   */
  async mistyped(to: readonly string[], scope: Scope): Promise<MachineStatus[]> {
    const { statusOfRow } = await import('./delivery-summary.ts');
    // The delivery tries again, and reports the failure.
    const offers = await this.#opened().catch(() => undefined);
    scope.signal.throwIfAborted();
    const rows = (await offers?.rowsFor(to, scope)) ?? [];
    return rows.every(({ mistake }) => mistake === 'name') ? rows.map(statusOfRow) : [];
  }

  /**
   * Returns the machines that were known before the present command. Call it before hashing. Otherwise the search for
   * the first path of a command would make a room known to its other paths.
   */
  knownBefore(): readonly SeenMachine[] {
    const last = this.#lastCommand;
    if (last && this.#scope.clock.now() - last.atMs < SAME_COMMAND_MS) return last.known;
    return this.#jobs ? this.remembered() : [];
  }

  /** Notes the networks of a command that is about to deliver a content. The machine may have moved during the hashing. */
  expect(content: PeerContent, networks: NetworkIds): void {
    this.#expected.set(content, networks);
  }

  /**
   * Delivers a content, in place of its earlier delivery: the machines check it again, and ask again. A sent content is
   * offered privately, and the machines of its earlier delivery get nothing more unless this one includes them.
   * With `keepOthers`, the earlier delivery continues for the machines that this one does not name.
   * @throws {PeerError} as `requireDeliverable`, `requireKeyOrUser` and `requireKnownMachines`; CLOSED; NOT_FOUND if it is removed meanwhile
   */
  async deliver(
    content: PeerContent,
    to: readonly string[],
    mode: DeliveryMode,
    {
      keepOthers,
      circle = this.circle,
      others = [],
      again,
      series,
      answeredItem,
      lastTry,
      ...confirming
    }: DeliverChoices = {},
    known = this.knownBefore(),
  ): Promise<void> {
    const isFollowed = mode === 'follow';
    if (!isFollowed) requireDeliverable(content, mode);
    const id = isFollowed ? this.#watchedAs(content.sha1) : content.sha1;
    if (id === undefined)
      throw new PeerError('BAD_REQUEST', 'machines can only be asked to follow what is watched here');
    if (content.sent) this.requireKeyOrUser(confirming);
    this.requireKnownMachines(to);
    const { confirm = (question) => this.questions.ask(id, question) } = confirming;
    const command = { confirmations: confirming.confirmations ?? new Confirmations(confirm) };
    const hasTerm = this.#jobs !== undefined && !isFollowed;
    const targets = [...to, ...others.flatMap((order) => order.to)];
    const entryId = isFollowed ? undefined : this.#peer.paths.entries.of(content)?.id;
    const { discovery, paths } = this.#peer;
    const networks = lastTry?.networks ?? this.#expected.get(content) ?? discovery.networks.here().ids;
    this.#expected.delete(content);
    const record: DeliveryRecord = {
      format: RECORD_FORMAT,
      id,
      path: isFollowed ? content.sharedPath : undefined,
      to: targets,
      mode,
      entryId,
      networks,
      circle,
      until: hasTerm ? Math.round(this.#scope.clock.unixMs()) + LIFETIME_MS : null,
      machines: [],
      latecomers: hasTerm ? latecomersOf(targets, known, content.isPrivate) : undefined,
      ...(lastTry && continuing(lastTry, id)),
    };
    await this.#enqueue(id, async () => {
      await this.#opened();
      if (!content.sent)
        await paths.entries.audiences.allow(paths.entries.of(content), discovery.networks.audience(networks));
      const { signDelivery } = await import('./delivered-version.ts');
      const { withEarlierTargets } = await import('./more-targets.ts');
      const ofHandOut = await this.observer?.note(content, record, { again, series, answeredItem });
      const seen = this.remembered();
      const sign = (order: DeliveryOrder) => signDelivery(this.#peer, content, order);
      const signedOthers: DeliveryOrder[] = [];
      for (const order of others.toReversed())
        signedOthers.unshift({ ...order, entryId, networks, signed: await sign(order) });
      const signed = {
        ...record,
        ...ofHandOut,
        signed: await sign({ to, mode }),
        ...(others.length > 0 && { earlier: signedOthers }),
      };
      const open = this.#loops.get(id)?.remainder;
      const earlier = open && (keepOthers ? open : ofOtherEntries(open, entryId));
      await this.#replace(earlier ? withEarlierTargets(signed, earlier, seen) : signed, command);
      if (this.#loops.get(id)!.isOrphan) {
        await this.#drop(id);
        throw unknownContent(content.sha1);
      }
    });
    this.#peer.paths.twins.endReservation(content);
    await this.#withdrawSuperseded(id);
    // The user may switch this machine off as soon as the command has ended.
    if (this.#jobs) await this.#loops.get(id)?.pinned();
    this.#lastCommand = { known, atMs: this.#scope.clock.now() };
  }

  /** Offers the deliveries of a content in the present networks too. @throws {StoreError} */
  async allowHere(sha1: string): Promise<void> {
    const { ids } = this.#peer.discovery.networks.here();
    for (const id of new Set([sha1, this.#watchedAs(sha1) ?? sha1])) {
      if (this.#loops.has(id)) await this.#enqueue(id, async () => await this.#loops.get(id)?.allow(ids));
    }
  }

  /** Ends a delivery and its hand-out. Machines that have begun to download continue. @throws {StoreError} */
  async withdraw(sha1: string): Promise<void> {
    await (this.observer?.end(sha1, () => this.#withdraw(sha1)) ?? this.#withdraw(sha1));
  }

  async #withdraw(sha1: string): Promise<void> {
    for (const id of new Set([sha1, this.#watchedAs(sha1) ?? sha1])) {
      await this.#enqueue(id, async () => {
        const loop = this.#loops.get(id);
        if (loop) await this.#replace({ ...loop.record, end: 'withdrawn' });
      });
    }
  }

  /** Call this when a content was added, changed or removed. */
  changed(sha1: string): void {
    for (const id of [sha1, ...this.#followed]) {
      this.#loops.get(id)?.wake();
      this.#followPaths(id);
    }
  }

  /** Resolves when the commands for a content so far have taken effect. */
  async drained(sha1: string): Promise<void> {
    await this.#commands.drained(sha1);
  }

  /** Returns whom a content is delivered to, and how far the machines are; nobody if that was withdrawn. */
  status(sha1: string): DeliveryStatus & { to: string[] } {
    const loop = this.loopOf(sha1);
    if (!loop || loop.summary.state === 'withdrawn') return { to: [], machines: [] };
    return { to: loop.summary.to, ...loop.status() };
  }

  /** Like `to` of `status`, with each address pinned to its machine. */
  targetsOf(sha1: string): readonly string[] {
    const record = this.loopOf(sha1)?.record;
    return !record || record.end === 'withdrawn' ? [] : pinnedRecord(record).to;
  }

  /** Returns whether a command with `keepOthers` would leave the delivery of a content in force for other targets. */
  continuesBeside(sha1: string, to: readonly string[]): boolean {
    const earlier = this.#loops.get(sha1)?.remainder?.to ?? [];
    return earlier.some((other) => !to.some((target) => coversTarget(target, other)));
  }

  /** Returns whether the content of a delivery has stopped because its files have changed. */
  hasChangedSource(sha1: string): boolean {
    return this.#loops.get(sha1)?.hasChangedSource ?? false;
  }

  /** Returns whether a machine lacks the content of a delivery, and has not declined it. */
  isStillNeeded(sha1: string): boolean {
    return this.status(sha1).machines.some(({ state }) => !['done', 'incomplete', 'declined'].includes(state));
  }

  /** Also for a delivery that has ended. */
  recordOf(sha1: string): DeliveryRecord | undefined {
    return this.#loops.get(sha1)?.record;
  }

  /** Defined while the delivery of a content waits for its network. */
  stallOf(sha1: string): MachineStatus['stall'] {
    return this.loopOf(sha1)?.stall;
  }

  summary(sha1: string): DeliverySummary | undefined {
    return this.loopOf(sha1)?.summary;
  }

  /** Returns the machines that a target includes, but that ignore the offer because their key differs. */
  leftOut(sha1: string): { id: string; name: string; host: string }[] {
    return (this.loopOf(sha1)?.leftOut ?? []).map(({ id, name, host }) => ({ id, name, host }));
  }

  /** Returns the machines that were asked to follow a watched content, or try to, and are not among its followers. */
  absentFollowers(sha1: string, followers: readonly FollowerStatus[]): MachineStatus[] {
    if (this.#watchedAs(sha1) === undefined) return [];
    const asked = absentFollowers(this.status(sha1).machines, followers);
    const foreign = this.#peer.versions.foreignMembers(this.#peer.paths.statusOf(sha1)!.key!);
    return foreign.length === 0 ? asked : [...asked, ...foreignFollowers(foreign, asked, this.remembered())];
  }

  /** By the IDs of their records. */
  get loops(): ReadonlyMap<string, DeliveryLoop> {
    return this.#loops;
  }

  /** Returns the delivery that the user sees for a content, even a withdrawn one. */
  loopOf(sha1: string): DeliveryLoop | undefined {
    const id = this.#followed.size > 0 ? this.#watchedAs(sha1) : undefined;
    const followed = this.#loops.get(id ?? '');
    const own = this.#loops.get(sha1);
    return followed?.summary.state === 'withdrawn' ? (own ?? followed) : (followed ?? own);
  }

  /** See `DeliveriesOptions`. */
  get receivingFolder(): string | undefined {
    return this.#options.receivingFolder;
  }

  /** Like `machines`, with the absent ones. */
  async knownMachines(): Promise<KnownMachine[]> {
    return (await this.searchedTable()).list();
  }

  /** Returns the table once the machines have had time to answer. */
  async searchedTable(): Promise<MachineTable> {
    await this.machines();
    return (await this.#opened()).table;
  }

  /** Returns the targets that mean this machine, and no clone of it. */
  async ownTargets(to: readonly string[]): Promise<string[]> {
    const offers = await this.#opened();
    const own = to.filter((target) => offers.isOwn(target));
    if (own.length === 0) return [];
    const table = await this.searchedTable();
    const others = table.list();
    return own.filter((target) => !others.some((machine) => table.includes(machine, target)));
  }

  /** Forgets an absent machine. @throws {PeerError} NOT_FOUND; the system's error */
  async forget(id: string): Promise<void> {
    const { table } = await this.#opened();
    if (!table.forget(id)) throw new PeerError('NOT_FOUND', 'that machine is running, or is forgotten already');
  }

  /** See `PeerControl.machines`. */
  async machines(): Promise<NearbyMachine[]> {
    const machines = await this.#answering();
    this.#lastCommand = undefined;
    return machines.map(asNearby).sort((a, b) => compareNames(a.name, b.name) || compareNames(a.host, b.host));
  }

  /** Returns the machines that any command of the user has seen, and not forgotten. It asks nobody. */
  remembered(): SeenMachine[] {
    return this.#seen?.read() ?? [];
  }

  close(): Promise<void> {
    return this.#scope.close(closedError());
  }

  get #seen(): SeenMachines | undefined {
    const { userFolder } = this.#options;
    return userFolder ? new SeenMachines(seenFileIn(userFolder), this.circle, this.#scope) : undefined;
  }

  /** A change of the key ends the search, so it begins again. */
  async #answering(): Promise<KnownMachine[]> {
    const key = this.#key;
    try {
      return await (await this.#opened()).machines();
    } catch (error) {
      if (key === this.#key) throw error;
      return await this.#answering();
    }
  }

  async #resume(stored: DeliveryRecord): Promise<void> {
    const { id } = stored;
    const converted = stored.format < RECORD_FORMAT ? await this.#migrate(stored) : stored;
    const record = converted.networks ? converted : await this.#giveFirstNetworks(converted);
    const held = withOrders(record, (order) => this.#isHeld(id, order));
    await (held ? this.#start(held) : this.#jobs!.save(id, undefined).catch(this.#warn));
  }

  async #migrate(stored: DeliveryRecord): Promise<DeliveryRecord> {
    const { fromFormat1 } = await import('./migrations/format-1.ts');
    const record = await fromFormat1(stored, this.#peer);
    await this.#jobs!.save(record.id, record).catch(this.#warn);
    return record;
  }

  async #giveFirstNetworks(stored: DeliveryRecord): Promise<DeliveryRecord> {
    const { withFirstNetworks } = await import('./migrations/first-networks.ts');
    const record = withFirstNetworks(stored, this.#peer.discovery);
    await this.#jobs!.save(record.id, record).catch(this.#warn);
    return record;
  }

  /** A machine that returns must not get last night's build from another folder first. */
  async #withdrawSuperseded(id: string): Promise<void> {
    const { supersedes } = await import('./delivered-version.ts');
    const later = this.#loops.get(id)?.record;
    for (const [other, { record, summary }] of this.#loops) {
      const mayOffer = record.end === undefined || summary.awaited !== undefined;
      if (later && mayOffer && ordersOf(record).every((each) => supersedes(ordersOf(later)[0], each)))
        await this.#withdraw(other);
    }
  }

  async #enqueue(id: string, command: () => Promise<unknown>): Promise<void> {
    const keyChange = this.#keyChange;
    await this.#scope.run(() => this.#commands.run(id, () => (keyChange ? keyChange.then(command) : command())));
  }

  async #restartWith(key: MemberKey | null): Promise<void> {
    const { contents, manager } = this.#peer;
    const loops = [...this.#loops.values()];
    // No loop of the old key may ever get the sockets of the new one.
    await Promise.all(loops.map((loop) => loop.close()));
    for (const content of contents.all) manager.sentKeys.close(content);
    const opening = this.#offers;
    this.#key = key;
    this.#offers = undefined;
    this.#lastCommand = undefined;
    // Whoever has opened the sockets reports a failure to do so.
    const offers = await opening?.catch(() => undefined);
    await offers?.close();
    for (const { record } of loops) await this.#start(record);
    this.#wakeup.notify();
  }

  /** The record is durable before anything is offered, so that no restart brings back the targets of the earlier one. */
  async #replace(record: DeliveryRecord, command?: Command): Promise<void> {
    const earlier = this.#loops.get(record.id);
    await (earlier ? earlier.supersede(record) : this.#jobs?.save(record.id, record));
    await this.#start(record, command);
  }

  async #start(record: DeliveryRecord, command?: Command): Promise<void> {
    const { DeliveryLoop } = await import('./delivery-loop.ts');
    const parts = {
      scope: this.#scope,
      peer: this.#peer,
      key: this.#key,
      circle: this.circle,
      keylessCircle: circleOf(this.#peer.discovery.network.settings.group, null),
      receivingFolder: this.#options.receivingFolder,
      jobs: this.#jobs,
      offers: () => this.#opened(),
      onChange: (isUrgent: boolean) => this.#wakeup.notify(isUrgent),
    };
    const loop = new DeliveryLoop(record, parts, command);
    await loop.start();
    this.#loops.set(record.id, loop);
    // Its content may have changed during the first step.
    loop.wake();
    this.#wakeup.notify();
    if (record.mode === 'follow') this.#followed.add(record.id);
    this.#followPaths(record.id);
  }

  /** Ends the commands whose paths no longer have the content. The others continue from the path that serves it now. */
  #followPaths(id: string): void {
    const loop = this.#loops.get(id);
    const isHeld = (order: DeliveryOrder) => this.#isHeld(id, order);
    if (!loop || (!loop.isOrphan && loop.orders.every(isHeld))) return;
    const follow = async () => {
      const content = await this.#peer.contents.settled(id);
      if (this.#loops.get(id) !== loop) return;
      const record = content && withOrders(loop.record, isHeld);
      if (!record) return await this.#drop(id);
      await loop.close();
      await this.#jobs?.save(id, record).catch(this.#warn);
      await this.#start(record);
    };
    this.#scope.spawn(() => this.#enqueue(id, follow));
  }

  #isHeld(sha1: string, { entryId }: DeliveryOrder): boolean {
    if (entryId === undefined) return true;
    const { entries, twins } = this.#peer.paths;
    const entry = entries.get(entryId);
    return entry !== undefined && [entries.withSha1(sha1), ...twins.of(sha1)].includes(entry);
  }

  /** The next start tries again. */
  readonly #warn = ({ message }: Error): void => {
    this.#scope.logger.warn(`cannot save the change of a delivery: ${message}`);
  };

  async #drop(id: string): Promise<void> {
    const { logger } = this.#scope;
    const loop = this.#loops.get(id)!;
    this.#loops.delete(id);
    this.#followed.delete(id);
    this.#wakeup.notify();
    await loop.close();
    if (!this.#jobs) return;
    const lacking = loop.summary.missing.map(({ name }) => shownName(name));
    if (lacking.length > 0) logger.info(`${id} was removed or replaced before it reached ${lacking.join(', ')}`);
    await this.#jobs.save(id, undefined).catch(this.#warn);
  }

  /** Returns what stands for all versions of a watched content in an offer. */
  #watchedAs(sha1: string): string | undefined {
    const { role, key } = this.#peer.paths.statusOf(sha1) ?? {};
    return role === 'watch' ? key?.slice(0, INFO_HASH_DIGITS) : undefined;
  }

  async #opened(): Promise<ContentOffers> {
    this.#offers ??= this.#scope.run(() => this.#open());
    const offers = await this.#offers;
    this.#scope.signal.throwIfAborted();
    return offers;
  }

  async #open(): Promise<ContentOffers> {
    const { ContentOffers } = await import('../content-offers.ts');
    const { userFolder } = this.#options;
    const peer = this.#peer;
    const offers = await ContentOffers.open({
      scope: this.#scope,
      discovery: peer.machineDiscovery,
      key: this.#key,
      port: peer.port,
      seenFile: userFolder && seenFileIn(userFolder),
      tracker: () => peer.discovery.cluster.tracker?.host,
      onStalled: (id, machine) => this.#connect(id, machine),
    }).catch((error) => {
      // The machine may have a network at the next attempt.
      this.#offers = undefined;
      throw error;
    });
    offers.table.changes.on(() => this.#wakeup.notify());
    return offers;
  }

  /** Connects to a machine that cannot connect to this one. */
  #connect(id: string, machine: PeerEndpoint): void {
    const content = this.#loops.get(id)?.source;
    if (content?.download?.connections.isConnectedTo(machine) === false) content.addPeers([machine]);
  }
}

function continuing(
  { id, continues = [], machines, pins, refused }: DeliveryRecord,
  nextId: string,
): Partial<DeliveryRecord> {
  return { continues: [...continues, id].filter((sha1) => sha1 !== nextId), machines, pins, refused };
}

function asNearby(machine: KnownMachine): NearbyMachine {
  const { id, name, host, labels, contact, refusal } = machine;
  const { version, hasKey } = contact!.hello;
  const key = !hasKey ? 'none' : refusal === undefined ? 'same' : 'other';
  const upgradeReason = upgradeReasonOf(machine);
  const accepts = refusal === undefined && upgradeReason === undefined;
  const upgrade = upgradeReason !== undefined && { needsUpgrade: true, upgradeReason };
  return { id, name, host, labels: [...labels], version, key, accepts, ...upgrade };
}
