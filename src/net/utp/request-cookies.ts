import { createHmac } from 'node:crypto';
import type { RandomSource } from '../../runtime/random-source.ts';
import { FIN, type Packet, STATE } from './packet.ts';

/** The first packets of a connection may overtake each other. */
const MAX_EARLY_PACKETS = 64;
const WRAP = 0x10000;

/**
 * Answers requests to connect without keeping anything, so that a flood of them from forged addresses costs no memory
 * (like SYN cookies of TCP). Our first sequence number is that of the request plus a secret, which depends on the
 * peer's address and connection ID. The next packet acknowledges it, and so proves that the peer received our answer,
 * and repeats the number of its request.
 */
export class RequestCookies {
  readonly #key: Buffer;

  constructor(random: RandomSource) {
    this.#key = random.bytes(32);
  }

  /** @param peer the peer's endpoint @returns the sequence number for the answer */
  answer(peer: string, { connectionId, seq }: Packet): number {
    return (seq + this.#secret(peer, connectionId)) % WRAP;
  }

  /** Checks the first packet after a request. @returns both sequence numbers; undefined if there was no such request */
  confirm(peer: string, packet: Packet): { readonly ours: number; readonly theirs: number } | undefined {
    const ours = (packet.ack + 1) % WRAP;
    const theirs = (ours + WRAP - this.#secret(peer, (packet.connectionId + WRAP - 1) % WRAP)) % WRAP;
    const distance = (packet.seq + WRAP - theirs) % WRAP;
    const isFirst = distance === 1;
    const isPlausible =
      packet.type === STATE || packet.type === FIN ? isFirst : distance > 0 && distance <= MAX_EARLY_PACKETS;
    return isPlausible ? { ours, theirs } : undefined;
  }

  #secret(peer: string, connectionId: number): number {
    return createHmac('sha256', this.#key).update(`${connectionId} ${peer}`, 'utf16le').digest().readUInt16LE();
  }
}
