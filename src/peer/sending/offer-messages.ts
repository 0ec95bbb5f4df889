import { type BencodeDictionary, BencodeError, decodeDictionary, encode } from '../../bittorrent/bencode.ts';
import { INFO_HASH_BYTES } from '../../bittorrent/info-hash.ts';
import type { OfferedAs } from '../content/offered-as.ts';

/** A machine that has a content offers it to others. Sent to the group, and to single machines that ask for it. */
export interface Offer {
  readonly kind: 'offer';
  /** 20 bytes. */
  readonly infoHash: Uint8Array;
  readonly name: string;
  /** Bytes. */
  readonly size: number;
  /** TCP port of the offering peer. */
  readonly port: number;
  /** Name of the offering machine. */
  readonly from: string;
  /** Machines and labels that should download it, or ALL_MACHINES. */
  readonly to: readonly string[];
  /** New each time that the user sends. Machines then check the content again, and reports repeat it against replays. */
  readonly run: Uint8Array;
  /** Repeats the `challenge` of a report, which proves that this offer is not a replay. Missing in offers to the group. */
  readonly echo?: Uint8Array | undefined;
  /** It only asks the machines to connect, for a private content. `infoHash` is random then, and there is no name or size. */
  readonly isInvitation?: true | undefined;
  /** Only for a private folder: the files that it replaces or deletes in an earlier delivery are not kept. */
  readonly isMirror?: true | undefined;
}

/** A machine tells the sender of an offer how far it is. */
export interface Report {
  readonly kind: 'report';
  readonly infoHash: Uint8Array;
  readonly run: Uint8Array;
  readonly challenge: Uint8Array;
  /** Identifies the peer on that machine, also after a restart. Cloned machines have the same. */
  readonly machine: Uint8Array;
  /** Identifies the process of that peer. Release 0.2.0 does not send it, nor `port` and `alsoCalled`. */
  readonly instance?: Uint8Array | undefined;
  /** Its port for other peers. */
  readonly port?: number | undefined;
  readonly name: string;
  /** The entry of `to` that includes this machine. */
  readonly calledAs: string;
  /** Further entries that include it. */
  readonly alsoCalled?: readonly string[] | undefined;
  readonly state: ReportState;
  /** Bytes downloaded and verified. */
  readonly bytesDone: number;
  readonly bytesPerSecond: number;
  /** Why it does not continue. */
  readonly reason?: string | undefined;
  /** Only for a private folder that has updated an earlier delivery. */
  readonly replaced?: Replaced | undefined;
}

/** Where a machine keeps the delivered files that an update has replaced or deleted. */
export interface Replaced {
  /** The name of a folder beside the delivered one. The sender does not learn its path. */
  readonly folder: string;
  readonly files: number;
}

/** Asks a machine who it is. */
export interface Call {
  readonly kind: 'call';
  /** The answer repeats it. */
  readonly run: Uint8Array;
  /** The caller's port for other peers, by which a peer recognizes its own calls. */
  readonly port: number;
}

/** Asks for a call, and opens the sender's firewall for it. */
export interface Knock {
  readonly kind: 'knock';
}

/** The answer to a call. */
export interface Hello {
  readonly kind: 'hello';
  readonly run: Uint8Array;
  /** See `Report`. */
  readonly machine: Uint8Array;
  readonly instance: Uint8Array;
  readonly name: string;
  readonly labels: readonly string[];
  /** Its IP addresses. */
  readonly addresses: readonly string[];
  /** Of its program, such as `0.3.0`. */
  readonly version: string;
  readonly hasKey: boolean;
}

export type Message = Offer | Report | Call | Knock | Hello;

/**
 * `asked`: the user of that machine has not decided yet, and may be looking at the list of files.
 * `paused`: by its user, or because of the `reason`.
 */
export type ReportState = (typeof STATES)[number];
const STATES = ['asked', 'declined', 'downloading', 'paused', 'done'] as const;

