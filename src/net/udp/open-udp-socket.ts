import { type Clock, SYSTEM_CLOCK } from '../../runtime/clock.ts';
import { hasNativeSockets } from '../platform.ts';
import type { BurstSocket } from './burst-socket.ts';
import type { UdpSocket, UdpSocketOptions } from './udp-socket.ts';

/** Opens the fastest kind of UDP socket that this system supports. @throws {SocketError} if it cannot be bound */
export async function openUdpSocket(options: UdpSocketOptions): Promise<UdpSocket> {
  if (await hasNativeSockets()) {
    const { openBatchedUdpSocket } = await import('./batched-udp-socket.ts');
    return openBatchedUdpSocket(options);
  }
  const { openDgramUdpSocket } = await import('./dgram-udp-socket.ts');
  return openDgramUdpSocket(options);
}

/**
 * Opens the fastest kind of socket for streams of data that this system supports.
 * @throws {SocketError} if it cannot be bound
 */
export async function openBurstSocket(options: UdpSocketOptions, clock: Clock = SYSTEM_CLOCK): Promise<BurstSocket> {
  if (await hasNativeSockets()) {
    const { openLinuxBurstSocket } = await import('./linux-burst-socket.ts');
    return openLinuxBurstSocket(options);
  }
  const { openDgramBurstSocket } = await import('./dgram-burst-socket.ts');
  return openDgramBurstSocket(options, clock);
}
