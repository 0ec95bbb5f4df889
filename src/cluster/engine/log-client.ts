import { isMainThread, type MessagePort } from 'node:worker_threads';
import { Emitter } from '../../runtime/emitter.ts';
import type { SharedLatencies } from '../../runtime/latency.ts';
import type { ClusterEvent } from '../cluster-event.ts';
import {
  type ClusterStatus,
  LogFailedError,
  type MemberId,
  type MemoryLevel,
  type ReplicatedLog,
} from '../replicated-log.ts';
import type { Identity } from '../storage/log-store.ts';
import { EventFeed } from './event-feed.ts';
import { LogClosedError, LogGapError, LogOverloadedError, refusalError, rejectionError } from './log-errors.ts';
import {
  ANSWER_FOREVER,
  type ClientMessage,
  DEFAULT_WINDOW,
  type Grouping,
  MAX_BATCH_BYTES,
  type ServerMessage,
  SharedLogNumbers,
} from './log-messages.ts';
import { MAX_MEMBER_MESSAGE_BYTES, MessageFlow, ownBytes } from './message-flow.ts';
import { OpenProposals } from './open-proposals.ts';
import { type SubscribeOptions, type Subscriber, Subscription } from './subscription.ts';
import { WantedMessages } from './wanted-messages.ts';

/**
 * The log as one thread sees it, whatever engine runs behind the port.
 *
 * Invariants:
 * - The subscriber receives entries in index order without gaps.
 * - With a subscription, `propose` resolves only after the subscriber has received that entry.
 * - Every proposal settles: with an index, or with an error if it was rejected or the log failed or closed.
 */
export class LogClient implements ReplicatedLog {
  readonly identity: Identity;
  /**
   * Durations of the writes to the log on this instance's disk, each with its sync. Nothing is counted if etcd keeps
   * the log.
   */
  readonly diskLatencies: SharedLatencies;
  /** Resolves if storage failed, the log thread died or the subscriber threw. The instance must then stop. */
  readonly failed: Promise<Error>;
  readonly #port: MessagePort;
  readonly #shared: SharedLogNumbers;
  readonly #resolveFailed: (error: Error) => void;
  readonly #changes = { role: new Emitter<ClusterStatus>(), members: new Emitter<ClusterStatus>() };
  readonly #flows: { readonly out: MessageFlow; readonly in: MessageFlow };
  readonly #wanted: WantedMessages;
  readonly #messageListeners = new Set<MessageListener>();
  /** Undefined until a listener is added. */
  #events: EventFeed | undefined;
  /** This client's thread answers clients of the tracker: it calls `beat`. */
  #serves = false;
  /** `answerFrom` of the last mastership in which it reported that. */
  #servedFrom = 0n;
  readonly #proposals = new OpenProposals();
  readonly #transfers = new Map<number, { resolve: () => void; reject: (error: Error) => void }>();
  readonly #removals = new Map<number, { member: MemberId; resolve: () => void; reject: (error: Error) => void }>();
  #nextId = 1;
  #subscription: Subscription | undefined;
  #status: ClusterStatus;
  #end: Error | undefined;
  #closing: Promise<void> | undefined;
  #idle: (() => void) | undefined;

  /**
   * Connects to the log through a port from `RunningLog.connect()`.
   * @throws {LogFailedError} if the log thread has ended
   */
  static connect(port: MessagePort): Promise<LogClient> {
    return new Promise((resolve, reject) => {
      const refuse = () => reject(new LogFailedError('the log thread ended before it answered'));
      port.once('close', refuse);
      port.once('message', (message: ServerMessage) => {
        port.off('close', refuse);
        if (message.type === 'welcome') resolve(new LogClient(port, message));
        else reject(message.type === 'failed' ? new LogFailedError(message.reason) : new LogClosedError());
      });
    });
  }

