import { encode } from '../../bittorrent/bencode.ts';
import { INFO_HASH_BYTES } from '../../bittorrent/info-hash.ts';
import { SENDER_BYTES } from '../../net/discovery/mdns-notice.ts';
import { VERSION_BYTES } from '../../peer/base/versions/version.ts';
import type { ExpectedTorrent } from '../../peer/content/expected-torrent.ts';
import { PROTOCOL } from '../base/protocol.ts';
import type { Answer } from '../entries/entry-record.ts';
import { HAND_OUT_ID_BYTES } from '../versions/signing/hand-outs.ts';
import { DELIVERY_MODES } from './delivery-mode.ts';
import { QUESTION_BYTES } from './key-question.ts';
import * as field from './message-fields.ts';
import { lacksField } from './reported-lacks.ts';

export const ALL_MACHINES = 'all';
/** Length of `run`, `challenge`, `echo`, `machine` and `instance`, in bytes. */
export const TOKEN_BYTES = 8;
/** Longest `to` of one message, in bytes; more targets need several messages. Other lists are cut to it. */
export const MAX_TARGETS_BYTES = 400;
/** Calls, knocks and hellos keep this number in every protocol, so that any two machines can name each other. */
export const FIRST_PROTOCOL = 1;
const MAX_VERSION_BYTES = 32;
const KEY_BYTES = 32;
const SIGNATURE_BYTES = 64;
const MAX_CODE_BYTES = 32;
const MAX_ADDRESSES_BYTES = 250;
export const CARD_BYTES = 4;
export const MAX_CARDS = 16;

/**
 * `asked`: the user of that machine has not decided yet, and may be looking at the list of files.
 * `paused`: by its user, or because of the `reason`.
 */
export type ReportState = (typeof STATES)[number];
const STATES = ['asked', 'declined', 'downloading', 'paused', 'done'] as const;
const STATE = field.oneOf(STATES, 's');

/** The port for other peers of the machine that sends the message. By it, a peer also recognizes its own messages. */
const port = field.integer('p', 0, 65_535);
/**
 * New each time that the user sends. Machines then check the content again, and their answers repeat it against
 * replays.
 */
const run = field.bytes(TOKEN_BYTES, 'r');
/** Identifies the peer on a machine, also after a restart. Cloned machines have the same. */
const machine = field.bytes(TOKEN_BYTES, 'm');
/** Identifies the process of that peer. */
const instance = field.bytes(TOKEN_BYTES, 'i');
const infoHash = field.bytes(INFO_HASH_BYTES, 'h');

const MESSAGES = {
  /** A machine that has a content offers it to one whose hello has named the same protocol. */
  offer: {
    infoHash,
    run,
    port,
    name: field.text('n'),
    /** Bytes. */
    size: field.integer('l'),
    /** Name of the offering machine. */
    from: field.text('f'),
    /** Machines and labels that should download it, or ALL_MACHINES. */
    to: field.list(field.text('t')),
    /** With `follow`, `infoHash` only identifies the offer. */
    mode: field.oneOf(DELIVERY_MODES, 'm'),
    /** From `encodeVersion`. With `follow`, it is the latest one. Missing if nobody has signed the content. */
    version: field.optional(field.bytes(VERSION_BYTES, 'u')),
    /** Only for a public content. See `update-proof.ts`. */
    updateProof: field.optional(field.bytes(SIGNATURE_BYTES, 's')),
    /**
     * It only asks the machine to connect, for a private content. `infoHash` is random then, and there is no name, size
     * or mode.
     */
    isInvitation: field.flag('iv'),
    /** Repeats the `challenge` of a report, which proves that this offer is not a replay. */
    echo: field.optional(field.bytes(TOKEN_BYTES, 'e')),
    /** True if the sender has restarted, and may have missed the reports about an update. */
    isResumed: field.flag('c'),
    /** The number of files in a folder. It is only shown. */
    files: field.optional(field.integer('d')),
    /** The process that it is for, if any target is an address. Another one may have that address by now. */
    instance: field.optional(instance),
    /** Set if it may replace the delivery of another folder. Of two such offers of one name, the higher is the later. */
    sequence: field.optional(field.integer('q')),
    /** In the reply to a report with a `question`. See `key-question.ts`. */
    answer: field.optional(field.bytes(undefined, 'a')),
    /** Only for a private content: the ID of the hand-out that it is. */
    handOut: field.optional(field.bytes(HAND_OUT_ID_BYTES, 'ho')),
    /** Only for a private content inside a received item. See `Answer`. */
    answerTo: field.optional(field.bytes(HAND_OUT_ID_BYTES, 'at')),
    answerBy: field.optional(field.bytes(TOKEN_BYTES, 'ab')),
    isUnchanged: field.flag('au'),
    /** The sha1s of the earlier tries of the same command. This one lacks the files that have changed since. */
    continues: field.optional(field.list(field.bytes(INFO_HASH_BYTES, 'ct'))),
    /** Only with `handOut`: these fields of the hello of the sender's own peer, which gets the answers. */
    machine: field.optional(field.bytes(TOKEN_BYTES, 'sm')),
    addresses: field.optional(field.shortList('sa', MAX_ADDRESSES_BYTES)),
    cards: field.optional(cardList('sc')),
  },
  /** A machine tells the sender of an offer how far it is. */
  report: {
    infoHash,
    run,
    machine,
    instance,
    port,
    challenge: field.bytes(TOKEN_BYTES, 'c'),
    name: field.text('n'),
    /** The entry of `to` that includes this machine, and further ones. */
    calledAs: field.text('t'),
    alsoCalled: field.shortList('a', MAX_TARGETS_BYTES),
    state: STATE,
    /** Downloaded and verified. */
    bytesDone: field.integer('d'),
    bytesPerSecond: field.integer('b'),
    /** Why it does not continue. */
    reason: field.optional(field.text('w')),
    /**
     * A machine that is `downloading` sends one of these two, if it can tell: the code of its stall, which `reason`
     * explains, or that it has none.
     */
    stallCode: field.optional(field.text('x', MAX_CODE_BYTES)),
    isProgressing: field.flag('g'),
    /**
     * After a private folder has updated an earlier delivery: the name of the folder beside it that has the replaced
     * files.
     */
    replacedIn: field.optional(field.text('k')),
    replacedFiles: field.optional(field.integer('f')),
    /** With `done`: its name on the disk. */
    savedAs: field.optional(field.text('o')),
    /** True if its own name was taken. It then has another one, or was refused. */
    isBeside: field.flag('z'),
    /** Files of the user that stay in place of the sender's, and those that the update has renamed. */
    editsKept: field.optional(field.integer('e')),
    editsSetAside: field.optional(field.integer('u')),
    /** See `key-question.ts`. Each report repeats it until it is answered. */
    question: field.optional(field.bytes(QUESTION_BYTES, 'q')),
    /** The key of the other folder whose delivery this one replaces. */
    replacedKey: field.optional(field.bytes(KEY_BYTES, 'rk')),
    /** With `done`: what its copy lacks. */
    lacks: field.optional(lacksField('lk')),
  },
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
  /**
   * An offer in the first protocol, whose senders do not look at the protocol of a hello. Only what `refusal` needs is
   * read.
   */
  foreignOffer: { infoHash, run, port, from: field.text('f'), to: field.list(field.text('t')) },
  /** The reply to it, which its sender reads as a report. Unlike `report`, its fields can never change. */
  refusal: {
    infoHash,
    run,
    machine,
    instance,
    port,
    challenge: field.bytes(TOKEN_BYTES, 'c'),
    name: field.text('n'),
    calledAs: field.text('t'),
    alsoCalled: field.shortList('a', MAX_TARGETS_BYTES),
    state: STATE,
    bytesDone: field.integer('d'),
    bytesPerSecond: field.integer('b'),
    reason: field.optional(field.text('w')),
  },
};

