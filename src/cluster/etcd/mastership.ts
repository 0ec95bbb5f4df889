import { setTimeout as pause } from 'node:timers/promises';
import type { Incarnation } from '../consensus/identity.ts';
import type { MemberId } from '../replicated-log.ts';
import { type EtcdClient, EtcdRefusalError, now } from './etcd-client.ts';
import { createdAt, equals, type Operation, put, read, remove, transaction } from './key-value.ts';
import type { Keys } from './keys.ts';
import { beginTerm, encodeRecord, formatHead, type LogHead, type LogRecord } from './records.ts';

/** The value of the master's key: the run of a member that is the master of this term. */
interface Holder extends Incarnation {
  readonly term: number;
  /**
   * `handover`: the former master chose this one and had stopped answering before. `released`: this master has stopped answering, and
   * its place is free.
   */
  readonly note?: 'handover' | 'released';
}

/** The end of the log as this instance knows it. The parts of the engine share this object. */
export interface LogEnd {
  head: LogHead;
}

export interface MastershipOptions {
  readonly client: EtcdClient;
  readonly keys: Keys;
  readonly self: Incarnation;
  readonly end: LogEnd;
  /** Returns the lease of this instance. */
  readonly lease: () => string | undefined;
  /** Returns false while this instance should not become the master. */
  readonly isFit: () => boolean;
  /** Returns true if this master seems to hang. Must return false if its program ignores challenges. */
  readonly mayChallenge: (master: Incarnation) => boolean;
  /** Clients may be answered until this time, in milliseconds of the process's clock; 0: not now. */
  readonly answerUntil: (until: number) => void;
  /** The master is another one, or there is none. */
  readonly onChange: () => void;
  /** etcd has stored the record with which a new term begins. */
  readonly onTerm: (record: LogRecord) => void;
  /** etcd has entries that this instance lacks, although it should have received them. */
  readonly onBehind: () => void;
}

/**
 * Decides who is the master, and when it may answer clients.
 *
 * The master is whoever the master's key names. An instance writes itself there in a transaction that requires the value that it knows,
 * so only one wins, and the end of the log that it knows, so the winner has all entries. It does so when the key is gone because the
 * master's lease has expired, when the master has released it, when the master's process is proven dead, or when it has won a challenge.
 *
 * etcd's leases do not decide who may answer: a node that wrongly believes to lead could still renew the lease of one master after the
 * others have ended it. Instead:
 * - The master may answer until ANSWER_MS after the start of a request in which a majority of etcd's nodes confirmed its key. That is
 *   measured on the monotonic clock, so a process that was suspended finds its time over.
 * - A new master waits for that long after it learned that a former master was replaced, unless that one handed over or is proven dead. Every
 *   instance keeps track of this for all masters, because several may follow each other quickly.
 *
 * A challenge lets that wait pass *before* the election, so a master that hangs is replaced long before its lease expires. An instance that
 * suspects the master writes the challenge key. While the key exists, the master counts no confirmation, except by deleting the key or by
 * writing to the log. If it has done neither after ANSWER_MS, its time to answer is over, and the challenger takes its place without waiting
 * again. A master that is alive deletes the key, so a wrong suspicion costs no election.
 */
export class Mastership {
  readonly #options: MastershipOptions;
  #value: string | undefined;
  #holder: Holder | undefined;
  /** The revision of etcd at which the key had that value. Older news are ignored. */
  #revision = -1;
  /** The latest term whose master this instance knows of. */
  #term = 0;
  /** Former masters that may still answer; undefined stands for those that this instance never knew. */
  #former: { readonly holder: Holder | undefined; readonly until: number }[] = [];
  /** The last run of each member that is proven to have ended. */
  readonly #dead = new Map<MemberId, number>();
  #isCampaigning = false;
  #campaignAt = 0;
  #isChallenging = false;
  #isHandingOver = false;
  #until = 0;
  #isOver = false;

  constructor(options: MastershipOptions) {
    this.#options = options;
  }

  get isMaster(): boolean {
    const { self } = this.#options;
    return this.#holder !== undefined && isRun(this.#holder, self) && this.#holder.note !== 'released';
  }

  /** Undefined if there is none. */
  get master(): MemberId | undefined {
    return this.#holder?.note === 'released' ? undefined : this.#holder?.member;
  }

  /** True if the former master handed over to this one. */
  get isByOrder(): boolean {
    return this.#holder?.note === 'handover';
  }