export const ALL_MACHINES = 'all';
/** Length of `run`, `challenge`, `echo`, `machine` and `instance`, in bytes. */
export const TOKEN_BYTES = 8;
/** Longest name or reason, in bytes of UTF-8. Longer ones are cut, so that a message fits into a datagram. */
export const MAX_TEXT_BYTES = 200;
/** Longest `to` of one message, in bytes; more targets need several messages. Other lists are cut to it. */
export const MAX_TARGETS_BYTES = 400;
/** Messages of another version are ignored. New keys need no new version, because unknown ones are ignored too. */
const VERSION = 1;
const MAX_VERSION_BYTES = 32;
const MAX_ADDRESSES_BYTES = 250;
/** What bencoding adds to an entry of a list. */
export const ENTRY_BYTES = 4;

/** Encodes a message as a bencoded dictionary with keys of one letter. */
export function encodeMessage(message: Message): Uint8Array {
  return encode({ v: VERSION, ...fieldsOf(message) });
}

/** Returns undefined if the bytes are not a message of this version. Texts and lists are cut to their limits. */
export function decodeMessage(bytes: Uint8Array): Message | undefined {
  let fields: BencodeDictionary;
  try {
    fields = decodeDictionary(bytes, { maxDepth: 2, maxValues: 300 });
  } catch (error) {
    if (error instanceof BencodeError) return undefined;
    throw error;
  }
  if (fields.get('v') !== VERSION) return undefined;
  switch (textOf(fields.get('y'))) {
    case 'o':
      return offerOf(fields);
    case 'i': {
      const offer = offerOf(fields);
      return offer && { ...offer, isInvitation: true };
    }
    case 'r':
      return reportOf(fields);
    case 'c':
      return callOf(fields);
    case 'k':
      return { kind: 'knock' };
    case 'h':
      return helloOf(fields);
    default:
      return undefined;
  }
}

export function offeredAs({ name, size }: Offer): OfferedAs {
  // The character that did not fit has at most four bytes.
  return { name, size, isCut: Buffer.byteLength(name) > MAX_TEXT_BYTES - 4 };
}

function fieldsOf(message: Message) {
  switch (message.kind) {
    case 'offer': {
      const { infoHash: h, run: r, name, size: l, port: p, from, to: t, echo: e } = message;
      const m = message.isMirror && 1;
      return { y: message.isInvitation ? 'i' : 'o', h, r, n: cut(name), l, p, f: cut(from), t, e, m };
    }
    case 'report': {
      const { infoHash: h, run: r, challenge: c, machine: m, instance: i, port: p, calledAs: t, alsoCalled } = message;
      const { name, state, bytesDone: d, bytesPerSecond: b, reason } = message;
      const [w, a] = [reason === undefined ? undefined : cut(reason), alsoCalled && cutList(alsoCalled)];
      const [k, f] = [message.replaced && cut(message.replaced.folder), message.replaced?.files];
      return { y: 'r', h, r, c, m, i, p, n: cut(name), t, a, s: STATES.indexOf(state), d, b, w, k, f };
    }
    case 'call':
      return { y: 'c', r: message.run, p: message.port };
    case 'knock':
      return { y: 'k' };
    case 'hello': {
      const { run: r, machine: m, instance: i, name, labels, addresses, version, hasKey } = message;
      const [a, u] = [cutList(addresses, MAX_ADDRESSES_BYTES), cut(version, MAX_VERSION_BYTES)];
      return { y: 'h', r, m, i, n: cut(name), g: cutList(labels), a, u, k: hasKey ? 1 : 0 };
    }
  }
}

function offerOf(fields: BencodeDictionary): Offer | undefined {
  const [infoHash, run] = [bytesOf(fields, 'h', INFO_HASH_BYTES), bytesOf(fields, 'r', TOKEN_BYTES)];
  const [name, from, to] = [textOf(fields.get('n')), textOf(fields.get('f')), textsOf(fields, 't')];
  const [size, port] = [numberOf(fields, 'l'), portOf(fields)];
  if (!infoHash || !run || !to || name === undefined || from === undefined) return undefined;
  if (size === undefined || port === undefined) return undefined;
  const [echo, mirrored] = [bytesOf(fields, 'e', TOKEN_BYTES), fields.get('m') === 1 && { isMirror: true as const }];
  return { kind: 'offer', infoHash, run, name, size, port, from, to, echo, ...mirrored };
}

