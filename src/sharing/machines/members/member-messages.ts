// What the messages of all swarms without a content have in common. After the BitTorrent handshake, each message is a
// length of 4 bytes and a bencoded dictionary; a length of 0 only keeps the link alive. Unknown keys are ignored.

import {
  BencodeDictionary,
  BencodeError,
  type BencodeInput,
  type BencodeValue,
  decodeDictionary,
} from '../../../bittorrent/bencode.ts';
import { within } from '../../../bittorrent/extension-protocol.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { formatIp, parseIp, withoutZone } from '../../../net/address.ts';
import { shortened } from '../../../peer/discovery/local/neighbour-messages.ts';

export const MAX_MESSAGE_BYTES = 32 * 1024;
export const MAX_NAME_BYTES = 63;
export const ID_BYTES = 8;
/** The most entries in `MemberMessage.members`: the neighbours that a newcomer wants, and one to spare. */
export const MAX_INTRODUCED = 4;

/** What a member of any swarm says about itself. A state replaces the one before. */
export interface LinkState {
  /** Where it accepts connections. */
  readonly port: number;
  /** It has no neighbour yet. In its first state, this asks for `members`. */
  readonly isAlone?: boolean | undefined;
  /** Promises a heartbeat every few seconds to neighbours that promise the same. */
  readonly beats?: boolean | undefined;
}

/** All that is read of a member with another protocol. */
export interface ForeignState {
  readonly protocol: number;
  /** True if it says that it is the publisher. */
  readonly isPublisher: boolean;
}

export interface MemberMessage<State extends LinkState = LinkState> {
  readonly state?: State | undefined;
  /** A message with this has nothing else, and ends the link. */
  readonly foreign?: ForeignState | undefined;
  /** Other members, which the sender introduces. */
  readonly members?: readonly PeerEndpoint[] | undefined;
}

/** The messages of one kind of swarm. */
export interface SwarmFormat<Message extends MemberMessage> {
  /** For the log. */
  readonly name: string;
  encode(message: Message | MemberMessage<NonNullable<Message['state']>>): Uint8Array;
  /** Returns undefined for anything but a message of this format. */
  parse(bytes: Uint8Array): Message | undefined;
}

/** Returns undefined for anything but a dictionary. @param format if given, its key `f` must have this number */
export function fieldsOf(bytes: Uint8Array, format?: number): BencodeDictionary | undefined {
  try {
    const fields = decodeDictionary(bytes, { maxBytes: MAX_MESSAGE_BYTES, maxDepth: 6 });
    return format === undefined || fields.get('f') === format ? fields : undefined;
  } catch (error) {
    if (error instanceof BencodeError) return undefined;
    throw error;
  }
}

export function encodeMembers(members: MemberMessage['members']): BencodeInput | undefined {
  return members?.map(({ host, port }) => ({ a: parseIp(withoutZone(host)), p: port }));
}

export function membersOf(value: BencodeValue | undefined): MemberMessage['members'] {
  return rowsOf(value, MAX_INTRODUCED)?.flatMap((row) => endpointOf(row) ?? []);
}

export function rowsOf(value: BencodeValue | undefined, most: number): BencodeValue[] | undefined {
  return Array.isArray(value) ? value.slice(0, most) : undefined;
}

/** Returns a copy, because the link reuses its memory. */
export function bytesOf(value: BencodeValue | undefined, length: number): Buffer | undefined {
  return value instanceof Uint8Array && value.length === length ? Buffer.from(value) : undefined;
}

export function idOf(value: BencodeValue | undefined): string | undefined {
  return bytesOf(value, ID_BYTES)?.toString('hex');
}

export function textOf(value: BencodeValue | undefined, maxBytes: number): string | undefined {
  if (!(value instanceof Uint8Array) || value.length > maxBytes) return undefined;
  // Replacement characters could make it longer than its limit.
  return shortened(Buffer.from(value).toString(), maxBytes);
}

function endpointOf(fields: BencodeValue): PeerEndpoint | undefined {
  if (!(fields instanceof BencodeDictionary)) return undefined;
  const address = fields.get('a');
  const host = address instanceof Uint8Array ? formatIp(address) : undefined;
  const port = within(fields.get('p'), 1, 65_535);
  return host === undefined || port === undefined ? undefined : { host, port };
}
