import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import { DatagramSeal } from '../../cluster/transport/datagram-seal.ts';
import type { MemberKey } from '../../cluster/transport/member-key.ts';
import { isLoopback } from '../../net/address.ts';
import { decodeMessage, encodeMessage, type Message } from './offer-messages.ts';

/** Where machines offer contents to each other. */
export interface LanSettings {
  /** The multicast group of the tracker. Offers use the same address with another port. */
  readonly group: PeerEndpoint;
  /** Addresses of the interfaces to use; all by default. */
  readonly interfaces?: readonly string[] | undefined;
}

/** Returns true if the user chose only loopback interfaces. Such a peer is there for others on the same machine. */
export function isForThisMachine({ interfaces }: LanSettings): boolean {
  return interfaces?.every(isLoopback) ?? false;
}

const PORT_DISTANCE = 2;
const HIGHEST_PORT = 65_535;

/** Returns the group for offers: 239.255.77.69:6971 by default. */
export function offerGroup({ group: { host, port } }: LanSettings): PeerEndpoint {
  return { host, port: port + PORT_DISTANCE > HIGHEST_PORT ? port - PORT_DISTANCE : port + PORT_DISTANCE };
}

/** Encrypts and authenticates messages with the cluster's key. Without a key they are plain, and prove nothing. */
export class OfferSeal {
  readonly #seal: DatagramSeal;

  constructor(key: MemberKey | null) {
    this.#seal = new DatagramSeal(key, '', 'offers');
  }

  seal(message: Message): Uint8Array {
    return this.#seal.seal(encodeMessage(message));
  }

  /** Returns undefined if it is not a message, or not sealed with the same key. */
  open(datagram: Uint8Array): Message | undefined {
    const opened = this.#seal.open(datagram);
    return typeof opened === 'string' ? undefined : decodeMessage(opened.content);
  }
}
