import { subscribe } from 'node:diagnostics_channel';
import type { ServerResponse } from 'node:http';
import { isMainThread } from 'node:worker_threads';

// Loaded with `--import` into an instance. Each reply of its general server then tells the kernel's TCP_NODELAY for its connection.

interface NodeSocket {
  readonly carrier?: NodeSocket;
  readonly _handle: { readonly fd: number };
}

const IPPROTO_TCP = 6;
const TCP_NODELAY = 1;

if (isMainThread && process.platform === 'linux') {
  const { default: koffi } = await import('koffi');
  const getsockopt = koffi.load(null).func('int getsockopt(int fd, int level, int option, void *value, void *bytes)');
  subscribe('http.server.request.start', (message) => {
    const { socket, response } = message as { socket: NodeSocket; response: ServerResponse };
    const value = new Int32Array(1);
    getsockopt(
      (socket.carrier ?? socket)._handle.fd,
      IPPROTO_TCP,
      TCP_NODELAY,
      value,
      Uint32Array.of(value.byteLength),
    );
    response.setHeader('x-no-delay', value[0]);
  });
}
