import { randomBytes, randomInt } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import {
  type AnnounceRequest,
  encodeAnnounceRequest,
  encodeConnectRequest,
  encodeScrapeRequest,
  parseReply,
  type TrackerReply,
} from '../../src/bittorrent/bep15.ts';
import { DEADLINE_MS, waitFor } from '../../src/runtime/testing/wait-for.ts';

type ReplyOf<Action extends TrackerReply['action']> = Extract<TrackerReply, { action: Action }>;
/** The fields that matter to a test. The defaults describe a new leecher. */
export type Announce = Partial<Omit<AnnounceRequest, 'transactionId'>> & { infoHash: Uint8Array };

/** Maximum number of received datagrams to keep. */
const MAX_KEPT = 10_000;
/** Interval between retransmissions. */
const RETRY_MS = 1_000;
/** Request a new connection ID this often. An ID is valid for two minutes. */
const NEW_ID_MS = 60_000;

export interface UdpClientOptions {
  readonly localAddress?: string;
  /** Only for a test that makes the network lose datagrams. Otherwise a lost reply is a fault, so each request is sent once. */
  readonly retransmits?: boolean;
}

/** A BEP 15 client for tests: one socket, one peer. `await using` closes it. */
export class UdpClient {
  /** All received datagrams, in order. */
  readonly received: Uint8Array[] = [];
  readonly peerId = Uint8Array.from(randomBytes(20));
  readonly #socket: Socket;
  readonly #family: 4 | 6;
  readonly #retransmits: boolean;
  #connectionId: bigint | undefined;
  #connectedAt = 0;

  /** @param host address of the tracker, which also determines the socket's address family */
  static async open(host: string, port: number, options: UdpClientOptions = {}): Promise<UdpClient> {
    const family = host.includes(':') ? 6 : 4;
    const socket = await bindToNewPort(family, options.localAddress ?? host);
    socket.connect(port, host);
    await once(socket, 'connect');
    return new UdpClient(socket, family, options.retransmits === true);
  }

  private constructor(socket: Socket, family: 4 | 6, retransmits: boolean) {
    this.#retransmits = retransmits;
    this.#socket = socket;
    this.#family = family;
    socket.on('message', (datagram) => {
      if (this.received.length >= MAX_KEPT) this.received.shift();
      this.received.push(datagram);
    });
    // Ignore refused datagrams. If a reply is missing, the code that waits for it reports that.
    socket.on('error', () => {});
  }

  get localPort(): number {
    return this.#socket.address().port;
  }

  /** Requests a connection ID and uses it for later requests. */
  async connect(): Promise<bigint> {
    const reply = await this.#ask('connect', encodeConnectRequest);
    this.#connectionId = reply.connectionId;
    this.#connectedAt = performance.now();
    return reply.connectionId;
  }

  /** @throws Error with the tracker's message, if it replies with an error */
  async announce(announce: Announce): Promise<ReplyOf<'announce'>> {
    const connectionId = announce.connectionId ?? (await this.#validId());
    return this.#ask('announce', (transactionId) => this.encodeAnnounce({ ...announce, connectionId }, transactionId));
  }

  /** @throws Error with the tracker's message, if it replies with an error */
  async scrape(infoHashes: readonly Uint8Array[]): Promise<ReplyOf<'scrape'>> {
    const connectionId = await this.#validId();
    return this.#ask('scrape', (transactionId) => encodeScrapeRequest({ connectionId, transactionId, infoHashes }));
  }

  /** Encodes an announce, so that a test can alter the bytes before it sends them. */
  encodeAnnounce(announce: Announce & { connectionId: bigint }, transactionId = newTransactionId()): Uint8Array {
    const defaults = { peerId: this.peerId, downloaded: 0n, left: 1n, uploaded: 0n, port: this.localPort };
    return encodeAnnounceRequest({ ...defaults, ...announce, transactionId });
  }

  /** Sends any bytes once, without waiting for a reply. */
  async send(datagram: Uint8Array): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      this.#socket.send(datagram, (error) => (error === null ? resolve() : reject(error)));
    });
  }

  /** Returns the reply to a transaction, or undefined if none has arrived yet. */
  replyTo(transactionId: number): TrackerReply | undefined {
    for (const datagram of this.received) {
      if (datagram.length < 8) continue;
      const view = new DataView(datagram.buffer, datagram.byteOffset, datagram.length);
      if (view.getUint32(4) === transactionId) return parseReply(datagram, this.#family);
    }
    return undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#socket.close();
    await once(this.#socket, 'close');
  }

  async #validId(): Promise<bigint> {
    const isOld = performance.now() - this.#connectedAt > NEW_ID_MS;
    return this.#connectionId === undefined || isOld ? await this.connect() : this.#connectionId;
  }

  async #ask<Action extends TrackerReply['action']>(
    action: Action,
    encode: (transactionId: number) => Uint8Array,
  ): Promise<ReplyOf<Action>> {
    const transactionId = newTransactionId();
    const request = encode(transactionId);
    await this.send(request);
    let sentAt = performance.now();
    const reply = await waitFor(
      `the reply to the ${action}`,
      async () => {
        if (this.#retransmits && performance.now() - sentAt > RETRY_MS) {
          await this.send(request);
          sentAt = performance.now();
        }
        return this.replyTo(transactionId);
      },
      DEADLINE_MS,
    );
    if (reply.action === 'error') throw new Error(`the tracker replied: ${reply.message}`);
    if (reply.action !== action) throw new Error(`asked for ${action}, got ${reply.action}`);
    return reply as ReplyOf<Action>;
  }
}

const usedPorts = new Set<number>();

/** Avoids the ports of earlier clients. A tracker would take the new client for the same peer. */
async function bindToNewPort(family: 4 | 6, host: string): Promise<Socket> {
  for (;;) {
    const socket = createSocket(`udp${family}`);
    socket.bind(0, host);
    await once(socket, 'listening');
    const { port } = socket.address();
    if (!usedPorts.has(port)) {
      usedPorts.add(port);
      return socket;
    }
    socket.close();
  }
}

export function newTransactionId(): number {
  return randomInt(2 ** 32);
}

/** Returns a random info-hash. */
export function newInfoHash(): Uint8Array {
  return Uint8Array.from(randomBytes(20));
}
