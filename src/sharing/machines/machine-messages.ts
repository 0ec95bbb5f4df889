// The datagrams by which a sender finds machines, and invites them to connect. README.md has the table.

import { encode } from '../../bittorrent/bencode.ts';
import { SENDER_BYTES } from '../../net/discovery/mdns-notice.ts';
import { PROTOCOL } from '../base/protocol.ts';
import * as field from './message-fields.ts';

export const ALL_MACHINES = 'all';
/** Length of `run`, `machine` and `instance`, in bytes. */
export const TOKEN_BYTES = 8;
/** Longest `to` of one message, in bytes; more targets need several messages. Other lists are cut to it. */
export const MAX_TARGETS_BYTES = 400;
/** Calls, knocks and hellos keep this number in every protocol, so that any two machines can name each other. */
export const FIRST_PROTOCOL = 1;
const MAX_VERSION_BYTES = 32;
export const MAX_ADDRESSES_BYTES = 250;
export const CARD_BYTES = 4;
export const MAX_CARDS = 16;
export const INVITATION_ID_BYTES = 20;

/** The port for other peers of the machine that sends the message. By it, a peer also recognizes its own messages. */
const port = field.integer('p', 0, 65_535);
/** New for each search, and each time that the user sends. Answers repeat it, so that earlier ones are ignored. */
const run = field.bytes(TOKEN_BYTES, 'r');
/** Identifies the peer on a machine, also after a restart. Cloned machines have the same. */
const machine = field.bytes(TOKEN_BYTES, 'm');
/** Identifies the process of that peer. */
const instance = field.bytes(TOKEN_BYTES, 'i');
/** Random, and new for each run. The key of the run's channels is derived from it. */
const id = field.bytes(INVITATION_ID_BYTES, 'h');

export const IDENTITY = { machine, instance };
/** Who a machine says it is, when it answers an offer. */
export const CLAIM = {
  ...IDENTITY,
  port,
  name: field.text('n'),
  /** The entry of `to` that includes this machine, and further ones. */
  calledAs: field.text('t'),
  alsoCalled: field.shortList('a', MAX_TARGETS_BYTES),
};
const INVITATION = {
  id,
  run,
  port,
  /** Name of the offering machine. */
  from: field.text('f'),
  /** The targets that include the invited machine. */
  to: field.list(field.text('t')),
};

const MESSAGES = {
  /** Asks a machine who it is. */
  call: {
    run,
    port,
    /** True if it is only for machines that have not sent this seeker a hello lately. */
    isForNewcomers: field.flag('w'),
  },
  /** Asks for a call, and opens the sender's firewall for it. */
  knock: {},
  /** The answer to a call. A hello of any protocol must be readable, so no field after `version` may be required. */
  hello: {
    run,
    machine,
    instance,
    name: field.text('n'),
    labels: field.shortList('g', MAX_TARGETS_BYTES),
    addresses: field.shortList('a', MAX_ADDRESSES_BYTES),
    /** Of its program, such as `1.2.0`. */
    version: field.text('u', MAX_VERSION_BYTES),
    /** Missing means FIRST_PROTOCOL. */
    protocol: field.optional(field.integer('pr')),
    hasKey: field.flag('k'),
    /** See `keyMarkOf`. */
    keyMark: field.optional(field.bytes(TOKEN_BYTES, 'q')),
    /** Its ID in the roster of its network. */
    member: field.optional(field.bytes(SENDER_BYTES, 'o')),
    port: field.optional(port),
    /** For each of `addresses`, CARD_BYTES of a hash of its MAC address; no bytes if it has none. Unused cards follow. */
    cards: field.optional(cardList('c')),
    /** When its process began, Unix time in seconds. It orders the logins of one machine. */
    startedAt: field.optional(field.integer('s')),
  },
  /** Asks a machine to connect for an offer. Others can read it, so it says nothing about the content. */
  invitation: {
    ...INVITATION,
    /** True if anybody may have the content. No code is compared then. */
    isPublic: field.flag('b'),
    /** The process that it is for, if any target is an address. Another one may have that address by now. */
    instance: field.optional(instance),
  },
  /** The answer to each invitation until the channel is open. The sender then opens its firewall for that port. */
  ack: { id, port, ...IDENTITY },
  /** These three belong to the first protocol, so their fields can never change. See `other-protocol.ts`. */
  foreignOffer: INVITATION,
  foreignInvitation: INVITATION,
  refusal: {
    id,
    run,
    ...CLAIM,
    challenge: field.bytes(TOKEN_BYTES, 'c'),
    state: field.integer('s'),
    bytesDone: field.integer('d'),
    bytesPerSecond: field.integer('b'),
    reason: field.text('w'),
  },
};

/** The keys `v` and `y` of each kind. */
const HEADS: readonly (readonly [kind: Message['kind'], protocol: number, letter: string])[] = [
  ['invitation', PROTOCOL, 'i'],
  ['ack', PROTOCOL, 'a'],
  ['call', FIRST_PROTOCOL, 'c'],
  ['knock', FIRST_PROTOCOL, 'k'],
  ['hello', FIRST_PROTOCOL, 'h'],
  ['foreignOffer', FIRST_PROTOCOL, 'o'],
  ['foreignOffer', FIRST_PROTOCOL, 'f'],
  ['foreignInvitation', FIRST_PROTOCOL, 'i'],
  ['refusal', FIRST_PROTOCOL, 'r'],
];

export type Message = field.MessageOf<typeof MESSAGES>;
export type Call = field.MessageOf<typeof MESSAGES, 'call'>;
export type Hello = field.MessageOf<typeof MESSAGES, 'hello'>;
export type Invitation = field.MessageOf<typeof MESSAGES, 'invitation'>;
export type Ack = field.MessageOf<typeof MESSAGES, 'ack'>;
export type ForeignOffer = field.MessageOf<typeof MESSAGES, 'foreignOffer' | 'foreignInvitation'>;
export type Refusal = field.MessageOf<typeof MESSAGES, 'refusal'>;
export type Identity = Pick<Hello, keyof typeof IDENTITY>;
export type Claim = Pick<Refusal, keyof typeof CLAIM>;

/** Encodes a message as a bencoded dictionary. */
export function encodeMessage(message: Message): Uint8Array {
  const [kind, v, y] = HEADS.find(([each]) => each === message.kind)!;
  return encode({ v, y, ...field.writeFields(MESSAGES[kind], { ...message }) });
}

/** Returns undefined if the bytes are no message that `HEADS` has. Texts and lists are cut to their limits. */
export function decodeMessage(bytes: Uint8Array): Message | undefined {
  const dictionary = field.dictionaryOf(bytes);
  if (!dictionary) return undefined;
  const y = field.text().read(dictionary.get('y'));
  const [kind] = HEADS.find(([, protocol, letter]) => protocol === dictionary.get('v') && letter === y) ?? [];
  const values = kind && field.readFields(MESSAGES[kind], dictionary);
  return values && ({ kind, ...values } as Message);
}

export function cardList(key: string): field.Field<readonly Uint8Array[]> {
  return field.list(field.bytes(undefined, key), (cards) => cards.slice(0, MAX_CARDS));
}
