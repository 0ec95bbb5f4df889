import { setTimeout as pause } from 'node:timers/promises';
import type { Logger } from '../../runtime/logger.ts';
import type { ClusterEvent } from '../cluster-event.ts';
import { graceOf } from '../consensus/config.ts';
import type { Incarnation } from '../consensus/identity.ts';
import { logEvent } from '../engine/event-log.ts';
import { EventRecorder } from '../engine/event-recorder.ts';
import type { LogEngine, Proposal, RestoredSnapshot } from '../engine/log-engine.ts';
import type { Refusal } from '../engine/log-messages.ts';
import type { LogOptions } from '../engine/log-options.ts';
import type { LogServer } from '../engine/log-server.ts';
import { MemberHealth } from '../engine/member-health.ts';
import { MemberWatch } from '../engine/member-watch.ts';
import { MAX_MESSAGES_QUEUED_BYTES } from '../engine/message-flow.ts';
import { KIND_CLIENT } from '../engine/message-kinds.ts';
import { ServingWatch } from '../engine/serving-watch.ts';
import type { SnapshotFiles } from '../engine/snapshot-files.ts';
import { oldMemberReason, oldProgramReason } from '../feature-levels.ts';
import { type ClusterStatus, LogFailedError, type MemberId } from '../replicated-log.ts';
import type { LogEntry } from '../storage/log-entry.ts';
import type { Identity } from '../storage/log-store.ts';
import { type MemberTransport, type Peer, refusedCount } from '../transport/member-transport.ts';
import { Compaction } from './compaction.ts';
import type { Contact } from './contact.ts';
import { type EtcdClient, now } from './etcd-client.ts';
import { Follower } from './follower.ts';
import { History, type SnapshotInfo } from './history.ts';
import { Housekeeping } from './housekeeping.ts';
import type { Keys } from './keys.ts';
import { Lease } from './lease.ts';
import { LogWriter } from './log-writer.ts';
import { CONFIRM_MS, type LogEnd, Mastership } from './mastership.ts';
import type { MemberFile } from './member-file.ts';
import { MemoryLog } from './memory-log.ts';
import { OwnStatus, QUORUM } from './own-status.ts';
import { entriesOf, type LogHead, type LogRecord, lastOf, NO_LOG } from './records.ts';
import { type Registration, Roster } from './roster.ts';
import { Space } from './space.ts';

export interface EtcdEngineOptions extends LogOptions {
  /** The highest feature level that this program supports. */
  readonly level: number;
  readonly leastLevel: number;
  readonly keepLogBytes: number;
  readonly replaceAfterMs: number;
  readonly electionTimeoutMs: number;
  /** See `EtcdAccess`. */
  readonly compactSeconds: number | undefined;
  readonly client: EtcdClient;
  readonly contact: Contact;
  readonly keys: Keys;
  readonly file: MemberFile;
  readonly snapshots: SnapshotFiles;
  readonly transport: MemberTransport;
  readonly logger: Logger;
}

/**
 * A log engine on etcd. etcd keeps the log, elects the master and lists the members. The members' transport carries messages between clients
 * and proves the death of a master.
 *
 * Invariants:
 * - Entries are published in index order, each once: by the master when etcd has stored them, by the others as the watch delivers them.
 * - Everything up to `LogEnd.head` is stored by a majority of etcd's nodes.
 */
export class EtcdEngine implements LogEngine {
  readonly identity: Identity;
  readonly #options: EtcdEngineOptions;
  readonly #self: Incarnation;
  readonly #end: LogEnd = { head: NO_LOG };
  readonly #log = new MemoryLog(0);
  readonly #lease: Lease;
  readonly #mastership: Mastership;
  readonly #writer: LogWriter;
  readonly #follower: Follower;
  readonly #history: History;
  readonly #housekeeping: Housekeeping;
  readonly #compaction: Compaction | undefined;
  readonly #space: Space;
  readonly #roster: Roster;
  readonly #members: MemberWatch;
  readonly #events: EventRecorder;
  readonly #health: MemberHealth;
  readonly #serving: ServingWatch;
  readonly #status: OwnStatus;
  /** Set by `start`. */
  #server!: LogServer;
  #snapshot: SnapshotInfo | undefined;
  #wasMaster = false;
  #mayAnswer = false;
  #isServing = true;
  #handOverAt = 0;
  #ticker: NodeJS.Timeout | undefined;
  #confirmAt = 0;
  #statusAt = 0;
  #upkeepAt = 0;
  #isStatusOld = false;
  #isOver = false;
  #failure: LogFailedError | undefined;