  private constructor(port: MessagePort, welcome: Extract<ServerMessage, { type: 'welcome' }>) {
    this.#port = port;
    this.identity = welcome.identity;
    this.diskLatencies = welcome.diskLatencies;
    this.#status = welcome.status;
    this.#shared = new SharedLogNumbers(welcome.shared);
    this.#flows = { out: new MessageFlow(welcome.flows.out), in: new MessageFlow(welcome.flows.in) };
    this.#wanted = new WantedMessages(welcome.wanted);
    const { promise, resolve } = Promise.withResolvers<Error>();
    this.failed = promise;
    this.#resolveFailed = resolve;
    port.on('message', (message: ServerMessage) => this.#receive(message));
    port.on('close', () => this.#stop(new LogFailedError('the log thread ended')));
  }

  propose(batch: Uint8Array): Promise<bigint> {
    if (this.#end || this.#closing) return Promise.reject(this.#end ?? new LogClosedError());
    if (batch.length > MAX_BATCH_BYTES) {
      return Promise.reject(new RangeError(`a batch of ${batch.length} bytes is larger than ${MAX_BATCH_BYTES}`));
    }
    if (!this.#proposals.admits(batch.length)) {
      return Promise.reject(new LogOverloadedError(this.#proposals.undecided));
    }
    return new Promise((resolve, reject) => {
      const id = this.#nextId++;
      const bytes = batch.length;
      const own = ownBytes(batch);
      this.#post({ type: 'propose', id, batch: own }, [own.buffer]);
      this.#proposals.add(id, { resolve, reject, bytes });
    });
  }

  get status(): ClusterStatus {
    const commitIndex = this.#shared.commitIndex;
    if (commitIndex !== this.#status.commitIndex) {
      const appliedIndex = this.#subscription ? BigInt(this.#subscription.position) : commitIndex;
      const members = this.#status.members.map((member) =>
        member.id === this.#status.self ? { ...member, appliedIndex, lag: lagOf(appliedIndex, commitIndex) } : member,
      );
      this.#status = { ...this.#status, commitIndex, members };
    }
    return this.#status;
  }

  on(event: 'role' | 'members', listener: StatusListener): () => void {
    // Wrap the listener, so that one added twice is called twice and removed one at a time.
    return this.#changes[event].on((status) => listener(status));
  }

  mayAnswer(): boolean {
    const until = this.answerUntil();
    return until === ANSWER_FOREVER || (until !== 0n && process.hrtime.bigint() < until);
  }

  /**
   * Returns until when clients may be answered, in nanoseconds of `process.hrtime`, or 0.
   * @param position the last entry in the state from which they are answered; by default that of the subscription
   */
  answerUntil(position: bigint | number | undefined = this.#subscription?.position): bigint {
    if (this.#end || this.#closing) return 0n;
    const until = this.#shared.answerUntil;
    return position !== undefined && position < this.#shared.answerFrom ? 0n : until;
  }

  /** The number of committed entries that the log still has, for members that were offline. */
  get keptEntries(): number {
    return Math.max(0, Number(this.#shared.commitIndex - this.#shared.firstIndex) + 1);
  }

  /**
   * How many messages from the members' network were refused in this run: sent without the key or with a wrong one,
   * replayed or malformed. Includes connections that did not prove the key.
   */
  get refusedMessages(): number {
    return Number(this.#shared.refusedMessages);
  }

  /** The last entry that this instance has received, has on its disk, and knows to be committed. The first two are 0 with etcd. */
  get positions(): { received: bigint; stored: bigint; committed: bigint } {
    // Read the later steps first, so that none appears to be ahead of the receipt.
    const committed = this.#shared.commitIndex;
    const stored = this.#shared.storedIndex;
    return { received: this.#shared.receivedIndex, stored, committed };
  }

  transferMastership(): Promise<void> {
    if (this.#end || this.#closing) return Promise.reject(this.#end ?? new LogClosedError());
    return new Promise((resolve, reject) => {
      const id = this.#nextId++;
      this.#transfers.set(id, { resolve, reject });
      this.#post({ type: 'transfer', id });
    });
  }

  removeMember(member: MemberId): Promise<void> {
    if (this.#end || this.#closing) return Promise.reject(this.#end ?? new LogClosedError());
    return new Promise((resolve, reject) => {
      const id = this.#nextId++;
      this.#removals.set(id, { member, resolve, reject });
      this.#post({ type: 'remove', id, member });
    });
  }

  send(to: MemberId, message: Uint8Array): void {
    const bytes = message.length;
    if (bytes > MAX_MEMBER_MESSAGE_BYTES) {
      throw new RangeError(
        `a message of ${bytes} bytes to another instance is longer than ${MAX_MEMBER_MESSAGE_BYTES}`,
      );
    }
    if (this.#end || this.#closing || !this.#flows.out.admits(bytes)) return;
    const own = ownBytes(message);
    this.#post({ type: 'send', to, message: own }, [own.buffer]);
  }

  onMessage(listener: MessageListener): () => void {
    const call: MessageListener = (from, message) => listener(from, message);
    this.#messageListeners.add(call);
    this.#wanted.listens = true;
    return () => {
      if (this.#messageListeners.delete(call) && this.#messageListeners.size === 0) this.#wanted.listens = false;
    };
  }

  /**
   * Calls the listener with the messages from other instances whose first byte is `kind`. No other client gets them,
   * and the rest is not copied to this thread. Call it once, and not together with `onMessage`.
   */
  claimMessages(kind: number, listener: MessageListener): void {
    this.#messageListeners.add(listener);
    this.#wanted.claim(kind);
  }

  /**
   * Calls the listener with the last events of the cluster, oldest first, then with each new one. Returns a function
   * that removes the listener.
   */
  onEvent(listener: (event: ClusterEvent) => void): () => void {
    if (this.#events === undefined) {
      this.#events = new EventFeed();
      if (!this.#end && !this.#closing) this.#post({ type: 'watch' });
    }
    return this.#events.on(listener);
  }

  /**
   * Delivers every committed entry after `after`, from now on. Call it once per client.
   * If the subscriber throws, the client stops (see `failed`), because its state no longer matches the log.
   */
  subscribe(after: bigint, subscriber: Subscriber, options: SubscribeOptions = {}): Subscription {
    if (this.#subscription) throw new Error('this client already has a subscription');
    const window = options.window ?? DEFAULT_WINDOW;
    const subscription = new Subscription(
      Number(after),
      subscriber,
      window,
      options.acknowledge === 'manual',
      (index) => {
        if (!this.#end) this.#post({ type: 'acknowledge', index });
      },
    );
    this.#subscription = subscription;
    this.#post({
      type: 'subscribe',
      after: Number(after),
      window,
      snapshots: subscriber.snapshot !== undefined,
      onDisk: options.onDisk === true,
      inGroups: options.inGroups ?? 'never',
    });
    return subscription;
  }

  /** Changes the option `inGroups` of the subscription. */
  regroup(inGroups: Grouping): void {
    if (!this.#end) this.#post({ type: 'regroup', inGroups });
  }

  /** Tells the log that somebody waits for the entries up to `index`, so they must not wait for their group. */
  hurry(index: bigint): void {
    if (!this.#end) this.#post({ type: 'hurry', index: Number(index) });
  }

  /**
   * Reports that entries up to `index` are no longer needed, because the tables that hold their effect are safely on
   * disk.
   */
  trimmable(index: bigint): void {
    if (!this.#end) this.#post({ type: 'trimmable', index: Number(index) });
  }

  /**
   * Tells the other instances which entry the tables that answer clients have reached, and their hash there (at most 32
   * hexadecimal digits).
   */
  reportState(index: bigint, hash: string): void {
    if (!this.#end) this.#post({ type: 'state', index: Number(index), hash });
  }

  /** Reports how much memory this instance has left. All members show a shortage as its problem. */
  reportMemory(level: MemoryLevel): void {
    this.#shared.memory = level;
  }

  /**
   * Reports that the thread that answers clients is running. That thread calls it several times a second. If the calls
   * stop, another instance becomes the master.
   */
  beat(): void {
    this.#shared.beats++;
    this.#serves = true;
    this.#reportServing();
  }

  /**
   * Announces that the thread may be busy for long, or no longer answers clients, so that its silence is not taken for
   * a fault. The next `beat` ends the pause.
   */
  pauseBeat(): void {
    this.#serves = false;
    this.#shared.beats = 0n;
  }

  /** Waits for outstanding proposals, then disconnects from the log. The log itself keeps running. */
  close(): Promise<void> {
    this.#closing ??= this.#leave();
    return this.#closing;
  }

  async #leave(): Promise<void> {
    if (!this.#end && !this.#proposals.isEmpty) {
      await new Promise<void>((resolve) => {
        this.#idle = resolve;
      });
    }
    if (!this.#end) this.#post({ type: 'leave' });
    this.#stop(new LogClosedError());
    this.#port.close();
  }

  #post(message: ClientMessage, transfer: ArrayBuffer[] = []): void {
    this.#port.postMessage(message, transfer);
  }

  #receive(message: ServerMessage): void {
    if (this.#end) return;
    switch (message.type) {
      case 'published':
        this.#published(message);
        break;
      case 'rejected':
        for (const id of message.ids) this.#proposals.rejected(id, rejectionError(message.reason));
        break;
      case 'transferred': {
        const transfer = this.#transfers.get(message.id);
        this.#transfers.delete(message.id);
        if (message.problem === undefined) transfer?.resolve();
        else transfer?.reject(new Error(message.problem));
        break;
      }
      case 'removed': {
        const removal = this.#removals.get(message.id);
        this.#removals.delete(message.id);
        if (message.refusal === undefined) removal?.resolve();
        else removal?.reject(refusalError(message.refusal, removal.member));
        break;
      }
      case 'status':
        this.#newStatus(message.status);
        break;
      case 'events':
        for (const event of message.events) this.#events?.add(event);
        break;
      case 'message':
        this.#flows.in.received(message.message.length);
        for (const listener of this.#messageListeners) listener(message.from, message.message);
        break;
      case 'restored':
        this.#restored(message.index, message.path);
        break;
      case 'snapshot-wanted':
        void this.#makeSnapshot(message.id, message.path);
        break;
      case 'failed':
        this.#stop(message.code === 'LOG_GAP' ? new LogGapError(message.reason) : new LogFailedError(message.reason));
        break;
      case 'closed':
        this.#stop(new LogClosedError());
        break;
      case 'welcome':
        break;
    }
    if (this.#idle && this.#proposals.isEmpty) this.#idle();
  }

  #published(message: Extract<ServerMessage, { type: 'published' }>): void {
    const { proposals } = message;
    for (let i = 0; i < proposals.length; i += 2) this.#proposals.committed(proposals[i], proposals[i + 1]);
    if (message.batches.length > 0) {
      try {
        this.#subscription?.deliver(message.first, message.kinds, message.batches);
      } catch (error) {
        this.#stop(error instanceof Error ? error : new Error(String(error)));
        return;
      }
    }
    this.#resolveCommitted();
    this.#reportServing();
  }

  #restored(index: number, path: string): void {
    try {
      this.#subscription?.restore(index, path);
    } catch (error) {
      this.#stop(error instanceof Error ? error : new Error(String(error)));
      return;
    }
    this.#resolveCommitted();
  }

  /** Reports once per mastership that the thread of this client answers clients now. */
  #reportServing(): void {
    const from = this.#shared.answerFrom;
    if (!this.#serves || from === this.#servedFrom || !this.mayAnswer()) return;
    this.#servedFrom = from;
    this.#post({ type: 'serving' });
  }

  async #makeSnapshot(id: number, path: string): Promise<void> {
    let index = 0;
    let problem: { message: string; code: string | undefined } | undefined;
    try {
      index = Number(await this.#subscription!.snapshot(path));
    } catch (error) {
      const { message = String(error), code } = error as Partial<NodeJS.ErrnoException>;
      problem = { message, code };
    }
    if (!this.#end) this.#post({ type: 'snapshot-made', id, index, problem });
  }

  /** Settles the proposals whose entries the subscriber has received; without one, all that are committed. */
  #resolveCommitted(): void {
    this.#proposals.delivered(this.#subscription?.position ?? Number.POSITIVE_INFINITY);
  }

  #newStatus(status: ClusterStatus): void {
    if (isMainThread) this.#shared.mainBeats++;
    const old = this.#status;
    this.#status = status;
    if (old.role !== status.role || old.term !== status.term || old.master !== status.master) {
      this.#changes.role.emit(this.status);
    }
    this.#changes.members.emit(this.status);
    this.#reportServing();
  }

  #stop(reason: Error): void {
    if (this.#end) return;
    this.#end = reason;
    if (isMainThread) this.#shared.mainBeats = 0n;
    this.#proposals.stop(reason);
    for (const transfer of this.#transfers.values()) transfer.reject(reason);
    for (const removal of this.#removals.values()) removal.reject(reason);
    this.#transfers.clear();
    this.#removals.clear();
    this.#idle?.();
    if (!(reason instanceof LogClosedError)) this.#resolveFailed(reason);
  }
}

/**
 * Returns how many entries the tables lag behind; never negative. After a restart the tables may be ahead of the known
 * commit index.
 */
export function lagOf(appliedIndex: bigint, commitIndex: bigint): bigint {
  return commitIndex > appliedIndex ? commitIndex - appliedIndex : 0n;
}

type StatusListener = (status: ClusterStatus) => void;
type MessageListener = (from: MemberId, message: Uint8Array) => void;