function reportOf(fields: BencodeDictionary): Report | undefined {
  const infoHash = bytesOf(fields, 'h', INFO_HASH_BYTES);
  const [run, challenge, machine, instance] = [...'rcmi'].map((key) => bytesOf(fields, key, TOKEN_BYTES));
  const [name, calledAs, reason] = [...'ntw'].map((key) => textOf(fields.get(key)));
  const state = STATES[numberOf(fields, 's') ?? -1];
  const [bytesDone, bytesPerSecond] = [numberOf(fields, 'd'), numberOf(fields, 'b')];
  if (!infoHash || !run || !challenge || !machine || name === undefined || calledAs === undefined) return undefined;
  if (state === undefined || bytesDone === undefined || bytesPerSecond === undefined) return undefined;
  const [port, others] = [portOf(fields), textsOf(fields, 'a')];
  const [folder, files] = [textOf(fields.get('k')), numberOf(fields, 'f')];
  const newer = {
    ...(folder && files ? { replaced: { folder, files } } : {}),
    ...(instance && { instance }),
    ...(port && { port }),
    ...(others && { alsoCalled: cutList(others) }),
  };
  const progress = { state, bytesDone, bytesPerSecond, reason };
  return { kind: 'report', infoHash, run, challenge, machine, name, calledAs, ...progress, ...newer };
}

function callOf(fields: BencodeDictionary): Call | undefined {
  const [run, port] = [bytesOf(fields, 'r', TOKEN_BYTES), portOf(fields)];
  return run && port !== undefined ? { kind: 'call', run, port } : undefined;
}

function helloOf(fields: BencodeDictionary): Hello | undefined {
  const [run, machine, instance] = [...'rmi'].map((key) => bytesOf(fields, key, TOKEN_BYTES));
  const [name, version] = [textOf(fields.get('n')), textOf(fields.get('u'), MAX_VERSION_BYTES)];
  const [labels, addresses] = [textsOf(fields, 'g'), textsOf(fields, 'a')];
  if (!run || !machine || !instance || !labels || !addresses || name === undefined || version === undefined) {
    return undefined;
  }
  const lists = { labels: cutList(labels), addresses: cutList(addresses, MAX_ADDRESSES_BYTES) };
  return { kind: 'hello', run, machine, instance, name, ...lists, version, hasKey: fields.get('k') === 1 };
}

function bytesOf(fields: BencodeDictionary, key: string, length: number): Uint8Array | undefined {
  const value = fields.get(key);
  return value instanceof Uint8Array && value.length === length ? Uint8Array.from(value) : undefined;
}

function textOf(value: unknown, maxBytes = MAX_TEXT_BYTES): string | undefined {
  return value instanceof Uint8Array ? cut(Buffer.from(value).toString('utf8'), maxBytes) : undefined;
}

function textsOf(fields: BencodeDictionary, key: string): string[] | undefined {
  const value = fields.get(key);
  const texts = Array.isArray(value) ? value.map((each) => textOf(each)) : [undefined];
  return texts.every((each) => each !== undefined) ? texts : undefined;
}

function portOf(fields: BencodeDictionary): number | undefined {
  const port = numberOf(fields, 'p');
  return port !== undefined && port <= 65_535 ? port : undefined;
}

/** Keeps the first entries that fit. */
function cutList(texts: readonly string[], maxBytes = MAX_TARGETS_BYTES): string[] {
  let bytes = 0;
  return texts.filter((text) => {
    bytes += Buffer.byteLength(text) + ENTRY_BYTES;
    return bytes <= maxBytes;
  });
}

/** Returns a whole number that is not negative. */
function numberOf(fields: BencodeDictionary, key: string): number | undefined {
  const value = fields.get(key);
  return typeof value === 'number' && value >= 0 ? value : undefined;
}

/** Cuts a text between two characters. */
function cut(text: string, maxBytes = MAX_TEXT_BYTES): string {
  let bytes = 0;
  let end = 0;
  for (const character of text) {
    bytes += Buffer.byteLength(character);
    if (bytes > maxBytes) return text.slice(0, end);
    end += character.length;
  }
  return text;
}
