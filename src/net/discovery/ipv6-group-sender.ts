// For an IPv4 group, the choice of the interface also sets the sender's address. For an IPv6 group, the system takes any
// address of that interface, and a member cannot choose one, because it is bound to its group.

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { sourceProblem } from '../source-addresses.ts';
import { SocketError } from '../udp/udp-socket.ts';
import { multicastScope } from './multicast-interface.ts';
import { type MulticastSocket, type MulticastSocketOptions, openMulticastSocket } from './multicast-socket.ts';

/**
 * Returns a member of an IPv6 group whose datagrams leave from `host`. It sends only to the whole group.
 * @throws {SocketError}
 */
export async function joinAndSendFrom(host: string, options: MulticastSocketOptions): Promise<MulticastSocket> {
  const { group, ttl = 1, onSentToGroup } = options;
  const member = await openMulticastSocket(options);
  const sender = createSocket({ type: 'udp6', reuseAddr: true, ipv6Only: true });
  try {
    sender.bind({ address: host, port: member.port, exclusive: true });
    await once(sender, 'listening');
    sender.setMulticastInterface(multicastScope(host, group));
    sender.setMulticastTTL(ttl);
    // Once it is connected, it takes no datagram away from other programs on this port.
    sender.connect(member.port, group);
    await once(sender, 'connect');
  } catch (cause) {
    sender.close();
    member.close();
    const code = (cause as NodeJS.ErrnoException).code ?? 'UNKNOWN';
    throw new SocketError(code, `cannot send to ${group} from ${host}: ${code}`, { cause });
  }
  sender.on('error', () => {});
  let isClosed = false;
  let unsent = 0;
  return {
    group,
    port: member.port,
    get unsent() {
      return unsent;
    },
    send(datagram, to) {
      if (isClosed || to || sourceProblem([host])) return void unsent++;
      sender.send(datagram, (error) => {
        if (error) unsent++;
        onSentToGroup?.(error);
      });
    },
    close() {
      if (!isClosed) sender.close();
      isClosed = true;
      member.close();
    },
  };
}
