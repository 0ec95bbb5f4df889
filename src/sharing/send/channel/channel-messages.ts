import { encode } from '../../../bittorrent/bencode.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { SENT_SECRET_BYTES } from '../../../bittorrent/metainfo.ts';
import { formatIp, parseIp, withoutZone } from '../../../net/address.ts';
import { CodedError } from '../../../runtime/coded-error.ts';
import { IDENTITY } from '../../machines/machine-messages.ts';
import * as field from '../../machines/message-fields.ts';

/** The length of a commitment, a nonce, a proof and a pass. */
export const NONCE_BYTES = SENT_SECRET_BYTES;
const MAX_PEERS_TOLD = 60;
const MAX_MESSAGE_BYTES = 4_096;
const LENGTH_BYTES = 2;
const PORT_BYTES = 2;

const NONCE = field.bytes(NONCE_BYTES);
const ENDPOINT: field.Field<PeerEndpoint> = {
  write: ({ host, port }) => Uint8Array.of(...(parseIp(withoutZone(host)) ?? []), port >> 8, port),
  read(found) {
    if (!(found instanceof Uint8Array)) return undefined;
    const host = formatIp(found.subarray(0, -PORT_BYTES));
    return host === undefined ? undefined : { host, port: (found.at(-2)! << 8) | found.at(-1)! };
  },
};

/** What sender and recipient tell each other inside TLS. README.md has their order. */
const MESSAGES = {
  hello: {
    ...IDENTITY,
    /** The entry of the invitation's `to` that includes this machine. */
    calledAs: field.text(),
    port: field.integer('port', 1, 65_535),
    /** Only if a code is compared: the same in all channels of this peer's process, and its signature from `signChannel`. */
    publicKey: field.optional(field.bytes()),
    signature: field.optional(field.bytes()),
  },
  /** Stands in for the offer until the sender's user has confirmed the code. */
  unconfirmed: {
    /** True while that user is asked about the code of this channel. */
    isAsking: field.flag(),
  },
  confirmed: {},
  /** What a sender says about itself and its run, before the first offer. */
  terms: {
    /** For a private content: that the sender has the run's pass. A recipient that has it too recognizes the run. */
    proof: field.optional(NONCE),
    /** From `signChannel`; missing if the sender only passes the content on. */
    signature: field.optional(field.bytes()),
  },
  commitment: { bytes: NONCE },
  nonce: { bytes: NONCE },
  proof: { bytes: NONCE },
  secret: { bytes: NONCE },
  pass: { bytes: NONCE },
  /** From `encodeOfferMessage`. */
  offer: { bytes: field.bytes() },
  report: { bytes: field.bytes() },
  accept: {},
  joined: {},
  peers: {
    peers: field.list(ENDPOINT, (peers) => peers.slice(0, MAX_PEERS_TOLD)),
    /** True if these wait for the recipient to connect. */
    isNewcomer: field.flag(),
  },
  /** Any other kind. It is ignored, so that a protocol can gain messages. */
  unknown: {},
};

export type ChannelMessage = field.MessageOf<typeof MESSAGES>;
export type Terms = field.MessageOf<typeof MESSAGES, 'terms'>;

export class ChannelError extends CodedError<'BAD_CHANNEL'> {
  override readonly name = 'ChannelError';

  constructor(message: string, options?: ErrorOptions) {
    super('BAD_CHANNEL', message, options);
  }
}

/** Encodes a message as its length in two bytes and a bencoded dictionary. */
export function encodeChannelMessage(message: ChannelMessage): Uint8Array {
  const body = encode({ kind: message.kind, ...field.writeFields(MESSAGES[message.kind], message) });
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
      messages.push(messageOf(this.#held.subarray(LENGTH_BYTES, LENGTH_BYTES + length)));
      this.#held = this.#held.subarray(LENGTH_BYTES + length);
    }
    return messages;
  }
}

function messageOf(bytes: Uint8Array): ChannelMessage {
  const dictionary = field.dictionaryOf(bytes);
  const kind = field.text().read(dictionary?.get('kind'));
  if (!dictionary || kind === undefined) throw new ChannelError('a message is not a dictionary with a kind');
  if (!Object.hasOwn(MESSAGES, kind)) return { kind: 'unknown' };
  const values = field.readFields(MESSAGES[kind as ChannelMessage['kind']], dictionary);
  if (!values) throw new ChannelError(`a field of ${kind} is missing or invalid`);
  return { kind, ...values } as ChannelMessage;
}
