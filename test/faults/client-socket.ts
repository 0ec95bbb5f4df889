import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { parseReply, type TrackerReply } from '../../src/bittorrent/bep15.ts';
import { freePorts } from '../harness/free-ports.ts';

/** With the system's default, the kernel drops replies while this process is busy. */
const RECEIVE_BUFFER_BYTES = 4 << 20;

export interface Target {
  readonly host: string;
  readonly port: number;
}

/** A client's UDP socket for requests to multicast groups and to single instances. `await using` closes it. */
export class ClientSocket {
  readonly #socket: Socket;
  #listener: ((reply: TrackerReply, source: number) => void) | undefined;

  /** @param host address of the local interface to use */
  static async open(host: string): Promise<ClientSocket> {
    const socket = createSocket({ type: 'udp4', recvBufferSize: RECEIVE_BUFFER_BYTES });
    // A port that the system chooses may also be the number of a member's TCP port, to which the other members send their datagrams.
    socket.bind(freePorts(1)[0], host);
    await once(socket, 'listening');
    socket.setMulticastInterface(host);
    return new ClientSocket(socket);
  }

  private constructor(socket: Socket) {
    this.#socket = socket;
    // Ignore refused datagrams, because dead instances cause them. Callers that miss a reply retry.
    socket.on('error', () => {});
    socket.on('message', (datagram, { port }) => this.#listener?.(parseReply(datagram, 4), port));
  }

  /** @param listener receives every reply and the port that it came from */
  onReply(listener: (reply: TrackerReply, source: number) => void): void {
    this.#listener = listener;
  }

  send(datagram: Uint8Array, { host, port }: Target): void {
    this.#socket.send(datagram, port, host);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#socket.close();
    await once(this.#socket, 'close');
  }
}
