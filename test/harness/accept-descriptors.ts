import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import koffi from 'koffi';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import type { HandedConnection } from '../../src/tracker/base/connections.ts';

const READ_BYTES = 64 * 1024;

export interface DescriptorListener {
  readonly port: number;
  [Symbol.asyncDispose](): Promise<void>;
}

/**
 * Accepts connections on loopback and hands them over as the serve thread does: the bare descriptor, together with the bytes that
 * the client has sent so far. Linux only, because it calls libc.
 * @param minimumHead number of bytes to wait for before handing a connection over
 */
export async function acceptDescriptors(
  hand: (connection: HandedConnection) => void,
  options: { host?: string; minimumHead?: number } = {},
): Promise<DescriptorListener> {
  const { dup, recv } = libc();
  const { host = '127.0.0.1', minimumHead = 1 } = options;
  const server = createServer({ pauseOnConnect: true, allowHalfOpen: true }, async (socket) => {
    const fd = dup((socket as Socket & { _handle: { fd: number } })._handle.fd);
    // This closes only Node's descriptor. The copy keeps the connection open.
    socket.destroy();
    const buffer = Buffer.alloc(READ_BYTES);
    let length = 0;
    if (minimumHead > 0) {
      await waitFor(`${minimumHead} bytes from the client`, () => {
        length += Math.max(recv(fd, buffer.subarray(length), buffer.length - length, 0), 0);
        return length >= minimumHead;
      });
    }
    hand({ fd, head: buffer.subarray(0, length) });
  });
  server.listen(0, host);
  await once(server, 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    async [Symbol.asyncDispose]() {
      server.close();
      await once(server, 'close');
    },
  };
}

function libc(): {
  dup: (fd: number) => number;
  recv: (fd: number, buffer: Uint8Array, length: number, flags: number) => number;
} {
  const library = koffi.load('libc.so.6');
  return {
    dup: library.func('int dup(int fd)'),
    recv: library.func('long recv(int fd, void *buffer, size_t length, int flags)'),
  };
}
