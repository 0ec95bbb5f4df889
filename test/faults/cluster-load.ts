import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { encodeConnectRequest, type TrackerReply } from '../../src/bittorrent/bep15.ts';
import { httpAnnounce } from '../harness/http-tracker.ts';
import { changeQuery, encodeChange, LoadPeers, type PeerChange } from '../harness/load-peers.ts';
import type { TrackerApi } from '../harness/tracker-api.ts';
import { newTransactionId } from '../harness/udp-client.ts';
import { ClientSocket, type Target } from './client-socket.ts';
import { LOAD } from './load-level.ts';

const CONTENTS = 8;
/** Retry after this long without a reply, possibly at another instance. */
const ASK_AGAIN_MS = 250;
/** Request a new connection ID this often. An ID is valid for two minutes. */
const NEW_ID_MS = 30_000;
const HTTP_PATIENCE_MS = 1_000;
/** About the time from the sending of an announce to its reply. */
const COMMIT_MS = 10;

/** An announce that is repeated until it gets a reply. */
interface Announcing {
  readonly change: PeerChange;
  readonly begunAt: number;
  attempts: number;
  sentAt: number;
}

export interface LoadTargets {
  /** The multicast group for clients. */
  readonly group: Target;
  /** All instances. This includes dead ones, because a client cannot know that they are dead. */
  readonly instances: () => readonly Target[];
  /** Local address to send from. */
  readonly client: string;
  /** How many UDP announces to send per second. */
  readonly changesPerSecond?: number;
  /** See `LoadPeers`. */
  readonly finishesSilently?: boolean;
}

/**
 * Peers that start, complete and stop. They announce by multicast, UDP and HTTP to any instance, and retry elsewhere if there is
 * no reply. The load knows what every instance must have stored for them.
 *
 * A peer whose announce was sent more than once makes no further changes. An early copy may still wait in the socket of a paused
 * instance and be applied late, which would otherwise undo a newer change. So the expected state of each peer is certain.
 */
export class ClusterLoad {
  readonly #targets: LoadTargets;
  readonly #peers: LoadPeers;
  readonly #events = new EventEmitter<{ sent: [] }>();
  /** The longest time until an announce was acknowledged, with all its attempts. */
  longestWaitMs = 0;

  constructor(targets: LoadTargets) {
    this.#targets = targets;
    this.#peers = new LoadPeers(CONTENTS, targets.finishesSilently);
  }

