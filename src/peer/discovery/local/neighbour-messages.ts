import {
  type BencodeDictionary,
  BencodeError,
  type BencodeValue,
  decodeDictionary,
  encode,
} from '../../../bittorrent/bencode.ts';
import { MAX_CONTENT_NAME_BYTES } from '../../../bittorrent/content-query.ts';
import { within } from '../../../bittorrent/extension-protocol.ts';
import { formatInfoHash, INFO_HASH_BYTES, parseInfoHash } from '../../../bittorrent/info-hash.ts';
import { MAX_NOTICE_BYTES, SENDER_BYTES } from '../../../net/discovery/mdns-notice.ts';

// What peers in one network tell each other about contents. All messages are bencoded dictionaries with keys from one
// set, and unknown keys are ignored. The README of this folder says who sends which.

/** Info-hashes, and senders that are known, which fit into one message with everything else. */
export const MAX_HASHES = 44;
export const MAX_KNOWN = 60;
const MAX_ADDRESSED = 85;
export const MAX_MACHINE_BYTES = 63;
/** The room for contents in a message. The other fields take less than the rest. */
const CONTENTS_BYTES = MAX_NOTICE_BYTES - 200;
const MAX_VERSION_BYTES = 256;
/** The latest time that a `Date` can hold. */
const LATEST_MS = 8.64e15;

/** A content as one peer describes it. */
export interface NamedContent {
  readonly sha1: string;
  readonly name: string;
  /** Bytes. */
  readonly size: number;
  readonly isComplete: boolean;
  /** When this peer's user shared it, Unix time in milliseconds; null for a download. */
  readonly sharedAt: number | null;
  /** Its signed version, encoded and not checked yet. Only in answers for a name. */
  readonly version?: Uint8Array;
}

export interface NeighbourMessage {
  /** The sender's host name, as it says. */
  readonly machine?: string | undefined;
  /** The sender's port: the one for peers, or the one for lists. */
  readonly port?: number | undefined;
  /** Its port for lists over IPv6. */
  readonly port6?: number | undefined;
  /** The name that is looked for. */
  readonly name?: string | undefined;
  /** Senders that need not answer, because they have. In the roster: its members. */
  readonly known?: readonly string[] | undefined;
  /** Senders that must answer even if they have nothing. */
  readonly called?: readonly string[] | undefined;
  /** The senders for which an answer is meant. */
  readonly askers?: readonly string[] | undefined;
  /** In the roster: the peers that have left. */
  readonly gone?: readonly string[] | undefined;
  readonly contents?: readonly NamedContent[] | undefined;
  /** The sha1s of what the sender has completely, and of what it still wants. */
  readonly has?: readonly string[] | undefined;
  readonly wants?: readonly string[] | undefined;
  /** The sha1 after which a page of the list begins; empty for the first page. */
  readonly after?: string | undefined;
  /** Proves that the sender has received the answer in the local network. */
  readonly token?: string | undefined;
  /** The address and the port of the peer for which a check is meant. */
  readonly at?: string | undefined;
  readonly to?: number | undefined;
  /** The sender has asked for these contents before. */
  readonly isRepeat?: boolean | undefined;
  /** There are more contents than the message holds. */
  readonly hasMore?: boolean | undefined;
  /** This is the last round of a check. */
  readonly isLast?: boolean | undefined;
  readonly hasUtp?: boolean | undefined;
  /** A datagram of the other peer has arrived at the sender's port. */
  readonly hasReceived?: boolean | undefined;
}

const FLAGS = { isRepeat: 'r', hasMore: 'x', isLast: 'l', hasUtp: 'u', hasReceived: 'd' } as const;

export function encodeNeighbourMessage(message: NeighbourMessage): Uint8Array {
  const { machine, port, port6, name, known, contents, has, wants, after, token, at, to } = message;
  const joined = (hex: readonly string[] | undefined) => hex && Buffer.from(hex.join(''), 'hex');
  return encode({
    m: machine && shortened(machine, MAX_MACHINE_BYTES),
    p: port,
    q: port6,
    n: name,
    k: joined(known),
    e: joined(message.called),
    s: joined(message.askers),
    g: joined(message.gone),
    c: contents?.map(rowOf),
    h: joined(has),
    w: joined(wants),
    a: after,
    t: token,
    i: at,
    o: to,
    ...Object.fromEntries(
      Object.entries(FLAGS).map(([flag, key]) => [key, message[flag as keyof typeof FLAGS] ? 1 : undefined]),
    ),
  });
}

