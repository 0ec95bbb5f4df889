import { MAX_PEERS } from '../member-transport.ts';
import { decodeDatagram, encodeDatagram, type MemberDatagram } from './member-datagram.ts';

/** An idle instance sends the same content ten times per second. This encodes and decodes it once. Callers must not change the results. */
export class RepeatedDatagrams {
  #sent: Coded | undefined;
  /** The last one of each sender. */
  readonly #received = new Map<string, Coded>();

  encode(datagram: MemberDatagram): Uint8Array {
    const last = this.#sent;
    if (last?.datagram.card === datagram.card && isSame(last.datagram.body, datagram.body)) return last.content;
    this.#sent = { datagram, content: encodeDatagram(datagram) };
    return this.#sent.content;
  }

  /** @throws {MalformedError} */
  decode(sender: string, content: Uint8Array): MemberDatagram {
    const last = this.#received.get(sender);
    if (last !== undefined && isSame(last.content, content)) return last.datagram;
    const datagram = decodeDatagram(content);
    if (last === undefined && this.#received.size >= MAX_PEERS) this.#received.clear();
    this.#received.set(sender, { datagram, content });
    return datagram;
  }
}

interface Coded {
  readonly datagram: MemberDatagram;
  readonly content: Uint8Array;
}

function isSame(a: Uint8Array | null, b: Uint8Array | null): boolean {
  return a === null || b === null ? a === b : Buffer.compare(a, b) === 0;
}
