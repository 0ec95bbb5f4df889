import { IPPROTO_TCP, MSG_DONTWAIT, MSG_NOSIGNAL, readOption, recv, send } from './libc.ts';
import { nativeCall } from './native-calls.ts';

// System calls on an open TCP socket that bypass Node's streams. The streams cost more than the calls themselves if data can be
// sent or received immediately. Node still owns the socket: it handles waiting and errors, and moves all bytes if a call is missing.

const sendfile: (socket: number, file: number, offset: BigInt64Array, bytes: number) => number = nativeCall(
  'int64_t sendfile(int socket, int file, void *offset, size_t bytes)',
);

const MSG_MORE = 0x8000;
const TCP_INFO = 11;
/** The word of `tcpi_min_rtt` in `struct tcp_info`, since Linux 4.6. It counts microseconds. */
const MIN_RTT = 37;
const offset = new BigInt64Array(1);

/**
 * Sends as many bytes as the system accepts immediately.
 * @param more true if more bytes follow immediately, so that the kernel does not send a partial packet first (MSG_MORE)
 * @returns the number of bytes sent; negative if none could be sent now
 */
export function sendNow(socket: number, bytes: Uint8Array, more: boolean): number {
  return send(socket, bytes, bytes.length, MSG_DONTWAIT | MSG_NOSIGNAL | (more ? MSG_MORE : 0));
}

/**
 * Sends bytes of an open file, starting at offset `from`, as many as the system accepts immediately. Nothing is copied, because
 * the socket refers to the page cache. If the data is not there yet, the call blocks until it has been read from disk.
 * @param socket non-blocking
 * @returns the number of bytes sent
 */
export function sendFileNow(socket: number, file: number, from: number, bytes: number): number {
  let sent = 0;
  while (sent < bytes) {
    offset[0] = BigInt(from + sent);
    const count = sendfile(socket, file, offset, bytes - sent);
    if (count <= 0) break;
    sent += count;
  }
  return sent;
}

/** Receives the available bytes. @returns their number; 0 or negative if there are none now, or if the connection has ended */
export function receiveNow(socket: number, into: Uint8Array): number {
  return recv(socket, into, into.length, MSG_DONTWAIT);
}

/** Returns the shortest round trip that the kernel has measured; undefined if it does not tell. */
export function leastRoundTripMs(socket: number): number | undefined {
  const info = new Uint32Array(MIN_RTT + 1);
  return readOption(socket, IPPROTO_TCP, TCP_INFO, info) && info[MIN_RTT] > 0 ? info[MIN_RTT] / 1_000 : undefined;
}
