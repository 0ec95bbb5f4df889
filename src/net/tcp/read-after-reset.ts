/**
 * A client that closes without reading its replies resets the connection. Linux still delivers the data that arrived earlier, but Node
 * destroys a socket at its first failed write, and loses that data.
 */
import type { Socket } from 'node:net';

type Callback = (error?: Error | null) => void;

/** How long a socket stays open after a reset if its reader does not reach the end. */
export const READ_AFTER_RESET_MS = 10_000;

/** From the first failed write on, discards everything that is written, and destroys the socket once it has been read. */
export function readAfterReset(socket: Socket): void {
  const write = socket._write.bind(socket);
  const writev = socket._writev!.bind(socket);
  let hasFailed = false;
  const attempt = (send: (onSent: Callback) => void, done: Callback): void => {
    if (hasFailed) {
      // A long reply must not keep the event loop from reading.
      setImmediate(done);
      return;
    }
    send((error) => {
      hasFailed = Boolean(error);
      if (hasFailed) destroyWhenRead(socket);
      done();
    });
  };
  socket._write = (chunk, encoding, done) => attempt((onSent) => write(chunk, encoding, onSent), done);
  socket._writev = (chunks, done) => attempt((onSent) => writev(chunks, onSent), done);
}

/** Destroys the socket at the end of its input, or after `READ_AFTER_RESET_MS`. */
export function destroyWhenRead(socket: Socket): void {
  if (socket.readableEnded || socket.destroyed) {
    socket.destroy();
    return;
  }
  const deadline = setTimeout(() => socket.destroy(), READ_AFTER_RESET_MS);
  socket.once('end', () => socket.destroy());
  socket.once('close', () => clearTimeout(deadline));
}
