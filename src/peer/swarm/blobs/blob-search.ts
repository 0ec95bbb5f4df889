import type { BlobQuestion } from '../../../bittorrent/blob-messages.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { Timer } from '../../../runtime/clock.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { mayTellOf } from '../../base/named-by-strangers.ts';
import type { BlobChannel } from './blob-channel.ts';
import { REJECT } from './blob-server.ts';
import type { KnownBlocks } from './block-tree.ts';
import { fetchBlob } from './fetch-blob.ts';
import type { RecentTrees } from './recent-trees.ts';

/** A transfer that takes longer than this, plus `earnedMs`, gets a second one beside it. */
export const OVERDUE_MS = 2_000;
/** So does one without an answer for this long, whatever it has earned. Its connection may be dead. */
export const UNANSWERED_MS = 5_000;
const MAX_TRANSFERS = 2;
export const TOO_SLOW = 'the peer is too slow';
/**
 * After a referral, the longest wait while connections are being opened, and while a connected peer waits for the blob
 * too.
 */
export const REFERRED_MEETING_MS = 1_000;
export const REFERRED_WAITING_MS = 3_000;
const REVIEW_MS = 100;
const MAX_FAILED_HOSTS = 1_000;
const EARNING_BYTES_PER_SECOND = 64 * 1024;
const MAX_EARNED_MS = 300_000;

/** Returns the extra wait that received bytes earn. To make us wait long, a peer must really send a lot. */
export function earnedMs(receivedBytes: number): number {
  return Math.min(MAX_EARNED_MS, (1_000 * receivedBytes) / EARNING_BYTES_PER_SECOND);
}

export interface BlobSearchOptions {
  readonly scope: Scope;
  /** It is read for each transfer. */
  readonly maxBytes: number;
  readonly trees: RecentTrees;
  /** The open channels of the content. */
  channels(): Iterable<BlobChannel>;
  /** Returns the hash of the wanted blob that a peer advertises, if any. */
  advertisedBy(channel: BlobChannel): string | undefined;
  /** Returns whether a peer looks for the blob too, and so may soon pass it on. */
  isSeeking(channel: BlobChannel): boolean;
  /** Returns whether connections are being opened. */
  isMeeting(): boolean;
  /** Returns an earlier version of the blob. It is called once, for the first peer that is asked. */
  base(channel: BlobChannel): Promise<Uint8Array | undefined>;
  /** Returns the port on which we listen; undefined refuses referrals. */
  port(): number | undefined;
  referred(peers: readonly PeerEndpoint[]): void;
  /** Takes a blob that has the advertised hash. Resolves to false if the search must continue. Never rejects. */
  found(bytes: Uint8Array, hash: string, sender: BlobChannel): Promise<boolean>;
  /** The peer is not asked again on this connection. */
  failed(channel: BlobChannel, reason: string): void;
}

interface Transfer {
  readonly sinceMs: number;
  answeredMs: number;
  receivedBytes: number;
}

/**
 * Decides which peer to ask for a blob, and when to ask another one. No peer can hold it up by stalling or by lying.
 */
export class BlobSearch {
  /** Bytes of all answers so far, as they travelled. */
  receivedBytes = 0;
  readonly #options: BlobSearchOptions;
  readonly #scope: Scope;
  readonly #transfers = new Map<BlobChannel, Transfer>();
  readonly #failed = new WeakSet<BlobChannel>();
  readonly #failuresOfHost = new Map<string, number>();
  /** When each peer referred us to others. */
  readonly #referredMs = new WeakMap<BlobChannel, number>();
  #base: Promise<{ readonly known: Promise<KnownBlocks> } | undefined> | undefined;
  #timer: Timer | undefined;
  #isHandingOver = false;

