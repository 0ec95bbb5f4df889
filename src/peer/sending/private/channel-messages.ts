import { type BencodeDictionary, BencodeError, decodeDictionary, encode } from '../../../bittorrent/bencode.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { SENT_SECRET_BYTES } from '../../../bittorrent/metainfo.ts';
import { formatIp, parseIp, withoutZone } from '../../../net/address.ts';

/** What sender and recipient tell each other inside TLS. README.md has their order. */
export type ChannelMessage =
  /**
   * @property calledAs the entry of the invitation's `to` that includes this machine
   * @property takesPass false for release 0.3.0
   */
  | { readonly kind: 'hello'; readonly calledAs: string; readonly port: number; readonly takesPass: boolean }
  | Terms
  | { readonly kind: 'commitment' | 'nonce' | 'proof' | 'secret' | 'pass'; readonly bytes: Uint8Array }
  /** @property bytes an `Offer` or `Report` as in a datagram */
  | { readonly kind: 'offer' | 'report'; readonly bytes: Uint8Array }
  /** @property bytes the signed version of the content, see `encodeVersion` */
  | { readonly kind: 'version'; readonly bytes: Uint8Array }
  /** @property proof that the recipient has this run's pass from an earlier channel */
  | { readonly kind: 'accept'; readonly proof?: Uint8Array }
  | { readonly kind: 'joined' | 'refused' }
  | { readonly kind: 'peers'; readonly peers: readonly PeerEndpoint[] }
  /** A message of a later release. */
  | { readonly kind: 'unknown' };

/** What a sender says about itself and its run, before the first offer. Release 0.3.0 does not send it. */
export interface Terms {
  readonly kind: 'terms';
  /** That the sender has the run's pass. A recipient that has it too recognizes the run. */
  readonly proof: Uint8Array;
  /** True if the sender's user confirms each code. */
  readonly confirms: boolean;
  /** From `signChannel`; missing if the sender only passes the content on. */
  readonly signature?: Uint8Array;
}

/** The length of a commitment, a nonce, a proof and a pass. */
export const NONCE_BYTES = SENT_SECRET_BYTES;
export const MAX_PEERS_TOLD = 60;
const MAX_MESSAGE_BYTES = 4_096;
const LENGTH_BYTES = 2;
const PORT_BYTES = 2;

export class ChannelError extends Error {
  override readonly name = 'ChannelError';
  readonly code = 'BAD_CHANNEL';
}

/** Encodes a message as its length in two bytes and a bencoded dictionary. */
export function encodeChannelMessage(message: ChannelMessage): Uint8Array {
  const body = encode(fieldsOf(message));
  return Buffer.concat([Uint8Array.of(body.length >> 8, body.length), body]);
}

/** Splits a stream into messages. */
export class ChannelParser {
  #held: Buffer = Buffer.alloc(0);

  /** Returns the messages that these bytes complete. @throws {ChannelError} */
  push(bytes: Uint8Array): ChannelMessage[] {
    const messages: ChannelMessage[] = [];
    this.#held = Buffer.concat([this.#held, bytes]);
    while (this.#held.length >= LENGTH_BYTES) {
      const length = this.#held.readUInt16BE(0);
      if (length > MAX_MESSAGE_BYTES) throw new ChannelError(`a message of ${length} bytes is too long`);
      if (this.#held.length < LENGTH_BYTES + length) break;
      messages.push(messageOf(dictionaryOf(this.#held.subarray(LENGTH_BYTES, LENGTH_BYTES + length))));
      this.#held = this.#held.subarray(LENGTH_BYTES + length);
    }
    return messages;
  }
}

function fieldsOf(message: ChannelMessage) {
  if (message.kind === 'peers') return { ...message, peers: message.peers.map(compact) };
  if (message.kind === 'hello') return { ...message, takesPass: Number(message.takesPass) };
  if (message.kind === 'terms') return { ...message, confirms: Number(message.confirms) };
  return { ...message };
}

function dictionaryOf(bytes: Uint8Array): BencodeDictionary {
  try {
    return decodeDictionary(bytes, { maxDepth: 3, maxValues: 200 });
  } catch (cause) {
    if (cause instanceof BencodeError) throw new ChannelError('a message is not a dictionary', { cause });
    throw cause;
  }
}

function messageOf(fields: BencodeDictionary): ChannelMessage {
  const kind = Buffer.from(bytesOf(fields.get('kind'))).toString();
  switch (kind) {
    case 'hello': {
      const port = fields.get('port');
      if (typeof port !== 'number' || port < 1 || port > 65_535) throw new ChannelError('a greeting has no port');
      const calledAs = Buffer.from(bytesOf(fields.get('calledAs'))).toString();
      return { kind, calledAs, port, takesPass: fields.get('takesPass') === 1 };
    }
    case 'terms': {
      const signed = fields.has('signature') && { signature: bytesOf(fields.get('signature')) };
      const proof = bytesOf(fields.get('proof'), NONCE_BYTES);
      return { kind, proof, confirms: fields.get('confirms') === 1, ...signed };
    }
    case 'commitment':
    case 'nonce':
    case 'proof':
    case 'secret':
    case 'pass':
      return { kind, bytes: bytesOf(fields.get('bytes'), NONCE_BYTES) };
    case 'offer':
    case 'report':
    case 'version':
      return { kind, bytes: bytesOf(fields.get('bytes')) };
    case 'accept':
      return { kind, ...(fields.has('proof') && { proof: bytesOf(fields.get('proof'), NONCE_BYTES) }) };
    case 'joined':
    case 'refused':
      return { kind };
    case 'peers': {
      const peers = fields.get('peers');
      if (!Array.isArray(peers) || peers.length > MAX_PEERS_TOLD) throw new ChannelError('a list of peers is invalid');
      return { kind, peers: peers.map((each) => endpointOf(bytesOf(each))) };
    }
    default:
      return { kind: 'unknown' };
  }
}

function bytesOf(value: unknown, length?: number): Uint8Array {
  if (value instanceof Uint8Array && value.length === (length ?? value.length)) return Uint8Array.from(value);
  throw new ChannelError('a field is missing, or has the wrong length');
}

function compact({ host, port }: PeerEndpoint): Uint8Array {
  return Uint8Array.of(...(parseIp(withoutZone(host)) ?? []), port >> 8, port);
}

function endpointOf(bytes: Uint8Array): PeerEndpoint {
  const host = formatIp(bytes.subarray(0, -PORT_BYTES));
  if (host === undefined) throw new ChannelError('a peer has no address');
  return { host, port: (bytes.at(-2)! << 8) | bytes.at(-1)! };
}