  /** The condition that the master is still the one that this instance knows now. Writes that belong together must share it. */
  get condition(): object {
    return equals(this.#options.keys.master, this.#value);
  }

  /** The value of the master's key as of a revision of etcd. */
  heard(value: string | undefined, revision: number): void {
    if (revision < this.#revision) return;
    const isKnown = this.#revision >= 0 && value === this.#value;
    this.#revision = revision;
    if (isKnown) {
      // There may have been a master in the meantime.
      if (value === undefined) this.#noteFormer(undefined, undefined);
      return;
    }
    const { end, onChange } = this.#options;
    const former = this.#holder;
    this.#value = value;
    this.#holder = value === undefined ? undefined : (JSON.parse(value) as Holder);
    if (!this.isMaster) this.#until = 0;
    this.#noteFormer(former, this.#holder);
    end.head = { ...end.head, term: this.#term };
    this.#show();
    onChange();
    void this.confirm();
    void this.#campaign();
  }

  /** A run of a member is proven to have ended. */
  died(member: MemberId, boot: number): void {
    this.#dead.set(member, Math.max(boot, this.#dead.get(member) ?? 0));
    void this.#campaign();
  }

  /** Call it every few milliseconds. */
  tick(): void {
    this.#show();
    void this.#campaign();
  }

  /** Asks etcd whether this instance is still the master. Call it every CONFIRM_MS, also while earlier calls wait. */
  async confirm(timeoutMs = CONFIRM_TIMEOUT_MS): Promise<void> {
    if (!this.isMaster || this.#isHandingOver) return;
    const value = this.#value;
    const { client, keys } = this.#options;
    try {
      const result = await transaction(client, [], [read(keys.master), read(keys.challenge)], [], timeoutMs);
      const found = result.read[0][0]?.value.toString();
      const isChallenged = result.read[1].length > 0;
      if (found !== value) this.heard(found, result.revision);
      else if (!isChallenged) this.confirmed(value, result.sentAt);
      else {
        const deletion = await transaction(client, [equals(keys.master, value)], [remove(keys.challenge)]);
        if (deletion.succeeded) this.confirmed(value, deletion.sentAt);
      }
    } catch {
      // The time to answer runs out unless a later call succeeds.
    }
  }

  /** Challenges a master that seems to hang, and replaces it unless it reacts. Call it whenever a suspicion may have begun. */
  async challenge(): Promise<void> {
    const { client, keys, self, end, mayChallenge } = this.#options;
    const holder = this.#holder;
    if (this.#isChallenging || holder === undefined || this.isMaster || !mayChallenge(holder)) return;
    this.#isChallenging = true;
    const unchanged = [this.condition, equals(keys.head, formatHead(end.head))];
    try {
      const result = await transaction(client, [], [put(keys.challenge, self.member), read(keys.challenge)]);
      const endsAt = now() + FORMER_MASTER_MS;
      while (now() < endsAt) await pause(endsAt - now(), undefined, { ref: false });
      // Several challengers share the key, so its value may change. Only a deletion counts.
      const wasIgnored = createdAt(keys.challenge, result.read[0][0].created);
      if (!(await this.#stand([...unchanged, wasIgnored]))) return;
      this.#former = this.#former.filter((former) => former.holder !== holder);
      this.#show();
    } catch {
      // The client reports the problem, and the next call tries again.
    } finally {
      this.#isChallenging = false;
    }
  }

  /** The value of the master's key, to pass to `confirmed`. */
  get value(): string | undefined {
    return this.#value;
  }

  /** Records that in a request sent at `sentAt` the key still had that value. */
  confirmed(value: string | undefined, sentAt: number): void {
    if (value !== this.#value || !this.isMaster || this.#isHandingOver) return;
    this.#until = Math.max(this.#until, sentAt + ANSWER_MS);
    this.#show();
  }

  /**
   * Makes another run the master. Nothing may be written meanwhile.
   * @param lease the lease of that run
   * @returns false if that run has no lease any more, so this instance is still the master, or if it is not the master
   */
  async handOver(to: Incarnation, lease: string): Promise<boolean> {
    if (!this.isMaster) return false;
    const { client, keys, end, onTerm } = this.#options;
    const own = this.#value;
    const { record, head } = beginTerm(end.head);
    const value = formatHolder({ ...to, term: head.term, note: 'handover' });
    // No thread of this instance answers from here on, and no confirmation that is under way can change that.
    this.#isHandingOver = true;
    this.#show();
    try {
      while (this.#value === own && !this.#isOver) {
        try {
          const conditions = [equals(keys.master, own), equals(keys.head, formatHead(end.head))];
          const writes = [...this.#termWrites(record, head), put(keys.master, value, lease)];
          const result = await transaction(client, conditions, writes, [read(keys.master)]);
          // An earlier attempt without a reply may have succeeded.
          const found = result.succeeded ? value : result.read[0][0]?.value.toString();
          this.heard(found, result.revision);
          if (found === value) onTerm(record);
          return this.#value === value;
        } catch (error) {
          // The lease is checked only if the conditions hold, so an earlier attempt cannot have succeeded.
          if (error instanceof EtcdRefusalError) return false;
          await pause(RETRY_MS);
        }
      }
      return this.#value !== own;
    } finally {
      this.#isHandingOver = false;
      this.#show();
    }
  }

  /** Stops answering and lets another instance take over immediately. */
  async close(): Promise<void> {
    const { client, keys } = this.#options;
    const wasMaster = this.isMaster;
    const holder = this.#holder;
    this.#isOver = true;
    this.#show();
    if (!wasMaster) return;
    const { term, member, boot, nonce } = holder!;
    const released = formatHolder({ term, member, boot, nonce, note: 'released' });
    // If this fails, the lease ends.
    await transaction(client, [this.condition], [put(keys.master, released)], [], CONFIRM_TIMEOUT_MS).catch(() => {});
  }

  async #campaign(): Promise<void> {
    if (now() >= this.#campaignAt && this.#isFree) await this.#stand([]);
  }

  /** Tries to become the master, under these further conditions. @returns true if etcd has reported that they held */
  async #stand(conditions: readonly object[]): Promise<boolean> {
    const { client, keys, self, end, lease, isFit, onTerm, onBehind } = this.#options;
    const id = lease();
    if (this.#isCampaigning || this.#isOver || this.#revision < 0 || id === undefined || !isFit()) return false;
    this.#isCampaigning = true;
    const known = formatHead(end.head);
    const { record, head } = beginTerm(end.head);
    const value = formatHolder({ ...self, term: head.term });
    try {
      const result = await transaction(
        client,
        [this.condition, equals(keys.head, known), ...conditions],
        [...this.#termWrites(record, head), put(keys.master, value, id)],
        [read(keys.master), read(keys.head)],
      );
      // An earlier attempt without a reply may have succeeded.
      const found = result.succeeded ? value : result.read[0][0]?.value.toString();
      if (found === value) onTerm(record);
      this.heard(found, result.revision);
      // A mere read is no confirmation, because a challenge may have begun since that attempt.
      if (result.succeeded) this.confirmed(value, result.sentAt);
      else {
        this.#campaignAt = now() + RETRY_MS;
        if (result.read[1][0]?.value.toString() !== known && this.#isFree) onBehind();
      }
      return result.succeeded;
    } catch {
      this.#campaignAt = now() + RETRY_MS;
      return false;
    } finally {
      this.#isCampaigning = false;
    }
  }

  /** Begins a term. The master's key comes last, so that the others hear of a new master when they have its whole log. */
  #termWrites(record: LogRecord, head: LogHead): Operation[] {
    const { keys } = this.#options;
    return [put(keys.record(head.index), encodeRecord(record)), put(keys.head, formatHead(head))];
  }

  /** True if there is no master, or none that could still do anything. */
  get #isFree(): boolean {
    const holder = this.#holder;
    if (holder === undefined || holder.note === 'released') return true;
    const { self } = this.#options;
    // The lock of the data folder proves that an earlier run of this instance has ended.
    return this.#isDead(holder) || (holder.member === self.member && holder.boot < self.boot);
  }

  /** Remembers a master that may still answer, because it has not heard yet that it was replaced. */
  #noteFormer(former: Holder | undefined, holder: Holder | undefined): void {
    const { self, end } = this.#options;
    const until = now() + FORMER_MASTER_MS;
    this.#former = this.#former.filter((each) => each.until > now());
    // This instance has missed terms, for example because it has just started.
    const term = Math.max(end.head.term, holder?.term ?? 0);
    if (term > this.#term + (holder === undefined ? 0 : 1)) this.#former.push({ holder: undefined, until });
    this.#term = term;
    if (former === undefined || former.note === 'released' || isRun(former, self)) return;
    // In both cases the former master stopped answering before.
    const hasStopped = holder?.note === 'handover' || (holder?.note === 'released' && holder.term === former.term);
    if (!hasStopped) this.#former.push({ holder: former, until });
  }

  /** When the last of the former masters certainly answers no more. */
  get #answersFrom(): number {
    const alive = this.#former.filter(({ holder }) => holder === undefined || !this.#isDead(holder));
    return Math.max(0, ...alive.map(({ until }) => until));
  }

  #isDead({ member, boot }: Holder): boolean {
    return (this.#dead.get(member) ?? 0) >= boot;
  }

  #show(): void {
    const mayAnswer = this.isMaster && !this.#isHandingOver && !this.#isOver && now() >= this.#answersFrom;
    this.#options.answerUntil(mayAnswer ? this.#until : 0);
  }
}

function isRun({ member, boot, nonce }: Incarnation, run: Incarnation): boolean {
  return member === run.member && boot === run.boot && nonce === run.nonce;
}

/** Always the same text for the same holder, because conditions compare the text. */
function formatHolder({ term, member, boot, nonce, note }: Holder): string {
  return JSON.stringify({ term, member, boot, nonce, ...(note && { note }) });
}

/** How long the master may answer after it asked etcd whether it is still the master. */
export const ANSWER_MS = 1_000;
/** How often it asks. Several attempts fit into ANSWER_MS, each at another node. */
export const CONFIRM_MS = 200;
const CONFIRM_TIMEOUT_MS = 400;
/** The clocks of two machines may run at speeds that differ by this much. */
const CLOCK_DRIFT = 0.05;
/** ANSWER_MS has certainly passed for another instance after this time. */
const FORMER_MASTER_MS = ANSWER_MS * (1 + CLOCK_DRIFT);
const RETRY_MS = 50;
