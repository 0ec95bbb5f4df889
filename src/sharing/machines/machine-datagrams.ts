import { hash } from 'node:crypto';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import { DatagramSeal } from '../../cluster/transport/datagram-seal.ts';
import { deriveKey, type MemberKey } from '../../cluster/transport/member-key.ts';
import { decodeMessage, encodeMessage, type Message, TOKEN_BYTES } from './machine-messages.ts';

/** The UDP port at which a machine can be called by its address alone. */
export const MACHINE_PORT = 7070;
const PORT_DISTANCE = 2;
const HIGHEST_PORT = 65_535;

/** Returns the group in which senders call for machines, given that of the tracker: 239.255.77.69:6971 by default. */
export function callGroup({ host, port }: PeerEndpoint): PeerEndpoint {
  return { host, port: port + PORT_DISTANCE > HIGHEST_PORT ? port - PORT_DISTANCE : port + PORT_DISTANCE };
}

/**
 * Returns the mark in the plain hello of a process. It tells a seeker with the same key that the sealed hello was lost,
 * and tells other seekers nothing.
 */
export function keyMarkOf(key: MemberKey, instance: Uint8Array): Buffer {
  return deriveKey(key, Buffer.from(instance).toString('hex'), 'hello').subarray(0, TOKEN_BYTES);
}

/** Encrypts and authenticates messages with the cluster's key. Without a key they are plain, and prove nothing. */
export class MessageSeal {
  readonly #seal: DatagramSeal;

  constructor(key: MemberKey | null) {
    this.#seal = new DatagramSeal({ key }, '', 'offers');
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

/** Returns what a peer calls itself in hellos and reports. Each login has its own data folder. */
export function identityOf(hostName: string, dataFolder: string): Uint8Array {
  return hash('sha256', `${hostName}\n${dataFolder}`, 'buffer').subarray(0, TOKEN_BYTES);
}
