// Two peers ask their tracker only every few minutes, so the pages would have nothing to show. The demo therefore plays a third peer.
// That peer and its content are made up, but its requests are real, and the cluster replicates the changes that they cause.

import { hash, randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  EVENT_COMPLETED,
  EVENT_STARTED,
  EVENT_STOPPED,
  encodeAnnounceRequest,
  encodeConnectRequest,
  encodeScrapeRequest,
} from '../src/bittorrent/bep15.ts';
import type { Address } from '../src/index.ts';
import { GroupClient } from './group-client.ts';

const MADE_UP_NAME = 'made-up-by-the-demo';
export const MADE_UP_SHA1: string = hash('sha1', MADE_UP_NAME);
const INFO_HASH = Buffer.from(MADE_UP_SHA1, 'hex');
const MADE_UP_BYTES = 1_024n;
/** A round takes a little less than a second, so that each sample of the pages has a change. */
const SCRAPES_PER_ROUND = 8;
const PAUSE_MS = 100;
const REPLY_MS = 800;
const LAST_REPLY_MS = 10_000;

/** Multicast requests in rounds. In each round, the made-up peer connects, joins or leaves its swarm, and scrapes. */
export class Traffic implements AsyncDisposable {
  readonly #client: GroupClient;
  readonly #peerId = randomBytes(20);
  readonly #running: Promise<void>;
  #isListed = false;
  #isStopped = false;

  static async start(group: Address): Promise<Traffic> {
    return new Traffic(await GroupClient.open(group));
  }

  private constructor(client: GroupClient) {
    this.#client = client;
    this.#running = this.#run();
  }

  get summary(): string {
    return `The master answered ${this.#client.answered} of ${this.#client.sent} multicast requests of a made-up peer`;
  }

  /**
   * Stops, and announces a finished download as the last change. A database that has counted it has all earlier changes too.
   * @throws Error if the master does not answer
   */
  async finish(): Promise<void> {
    await this.#stop();
    const connectionId = await this.#connect(LAST_REPLY_MS);
    for (const event of [EVENT_STARTED, EVENT_COMPLETED]) {
      const isAnswered = connectionId !== undefined && (await this.#announce(connectionId, event, LAST_REPLY_MS));
      if (!isAnswered) throw new Error('the master does not answer multicast requests');
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stop();
    this.#client.close();
  }

  async #stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      await this.#runRound();
      await sleep(PAUSE_MS);
    }
  }

  /** Ends at the first request that gets no reply. */
  async #runRound(): Promise<void> {
    const connectionId = await this.#connect(REPLY_MS);
    if (connectionId === undefined) return;
    const event = this.#isListed ? EVENT_STOPPED : EVENT_STARTED;
    if (!(await this.#announce(connectionId, event, REPLY_MS))) return;
    this.#isListed = !this.#isListed;
    for (let i = 0; i < SCRAPES_PER_ROUND && !this.#isStopped; i++) {
      await sleep(PAUSE_MS);
      if (!(await this.#scrape(connectionId))) return;
    }
  }

  async #connect(timeoutMs: number): Promise<bigint | undefined> {
    const reply = await this.#client.ask(encodeConnectRequest, timeoutMs);
    return reply?.action === 'connect' ? reply.connectionId : undefined;
  }

  async #announce(connectionId: bigint, event: number, timeoutMs: number): Promise<boolean> {
    const encode = (transactionId: number): Uint8Array =>
      encodeAnnounceRequest({
        connectionId,
        transactionId,
        event,
        infoHash: INFO_HASH,
        peerId: this.#peerId,
        port: this.#client.port,
        downloaded: 0n,
        uploaded: 0n,
        left: event === EVENT_COMPLETED ? 0n : MADE_UP_BYTES,
        urlData: `/announce?name=${MADE_UP_NAME}&size=${MADE_UP_BYTES}`,
      });
    return (await this.#client.ask(encode, timeoutMs)) !== undefined;
  }

  async #scrape(connectionId: bigint): Promise<boolean> {
    const encode = (transactionId: number): Uint8Array =>
      encodeScrapeRequest({ connectionId, transactionId, infoHashes: [INFO_HASH] });
    return (await this.#client.ask(encode, REPLY_MS)) !== undefined;
  }
}
