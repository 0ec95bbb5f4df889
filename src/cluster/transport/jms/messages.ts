import { type Card, MAX_CARD_BYTES, readCard, writeCard } from '../card.ts';
import { MAX_BROADCAST_BYTES } from '../member-transport.ts';
import { MalformedError, WireReader, WireWriter } from '../wire.ts';
import { PUBLIC_KEY_BYTES } from './link-seal.ts';

/**
 * What members send to each other through a broker:
 *
 * | message        | topic          | purpose                                                                                |
 * |----------------|----------------|----------------------------------------------------------------------------------------|
 * | `announcement` | all members    | who I am and my session, with the body of a broadcast if there is one; sealed like any datagram |
 * | `greeting`     | one member     | I hold the key and know your session, so link with me; `heard`: I have your greeting    |
 * | `chunk`        | one member     | a piece of my frames to you, and how many chunks of yours have arrived                  |
 */
export interface Announcement {
  readonly card: Card;
  readonly session: SessionName;
  /** Null if the sender only announces itself. */
  readonly body: Uint8Array | null;
}

export interface SessionName {
  readonly number: number;
  readonly publicKey: Uint8Array;
}

export interface Greeting {
  readonly card: Card;
  readonly number: number;
  /** The last counter of a datagram that the sender had used. Older datagrams are refused. */
  readonly datagrams: number;
  /** False if the sender still waits for a greeting in this round. */
  readonly heard: boolean;
}

export interface Chunk {
  /** The last chunk that has arrived from the receiver. */
  readonly received: number;
  /** True if the sender needs to know whether this chunk arrives, although it may have no frames. */
  readonly asks: boolean;
  readonly frames: Uint8Array;
}

/** The only frame of the transport itself. Smaller kinds are messages. */
export const GOODBYE = 240;
const GOODBYES = ['stopping', 'foreign'] as const;
export type GoodbyeReason = (typeof GOODBYES)[number];

const VERSION = 1;
const COUNT_BYTES = 8;

export function encodeAnnouncement({ card, session, body }: Announcement): Uint8Array {
  const writer = new WireWriter(2 + MAX_CARD_BYTES + COUNT_BYTES + PUBLIC_KEY_BYTES + (body?.length ?? 0));
  writeCard(writer.u8(VERSION), card).integer(session.number).bytes(session.publicKey);
  writer.u8(body === null ? 0 : 1);
  return body === null ? writer.written : writer.bytes(body).written;
}

/** @throws {MalformedError} like `decodeGreeting` and `decodeChunk` */
export function decodeAnnouncement(content: Uint8Array): Announcement {
  const reader = begin(content);
  const card = readCard(reader);
  const session = { number: reader.integer(), publicKey: reader.bytes(PUBLIC_KEY_BYTES).slice() };
  const hasBody = reader.u8() === 1;
  if (reader.rest > (hasBody ? MAX_BROADCAST_BYTES : 0)) throw new MalformedError('announcement is too long');
  return { card, session, body: hasBody ? reader.bytes(reader.rest) : null };
}

export function encodeGreeting({ card, number, datagrams, heard }: Greeting): Uint8Array {
  const writer = new WireWriter(2 + MAX_CARD_BYTES + 2 * COUNT_BYTES).u8(VERSION);
  return writeCard(writer, card)
    .integer(number)
    .integer(datagrams)
    .u8(heard ? 1 : 0).written;
}

export function decodeGreeting(content: Uint8Array): Greeting {
  const reader = begin(content);
  const greeting = {
    card: readCard(reader),
    number: reader.integer(),
    datagrams: reader.integer(),
    heard: reader.u8() === 1,
  };
  reader.end();
  return greeting;
}

export function encodeChunk({ received, asks, frames }: Chunk): Uint8Array {
  const writer = new WireWriter(COUNT_BYTES + 1 + frames.length).integer(received);
  return writer.u8(asks ? 1 : 0).bytes(frames).written;
}

export function decodeChunk(content: Uint8Array): Chunk {
  const reader = new WireReader(content);
  return { received: reader.integer(), asks: reader.u8() === 1, frames: reader.bytes(reader.rest) };
}

export function encodeGoodbye(reason: GoodbyeReason): Uint8Array {
  return Uint8Array.of(GOODBYES.indexOf(reason));
}

/** Returns undefined if the reason is unknown. */
export function decodeGoodbye(body: Uint8Array): GoodbyeReason | undefined {
  return GOODBYES[body[0]];
}

function begin(content: Uint8Array): WireReader {
  const reader = new WireReader(content);
  const version = reader.u8();
  if (version !== VERSION)
    throw new MalformedError(`the protocol between instances has version ${version}, expected ${VERSION}`);
  return reader;
}
