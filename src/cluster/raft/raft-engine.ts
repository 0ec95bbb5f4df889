import { setTimeout as pause } from 'node:timers/promises';
import { freeBuffer } from '../../runtime/free-buffer.ts';
import type { Logger } from '../../runtime/logger.ts';
import type { ClusterEvent } from '../cluster-event.ts';
import { encodeMessage } from '../consensus/codec.ts';
import { BUSY_TICK_MS, DEFAULT_LIMITS, DEFAULT_TIMING, graceOf, timingOf } from '../consensus/config.ts';
import { Core } from '../consensus/core.ts';
import type { Effect, Persist } from '../consensus/effects.ts';
import type { Entry } from '../consensus/entry.ts';
import type { Event } from '../consensus/events.ts';
import type { ClusterId } from '../consensus/identity.ts';
import { FIRST_LEVEL, isMember, isVoter, type Membership, NO_MEMBERS } from '../consensus/membership.ts';
import { logDecision, logEvent } from '../engine/event-log.ts';
import { EventRecorder } from '../engine/event-recorder.ts';
import type { LogEngine, Proposal, RestoredSnapshot } from '../engine/log-engine.ts';
import { ANSWER_FOREVER, type Refusal } from '../engine/log-messages.ts';
import type { LogServer } from '../engine/log-server.ts';
import { MemberHealth } from '../engine/member-health.ts';
import { MemberWatch } from '../engine/member-watch.ts';
import { MAX_MESSAGES_QUEUED_BYTES } from '../engine/message-flow.ts';
import { KIND_CLIENT, kindOf } from '../engine/message-kinds.ts';
import type { SnapshotFiles } from '../engine/snapshot-files.ts';
import { logFounding } from '../founding-notice.ts';
import { type ClusterStatus, LogFailedError, type MemberId } from '../replicated-log.ts';
import type { LogEntry } from '../storage/log-entry.ts';
import type { Identity } from '../storage/log-store.ts';
import { type MemberTransport, type Peer, refusedCount } from '../transport/member-transport.ts';
import { AwaitedFounders } from './awaited-founders.ts';
import { ClientRequests } from './client-requests.ts';
import { CommitReports } from './commit-reports.ts';
import { readEntries } from './core-log.ts';
import { CoreTicks } from './core-ticks.ts';
import { FeatureLevels } from './feature-levels.ts';
import { Founding, ownCluster } from './founding.ts';
import { LevelGuard } from './level-guard.ts';
import { OwnHealth } from './own-health.ts';
import { OwnStatus } from './own-status.ts';
import type { RaftLogOptions } from './raft.ts';
import type { RaftDisk } from './raft-disk.ts';
import { Removals } from './removals.ts';
import { SnapshotTransfers } from './snapshot-transfers.ts';
import { formatMembership, levelOf, parseMembership } from './stored-entry.ts';

export interface RaftEngineOptions extends RaftLogOptions {
  /** The highest feature level that this program supports. */
  readonly level: number;
  readonly leastLevel: number;
  readonly disk: RaftDisk;
  readonly snapshots: SnapshotFiles;
  readonly transport: MemberTransport;
  readonly logger: Logger;
  /** Called once, when this member becomes a voter and others depend on it. */
  readonly onVoter: () => void;
}

/**
 * Hosts one consensus core: passes it time, messages, proposals and completed writes, and performs its effects.
 *
 * Invariants:
 * - Only one step runs at a time, and its effects are performed in order. The shared lease is set before anything of that step is
 *   sent.
 * - Clients receive only committed entries. These are on the disks of a majority, and perhaps a little later on this one.
 * - After a failure of the disk or the core, nothing more is sent or acknowledged.
 */
