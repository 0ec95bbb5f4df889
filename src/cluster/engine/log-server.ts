import { type MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import { newLatencies, type SharedLatencies } from '../../runtime/latency.ts';
import { chores } from '../chores.ts';
import { type ClusterEvent, MAX_EVENTS } from '../cluster-event.ts';
import type { ClusterStatus, LogFailedError, MemberId, MemberProblem } from '../replicated-log.ts';
import type { LogEntry } from '../storage/log-entry.ts';
import type { CommittedEntry, LogEngine, Proposal, RestoredSnapshot } from './log-engine.ts';
import { gapReason } from './log-errors.ts';
import {
  type ClientMessage,
  FEED_BYTES,
  LEAST_TRIMMED_ENTRIES,
  MINIMUM_TAIL_ENTRIES,
  type Rejection,
  type ServerMessage,
  SharedLogNumbers,
  TRIM_SLICE_ENTRIES,
} from './log-messages.ts';
import { MainThreadWatch } from './main-thread-watch.ts';
import { MessageFlow, ownBytes } from './message-flow.ts';
import { SubscriberProgress } from './subscriber-progress.ts';
import { WantedMessages } from './wanted-messages.ts';

/**
 * The log thread's side of all LogClients, for any engine: collects proposals, delivers committed entries, trims the log.
 *
 * Invariants:
 * - A subscriber receives the entries in index order without gaps. Its unacknowledged entries stay within its window (one entry
 *   may exceed it). A subscriber that lags is fed from the log, so no queue grows in memory for it.
 * - Proposals that arrive while the engine is busy with a sync go to it together: group commit.
 * - An entry is trimmed only when the tables hold it durably, every subscriber was sent it, and enough later entries remain.
 */
export class LogServer {
  readonly #engine: LogEngine;
  readonly #shared = new SharedLogNumbers();
  readonly #diskLatencies: SharedLatencies;
  readonly #mainThread = new MainThreadWatch(performance.now());
  readonly #connections = new Set<Connection>();
  /** Snapshots in progress. The engine asks for one at a time. */
  readonly #snapshots = new Map<number, SnapshotRequest>();
  #nextSnapshot = 1;
  #proposals: Proposal[] = [];
  #turn: NodeJS.Immediate | undefined;
  #commitIndex: number;
  #trimmable = 0;
  #isTrimDue = false;
  /** The commit index at the last attempt to trim. */
  #trimmedAt = 0;
  #status: ClusterStatus;
  /** Oldest first, at most MAX_EVENTS. */
  readonly #events: ClusterEvent[] = [];
  #state: { readonly index: number; readonly hash: string } | undefined;
  #ended = false;
  readonly #stopChores = chores.add(() => this.#doChores());

  /** @param diskLatencies durations of the writes to the log on this instance's disk, if there are any */
  constructor(engine: LogEngine, status: ClusterStatus, diskLatencies = newLatencies()) {
    this.#engine = engine;
    this.#diskLatencies = diskLatencies;
    this.#status = status;
    this.#commitIndex = Number(status.commitIndex);
    this.#shared.commitIndex = status.commitIndex;
  }

  connect(port: MessagePort): void {
    const flows = { out: new MessageFlow(), in: new MessageFlow() };
    const connection: Connection = {
      port,
      subscriber: undefined,
      snapshots: false,
      flows,
      wanted: new WantedMessages(),
      watches: false,
    };
    this.#connections.add(connection);
    port.on('message', (message: ClientMessage) => this.#receive(connection, message));
    port.on('close', () => this.#gone(connection));
    this.#post(connection, {
      type: 'welcome',
      status: this.#status,
      identity: this.#engine.identity,
      shared: this.#shared.buffer,
      diskLatencies: this.#diskLatencies,
      flows: { out: flows.out.buffer, in: flows.in.buffer },
      wanted: connection.wanted.buffer,
    });
  }

  /** The state of the tables that a client last reported. */
  get state(): { readonly index: number; readonly hash: string } {
    return this.#state ?? { index: this.#commitIndex, hash: '' };
  }

  /** See `SharedLogNumbers`. */
  get beats(): bigint {
    return this.#shared.beats;
  }

  /** The problems of this instance that its clients show: a lack of memory, and a main thread that hangs. */
  get problems(): MemberProblem[] {
    const { memory } = this.#shared;
    const problems: MemberProblem[] = [];
    if (memory !== 'enough') problems.push('memory-low');
    if (memory === 'full') problems.push('memory-full');
    if (this.#mainThread.hangs) problems.push('main-thread-hangs');
    return problems;
  }

  /** Tells every client the new role or members. */
  setStatus(status: ClusterStatus): void {
    this.#status = status;
    this.#shared.firstIndex = BigInt(this.#engine.firstIndex);
    this.#mainThread.asked(this.#shared.mainBeats);
    for (const connection of this.#connections) this.#post(connection, { type: 'status', status });
    this.#wakeIfLagging();
  }

  /** Records an event and sends it to the clients that want events. */
  happened(event: ClusterEvent): void {
    this.#events.push(event);
    if (this.#events.length > MAX_EVENTS) this.#events.shift();
    for (const connection of this.#connections) {
      if (connection.watches) this.#post(connection, { type: 'events', events: [event] });
    }
  }

  /** @param nanoseconds the time until which clients may be answered; see SharedLogNumbers */
  answerUntil(nanoseconds: bigint): void {
    this.#shared.answerUntil = nanoseconds;
  }

  /** @param index the entry that a state machine must have received before its client answers; set before the lease begins */
  answerFrom(index: number): void {
    this.#shared.answerFrom = BigInt(index);
  }

  /** @param count the number of messages from the members' network refused in this run */
  refused(count: number): void {
    this.#shared.refusedMessages = BigInt(count);
  }

  /** Shows where this instance's log ends: in memory, and on its disk. */
  logEndsAt(received: number, stored: number): void {
    this.#shared.receivedIndex = BigInt(received);
    this.#shared.storedIndex = BigInt(stored);
  }

  /** Delivers entries that are now durable on a quorum. They follow the last committed entry. The engine still owns them. */
  publish(entries: readonly CommittedEntry[]): void {
    if (entries.length === 0) return;
    const first = entries[0].index;
    this.#commitIndex = entries[entries.length - 1].index;
    this.#shared.commitIndex = BigInt(this.#commitIndex);
    const proposals = new Map<object, number[]>();
    let bytes = 0;
    for (const { proposal, batch, index } of entries) {
      bytes += batch.length;
      if (!proposal) continue;
      const own = proposals.get(proposal.client);
      if (own) own.push(proposal.id, index);
      else proposals.set(proposal.client, [proposal.id, index]);
    }
    this.#handOut(first, entries, bytes, proposals);
    this.#wakeIfLagging();
  }

  /** Reports that this instance's disk has more entries than before. */
  saved(): void {
    this.#wakeIfLagging();
  }

  /**
   * Reports that the engine's entries up to `index` are durable on a quorum, and that none is a proposal of this run. Subscribers
   * that lack them receive them.
   */
  committed(index: number): void {
    this.#commitIndex = Math.max(this.#commitIndex, index);
    this.#shared.commitIndex = BigInt(this.#commitIndex);
    this.#wake();
  }

  /**
   * Reports that a snapshot replaced everything up to its index. Subscribers that have not reached it continue from the snapshot.
   */
  restore({ index }: RestoredSnapshot): void {
    this.committed(index);
  }

  /**
   * Asks the state machine for a copy of itself.
   * @param path the file to create
   * @returns the index of the last entry included; rejects if no client can make a snapshot
   */
  takeSnapshot(path: string): Promise<number> {
    const provider = [...this.#connections].find(({ snapshots }) => snapshots);
    if (!provider) return Promise.reject(new Error('no client can make a snapshot of the state machine'));
    return new Promise((resolve, reject) => {
      const id = this.#nextSnapshot++;
      this.#snapshots.set(id, { connection: provider, resolve, reject });
      this.#post(provider, { type: 'snapshot-wanted', id, path });
    });
  }

  /** Delivers a message from another instance. Takes ownership of the bytes. */
  message(from: MemberId, bytes: Uint8Array): void {
    if (this.#ended) return;
    for (const connection of this.#connections) {
      if (!connection.wanted.hasClaimed(bytes)) continue;
      if (connection.flows.in.admits(bytes.length)) this.#postMessage(connection, from, ownBytes(bytes));
      return;
    }
    let last: Connection | undefined;
    for (const connection of this.#connections) {
      if (!connection.wanted.listens || !connection.flows.in.admits(bytes.length)) continue;
      // Each listener gets its own copy. The last one gets the original bytes.
      if (last !== undefined) this.#postMessage(last, from, new Uint8Array(bytes));
      last = connection;
    }
    if (last !== undefined) this.#postMessage(last, from, ownBytes(bytes));
  }

  #postMessage(connection: Connection, from: MemberId, message: Uint8Array<ArrayBuffer>): void {
    this.#post(connection, { type: 'message', from, message }, [message.buffer]);
  }

  /** Rejects proposals that are not in the log (this instance is not the master) or whose outcome is unknown. */
  reject(proposals: readonly Proposal[], reason: Rejection): void {
    for (const connection of this.#connections) {
      const ids = proposals.filter((proposal) => proposal.client === connection).map((proposal) => proposal.id);
      if (ids.length > 0) this.#post(connection, { type: 'rejected', ids, reason });
    }
  }

  /** Reports that storage failed. Nothing is acknowledged any more, and clients reject their waiting proposals. */
  fail(error: LogFailedError): void {
    this.#end({ type: 'failed', code: error.code, reason: error.message });
  }

  /** Passes all proposals that have arrived to the engine. */
  drain(): void {
    if (this.#ended) return;
    for (const connection of this.#connections) {
      for (let next = receiveMessageOnPort(connection.port); next; next = receiveMessageOnPort(connection.port)) {
        this.#receive(connection, next.message as ClientMessage);
      }
    }
    this.#proposeWaiting();
  }

  /** Passes the proposals that have arrived to the engine, then tells the clients that the log is closed. */
  close(): void {
    this.drain();
    this.#end({ type: 'closed' });
  }

  #end(message: ServerMessage): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#shared.answerUntil = 0n;
    this.#proposals = [];
    clearImmediate(this.#turn);
    this.#stopChores();
    for (const connection of this.#connections) {
      this.#post(connection, message);
      connection.port.close();
    }
  }

  #receive(connection: Connection, message: ClientMessage): void {
    if (this.#ended) return;
    switch (message.type) {
      case 'propose':
        this.#proposals.push({ batch: message.batch, client: connection, id: message.id });
        break;
      case 'subscribe':
        connection.snapshots = message.snapshots;
        this.#subscribe(connection, message);
        break;
      case 'acknowledge':
        connection.subscriber?.acknowledge(message.index);
        this.#wakeIfLagging();
        return;
      case 'regroup':
        if (connection.subscriber) connection.subscriber.inGroups = message.inGroups;
        break;
      case 'hurry':
        connection.subscriber?.release(message.index);
        break;
      case 'trimmable':
        this.#trimmable = Math.max(this.#trimmable, message.index);
        this.#isTrimDue = true;
        this.#removeSpentSnapshot();
        break;
      case 'transfer':
        this.#engine.transferMastership().then(
          () => this.#post(connection, { type: 'transferred', id: message.id, problem: undefined }),
          (error: Error) => this.#post(connection, { type: 'transferred', id: message.id, problem: error.message }),
        );
        break;
      case 'remove':
        void this.#engine
          .removeMember(message.member)
          .then((refusal) => this.#post(connection, { type: 'removed', id: message.id, refusal }));
        break;
      case 'state':
        this.#state = { index: message.index, hash: message.hash };
        this.#removeSpentSnapshot();
        return;
      case 'snapshot-made': {
        const request = this.#snapshots.get(message.id);
        this.#snapshots.delete(message.id);
        if (message.problem === undefined) request?.resolve(message.index);
        else request?.reject(Object.assign(new Error(), message.problem));
        break;
      }
      case 'send':
        connection.flows.out.received(message.message.length);
        this.#engine.send(message.to, message.message);
        return;
      case 'watch':
        connection.watches = true;
        this.#post(connection, { type: 'events', events: this.#events });
        return;
      case 'serving':
        this.#engine.serving();
        return;
      case 'leave':
        this.#gone(connection);
        connection.port.close();
        break;
    }
    this.#wake();
  }

  #gone(connection: Connection): void {
    this.#connections.delete(connection);
    for (const [id, request] of this.#snapshots) {
      if (request.connection !== connection) continue;
      this.#snapshots.delete(id);
      request.reject(new Error('the client that was making the snapshot has disconnected'));
    }
  }

  #subscribe(connection: Connection, request: Extract<ClientMessage, { type: 'subscribe' }>): void {
    const { after } = request;
    // The tables never run ahead of the disk, but after a restart they may be ahead of the known commit index.
    const last = Math.max(this.#commitIndex, this.#engine.lastIndex);
    const isMissing = after < this.#engine.firstIndex - 1 && !this.#isInstalling && !this.#canRestore(after);
    if ((isMissing && !this.#engine.obtain(after)) || after > last) {
      const reason = gapReason(after, this.#engine.firstIndex, last);
      this.#post(connection, { type: 'failed', code: 'LOG_GAP', reason });
      return;
    }
    connection.subscriber = new SubscriberProgress(request);
    connection.subscriber.release(last);
  }

  #doChores(): void {
    this.#mainThread.look(this.#shared.mainBeats, performance.now());
    for (const { subscriber } of this.#connections) subscriber?.releaseGroup(this.#commitIndex);
    // The engine may keep more than the tables need, so new entries can let it trim old ones.
    this.#isTrimDue ||= this.#commitIndex - this.#trimmedAt >= TRIM_SLICE_ENTRIES;
    if (this.#isTrimDue) this.#wake();
    else this.#wakeIfLagging();
  }

  #wakeIfLagging(): void {
    for (const { subscriber } of this.#connections) {
      if (subscriber?.hasCredit && subscriber.sent < this.#availableTo(subscriber)) this.#wake();
    }
  }

  /** Does the work of one turn of the event loop, after all the messages that had arrived. */
  #wake(): void {
    if (this.#ended) return;
    this.#turn ??= setImmediate(() => {
      this.#turn = undefined;
      this.#proposeWaiting();
      if (this.#ended) return;
      const more = this.#feed();
      if (this.#isTrimDue) this.#isTrimDue = this.#trim();
      if (this.#isTrimDue || more) this.#wake();
    });
  }

  #proposeWaiting(): void {
    if (this.#proposals.length === 0) return;
    const proposals = this.#proposals;
    this.#proposals = [];
    this.#engine.propose(proposals);
  }

  /** Returns the last entry that may be delivered to the subscriber. */
  #availableTo(subscriber: SubscriberProgress): number {
    const last = Math.min(this.#commitIndex, subscriber.releasedTo(this.#status.role));
    return subscriber.onDisk ? Math.min(last, this.#engine.lastIndex) : last;
  }

  #handOut(first: number, entries: readonly CommittedEntry[], bytes: number, proposals: Map<object, number[]>): void {
    const last = first + entries.length - 1;
    for (const connection of this.#connections) {
      const subscriber = connection.subscriber;
      const own = proposals.get(connection);
      const isNext = subscriber?.sent === first - 1 && this.#availableTo(subscriber) >= last;
      if (subscriber && isNext && subscriber.hasRoomFor(entries.length, bytes)) {
        subscriber.sending(last, entries.length, bytes);
        this.#publishTo(connection, first, entries, own);
      } else if (own) this.#publishTo(connection, first, [], own);
    }
  }

  /** Feeds each lagging subscriber one chunk of the log. Returns true if one of them could take more. */
  #feed(): boolean {
    let more = false;
    for (const connection of this.#connections) {
      const subscriber = connection.subscriber;
      if (!subscriber || subscriber.sent >= this.#availableTo(subscriber) || !subscriber.hasCredit) continue;
      if (subscriber.sent < this.#engine.firstIndex - 1) {
        if (this.#isInstalling || !this.#restore(connection, subscriber)) continue;
      }
      const available = this.#availableTo(subscriber);
      if (subscriber.sent >= available) continue;
      const first = subscriber.sent + 1;
      // This subscriber may have kept the log from being trimmed.
      this.#isTrimDue ||= first <= this.#trimmable;
      const { credit } = subscriber;
      const entries = this.#engine.read(
        first,
        Math.min(FEED_BYTES, credit.bytes),
        Math.min(available - subscriber.sent, credit.entries),
      );
      subscriber.sending(first + entries.length - 1, entries.length, sumBytes(entries));
      this.#publishTo(connection, first, entries);
      more ||= subscriber.sent < available && subscriber.hasCredit;
    }
    return more;
  }

  /**
   * True while a snapshot is being written to disk. The log already begins after it, but its content counts as committed and is
   * readable only once it is on disk (`restore`). Subscribers that need it wait until then.
   */
  get #isInstalling(): boolean {
    return this.#engine.firstIndex - 1 > this.#commitIndex;
  }

  #canRestore(after: number): boolean {
    const { restored, firstIndex } = this.#engine;
    return restored !== undefined && restored.index > after && restored.index >= firstIndex - 1;
  }

  /**
   * Handles a log that begins after the subscriber's position: the subscriber continues from the snapshot that replaced the
   * entries.
   */
  #restore(connection: Connection, subscriber: SubscriberProgress): boolean {
    const { restored, firstIndex } = this.#engine;
    if (restored === undefined || !this.#canRestore(subscriber.sent)) {
      if (this.#engine.obtain(subscriber.sent)) return false;
      const reason = gapReason(subscriber.sent, firstIndex, this.#commitIndex);
      connection.subscriber = undefined;
      this.#post(connection, { type: 'failed', code: 'LOG_GAP', reason });
      return false;
    }
    subscriber.sent = restored.index;
    this.#post(connection, { type: 'restored', index: restored.index, path: restored.path });
    return true;
  }

  /** A received snapshot is needed until the tables on disk have its data, and the tables in memory have loaded it. */
  #removeSpentSnapshot(): void {
    const { restored } = this.#engine;
    if (restored && Math.min(this.#trimmable, this.#state?.index ?? 0) >= restored.index) restored.remove();
  }

  /** Trims a slice of the log. Returns true if another one is due. */
  #trim(): boolean {
    this.#trimmedAt = this.#commitIndex;
    let target = Math.min(this.#trimmable, this.#commitIndex - MINIMUM_TAIL_ENTRIES);
    for (const { subscriber } of this.#connections) if (subscriber) target = Math.min(target, subscriber.sent);
    const { firstIndex } = this.#engine;
    const due = target - firstIndex + 1;
    if (due < LEAST_TRIMMED_ENTRIES) return false;
    this.#engine.trimTo(firstIndex + Math.min(due, TRIM_SLICE_ENTRIES) - 1);
    return due > TRIM_SLICE_ENTRIES && this.#engine.firstIndex > firstIndex;
  }

  #publishTo(
    connection: Connection,
    first: number,
    entries: readonly LogEntry[],
    proposals: readonly number[] = [],
  ): void {
    // Copy views into larger buffers, because posting a view would copy the whole buffer.
    const batches = entries.map(({ batch }) => ownBytes(batch));
    const kinds = entries.map((entry) => entry.kind);
    this.#post(connection, { type: 'published', first, kinds, batches, proposals });
  }

  #post(connection: Connection, message: ServerMessage, transfer: ArrayBuffer[] = []): void {
    connection.port.postMessage(message, transfer);
  }
}

interface Connection {
  readonly port: MessagePort;
  subscriber: SubscriberProgress | undefined;
  /** True if the client's subscriber can make snapshots. */
  snapshots: boolean;
  /** Bytes in flight of messages to and from other instances. */
  readonly flows: { readonly out: MessageFlow; readonly in: MessageFlow };
  readonly wanted: WantedMessages;
  /** True if the client wants events. */
  watches: boolean;
}

interface SnapshotRequest {
  readonly connection: Connection;
  readonly resolve: (index: number) => void;
  readonly reject: (error: Error) => void;
}

function sumBytes(entries: readonly LogEntry[]): number {
  let bytes = 0;
  for (const entry of entries) bytes += entry.batch.length;
  return bytes;
}