  constructor(options: EtcdEngineOptions) {
    this.#options = options;
    const { client, keys, transport, logger, snapshots, file } = options;
    this.identity = file.identity;
    this.#self = transport.self;
    this.#serving = new ServingWatch(now());
    this.#health = new MemberHealth(transport);
    this.#events = new EventRecorder({
      self: this.identity.member,
      nameOf: (member) => this.#status.nameOf(member),
      silentMs: (member) => this.#status.viewOf(member)?.silentMs ?? 0,
      emit: (event) => this.#happened(event),
      unixTime: Date.now,
      quorum: () => QUORUM,
    });
    this.#members = new MemberWatch({
      transport,
      folder: options.folder,
      launch: options.launch,
      rules: options.rules,
      describe: () => this.#status.keepalive(),
      onEvent: (event) => {
        if (event.type === 'died') this.#mastership.died(event.member, event.boot);
      },
      onChange: () => {
        this.#isStatusOld = true;
      },
      graceMs: graceOf(options.electionTimeoutMs),
      onGenesis: () => {},
      onClientMessage: (from, body) => this.#hand(from, body),
      onHealth: (from, body) => this.#events.problems(from.incarnation.member, this.#health.heard(from, body), now()),
      onConnected: () => this.#health.connected(),
      onLevels: () => {},
      events: this.#events,
      now,
      logger,
    });
    const onBehind = () => this.#follower.restart();
    this.#lease = new Lease(client, options.electionTimeoutMs, () => this.#roster.tick());
    this.#mastership = new Mastership({
      client,
      keys,
      self: this.#self,
      end: this.#end,
      lease: () => this.#lease.id,
      isFit: () => this.#isServing && !this.#members.isReplaced,
      mayChallenge: (master) => this.#status.mayChallenge(master),
      answerUntil: (until) => this.#answerUntil(until),
      onChange: () => this.#masterChanged(),
      onTerm: (record) => this.#received(record),
      onBehind,
    });
    this.#writer = new LogWriter({
      client,
      keys,
      end: this.#end,
      mastership: this.#mastership,
      onWritten: (record, proposals) => this.#publish(record, proposals),
      onBehind,
      reject: (proposals, reason) => this.#server.reject(proposals, reason),
    });
    this.#follower = new Follower(
      client,
      keys,
      {
        synced: (state, head, revision) => this.#synced(state, head, revision),
        changed: (key, value, revision) => this.#changed(key, value, revision),
        record: (record) => this.#received(record),
        failed: (error) => this.#fail(error),
      },
      logger,
    );
    this.#history = new History({
      client,
      keys,
      log: this.#log,
      files: snapshots,
      newest: () => this.#snapshot,
      onLoaded: () => this.#server.committed(this.#log.last),
      onRestored: (snapshot) => {
        this.#events.restored(now());
        this.#server.restore(snapshot);
      },
      logger,
    });
    this.#housekeeping = new Housekeeping({
      client,
      keys,
      end: this.#end,
      mastership: this.#mastership,
      files: snapshots,
      make: (path) => this.#server.takeSnapshot(path),
      newest: () => this.#snapshot,
      keepLogBytes: options.keepLogBytes,
      logger,
    });
    const { compactSeconds } = options;
    if (compactSeconds !== undefined) this.#compaction = new Compaction(client, compactSeconds * 1_000, logger);
    this.#space = new Space(client, keys, logger);
    this.#roster = new Roster({
      client,
      keys,
      mastership: this.#mastership,
      describe: () => this.#registration(),
      isAlive: (member) => this.#status.isAlive(member),
      revision: () => this.#follower.revision,
      replaceAfterMs: options.replaceAfterMs,
      leastLevel: options.leastLevel,
    });
    this.#status = new OwnStatus({
      ...options,
      identity: this.identity,
      end: this.#end,
      mastership: this.#mastership,
      roster: this.#roster,
      members: this.#members,
      health: this.#health,
      tables: () => this.#server?.state,
    });
  }

  /** Starts taking part in the cluster. Resolves when the end of the log is known. @throws {LogFailedError} */
  async start(server: LogServer): Promise<void> {
    this.#server = server;
    this.#options.transport.setCluster(this.identity.clusterUuid);
    this.#events.started(0, now());
    this.#lease.start();
    await this.#follower.start();
    if (this.#failure !== undefined) throw this.#failure;
    this.#events.belongs(this.#roster.membership);
    this.#members.start();
    this.#ticker = setInterval(() => this.#tick(), TICK_MS);
    this.#showStatus();
  }

  /** Sets the port that clients use to reach this instance. */
  describe(clientPort: number): void {
    this.#status.clientPort = clientPort;
    this.#showStatus();
  }

  shareRules(rules: string): void {
    this.#members.rules = rules;
    this.#showStatus();
  }

  status(): ClusterStatus {
    return this.#status.ofCluster();
  }

  propose(proposals: readonly Proposal[]): void {
    if (this.#isOver || this.#members.isReplaced || this.#roster.isBelowLeastLevel)
      this.#server.reject(proposals, { code: 'NOT_MASTER', master: undefined });
    else this.#writer.propose(proposals);
  }

  async transferMastership(): Promise<void> {
    if (!this.#mastership.isMaster || this.#isOver) {
      throw new Error('this instance is not the master: ask the master to hand over');
    }
    // An instance that has just started is connected a moment before etcd reports it. Until then, only those without a valid lease may be listed.
    const triedLeases = new Set<string | undefined>();
    for (const until = now() + SUCCESSOR_MS; now() < until; await pause(TICK_MS)) {
      const untried = this.#status.successors().filter(({ lease }) => !triedLeases.has(lease));
      if (await this.#handOver(untried)) return;
      for (const { lease } of untried) triedLeases.add(lease);
      if (this.#isOver || !this.#mastership.isMaster || this.#options.transport.peers().length === 0) break;
    }
    throw new Error('mastership could not be handed over: no other instance is ready; try again');
  }

  async removeMember(member: MemberId): Promise<Refusal | undefined> {
    if (!this.#mastership.isMaster || this.#isOver) return { code: 'NOT_MASTER', master: this.#mastership.master };
    if (!this.#roster.members.has(member)) return { code: 'NO_MEMBER' };
    if (this.#status.isAlive(member)) return { code: 'MEMBER_ALIVE' };
    try {
      if (await this.#roster.remove(member)) {
        this.#membersChanged();
        return undefined;
      }
      return { code: 'NOT_MASTER', master: this.#mastership.master };
    } catch {
      return { code: 'UNCERTAIN', why: 'etcd did not reply' };
    }
  }

  send(to: MemberId, message: Uint8Array): void {
    const { transport } = this.#options;
    if (this.#isOver || !this.#roster.members.has(to)) return;
    if (transport.queuedBytes(to) + message.length > MAX_MESSAGES_QUEUED_BYTES) return;
    transport.send(to, KIND_CLIENT, message);
  }

  serving(): void {
    this.#events.serving(now());
  }

  // The log, as far as it is in memory.

  get firstIndex(): number {
    return this.#log.base + 1;
  }

  get lastIndex(): number {
    return this.#log.last;
  }

  get restored(): RestoredSnapshot | undefined {
    return this.#options.snapshots.restored;
  }

  read(from: number, maxBytes: number, maxEntries: number): LogEntry[] {
    return this.#log.read(from, maxBytes, maxEntries);
  }

  obtain(after: number): boolean {
    this.#history.obtain(after);
    return true;
  }

  trimTo(index: number): void {
    this.#log.trimTo(index);
  }

  /** Settles the proposals and hands mastership over. Each step takes a limited time. */
  async finish(): Promise<void> {
    if (!this.#isOver) {
      await this.#writer.settled(FINISH_MS);
      if (this.#mastership.isMaster) {
        await Promise.race([this.#handOver(), new Promise((resolve) => setTimeout(resolve, FINISH_MS).unref())]);
      }
    }
    this.#writer.abandon();
    await this.#stop();
  }

  /** Resolves when what the engine writes beside the log is on the disk. */
  saved(): Promise<void> {
    return this.#members.saved();
  }

  async #stop(): Promise<void> {
    this.#isOver = true;
    clearInterval(this.#ticker);
    this.#members.close();
    this.#follower.close();
    this.#history.close();
    await this.#mastership.close();
    await this.#lease.close();
  }

  #tick(): void {
    const at = now();
    this.#mastership.tick();
    this.#isServing = this.#serving.look(this.#server.beats, at);
    const problems = [...this.#space.problems, ...this.#server.problems];
    if (!this.#isServing) problems.unshift('not-serving');
    this.#members.lookForSuccessor(this.identity.clusterUuid);
    if (this.#members.isReplaced) {
      problems.push('replaced');
      this.#answerUntil(0);
    }
    if (this.#health.say(problems, at)) {
      this.#isStatusOld = true;
      this.#events.problems(this.identity.member, problems, at);
    }
    const hasStalled = this.#serving.hasStalledFor(graceOf(this.#options.electionTimeoutMs));
    if ((hasStalled || this.#members.isReplaced) && this.#mastership.isMaster && at >= this.#handOverAt) {
      this.#handOverAt = at + HAND_OVER_PAUSE_MS;
      void this.#handOver();
    }
    if (at >= this.#confirmAt) {
      this.#confirmAt = at + CONFIRM_MS;
      void this.#mastership.confirm();
      this.#reachLeastLevel();
    }
    if (at >= this.#upkeepAt) {
      this.#upkeepAt = at + UPKEEP_MS;
      this.#server.refused(refusedCount(this.#options.transport.counters));
      this.#members.meet();
      this.#introduce();
      void this.#follower.check(this.#end.head);
      this.#roster.tick();
      this.#housekeeping.tick();
      void this.#compaction?.tick(at, this.#follower.revision, this.#mastership.isMaster);
      void this.#space.look(at);
    }
    if (this.#isStatusOld || at >= this.#statusAt) {
      this.#showStatus();
      void this.#mastership.challenge();
    }
  }

  /** Clients wait for this, so it does not wait for the next upkeep. */
  #reachLeastLevel(): void {
    if (!this.#roster.isBelowLeastLevel || this.#isOver) return;
    const old = this.#status.livingBelow(this.#options.leastLevel);
    if (old !== undefined) this.#fail(new LogFailedError(oldMemberReason(old.host)));
    else if (this.#mastership.isMaster) this.#roster.tick();
  }

  #registration(): Registration {
    const { name, transport, level, file } = this.#options;
    const { host, port } = transport;
    return { ...this.#self, name, host, port, level, lease: this.#lease.id, lock: file.lock, deletesChallenges: true };
  }

  #showStatus(): void {
    this.#statusAt = now() + STATUS_MS;
    this.#isStatusOld = false;
    this.#members.update(this.#roster.membership);
    const status = this.status();
    this.#server.setStatus(status);
    this.#events.compared(status, now());
  }

  #answerUntil(leaseUntil: number): void {
    const until = this.#members.isReplaced || this.#roster.isBelowLeastLevel ? 0 : leaseUntil;
    this.#server.answerUntil(BigInt(Math.floor(until * NANOSECONDS_PER_MS)));
    // Clients report that they serve when they hear of the mastership, so tell them again once they may answer.
    if (until > 0 && !this.#mayAnswer) this.#isStatusOld = true;
    this.#mayAnswer = until > 0;
  }

  // What etcd reports.

  #synced(state: ReadonlyMap<string, string>, head: LogHead, revision: number): void {
    const { keys } = this.#options;
    this.#setSnapshot(state.get(keys.snapshot));
    // While this instance writes, or has just written, this may be an older end.
    if (!this.#writer.isWriting && head.index >= this.#log.last) {
      this.#end.head = { ...head, term: Math.max(head.term, this.#end.head.term) };
      if (head.index > this.#log.last) {
        // Clients that lack entries ask for them: see `obtain`.
        this.#log.reset(head.index);
        this.#server.committed(head.index);
      }
    }
    this.#roster.synced(state);
    this.#membersChanged();
    this.#mastership.heard(state.get(keys.master), revision);
  }

  #changed(key: string, value: string | undefined, revision: number): void {
    const { keys } = this.#options;
    if (key === keys.master) this.#mastership.heard(value, revision);
    else if (key === keys.snapshot) this.#setSnapshot(value);
    else if (this.#roster.changed(key, value)) this.#membersChanged();
  }

  #received(record: LogRecord): void {
    if (this.#mastership.isMaster || lastOf(record) <= this.#log.last) return;
    if (record.first !== this.#log.last + 1) {
      this.#follower.restart();
      return;
    }
    this.#end.head = {
      index: lastOf(record),
      term: Math.max(this.#end.head.term, record.term),
      bytes: record.logBytes,
    };
    this.#publish(record);
  }

  #publish(record: LogRecord, proposals: readonly Proposal[] = []): void {
    const entries = entriesOf(record);
    this.#log.append(entries);
    this.#server.publish(entries.map((entry, i) => (i in proposals ? { ...entry, proposal: proposals[i] } : entry)));
  }

  #setSnapshot(value: string | undefined): void {
    this.#snapshot = value === undefined ? undefined : (JSON.parse(value) as SnapshotInfo);
  }

  #masterChanged(): void {
    const { isMaster, isByOrder, master = null } = this.#mastership;
    if (isMaster && !this.#wasMaster) this.#server.answerFrom(this.#log.last);
    if (!isMaster && this.#wasMaster) {
      this.#writer.deposed();
      // Records were ignored while this instance was the master.
      this.#follower.restart();
    }
    this.#wasMaster = isMaster;
    const { term, index } = this.#end.head;
    const view = { term, byOrder: isByOrder, commitIndex: index, lastIndex: index };
    this.#events.stepped([{ type: 'role', role: this.#status.role, term, master }], view, now());
    this.#isStatusOld = true;
    if (this.#ticker === undefined) return;
    this.#showStatus();
    this.#reachLeastLevel();
  }

  #membersChanged(): void {
    const { membership, level, members } = this.#roster;
    const { level: supported } = this.#options;
    if (this.#ticker !== undefined) this.#events.committed(membership, now());
    this.#isStatusOld = true;
    if (level > supported) this.#fail(new LogFailedError(oldProgramReason(level, supported)));
    const own = members.get(this.identity.member);
    if (own !== undefined && own.nonce !== this.#self.nonce && own.boot >= this.#self.boot) {
      this.#fail(
        new LogFailedError(
          'another instance is running with a copy of this data folder: start this one with an empty data folder',
        ),
      );
    }
  }

  /** Hands mastership to the living member that has applied the most. @returns false if there is none */
  async #handOver(ready = this.#status.successors()): Promise<boolean> {
    if (ready.length === 0) return false;
    try {
      if (!(await this.#writer.pause(Math.max(FINISH_MS, this.#options.electionTimeoutMs)))) return false;
      for (const { member, boot, nonce, lease } of ready) {
        if (await this.#mastership.handOver({ member, boot, nonce }, lease!)) return true;
      }
      return false;
    } finally {
      this.#writer.resume();
    }
  }

  // The other instances.

  /** Lets the transport connect to members that it has not found by itself. */
  #introduce(): void {
    const { transport } = this.#options;
    for (const { member, host, port } of this.#roster.members.values()) {
      if (member !== this.identity.member) transport.introduce?.(host, port);
    }
  }

  /** Passes a message to the clients if its sender belongs to this cluster. */
  #hand(from: Peer, body: Uint8Array): void {
    if (from.cluster === this.identity.clusterUuid) this.#server.message(from.incarnation.member, body);
  }

  #happened(event: ClusterEvent): void {
    this.#server.happened(event);
    logEvent(this.#options.logger, event, this.identity.member);
  }

  #fail(error: LogFailedError): void {
    if (this.#isOver) return;
    this.#failure = error;
    void this.#stop();
    this.#server.fail(error);
    void this.#options.transport.close();
  }
}

const TICK_MS = 10;
const NANOSECONDS_PER_MS = 1e6;
/** How often clients learn the content of keepalives. Changes of roles and members are reported immediately. */
const STATUS_MS = 250;
const UPKEEP_MS = 1_000;
/** The longest time for each of two steps of stopping: settling proposals, and handing mastership over. */
const FINISH_MS = 1_000;
/** How long a request to hand over waits for a connected instance to become ready. */
const SUCCESSOR_MS = 5_000;
/** Pause between two attempts of a master to hand over because its serving thread hangs. */
const HAND_OVER_PAUSE_MS = 5_000;
