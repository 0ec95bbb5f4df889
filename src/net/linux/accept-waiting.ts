import { type Server, Socket } from 'node:net';
import { descriptorOf } from '../tcp/socket-handle.ts';
import { ACCEPT_FLAGS, accept4 } from './libc.ts';

/** Then other events get their turn. */
const MAX_AT_ONCE = 16;

/**
 * Accepts further connections that wait at a server, as paused sockets. Node accepts only one in each turn of the event
 * loop, so a crowd would wait for seconds at a busy process.
 */
export function* acceptWaiting(server: Server): Generator<Socket> {
  for (let count = 0; count < MAX_AT_ONCE; count++) {
    const listening = descriptorOf(server);
    if (listening === undefined) return;
    const fd = accept4(listening, new Uint8Array(1), Uint32Array.of(0), ACCEPT_FLAGS);
    // None is left, or Node will meet the same error.
    if (fd < 0) return;
    const options = { fd, readable: true, writable: true, pauseOnCreate: true };
    yield new Socket(options);
  }
}
