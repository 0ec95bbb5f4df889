import { type MulticastSocket, openMulticastSocket } from '../../../net/discovery/multicast-socket.ts';
import { MAX_RELAY_QUEUED_BYTES } from './bounds.ts';
import { COPY } from './handshake.ts';
import type { DatagramWay, KnownPeer } from './known-peer.ts';
import { openUnicastSocket, type UnicastSocket } from './unicast-socket.ts';

export interface DatagramSocketsOptions {
  readonly group: string;
  readonly groupPort: number;
  /** Returns the address whose interface to use for multicast now. */
  readonly groupHost: () => string;
  /** Where to receive unicast datagrams. */
  readonly host: string;
  readonly port: number;
  readonly onDatagram: (datagram: Uint8Array, from: string, way: DatagramWay) => void;
}

/** Sends datagrams to all peers: by multicast, and by unicast where that does not reach. */
export class DatagramSockets {
  readonly #unicast: UnicastSocket | undefined;
  readonly #multicast: MulticastSocket | undefined;

  /**
   * @param onNoMulticast called if multicast does not work. By default that is an error.
   * @throws {SocketError} if the group cannot be joined
   */
  static async open(
    { group, groupPort, groupHost, host, port, onDatagram }: DatagramSocketsOptions,
    onNoMulticast?: (error: Error) => void,
  ): Promise<DatagramSockets> {
    const receive = (way: DatagramWay) => (datagram: Uint8Array, from: string) => onDatagram(datagram, from, way);
    const unicast = await openUnicastSocket(host, port, receive('unicast'));
    try {
      const joined = { group, port: groupPort, host: groupHost, onDatagram: receive('multicast') };
      return new DatagramSockets(unicast, await openMulticastSocket(joined));
    } catch (error) {
      if (onNoMulticast !== undefined) {
        onNoMulticast(error as Error);
        return new DatagramSockets(unicast, undefined);
      }
      unicast?.close();
      throw error;
    }
  }

  private constructor(unicast: UnicastSocket | undefined, multicast: MulticastSocket | undefined) {
    this.#unicast = unicast;
    this.#multicast = multicast;
  }

  get unsent(): number {
    return (this.#multicast?.unsent ?? 0) + (this.#unicast?.unsent ?? 0);
  }

  send(datagram: Uint8Array, peers: Iterable<KnownPeer>): void {
    this.#multicast?.send(datagram);
    // A member may have taken the address of a lost one. It would report a second datagram as a replay.
    const addresses = new Set<string>();
    for (const peer of peers) {
      // A peer that was lost is told too, so that it notices when the network is back.
      if (peer.hearsMulticast || peer.dead || !peer.wasLinked) continue;
      if (!addresses.has(peer.address)) this.#unicast?.send(datagram, peer.host, peer.port);
      addresses.add(peer.address);
      // A firewall may let only the connection through. The receiver ignores what it already has.
      const connection = peer.link?.connection;
      if (connection && connection.queuedBytes <= MAX_RELAY_QUEUED_BYTES) connection.send(COPY, datagram);
    }
  }

  close(): void {
    this.#multicast?.close();
    this.#unicast?.close();
  }
}
