import { type Server, Socket, type SocketConstructorOpts } from 'node:net';

// The only uses of `_handle`, a property of sockets that Node does not document. The functions give up if it is not as
// expected, and their callers must work without them.

type WithHandle = Socket & { _handle?: { readonly fd?: unknown; readonly useUserBuffer?: unknown } | null };

/** Returns the file descriptor of an open socket. Windows has none. */
export function descriptorOf(socket: Socket | Server): number | undefined {
  const fd = (socket as WithHandle)._handle?.fd;
  return typeof fd === 'number' && fd >= 0 ? fd : undefined;
}

/**
 * Moves an accepted connection into a new socket with other options. The sockets of `createServer` allocate memory for each chunk,
 * and only the option `onread` prevents that.
 * @returns undefined if that is not possible; the accepted socket is unchanged then
 */
export function withOptions(accepted: Socket, options: SocketConstructorOpts): Socket | undefined {
  const owner = accepted as WithHandle;
  const handle = owner._handle;
  if (typeof handle?.useUserBuffer !== 'function') return undefined;
  const socket: WithHandle = new Socket(Object.assign({ handle, readable: true, writable: true }, options));
  if (socket._handle !== handle) return undefined;
  owner._handle = null;
  accepted.destroy();
  return socket;
}

/**
 * Does what the option `onread` does, for a TLS socket on top of another stream, where Node ignores that option. The socket must have
 * nothing buffered.
 * @returns false if that is not possible; the socket then emits `data` as before
 */
export function readInto(socket: Socket, buffer: Uint8Array, onRead: (length: number) => void): boolean {
  const handle = (socket as WithHandle)._handle;
  const symbols = Object.getOwnPropertySymbols(socket);
  const [bufferKey, callbackKey] = ['kBuffer', 'kBufferCb'].map((name) =>
    symbols.find(({ description }) => description === name),
  );
  if (typeof handle?.useUserBuffer !== 'function' || !bufferKey || !callbackKey) return false;
  Object.assign(socket, { [bufferKey]: buffer, [callbackKey]: onRead });
  handle.useUserBuffer(buffer);
  return true;
}
