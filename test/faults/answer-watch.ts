import assert from 'node:assert/strict';
import { EVENT_STARTED, encodeAnnounceRequest, encodeConnectRequest } from '../../src/bittorrent/bep15.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { type ReceivedAnswer, sourcesOf, sourcesSinceTakeover } from './answer-order.ts';
import { ClientSocket, type Target } from './client-socket.ts';
import { type Answer, countTakeovers } from './count-takeovers.ts';
import { LOAD } from './load-level.ts';

/** The port of a peer that keeps announcing without changes, so the master answers it from memory. */
const FIRST_PORT = 1;
const LAST_PORT = 65_535;
/** After this long without an answer, no instance is a master that may answer. */
const SILENCE_MS = 1_000;
/** One in this many requests adds a new peer. The master can answer it only once the log has committed it. */
const TURNS_PER_ARRIVAL = 8;

/** A tracker lists only a thousand peers of one address for each content. */
const MOST_PEERS = 900;

/** A content whose peers the watch adds. */
class WatchedContent {
  readonly infoHash = newInfoHash();
  started = 0;
  /** Transaction IDs of the announces that added its peers. */
  readonly acknowledged = new Set<number>();
}

interface Asked {
  readonly content: WatchedContent;
  /** New peers that were acknowledged before this request was sent. Every master must know them. */
  readonly known: number;
  readonly arrives: boolean;
  readonly replies: Reply[];
}

interface Reply extends Answer {
  /** The number of the watch's peers that it knew; undefined for a connect. */
  readonly peers: number | undefined;
}

/**
 * Sends requests to the multicast group all the time and records which instance answered what. Two masters would show in one of
 * two ways: the answers need more takeovers than there were, or an answer lacks a peer that was acknowledged before the request.
 */
export class AnswerWatch {
  readonly #socket: ClientSocket;
  readonly #group: Target;
  /** Replaced when it has MOST_PEERS. */
  #content = new WatchedContent();
  /** All requests. Transaction IDs count from 1, so a request's index is its ID minus 1. */
  readonly #asked: Asked[] = [];
  /** In the order of their arrival. */
  readonly #answers: ReceivedAnswer[] = [];
  #connectionId: bigint | undefined;
  #timer: NodeJS.Timeout | undefined;
  #turn = 0;
  #lastAnswerAt = performance.now();
  #longestSilenceMs = 0;

  /**
   * @param group multicast group of the cluster
   * @param host local address to send from
   */
  static async start(group: Target, host: string): Promise<AnswerWatch> {
    const watch = new AnswerWatch(await ClientSocket.open(host), group);
    watch.#timer = setInterval(() => watch.#ask(), LOAD.watchPauseMs);
    return watch;
  }

  private constructor(socket: ClientSocket, group: Target) {
    this.#socket = socket;
    this.#group = group;
    socket.onReply((reply, source) => {
      const asked = this.#asked[reply.transactionId - 1];
      assert.ok(asked !== undefined, 'a reply without a matching request');
      if (reply.action === 'connect') this.#connectionId = reply.connectionId;
      const peers = reply.action === 'announce' ? reply.leechers : undefined;
      asked.replies.push({ source, peers, sentBefore: this.#asked.length });
      if (asked.arrives) asked.content.acknowledged.add(reply.transactionId);
      this.#answers.push({ source, request: reply.transactionId });
      const now = performance.now();
      this.#longestSilenceMs = Math.max(this.#longestSilenceMs, now - this.#lastAnswerAt);
      this.#lastAnswerAt = now;
    });
  }

  /** Ports of the answering instances, in order. Consecutive answers from one instance are listed only once. */
  get sources(): readonly number[] {
    return sourcesOf(this.#answers);
  }

  /** Only for the output of a test. No test asserts it. */
  get longestSilenceMs(): number {
    return Math.round(this.#longestSilenceMs);
  }

  /** Waits for an answer to a request that is sent after this call. */
  async answered(): Promise<void> {
    const from = this.#asked.length;
    await waitFor('an answer from the master', () => this.#asked.slice(from).some(({ replies }) => replies.length > 0));
  }

  /**
   * Waits until an instance other than `old` answers a request that is sent after this call.
   * @returns a function that returns the ports of all instances that have answered anything since then
   */
  async takeoverFrom(old: { readonly clientPort: number }): Promise<() => readonly number[]> {
    const firstRequest = this.#asked.length + 1;
    const sources = () => sourcesSinceTakeover(this.#answers, old.clientPort, firstRequest);
    await waitFor('another master', () => sources().length > 0);
    return sources;
  }

  /** Waits until there has been no answer for a while. */
  async silent(): Promise<void> {
    await waitFor('the answers to stop', () => performance.now() - this.#lastAnswerAt > SILENCE_MS);
  }

  /** Stops sending requests. */
  async close(): Promise<void> {
    if (this.#timer === undefined) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
    await this.#socket[Symbol.asyncDispose]();
  }

  /**
   * Checks that there was never more than one master.
   * @param changes how often the master can have changed at most: the number of new terms
   */
  check(changes: number): void {
    for (const [i, { known, arrives, replies }] of this.#asked.entries()) {
      const sources = replies.map(({ source }) => source);
      assert.equal(new Set(sources).size, sources.length, `request ${i + 1} was answered by ${sources.join(' and ')}`);
      for (const { source, peers } of replies) {
        if (peers === undefined) continue;
        const least = known + (arrives ? 1 : 0);
        assert.ok(
          peers >= least,
          `${source} knew ${peers} peers in answer ${i + 1}, but at least ${least} were acknowledged`,
        );
      }
    }
    const takeovers = countTakeovers(this.#asked.map(({ replies }) => replies));
    assert.ok(
      takeovers <= changes,
      `the master changed at most ${changes} times, but the answers came from ${this.sources.join(', ')}`,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #ask(): void {
    this.#turn++;
    const transactionId = this.#asked.length + 1;
    const arrives = this.#connectionId !== undefined && this.#turn % TURNS_PER_ARRIVAL === 0;
    const again = this.#connectionId !== undefined && this.#turn % 2 === 1;
    if (this.#content.started === MOST_PEERS) this.#content = new WatchedContent();
    const content = this.#content;
    if (arrives) content.started++;
    this.#asked.push({ content, known: content.acknowledged.size, arrives, replies: [] });
    this.#socket.send(
      arrives || again
        ? encodeAnnounceRequest({
            connectionId: this.#connectionId!,
            transactionId,
            infoHash: content.infoHash,
            peerId: PEER_ID,
            port: arrives ? FIRST_PORT + (transactionId % LAST_PORT) : FIRST_PORT,
            event: EVENT_STARTED,
            left: 1n,
            downloaded: 0n,
            uploaded: 0n,
            numWant: 0,
          })
        : encodeConnectRequest(transactionId),
      this.#group,
    );
  }
}

const PEER_ID = new Uint8Array(20).fill(0x77);
