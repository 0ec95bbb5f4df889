import type { Incarnation } from '../../consensus/identity.ts';
import { type Card, MAX_CARD_BYTES, readCard, writeCard } from '../card.ts';
import { SALT_BYTES } from '../datagram-seal.ts';
import { MalformedError, WireReader, WireWriter } from '../wire.ts';
import { MAX_HANDSHAKE_BYTES } from './bounds.ts';

/**
 * The transport's own frames. Kinds up to MAX_KIND are messages.
 *
 * | frame     | from -> to         | purpose                                                                          |
 * |-----------|--------------------|----------------------------------------------------------------------------------|
 * | `hello`   | dialer -> acceptor | who I am, whom I expect, which of our connections I know of                      |
 * | `welcome` | acceptor -> dialer | connected; the ordinal of this connection between the two processes              |
 * | `refusal` | acceptor -> dialer | not connected, and why; with my card                                             |
 * | `pulse`   | both               | I am alive, and how many datagrams I have sent                                   |
 * | `goodbye` | both               | I am closing this connection, and why                                            |
 * | `reach`   | both               | whether your multicast datagrams reach me; until then, send me unicast ones      |
 * | `copy`    | both               | a sealed datagram, in case no other way is open for it                           |
 * | `members` | both               | the cards of the peers that I am connected to                                    |
 */
export const REACH = 232;
export const COPY = 233;
export const MEMBERS = 234;
export const HELLO = 240;
export const WELCOME = 241;
export const REFUSAL = 242;
export const PULSE = 243;
export const GOODBYE = 244;

export interface Hello {
  readonly card: Card;
  readonly origin: DatagramOrigin;
  /** The instance that the dialer expects. */
  readonly to: Incarnation;
  /** Counts the dialer's dials to all peers. The hello with the greater number is the later one. */
  readonly dial: number;
  /**
   * How many connections from this acceptor the dialer has accepted. Shows whether it knows of the one that crosses this hello.
   */
  readonly accepted: number;
}

export interface Welcome {
  readonly card: Card;
  readonly origin: DatagramOrigin;
  /** The number that the acceptor gives this connection, see `Hello.accepted`. */
  readonly ordinal: number;
}

export interface Refusal {
  readonly card: Card;
  readonly reason: RefusalReason;
}

/**
 * `crossed`: my own dial to you is in progress or has just succeeded. `foreign`: I belong to another cluster. `not-me`: you
 * expected another instance. `full`: I already know too many peers.
 */
export type RefusalReason = (typeof REFUSALS)[number];

/** `stopping`: this process is ending. `foreign`: I now belong to another cluster. */
export type GoodbyeReason = (typeof GOODBYES)[number];

/** Identifies the datagrams of the process at the other end. This is proof, since a connection cannot be replayed. */
export interface DatagramOrigin {
  readonly salt: Uint8Array;
  /** The last counter used before this was sent. */
  readonly counter: number;
}

const VERSION = 1;
const REFUSALS = ['crossed', 'foreign', 'not-me', 'full'] as const;
const GOODBYES = ['stopping', 'foreign'] as const;

export function encodeHello({ card, origin, to, dial, accepted }: Hello): Uint8Array {
  const writer = begin(card).bytes(origin.salt).integer(origin.counter);
  return writer.incarnation(to).integer(dial).integer(accepted).written;
}

/** @throws {MalformedError} like all decoders in this file */
export function decodeHello(body: Uint8Array): Hello {
  return decode(body, (reader) => ({
    card: readCard(reader),
    origin: readOrigin(reader),
    to: reader.incarnation(),
    dial: reader.integer(),
    accepted: reader.integer(),
  }));
}

export function encodeWelcome({ card, origin, ordinal }: Welcome): Uint8Array {
  return begin(card).bytes(origin.salt).integer(origin.counter).integer(ordinal).written;
}

export function decodeWelcome(body: Uint8Array): Welcome {
  return decode(body, (reader) => ({ card: readCard(reader), origin: readOrigin(reader), ordinal: reader.integer() }));
}

export function encodeRefusal({ card, reason }: Refusal): Uint8Array {
  return begin(card).u8(REFUSALS.indexOf(reason)).written;
}

export function decodeRefusal(body: Uint8Array): Refusal {
  return decode(body, (reader) => ({ card: readCard(reader), reason: choose(REFUSALS, reader.u8()) }));
}

export function encodePulse(counter: number): Uint8Array {
  return new WireWriter(8).integer(counter).written;
}

export function decodePulse(body: Uint8Array): number {
  const reader = new WireReader(body);
  const counter = reader.integer();
  reader.end();
  return counter;
}

export function encodeGoodbye(reason: GoodbyeReason): Uint8Array {
  return Uint8Array.of(GOODBYES.indexOf(reason));
}

export function decodeGoodbye(body: Uint8Array): GoodbyeReason {
  const reader = new WireReader(body);
  const reason = choose(GOODBYES, reader.u8());
  reader.end();
  return reason;
}

export function encodeReach(multicast: boolean): Uint8Array {
  return Uint8Array.of(multicast ? 1 : 0);
}

/** Later releases may append fields. */
export function decodeReach(body: Uint8Array): boolean {
  return new WireReader(body).u8() !== 0;
}

/** @param cards at most MAX_PEERS */
export function encodeMembers(cards: readonly Card[]): Uint8Array {
  const writer = new WireWriter(1 + cards.length * MAX_CARD_BYTES).u8(cards.length);
  for (const card of cards) writeCard(writer, card);
  return writer.written;
}

export function decodeMembers(body: Uint8Array): Card[] {
  const reader = new WireReader(body);
  return Array.from({ length: reader.u8() }, () => readCard(reader));
}

function begin(card: Card): WireWriter {
  return writeCard(new WireWriter(MAX_HANDSHAKE_BYTES).u8(VERSION), card);
}

function decode<T extends { readonly card: Card }>(body: Uint8Array, read: (reader: WireReader) => T): T {
  const reader = new WireReader(body);
  const version = reader.u8();
  if (version !== VERSION)
    throw new MalformedError(`the protocol between instances has version ${version}, expected ${VERSION}`);
  const fields = read(reader);
  reader.end();
  // The system refuses to send datagrams there.
  if (fields.card.port === 0) throw new MalformedError('sender has no port');
  return fields;
}

function readOrigin(reader: WireReader): DatagramOrigin {
  return { salt: reader.bytes(SALT_BYTES), counter: reader.integer() };
}

function choose<T>(from: readonly T[], which: number): T {
  if (which >= from.length) throw new MalformedError(`unknown value ${which}, expected less than ${from.length}`);
  return from[which];
}