  /** Starts the load. Disposing of the result stops it. The outcome of announces in flight stays uncertain. */
  async start(): Promise<AsyncDisposable> {
    const stopping = new AbortController();
    const ended = Promise.all([this.#overUdp(stopping.signal), this.#overHttp(stopping.signal)]);
    // If one of them fails, stop the other. This also prevents an unhandled rejection until the caller disposes of the load.
    ended.catch(() => stopping.abort());
    return {
      async [Symbol.asyncDispose]() {
        stopping.abort();
        await ended;
      },
    };
  }

  /** When any peer of the load announced last, by the clock of the given instance. Unix time in milliseconds. */
  async latestAnnounce(api: TrackerApi): Promise<number> {
    const listed = await Promise.all(this.#peers.infoHashes.map((infoHash) => api.content(infoHash)));
    return Math.max(...listed.flatMap((content) => content?.peers ?? []).map(({ lastSeen }) => lastSeen));
  }

  /** Announces acknowledged so far. */
  get acknowledged(): number {
    return this.#peers.acknowledged;
  }

  /** Waits until `count` more announces are acknowledged. */
  acknowledges(count: number): Promise<void> {
    return this.#peers.acknowledges(count);
  }

  /** Waits until announces are in flight. Under a light load, a fault at any other time would seldom interrupt a commit. */
  async midCommit(): Promise<void> {
    await once(this.#events, 'sent');
    await pause(randomInt(COMMIT_MS));
  }

  /** Checks that an instance has everything that was acknowledged, and nothing that was never announced. */
  verify(api: TrackerApi, instance: string): Promise<void> {
    return this.#peers.verify(api, { where: instance });
  }

  async #overUdp(stopping: AbortSignal): Promise<void> {
    await using socket = await ClientSocket.open(this.#targets.client);
    const underWay = new Map<number, Announcing>();
    let connectionId: bigint | undefined;
    let connectedAt = Number.NEGATIVE_INFINITY;
    let askedAt = Number.NEGATIVE_INFINITY;
    let refusal: TrackerReply | undefined;
    const send = (transactionId: number, announcing: Announcing) => {
      announcing.attempts++;
      announcing.sentAt = performance.now();
      socket.send(encodeChange(announcing.change, connectionId!, transactionId), this.#anyTarget());
      this.#events.emit('sent');
    };
    socket.onReply((reply) => {
      if (reply.action === 'connect') {
        connectionId = reply.connectionId;
        connectedAt = performance.now();
        return;
      }
      const announcing = underWay.get(reply.transactionId);
      if (announcing === undefined) return;
      underWay.delete(reply.transactionId);
      if (reply.action === 'announce') this.#acknowledge(announcing);
      else refusal ??= reply;
    });
    const { changesPerSecond = LOAD.changesPerSecond } = this.#targets;
    let begun = 0;
    const startedAt = performance.now();
    await turns(stopping, (1_000 * LOAD.changesATurn) / changesPerSecond, () => {
      assert.equal(refusal, undefined, 'the cluster replied to an announce with another kind of message');
      const now = performance.now();
      if (now - connectedAt > NEW_ID_MS && now - askedAt > ASK_AGAIN_MS) {
        askedAt = now;
        socket.send(encodeConnectRequest(newTransactionId()), this.#anyTarget());
      }
      if (connectionId === undefined) return;
      for (const [transactionId, announcing] of underWay) {
        if (now - announcing.sentAt > ASK_AGAIN_MS) send(transactionId, announcing);
      }
      const due = ((now - startedAt) * changesPerSecond) / 1_000;
      for (; underWay.size < LOAD.mostInFlight && begun < due; begun++) {
        const transactionId = newTransactionId();
        const announcing = this.#next();
        underWay.set(transactionId, announcing);
        send(transactionId, announcing);
      }
      // Do not catch up on announces that were due while no instance replied.
      begun = Math.max(begun, due - LOAD.mostInFlight);
    });
  }

  async #overHttp(stopping: AbortSignal): Promise<void> {
    let announcing = this.#next();
    await turns(stopping, LOAD.httpPauseMs, async () => {
      const instances = this.#targets.instances();
      const { host, port } = instances[randomInt(instances.length)];
      announcing.attempts++;
      const answer = httpAnnounce(port, changeQuery(announcing.change), { host });
      // A paused instance never replies, so do not wait for it for long.
      const answered = await within(HTTP_PATIENCE_MS, answer, stopping);
      if (!answered) return;
      this.#acknowledge(announcing);
      announcing = this.#next();
    });
  }

  #anyTarget(): Target {
    const all = this.#targets.instances();
    return all[randomInt(all.length * 2)] ?? this.#targets.group;
  }

  #next(): Announcing {
    return { change: this.#peers.choose(), begunAt: performance.now(), attempts: 0, sentAt: 0 };
  }

  #acknowledge({ change, begunAt, attempts }: Announcing): void {
    this.longestWaitMs = Math.max(this.longestWaitMs, performance.now() - begunAt);
    this.#peers.acknowledge(change, attempts === 1);
  }
}

/** Calls `turn` repeatedly until `stopping` is aborted. */
async function turns(stopping: AbortSignal, pauseMs: number, turn: () => void | Promise<void>): Promise<void> {
  while (!stopping.aborted) {
    await turn();
    await pause(pauseMs);
  }
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** Returns true if the answer arrived in time. To a client, a refusal, a lost connection and a late answer are all the same. */
async function within(patienceMs: number, answer: Promise<unknown>, stopping: AbortSignal): Promise<boolean> {
  const { promise: late, resolve } = Promise.withResolvers<boolean>();
  const giveUp = () => resolve(false);
  const timer = setTimeout(giveUp, patienceMs);
  stopping.addEventListener('abort', giveUp);
  try {
    return await Promise.race([
      answer.then(
        () => true,
        () => false,
      ),
      late,
    ]);
  } finally {
    clearTimeout(timer);
    stopping.removeEventListener('abort', giveUp);
  }
}
