import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import {
  encodeAnnounceRequest,
  encodeConnectRequest,
  encodeScrapeRequest,
  parseReply,
  type TrackerReply,
} from '../../src/bittorrent/bep15.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import type { TestGroup } from '../harness/test-network.ts';
import { type Announce, newTransactionId } from '../harness/udp-client.ts';

/** A received datagram and its sender. */
export interface Heard {
  readonly datagram: Uint8Array;
  readonly host: string;
  readonly port: number;
  readonly transactionId: number;
}

export interface Answer<Action extends TrackerReply['action']> extends Heard {
  readonly reply: Extract<TrackerReply, { action: Action }>;
}

export type AnnounceWithId = Announce & { readonly connectionId: bigint };

/** A group is silent while there is no master, and while a new instance listens for other clusters. So requests to it are repeated. */
const GROUP_RETRY_MS = 1_000;
/** Interval between the announces of `press`. */
const PRESSING_MS = 5;
const TRANSACTION_ID = 4;

/**
 * A BEP 15 client that accepts answers from any address and keeps them all. A test can send a request to a group and see which
 * instances answer, and how often. A request to a single instance is sent only once. `await using` closes it.
 */
export class OpenClient {
  /** All received answers, in order. */
  readonly heard: Heard[] = [];
  readonly peerId = new Uint8Array(20).fill(0x6f);
  readonly #socket: Socket;
  readonly #family: 4 | 6;

  /** @param host its local address, which also selects the interface for multicast */
  static async open(host = '127.0.0.1'): Promise<OpenClient> {
    const family = host.includes(':') ? 6 : 4;
    const socket = createSocket(`udp${family}`);
    socket.bind(0, host);
    await once(socket, 'listening');
    if (family === 4) socket.setMulticastInterface(host);
    return new OpenClient(socket, family);
  }

  private constructor(socket: Socket, family: 4 | 6) {
    this.#socket = socket;
    this.#family = family;
    socket.on('message', (datagram, { address: host, port }) => {
      this.heard.push({ datagram, host, port, transactionId: datagram.readUInt32BE(TRANSACTION_ID) });
    });
  }

  get localPort(): number {
    return this.#socket.address().port;
  }

  /** The senders of all answers that were not the first one to their request. */
  get repeated(): string[] {
    const answered = new Set<number>();
    const repeated: string[] = [];
    for (const { transactionId, host, port } of this.heard) {
      if (answered.has(transactionId)) repeated.push(`${host}:${port}`);
      answered.add(transactionId);
    }
    return repeated;
  }

  /** Sends a datagram once, without waiting for a reply. */
  async send(to: TestGroup, datagram: Uint8Array): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      this.#socket.send(datagram, to.port, to.host, (error) => (error === null ? resolve() : reject(error)));
    });
  }

  connect(to: TestGroup): Promise<Answer<'connect'>> {
    return this.#ask('connect', to, encodeConnectRequest);
  }

  announce(to: TestGroup, announce: AnnounceWithId): Promise<Answer<'announce'>> {
    return this.#ask('announce', to, (transactionId) => this.encodeAnnounce(announce, transactionId));
  }

  scrape(to: TestGroup, connectionId: bigint, infoHashes: readonly Uint8Array[]): Promise<Answer<'scrape'>> {
    return this.#ask('scrape', to, (transactionId) => encodeScrapeRequest({ connectionId, transactionId, infoHashes }));
  }

  /** Sends an announce with a new transaction ID every few milliseconds until one of them gets an answer. */
  async press(to: TestGroup, announce: AnnounceWithId): Promise<Heard> {
    const asked = new Set<number>();
    const timer = setInterval(() => {
      const transactionId = newTransactionId();
      asked.add(transactionId);
      void this.send(to, this.encodeAnnounce(announce, transactionId));
    }, PRESSING_MS);
    try {
      return await waitFor('an answer to any of many announces', () =>
        this.heard.find(({ transactionId }) => asked.has(transactionId)),
      );
    } finally {
      clearInterval(timer);
    }
  }

  encodeAnnounce(announce: AnnounceWithId, transactionId: number): Uint8Array {
    const defaults = { peerId: this.peerId, downloaded: 0n, left: 1n, uploaded: 0n, port: this.localPort };
    return encodeAnnounceRequest({ ...defaults, ...announce, transactionId });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#socket.close();
    await once(this.#socket, 'close');
  }

  async #ask<Action extends TrackerReply['action']>(
    action: Action,
    to: TestGroup,
    encode: (transactionId: number) => Uint8Array,
  ): Promise<Answer<Action>> {
    const asked = new Set<number>();
    let sentAt = Number.NEGATIVE_INFINITY;
    const heard = await waitFor(`the answer to the ${action}`, async () => {
      if (asked.size === 0 || (isGroup(to) && performance.now() - sentAt >= GROUP_RETRY_MS)) {
        const transactionId = newTransactionId();
        asked.add(transactionId);
        sentAt = performance.now();
        await this.send(to, encode(transactionId));
      }
      return this.heard.find(({ transactionId }) => asked.has(transactionId));
    });
    const reply = parseReply(heard.datagram, this.#family);
    if (reply.action !== action) throw new Error(`asked for ${action}, got ${JSON.stringify(reply)}`);
    return { ...heard, reply: reply as Answer<Action>['reply'] };
  }
}

function isGroup({ host }: TestGroup): boolean {
  return /^(?:239\.|ff)/.test(host);
}