/** The keys `v` and `y` of each kind. */
const HEADS: readonly (readonly [kind: Message['kind'], protocol: number, letter: string])[] = [
  ['offer', PROTOCOL, 'o'],
  ['report', PROTOCOL, 'r'],
  ['call', FIRST_PROTOCOL, 'c'],
  ['knock', FIRST_PROTOCOL, 'k'],
  ['hello', FIRST_PROTOCOL, 'h'],
  ['foreignOffer', FIRST_PROTOCOL, 'o'],
  ['foreignOffer', FIRST_PROTOCOL, 'f'],
  ['foreignOffer', FIRST_PROTOCOL, 'i'],
  ['refusal', FIRST_PROTOCOL, 'r'],
];

export type Offer = field.MessageOf<typeof MESSAGES, 'offer'>;
export interface ForeignOffer extends field.MessageOf<typeof MESSAGES, 'foreignOffer'> {
  /** See `Offer`. It has the letter `i`. */
  readonly isInvitation?: true | undefined;
}
export type Refusal = field.MessageOf<typeof MESSAGES, 'refusal'>;
export interface Report extends field.MessageOf<typeof MESSAGES, 'report'> {
  /** The path that has `replacedKey`. It does not travel: the sender adds it. */
  readonly replacedSource?: string | undefined;
}
export type Call = field.MessageOf<typeof MESSAGES, 'call'>;
export type Hello = field.MessageOf<typeof MESSAGES, 'hello'>;
export type Message = ForeignOffer | field.MessageOf<typeof MESSAGES, Exclude<keyof typeof MESSAGES, 'foreignOffer'>>;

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
  return values && ({ kind, ...values, ...(y === 'i' && { isInvitation: true }) } as Message);
}

/** Returns undefined unless the offer is a hand-in. */
export function answerOf({ answerTo, answerBy, isUnchanged = false }: Offer): Answer | undefined {
  if (!answerTo || !answerBy) return undefined;
  const handOut = Buffer.from(answerTo).toString('hex');
  const machine = Buffer.from(answerBy).toString('hex');
  return { handOut, machine, isUnchanged };
}

/** The reverse of `answerOf`. */
export function answerFields({ handOut, machine, isUnchanged }: Answer): Partial<Offer> {
  return { answerTo: Buffer.from(handOut, 'hex'), answerBy: Buffer.from(machine, 'hex'), isUnchanged };
}

export function offeredAs({ name, size }: Offer): ExpectedTorrent {
  // The character that did not fit has at most four bytes.
  return { name, size, isCut: Buffer.byteLength(name) > field.MAX_TEXT_BYTES - 4 };
}

function cardList(key: string): field.Field<readonly Uint8Array[]> {
  return field.list(field.bytes(undefined, key), (cards) => cards.slice(0, MAX_CARDS));
}
