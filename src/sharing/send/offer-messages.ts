// The offer and the report. They travel only in a channel (`channel/README.md`).

import { encode } from '../../bittorrent/bencode.ts';
import { INFO_HASH_BYTES } from '../../bittorrent/info-hash.ts';
import { VERSION_BYTES } from '../../peer/base/versions/version.ts';
import type { ExpectedTorrent } from '../../peer/content/expected-torrent.ts';
import type { Answer } from '../entries/entry-record.ts';
import { CLAIM, cardList, MAX_ADDRESSES_BYTES, TOKEN_BYTES } from '../machines/machine-messages.ts';
import * as field from '../machines/message-fields.ts';
import { HAND_OUT_ID_BYTES } from '../versions/signing/hand-outs.ts';
import { DELIVERY_MODES } from './delivery-mode.ts';
import { QUESTION_BYTES } from './key-question.ts';
import { lacksField } from './reported-lacks.ts';

const KEY_BYTES = 32;
const MAX_CODE_BYTES = 32;

/**
 * `asked`: the user of that machine has not decided yet, and may be looking at the list of files.
 * `paused`: by its user, or because of the `reason`.
 */
export type ReportState = (typeof STATES)[number];
const STATES = ['asked', 'declined', 'downloading', 'paused', 'done'] as const;

/** New each time that the user sends. Machines then check the content again. */
const run = field.bytes(TOKEN_BYTES, 'r');

const MESSAGES = {
  /** Asks a machine to download a content. It is repeated every second, and each one asks for a report. */
  offer: {
    infoHash: field.bytes(INFO_HASH_BYTES, 'h'),
    run,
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
    /** True if the sender has restarted, and may have missed the reports about an update. */
    isResumed: field.flag('c'),
    /** The number of files in a folder. It is only shown. */
    files: field.optional(field.integer('d')),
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
    run,
    ...CLAIM,
    state: field.oneOf(STATES, 's'),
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
};

export type Offer = field.MessageOf<typeof MESSAGES, 'offer'>;
export interface Report extends field.MessageOf<typeof MESSAGES, 'report'> {
  /** The path that has `replacedKey`. It does not travel: the sender adds it. */
  readonly replacedSource?: string | undefined;
}

/** Encodes a message as a bencoded dictionary. The channel tells its kind. */
export function encodeOfferMessage(message: Offer | Report): Uint8Array {
  return encode(field.writeFields(MESSAGES[message.kind], { ...message }));
}

/** Returns undefined if the bytes are no such message. Texts and lists are cut to their limits. */
export function decodeOfferMessage<Kind extends keyof typeof MESSAGES>(
  kind: Kind,
  bytes: Uint8Array,
): field.MessageOf<typeof MESSAGES, Kind> | undefined {
  const dictionary = field.dictionaryOf(bytes);
  const values = dictionary && field.readFields(MESSAGES[kind], dictionary);
  return values && ({ kind, ...values } as field.MessageOf<typeof MESSAGES, Kind>);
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
