import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ClusterStatus, MemberId, MemberStatus, ReplicatedLog, Role } from '../../src/cluster/replicated-log.ts';
import { NEWEST_LEVEL } from '../../src/tracker/base/feature-levels.ts';

type StatusListener = (status: ClusterStatus) => void;
type MessageListener = (from: MemberId, message: Uint8Array) => void;

/**
 * A log without threads, disk or network, for tests of code that uses the `ReplicatedLog` interface. The test chooses the master
 * and decides when a proposed batch is committed. Messages go to the other logs of the same `MemoryLog.cluster`.
 */
export class MemoryLog implements ReplicatedLog {
  readonly self: MemberId;
  readonly proposed: Uint8Array[] = [];
  /** All sent messages, even if their receiver does not exist. */
  readonly sent: { readonly to: MemberId; readonly message: Uint8Array }[] = [];
  /** Decides the outcome of a proposal. By default it is committed. */
  decide: () => Promise<void> = async () => {};
  /** Decides the outcome of a handover. By default it succeeds and leaves no master. */
  handOver: () => Promise<void> = async () => this.setMaster(undefined);
  readonly removals: MemberId[] = [];
  /** Decides the outcome of a removal. By default it succeeds. */
  remove: (member: MemberId) => Promise<void> = async () => {};
  /** The members' status, as keepalives would report it. */
  members: readonly MemberStatus[] = [];
  /** False if this log can neither send nor receive messages. */
  connected = true;
  featureLevel = NEWEST_LEVEL;
  readonly #unreachable = new Set<MemoryLog>();
  #master: MemberId | undefined;
  #term = 0n;
  #mayAnswer = false;
  #others: readonly MemoryLog[] = [];
  readonly #onRole = new Set<StatusListener>();
  readonly #onMessage = new Set<MessageListener>();

  constructor(self: MemberId) {
    this.self = self;
  }

  /** Creates logs that receive each other's messages. */
  static cluster<Names extends readonly MemberId[]>(...names: Names): { [Name in keyof Names]: MemoryLog } {
    const logs = names.map((name) => new MemoryLog(name));
    for (const log of logs) log.#others = logs;
    return logs as { [Name in keyof Names]: MemoryLog };
  }

  /**
   * Tells this instance who the master is. If it is the master itself, it may answer.
   * @param term by default, each new master has the next one
   */
  setMaster(master: MemberId | undefined, term?: bigint): void {
    if (master !== undefined && master !== this.#master) this.#term++;
    this.#term = term ?? this.#term;
    this.#master = master;
    this.#mayAnswer = master === this.self;
    for (const listener of this.#onRole) listener(this.status);
  }

  /** Ends or renews the master's lease and changes nothing else. */
  setMayAnswer(mayAnswer: boolean): void {
    this.#mayAnswer = mayAnswer;
  }

  /** Drops all further messages between this log and the other. */
  cutFrom(other: MemoryLog): void {
    this.#unreachable.add(other);
    other.#unreachable.add(this);
  }

  /** Reconnects this log with all others after `cutFrom`. */
  heal(): void {
    for (const other of this.#unreachable) other.#unreachable.delete(this);
    this.#unreachable.clear();
  }

  get status(): ClusterStatus {
    const role: Role = this.#master === this.self ? 'master' : this.#master === undefined ? 'candidate' : 'slave';
    const commitIndex = BigInt(this.proposed.length);
    return {
      cluster: 'test',
      term: this.#term,
      role,
      master: this.#master,
      self: this.self,
      commitIndex,
      featureLevel: this.featureLevel,
      quorum: 1,
      members: this.members,
    };
  }

  async propose(batch: Uint8Array): Promise<bigint> {
    this.proposed.push(batch);
    const index = BigInt(this.proposed.length);
    await this.decide();
    return index;
  }

  on(_event: 'role' | 'members', listener: StatusListener): () => void {
    this.#onRole.add(listener);
    return () => this.#onRole.delete(listener);
  }

  mayAnswer(): boolean {
    return this.#mayAnswer;
  }

  async transferMastership(): Promise<void> {
    await this.handOver();
  }

  async removeMember(member: MemberId): Promise<void> {
    this.removals.push(member);
    await this.remove(member);
  }

  send(to: MemberId, message: Uint8Array): void {
    this.sent.push({ to, message });
    const receiver = this.#others.find(({ self }) => self === to);
    if (receiver === undefined || !this.connected || !receiver.connected || this.#unreachable.has(receiver)) return;
    // Deliver only after `send` has returned.
    const copy = message.slice();
    void nextTurn().then(() => receiver.receive(this.self, copy));
  }

  /** Delivers a message from any sender. */
  receive(from: MemberId, message: Uint8Array): void {
    for (const listener of this.#onMessage) listener(from, message);
  }

  onMessage(listener: MessageListener): () => void {
    this.#onMessage.add(listener);
    return () => this.#onMessage.delete(listener);
  }

  async close(): Promise<void> {}
}
