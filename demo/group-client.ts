import { createSocket, type Socket } from 'node:dgram';
import { on, once } from 'node:events';
import { parseReply, type TrackerReply } from '../src/bittorrent/bep15.ts';
import type { Address } from '../src/index.ts';
import { HOST } from './sandbox.ts';

/** Sends tracker requests (BEP 15) to a multicast group on loopback. Every instance receives them, and the master answers. */
export class GroupClient {
  sent = 0;
  answered = 0;
  readonly #socket: Socket;
  readonly #group: Address;

  static async open(group: Address): Promise<GroupClient> {
    const socket = createSocket('udp4').bind(0, HOST);
    await once(socket, 'listening');
    socket.setMulticastInterface(HOST);
    return new GroupClient(socket, group);
  }

  private constructor(socket: Socket, group: Address) {
    this.#socket = socket;
    this.#group = group;
  }

  get port(): number {
    return this.#socket.address().port;
  }

  /** Sends a request once. Returns undefined if it is refused or gets no reply in time, as during an election. */
  async ask(encode: (transactionId: number) => Uint8Array, timeoutMs: number): Promise<TrackerReply | undefined> {
    const transactionId = ++this.sent;
    const signal = AbortSignal.timeout(timeoutMs);
    this.#socket.send(encode(transactionId), this.#group.port, this.#group.host);
    try {
      for await (const [datagram] of on(this.#socket, 'message', { signal })) {
        const reply = readReply(datagram);
        if (reply?.transactionId !== transactionId) continue;
        if (reply.action === 'error') return undefined;
        this.answered++;
        return reply;
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
    return undefined;
  }

  close(): void {
    this.#socket.close();
  }
}

function readReply(datagram: Uint8Array): TrackerReply | undefined {
  try {
    return parseReply(datagram, 4);
  } catch {
    // The tracker lists this port for the made-up peer, so a real peer may try to connect to it.
    return undefined;
  }
}