/** Returns undefined for anything but a dictionary. Fields and contents that are not well-formed are left out. */
export function parseNeighbourMessage(bytes: Uint8Array): NeighbourMessage | undefined {
  let fields: BencodeDictionary;
  try {
    fields = decodeDictionary(bytes, { maxBytes: MAX_NOTICE_BYTES, maxDepth: 4 });
  } catch (error) {
    if (error instanceof BencodeError) return undefined;
    throw error;
  }
  const rows = fields.get('c');
  return {
    machine: textOf(fields.get('m'), MAX_MACHINE_BYTES),
    port: within(fields.get('p'), 1, 65_535),
    port6: within(fields.get('q'), 1, 65_535),
    name: textOf(fields.get('n'), MAX_CONTENT_NAME_BYTES),
    known: hexOf(fields.get('k'), SENDER_BYTES),
    called: hexOf(fields.get('e'), SENDER_BYTES),
    askers: hexOf(fields.get('s'), SENDER_BYTES),
    gone: hexOf(fields.get('g'), SENDER_BYTES),
    contents: Array.isArray(rows) ? rows.flatMap((row) => contentOf(row) ?? []) : undefined,
    has: hexOf(fields.get('h'), INFO_HASH_BYTES),
    wants: hexOf(fields.get('w'), INFO_HASH_BYTES),
    after: textOf(fields.get('a'), 2 * INFO_HASH_BYTES),
    token: textOf(fields.get('t'), 32),
    at: textOf(fields.get('i'), 100),
    to: within(fields.get('o'), 1, 65_535),
    isRepeat: fields.get(FLAGS.isRepeat) === 1,
    hasMore: fields.get(FLAGS.hasMore) === 1,
    isLast: fields.get(FLAGS.isLast) === 1,
    hasUtp: fields.get(FLAGS.hasUtp) === 1,
    hasReceived: fields.get(FLAGS.hasReceived) === 1,
  };
}

/**
 * Takes as many contents as one message holds.
 * @param besides bytes that the message needs for a name
 */
export function firstThatFit(all: Iterable<NamedContent>, besides = 0): { contents: NamedContent[]; hasMore: boolean } {
  const contents: NamedContent[] = [];
  let room = CONTENTS_BYTES - besides;
  for (const content of all) {
    room -= encode(rowOf(content)).length;
    if (room < 0) return { contents, hasMore: true };
    contents.push(content);
  }
  return { contents, hasMore: false };
}

/** Returns whether one answer holds this many sha1s and askers. */
export function holds(hashes: number, askers: number): boolean {
  return hashes * INFO_HASH_BYTES + (askers - 1) * SENDER_BYTES <= MAX_HASHES * INFO_HASH_BYTES;
}

/** Returns as many senders as fit into a question beside a name. */
export function addressed(called: readonly string[], known: Iterable<string>) {
  return { called, known: [...known].slice(0, Math.min(MAX_KNOWN, MAX_ADDRESSED - called.length)) };
}

/** Keeps the whole characters that fit into this number of bytes. */
export function shortened(text: string, maxBytes: number): string {
  return text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(maxBytes)).read);
}

function rowOf({ sha1, name, size, isComplete, sharedAt, version }: NamedContent) {
  return [parseInfoHash(sha1), name, size, Number(isComplete), sharedAt ?? -1, ...(version ? [version] : [])];
}

function contentOf(row: BencodeValue): NamedContent | undefined {
  if (!Array.isArray(row)) return undefined;
  const [hash, text, bytes, complete, time, signed] = row;
  const name = textOf(text, MAX_CONTENT_NAME_BYTES);
  const size = within(bytes, 0, Number.MAX_SAFE_INTEGER);
  if (!(hash instanceof Uint8Array) || hash.length !== INFO_HASH_BYTES || !name || size === undefined) return undefined;
  const sharedAt = within(time, 0, LATEST_MS) ?? null;
  const version = signed instanceof Uint8Array && signed.length <= MAX_VERSION_BYTES && new Uint8Array(signed);
  return { sha1: formatInfoHash(hash), name, size, isComplete: complete === 1, sharedAt, ...(version && { version }) };
}

const UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

function textOf(value: BencodeValue | undefined, maxBytes: number): string | undefined {
  if (!(value instanceof Uint8Array) || value.length > maxBytes) return undefined;
  try {
    return UTF8.decode(value);
  } catch {
    // Replacement characters could make it longer than its limit.
    return undefined;
  }
}

function hexOf(value: BencodeValue | undefined, bytes: number): string[] | undefined {
  if (!(value instanceof Uint8Array) || value.length % bytes !== 0) return undefined;
  const all = Buffer.from(value);
  return Array.from({ length: all.length / bytes }, (_, i) => all.toString('hex', i * bytes, (i + 1) * bytes));
}
