import type { AddressFamily } from '../address.ts';
import type { BoundSocket } from '../bound-socket.ts';

/**
 * A listening TCP socket for requests of one packet that get one reply. Each connection is handed over with its first bytes
 * already read. The callee usually replies and closes it immediately, and otherwise takes it over. Linux only.
 */
export interface TcpAcceptor {
  readonly family: AddressFamily;
  readonly port: number;
  start(onRequest: OnRequest): void;
  /** Sends a reply, which must fit the send buffer of a new connection, and closes the connection. */
  replyAndClose(fd: number, reply: Uint8Array, bytes: number): void;
  /** Sends a reply and leaves the connection open. @returns false if a client that is still connected did not get all of it */
  reply(fd: number, reply: Uint8Array, bytes: number): boolean;
  /** Receives more of a request. @returns the number of bytes; 0 if no more will come, negative if there are none now */
  receive(fd: number, into: Uint8Array): number;
  /** Calls back while there is data to receive. Close the handle before closing the descriptor or handing it on. */
  watch(fd: number, onReadable: () => void): { close(): void };
  /** Opens sockets on the same port for other threads, see `sharePort`. */
  share?(count: number): BoundSocket[];
  /** Stops listening. Connections that were handed over stay open. Can be called twice. */
  close(): void;
}

/**
 * @param fd the connection, now owned by the callee, which calls `replyAndClose` or hands it on
 * @param head the bytes read so far; valid until the callee returns
 * @param endpoint the client's endpoint, in the layout of DatagramSlots; valid until the callee returns
 */
export type OnRequest = (fd: number, head: Uint8Array, endpoint: Uint8Array) => void;

/** Maximum number of bytes to read at first. The general HTTP server handles longer requests. */
export const HEAD_BYTES = 8 << 10;