  constructor(options: BlobSearchOptions) {
    this.#options = options;
    this.#scope = options.scope.child();
    this.#scope.signal.addEventListener('abort', () => {
      this.#base = undefined;
      for (const channel of this.#transfers.keys()) channel.cancel();
      this.#transfers.clear();
    });
  }

  /** True if a connected peer advertises the blob, and has not failed to send it. */
  get hasSource(): boolean {
    return this.#transfers.size > 0 || this.#unasked().length > 0;
  }

  /** Call this when the channels or their statuses have changed. */
  review(): void {
    if (this.#scope.isClosed || this.#isHandingOver) return;
    const next = this.#mayAskAnother() ? this.#choose() : undefined;
    if (next) {
      if (this.#transfers.size >= MAX_TRANSFERS) this.#giveUp(this.#slowest(), TOO_SLOW);
      this.#scope.spawn(() => this.#transfer(next, this.#options.advertisedBy(next)!));
    }
    if (this.#timer || this.#unasked().length === 0) return;
    this.#timer = this.#scope.after(REVIEW_MS, () => {
      this.#timer = undefined;
      this.review();
    });
  }

  close(): void {
    void this.#scope.close();
  }

  #unasked(): BlobChannel[] {
    const { channels, advertisedBy } = this.#options;
    const isUnasked = (each: BlobChannel) => !this.#failed.has(each) && !this.#transfers.has(each);
    return [...channels()].filter((each) => advertisedBy(each) && isUnasked(each));
  }

  #mayAskAnother(): boolean {
    const now = this.#scope.clock.now();
    const isOverdue = ({ sinceMs, answeredMs, receivedBytes }: Transfer) =>
      now - sinceMs >= OVERDUE_MS + earnedMs(receivedBytes) || now - answeredMs >= UNANSWERED_MS;
    return this.#transfers.values().every(isOverdue);
  }

  #choose(): BlobChannel | undefined {
    const { advertisedBy } = this.#options;
    const failures = ({ remote }: BlobChannel) => this.#failuresOfHost.get(remote.host) ?? 0;
    const unasked = this.#unasked().sort((a, b) => failures(a) - failures(b));
    // Others may still have an older manifest of the same content.
    const origin = unasked.find((each) => each.status?.isOrigin && failures(each) === failures(unasked[0]));
    const fitting = unasked.filter((each) => !origin || advertisedBy(each) === advertisedBy(origin));
    const ready = fitting.filter((each) => !this.#waitsForOthers(each));
    return ready.find((each) => each !== origin && failures(each) === failures(ready[0])) ?? ready[0];
  }

  #waitsForOthers(channel: BlobChannel): boolean {
    const sinceMs = this.#referredMs.get(channel);
    if (sinceMs === undefined) return false;
    const { channels, isSeeking, isMeeting } = this.#options;
    const ms = this.#scope.clock.now() - sinceMs;
    return (ms < REFERRED_MEETING_MS && isMeeting()) || (ms < REFERRED_WAITING_MS && [...channels()].some(isSeeking));
  }

  #slowest(): BlobChannel {
    return [...this.#transfers].sort(([, a], [, b]) => a.receivedBytes - b.receivedBytes)[0][0];
  }

  async #transfer(channel: BlobChannel, hash: string): Promise<void> {
    const { maxBytes, trees, port, referred } = this.#options;
    const { clock, logger } = this.#scope;
    const transfer = { sinceMs: clock.now(), answeredMs: clock.now(), receivedBytes: 0 };
    this.#transfers.set(channel, transfer);
    const isRunning = () => this.#transfers.get(channel) === transfer;
    const ask = async (question: BlobQuestion) => {
      const answer = isRunning() ? await channel.ask(question) : REJECT;
      const bytes = answer.type === 'data' ? answer.data.length : 0;
      transfer.answeredMs = clock.now();
      transfer.receivedBytes += bytes;
      this.receivedBytes += bytes;
      return answer;
    };
    // Without its earlier version, the blob only takes longer.
    this.#base ??= this.#options.base(channel).then(
      (base) => base && { known: trees.build(base).then(({ known }) => known) },
      (error) => void logger.debug(`cannot read the earlier file list or manifest: ${error.message}`),
    );
    const known = (await this.#base)?.known;
    const wanted = { clock, hash, maxBytes, known, port: this.#referredMs.has(channel) ? undefined : port(), ask };
    // However a peer fails, the next one is asked.
    const result = await fetchBlob(wanted).catch((error: Error) => error);
    if (!isRunning()) return;
    if (result instanceof Uint8Array) await this.#handOver(channel, result, hash);
    else if (result instanceof Error) this.#giveUp(channel, result.message);
    else {
      this.#transfers.delete(channel);
      this.#referredMs.set(channel, clock.now());
      referred(result.filter((peer) => mayTellOf(peer, channel.remote.host)));
    }
    this.review();
  }

  async #handOver(channel: BlobChannel, bytes: Uint8Array, hash: string): Promise<void> {
    for (const other of this.#transfers.keys()) {
      if (other === channel) continue;
      this.#transfers.delete(other);
      other.cancel();
    }
    this.#isHandingOver = true;
    const isTaken = await this.#options.found(bytes, hash, channel);
    this.#isHandingOver = false;
    if (isTaken) this.close();
    else this.#giveUp(channel, 'it does not fit the content, or cannot be stored');
  }

  #giveUp(channel: BlobChannel, reason: string): void {
    const { host } = channel.remote;
    this.#scope.logger.debug(`no file list or manifest from ${host}: ${reason}`);
    this.#transfers.delete(channel);
    this.#failed.add(channel);
    if (this.#failuresOfHost.size >= MAX_FAILED_HOSTS) this.#failuresOfHost.clear();
    this.#failuresOfHost.set(host, (this.#failuresOfHost.get(host) ?? 0) + 1);
    channel.cancel();
    this.#options.failed(channel, reason);
  }
}
