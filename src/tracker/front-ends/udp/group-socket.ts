import type { UdpSocket } from '../../../net/udp/udp-socket.ts';
import { COUNTER, type Counters } from '../../base/counters.ts';

/**
 * Returns a socket that receives requests from a multicast group and sends replies from this instance's own socket, so that
 * clients learn the master's address. It counts both.
 */
export function groupSocket(group: UdpSocket, own: UdpSocket, counters: Counters): UdpSocket {
  /** Replies that may still be dropped. */
  let queued = 0;
  const flush = () => {
    counters[COUNTER.multicastReplies] += queued;
    queued = 0;
    own.flush();
  };
  return {
    family: own.family,
    host: own.host,
    port: own.port,
    received: group.received,
    outgoing: own.outgoing,
    get unsent() {
      return own.unsent;
    },
    start: (onBatch) =>
      group.start((count) => {
        counters[COUNTER.multicastRequests] += count;
        onBatch(count);
        flush();
      }),
    reserve: () => own.reserve(),
    queue(bytes) {
      queued++;
      own.queue(bytes);
    },
    flush,
    drop() {
      queued = 0;
      own.drop();
    },
    close: () => group.close(),
  };
}