export class RaftEngine implements LogEngine {
  readonly identity: Identity;
  readonly #options: RaftEngineOptions;
  readonly #members: MemberWatch;
  readonly #founding: Founding;
  readonly #founders: AwaitedFounders;
  readonly #transfers: SnapshotTransfers;
  readonly #removals = new Removals();
  readonly #events: EventRecorder;
  readonly #health: MemberHealth;
  readonly #ownHealth: OwnHealth;
  readonly #levels: FeatureLevels;
  readonly #levelGuard: LevelGuard;
  readonly #commits: CommitReports;
  readonly #status: OwnStatus;
  /** Entries up to this index were on disk when this run began, and are still in the log. */
  #storedTo: number;
  /** Set by `start`. */
  #server!: LogServer;
  #requests!: ClientRequests;
  #cluster: ClusterId | undefined;
  #core: Core | undefined;
  #ticks: CoreTicks | undefined;
  #reviewAt = 0;
  #statusAt = 0;
  #statusChanged = false;
  #shownLevel = FIRST_LEVEL;
  #votes = false;
  #over = false;
  #failure: LogFailedError | undefined;

  constructor(options: RaftEngineOptions) {
    this.#options = options;
    const { disk, transport, expect } = options;
    this.identity = disk.content.identity;
    this.#storedTo = disk.content.lastIndex;
    this.#events = new EventRecorder({
      self: this.identity.member,
      nameOf: (member) => this.#status.nameOf(member),
      silentMs: (member) => this.#status.silentMs(member),
      emit: (event) => this.#happened(event),
      unixTime: Date.now,
    });
    this.#health = new MemberHealth(transport);
    this.#commits = new CommitReports(transport, options.commit);
    this.#ownHealth = new OwnHealth(now(), (serves) => this.#step({ type: 'serving', serves }));
    this.#levels = new FeatureLevels(transport, { supported: options.level, cluster: FIRST_LEVEL });
    this.#levelGuard = new LevelGuard({
      levels: this.#levels,
      leastLevel: options.leastLevel,
      membership: () => this.#core?.membership.membership,
      living: () => this.#status.living(),
      mayJoin: (cluster) => transport.mayJoin?.(cluster) ?? true,
      logger: options.logger,
      fail: (error) => this.#fail(error),
      now,
    });
    this.#members = new MemberWatch({
      transport,
      folder: options.folder,
      launch: options.launch,
      rules: options.rules,
      describe: () => this.#status.keepalive(),
      onEvent: (event) => this.#step(event),
      onChange: () => {
        this.#statusChanged = true;
      },
      onGenesis: (from, body) => this.#founding.message(from, body),
      onClientMessage: (from, body) => this.#hand(from, body),
      onHealth: (from, body) => this.#events.problems(from.incarnation.member, this.#health.heard(from, body), now()),
      onConnected: (peer) => {
        this.#levels.connected(peer, now());
        this.#health.connected();
        this.#commits.connected(peer);
        // The core must not take it for dead, and raise the level before it has named its own.
        this.#step({ type: 'levels', levels: this.#levels.all(now()) });
      },
      onCommitRule: (from, body) => {
        this.#commits.heard(from, body);
        this.#statusChanged = true;
      },
      onSpoke: (from) => this.#levels.spoke(from),
      onLevels: (from, body) => {
        this.#levels.heard(from, body, now());
        this.#describeOthers();
      },
      events: this.#events,
      graceMs: graceOf(options.electionTimeoutMs),
      now,
      logger: options.logger,
    });
    this.#status = new OwnStatus({
      cluster: options.cluster,
      name: options.name,
      clientPort: options.clientPort,
      stored: disk.content,
      transport,
      members: this.#members,
      health: this.#health,
      levels: this.#levels,
      commits: this.#commits,
      core: () => this.#core,
      clusterId: () => this.#cluster,
      awaited: () => this.#founding.awaited,
      tables: () => this.#server?.state,
      now,
    });
    this.#founding = new Founding({
      disk,
      transport,
      expect,
      mayFound: options.mayFound ?? true,
      now,
      onFounded: () => logFounding(options.logger, options.cluster),
      mayJoin: (peer) => this.#mayJoin(peer),
      onCluster: (cluster, membership) => this.#begin(cluster, parseMembership(membership)),
      onRenewed: () =>
        this.#fail(
          new LogFailedError(
            'the instance that was founding the cluster is gone, so this one has taken a new identity: start it again',
          ),
        ),
    });
    this.#founders = new AwaitedFounders(options.cluster, options.logger, now());
    this.#transfers = new SnapshotTransfers({
      files: options.snapshots,
      make: (path) => this.#server.takeSnapshot(path),
      step: (event) => this.#step(event),
      core: () => this.#core!,
      fail: (error) => this.#fail(error),
      onSent: (to, ms) => this.#events.snapshotSent(to, ms, now()),
      logger: options.logger,
    });
  }

  /** Starts taking part in the cluster. */
  start(server: LogServer): void {
    this.#server = server;
    this.#requests = new ClientRequests(server);
    const { disk, transport } = this.#options;
    void disk.failed.then((error) => this.#fail(error));
    const own = ownCluster(disk.content);
    if (own !== null) transport.setCluster(own.cluster);
    this.#events.started(disk.content.hardState.term, now());
    this.#members.start();
    if (own !== null) this.#begin(own.cluster, parseMembership(own.membership));
    this.#ticks = new CoreTicks({
      tick: () => this.#tick(),
      doChores: () => this.#doChores(),
      onStall: (ms, at) => this.#events.stalled(ms, at),
      now,
    });
    this.#ticks.planFor(now(), now());
  }

  /**
   * Gives the other members time to appear while the cluster is below the least level. If one is too old, this instance then stops before
   * its state machine has migrated any file.
   * @throws {LogFailedError}
   */
  async meetMembers(): Promise<void> {
    const guard = this.#levelGuard;
    const until = now() + MEET_MS;
    while (!this.#over && !guard.isUpgradeSafe && (now() < until || guard.findOldMember())) await pause(BUSY_TICK_MS);
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Sets the port that clients use to reach this instance. */
  describe(clientPort: number): void {
    this.#status.clientPort = clientPort;
    this.#server.setStatus(this.status());
  }

  shareRules(rules: string): void {
    this.#members.rules = rules;
    this.#showStatus();
  }

  status(): ClusterStatus {
    return this.#status.ofCluster();
  }

  propose(proposals: readonly Proposal[]): void {
    if (this.#core === undefined || this.#over || this.#members.isReplaced) {
      this.#server.reject(proposals, { code: 'NOT_MASTER', master: undefined });
      return;
    }
    this.#step({ type: 'proposed', requests: proposals.map((proposal) => this.#requests.add(proposal)) });
  }

  transferMastership(): Promise<void> {
    if (this.#core?.role !== 'master' || this.#over) {
      return Promise.reject(new Error('this instance is not the master: ask the master to hand over'));
    }
    const done = this.#requests.handover();
    this.#step({ type: 'transfer' });
    return done;
  }

  removeMember(member: MemberId): Promise<Refusal | undefined> {
    if (this.#core === undefined || this.#over) return Promise.resolve({ code: 'NOT_MASTER', master: undefined });
    return this.#removals.begin(member, now(), () => this.#step({ type: 'remove', member }));
  }

  send(to: MemberId, message: Uint8Array): void {
    const { transport } = this.#options;
    if (this.#over || this.#core === undefined || !isMember(this.#core.membership.membership, to)) return;
    if (transport.queuedBytes(to) + message.length > MAX_MESSAGES_QUEUED_BYTES) return;
    transport.send(to, KIND_CLIENT, message);
  }

  serving(): void {
    this.#events.serving(now());
  }

  // The log, as the core keeps it in memory.

  get firstIndex(): number {
    return (this.#core?.log.base.index ?? this.#options.disk.content.base.index) + 1;
  }

  get lastIndex(): number {
    return this.#core?.log.durable ?? this.#options.disk.content.lastIndex;
  }

  get restored(): RestoredSnapshot | undefined {
    return this.#options.snapshots.restored;
  }

  read(from: number, maxBytes: number, maxEntries: number): LogEntry[] {
    return readEntries(this.#core!.log, from, maxBytes, maxEntries);
  }

  /** The members keep everything that others may need, or replace it by a snapshot. */
  obtain(): boolean {
    return false;
  }

  trimTo(index: number): void {
    this.#step({ type: 'applied', index });
  }

  /**
   * Hands mastership over if another member can take it, which settles the proposals. Proposals that are still undecided after
   * FINISH_MS are uncertain.
   */
  async finish(): Promise<void> {
    const others = (this.#core?.membership.membership.voters.length ?? 0) > 1;
    if (others && this.#core?.role === 'master' && !this.#over) {
      const late = AbortSignal.timeout(FINISH_MS);
      const timedOut = new Promise<void>((resolve) => late.addEventListener('abort', () => resolve()));
      // Stop even if no other member can take over.
      await Promise.race([this.transferMastership().catch(() => {}), timedOut]);
    }
    if (!this.#over) await this.#requests.settled(FINISH_MS);
    this.#stop();
    this.#requests.abandon();
  }

  /** Resolves when what the engine writes beside the log is on the disk. */
  saved(): Promise<void> {
    return this.#members.saved();
  }

  #stop(): void {
    this.#over = true;
    this.#ticks?.close();
    this.#members.close();
    this.#server.answerUntil(0n);
    this.#requests.stop();
    this.#removals.stop();
  }

  /** Starts the core, now that the cluster is known. */
  #begin(cluster: ClusterId, membership: Membership): void {
    const { disk, transport } = this.#options;
    const { keepLogBytes = DEFAULT_LIMITS.keepLogBytes, replaceAfterMs = DEFAULT_TIMING.replaceAfterMs } =
      this.#options;
    const { hardState, base } = disk.content;
    transport.setCluster(cluster);
    this.#cluster = cluster;
    this.#core = new Core({
      cluster,
      self: transport.self,
      stored: {
        hardState: { ...hardState, vote: hardState.vote ?? null },
        base: { index: base.index, term: base.term, membership },
        entries: disk.takeEntries(),
        // The tables track their own progress: they do not receive entries again that they already have.
        applied: base.index,
      },
      now: now(),
      random: Math.random,
      commit: this.#options.commit,
      leastLevel: this.#options.leastLevel,
      limits: { keepLogBytes },
      timing: { replaceAfterMs, ...timingOf(this.#options.electionTimeoutMs) },
    });
    // These buffers have no other owner: the disk, members and clients received copies.
    this.#core.log.release = freeBuffer;
    this.#events.belongs(membership);
    this.#describeOthers();
    this.#heedVote();
    this.#server.setStatus(this.status());
  }

  #mayJoin(peer: Peer): boolean {
    if (this.#levels.of(peer, now()) === undefined || this.#levels.isTooNew(peer)) return false;
    return this.#levelGuard.findOldMember() === undefined;
  }

  #heedVote(): void {
    if (this.#votes || !isVoter(this.#core!.membership.membership, this.identity.member)) return;
    this.#votes = true;
    this.#options.onVoter();
  }

  #tick(): void {
    if (this.#over) return;
    if (this.#core !== undefined) {
      this.#step({ type: 'tick' });
      return;
    }
    const at = now();
    this.#founding.tick();
    if (this.#founders.look(this.#founding, at)) this.#statusChanged = true;
    if (this.#statusChanged) this.#showStatus();
    this.#ticks?.planFor(at + BUSY_TICK_MS, at);
  }

  #doChores(): void {
    if (this.#over) return;
    this.#server.refused(refusedCount(this.#options.transport.counters));
    this.#members.measure();
    const at = now();
    this.#reportProblems(at);
    this.#levelGuard.stopBesideOldMember();
    if (this.#core === undefined || this.#over) return;
    if (at < this.#reviewAt) return;
    this.#reviewAt = at + REVIEW_MS;
    this.#describeOthers();
    if (this.#core.role === 'master' && this.#cluster !== undefined) {
      this.#levelGuard.warnOfOldInstances(this.#cluster, this.#core.level);
    }
    if (!this.#status.isAtRest() || at - this.#statusAt >= RESTING_STATUS_MS) this.#showStatus();
  }

  /** Tells the core which instances are connected, which levels they support, and how far away they are. */
  #describeOthers(): void {
    this.#members.meet();
    this.#step({ type: 'levels', levels: this.#levels.all(now()) });
    this.#members.reportRoundTrips();
  }

  #reportProblems(at: number): void {
    const core = this.#core;
    const problems = core ? this.#ownHealth.look(core, this.#server.beats, at) : [];
    if (this.#options.transport.peers().some((peer) => this.#levels.isTooNew(peer))) problems.push('old-program');
    this.#members.lookForSuccessor(this.#cluster);
    if (this.#members.isReplaced) problems.push('replaced');
    problems.push(...this.#server.problems, ...this.#transfers.problems);
    if (!this.#health.say(problems, at)) return;
    this.#statusChanged = true;
    this.#events.problems(this.identity.member, problems, at);
  }

  #showStatus(): void {
    this.#statusAt = now();
    this.#statusChanged = false;
    this.#shownLevel = this.#core?.level ?? FIRST_LEVEL;
    this.#members.update(this.#core?.membership.membership ?? NO_MEMBERS);
    const status = this.status();
    this.#server.setStatus(status);
    this.#events.compared(status, now());
    this.#events.awaited(status, now());
  }

  /**
   * Passes a message to the clients if its sender belongs to this cluster. Instances that are still joining, or belong to no
   * cluster, are connected too.
   */
  #hand(from: Peer, body: Uint8Array): void {
    if (from.cluster === this.#cluster) this.#server.message(from.incarnation.member, body);
  }

  #step(event: Event): void {
    const core = this.#core;
    if (core === undefined || this.#over) return;
    const at = now();
    let effects: Effect[];
    try {
      effects = core.step(event, at);
    } catch (cause) {
      this.#fail(new LogFailedError(`the consensus core stopped: ${(cause as Error).message}`, { cause }));
      return;
    }
    this.#showLease(core, at);
    // The level at the end of the log, which is known right after a restart. An older program that heard a lower one
    // would join, and could then join no other cluster.
    this.#levels.say(core.membership.membership.level, at);
    this.#server.logEndsAt(core.lastIndex, core.log.durable);
    // This comes before the effects, so that the list of a new master arrives before its first heartbeat.
    const isNewList = this.#commits.say(core, at);
    if (isNewList) this.#statusChanged = true;
    this.#ticks?.planFor(core.tickAt, at);
    const applied = this.#perform(effects, at);
    // A voter shows as left out before the first reply that did not wait for it.
    if (isNewList && applied.length > 0) this.#showStatus();
    this.#requests.publish(applied);
    this.#events.stepped(effects, core, at);
    this.#removals.look(core, at);
    if (this.#status.stepped(core)) this.#statusChanged = true;
    if (this.#statusChanged || core.level !== this.#shownLevel) this.#showStatus();
  }

  #showLease(core: Core, at: number): void {
    const until = this.#members.isReplaced ? 0 : core.leaseUntil(at);
    if (until === Number.POSITIVE_INFINITY) this.#server.answerUntil(ANSWER_FOREVER);
    else this.#server.answerUntil(until > 0 ? BigInt(Math.floor(until * NANOSECONDS_PER_MS)) : 0n);
  }

  /** @returns the committed entries for the clients */
  #perform(effects: readonly Effect[], at: number): Entry[] {
    const applied: Entry[] = [];
    for (const effect of effects) {
      switch (effect.type) {
        case 'persist':
          this.#persist(effect);
          break;
        case 'send':
          // A replaced member only listens, so it helps neither to elect a master nor to keep one.
          if (this.#members.isReplaced) break;
          // A message that cannot be sent now counts as lost. The core sends it again if necessary.
          this.#options.transport.send(effect.message.to, kindOf(effect.message), encodeMessage(effect.message));
          if (effect.message.type === 'snapshot-chunk') freeBuffer(effect.message.data);
          if (this.#options.logger.writes('debug'))
            logDecision(this.#options.logger, effect.message, (member) => this.#status.nameOf(member) || member);
          break;
        case 'apply':
          this.#apply(effect.entries, applied, at);
          break;
        case 'restore':
          this.#server.restore(this.#options.snapshots.installed(effect.meta.index));
          break;
        case 'reply':
          this.#requests.reply(effect);
          break;
        case 'role':
          // The first entry of the new term. Until it is applied, entries acknowledged by earlier masters may be missing.
          if (effect.role === 'master') this.#server.answerFrom(this.#core!.lastIndex);
          this.#statusChanged = true;
          break;
        case 'membership':
          this.#heedVote();
          this.#statusChanged = true;
          break;
        case 'read-snapshot':
          this.#transfers.read(effect);
          break;
        case 'stage-chunk':
          this.#transfers.stage(effect);
          break;
        case 'trim': {
          const { index, membership } = effect.base;
          void this.#options.disk.change('trim', index, formatMembership(membership));
          break;
        }
        case 'transfer-ended':
          this.#requests.handedOver(effect.outcome === 'handed-over');
          break;
        case 'removal':
          this.#removals.answered(effect.outcome, this.#core!.master);
          break;
        case 'older-data':
          this.#ownHealth.foundOlderData(now());
          break;
        case 'halt':
          this.#fail(
            new LogFailedError(
              'another instance is running with a copy of this data folder: start this one with an empty data folder',
            ),
          );
          break;
      }
    }
    return applied;
  }

  /**
   * Sorts committed entries. Those from before this run may be the whole log, so the server only learns their index and reads
   * them for subscribers that need them. The others are added to `applied`.
   */
  #apply(entries: readonly Entry[], applied: Entry[], at: number): void {
    const { index: first } = entries[0];
    const old = Math.min(Math.max(this.#storedTo - first + 1, 0), entries.length);
    if (old > 0) this.#server.committed(first + old - 1);
    for (let i = 0; i < entries.length; i++) {
      const { membership } = entries[i];
      if (i >= old) applied.push(entries[i]);
      if (membership === null) continue;
      if (i < old) this.#events.belongs(membership);
      else this.#events.committed(membership, at);
    }
  }

  #persist(effect: Persist): void {
    if (this.#levelGuard.refuses(levelOf(effect))) return;
    const { seq, truncateFrom, snapshot } = effect;
    if (truncateFrom !== null) this.#storedTo = Math.min(this.#storedTo, truncateFrom - 1);
    if (snapshot?.keepLater === false) this.#storedTo = Math.min(this.#storedTo, snapshot.meta.index);
    const beganAt = now();
    void this.#options.disk.persist(effect).then(() => {
      // Installing a snapshot takes long on any disk.
      if (snapshot === null) this.#ownHealth.disk.wrote(now() - beganAt, now());
      this.#step({ type: 'persisted', seq });
      this.#server.saved();
    });
  }

  #happened(event: ClusterEvent): void {
    if (event.kind === 'problem' || event.kind === 'recovered') this.#statusChanged = true;
    this.#server.happened(event);
    logEvent(this.#options.logger, event, this.identity.member);
  }

  #fail(error: LogFailedError): void {
    if (this.#over) return;
    this.#failure = error;
    this.#stop();
    this.#server.fail(error);
    // Close the connections immediately, so that the other members elect a new master.
    void this.#options.transport.close();
  }
}

const NANOSECONDS_PER_MS = 1e6;
/** How often the core learns who is connected, and clients the content of keepalives. Changes of roles and members are reported immediately. */
const REVIEW_MS = 250;
/** How often clients get the status while only its times change. Each status wakes every thread. */
const RESTING_STATUS_MS = 1_000;
/** The longest time for each of two steps of stopping: handing mastership over, and settling proposals. */
const FINISH_MS = 1_000;
/** Members that are running have connected after this long. */
const MEET_MS = 3_000;

/** The process's clock in milliseconds. All its threads share it, so the lease ends at the same time for all. */
function now(): number {
  const [seconds, nanoseconds] = process.hrtime();
  return seconds * 1_000 + nanoseconds / NANOSECONDS_PER_MS;
}
