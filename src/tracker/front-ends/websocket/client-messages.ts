import { CodedError } from '../../../runtime/coded-error.ts';

/**
 * The messages between WebTorrent clients and a tracker: JSON in which info-hashes and IDs are strings with one
 * character for each byte. README.md lists them.
 */

/** An info-hash or a peer ID: 20 characters from U+0000 to U+00FF. */
export type Id = string;

export type ClientMessage = WebAnnounce | WebAnswer | WebScrape;

export interface WebAnnounce {
  readonly type: 'announce';
  readonly infoHash: Id;
  readonly peerId: Id;
  readonly event: 'started' | 'completed' | 'stopped' | 'none';
  readonly isSeeder: boolean;
  /** The messages that pass its offers on, each for one other peer; at most MAX_OFFERS. */
  readonly offers: readonly string[];
}

export interface WebAnswer {
  readonly type: 'answer';
  readonly infoHash: Id;
  readonly peerId: Id;
  readonly toPeerId: Id;
  /** The message that passes the answer on. */
  readonly answer: string;
}

export interface WebScrape {
  readonly type: 'scrape';
  readonly infoHashes: readonly Id[];
}

export interface SwarmCounts {
  readonly seeders: number;
  readonly leechers: number;
  readonly completed: number;
}

/** What a failure refers to. Clients ignore a failure without their info-hash, and disconnect if it has no action. */
export interface Subject {
  readonly type: ClientMessage['type'];
  readonly infoHash?: Id | undefined;
}

export class ClientMessageError extends CodedError<'BAD_MESSAGE'> {
  override readonly name = 'ClientMessageError';
  readonly subject: Subject;
  constructor(message: string, subject: Subject = { type: 'announce' }) {
    super('BAD_MESSAGE', message);
    this.subject = subject;
  }
}

export const MAX_MESSAGE_BYTES = 64 << 10;
/** Further offers of an announce are ignored. */
export const MAX_OFFERS = 10;
export const MAX_SCRAPED = 256;
export const INTERVAL_SECONDS = 120;
const MAX_OFFER_ID_LENGTH = 64;

type Fields = Readonly<Record<string, unknown>>;

/**
 * Reads a message of a client. Only the ID and the SDP of an offer or an answer are passed on, so a peer cannot forge
 * other fields.
 * @throws {ClientMessageError}
 */
export function parseClientMessage(text: string): ClientMessage {
  const fields = fieldsOf(text);
  if (fields.action === 'scrape') return scrapeOf(fields.info_hash);
  if (fields.action !== 'announce') throw new ClientMessageError('action must be announce or scrape');
  const { info_hash: infoHash, peer_id: peerId, event, to_peer_id: toPeerId } = fields;
  if (!isId(infoHash)) throw new ClientMessageError(`info_hash ${MUST_BE_ID}`);
  const subject = { type: 'announce', infoHash } as const;
  if (!isId(peerId)) throw new ClientMessageError(`peer_id ${MUST_BE_ID}`, subject);
  const head = `{"action":"announce","info_hash":${JSON.stringify(infoHash)},"peer_id":${JSON.stringify(peerId)}`;
  if (fields.answer !== undefined && fields.answer !== null) {
    if (!isId(toPeerId)) throw new ClientMessageError(`to_peer_id ${MUST_BE_ID}`, subject);
    return { type: 'answer', infoHash, peerId, toPeerId, answer: signalOf(fields, 'answer', head, subject) };
  }
  const given = fields.offers ?? [];
  if (!Array.isArray(given)) throw new ClientMessageError('offers must be a list', subject);
  return {
    type: 'announce',
    infoHash,
    peerId,
    event: event === 'started' || event === 'completed' || event === 'stopped' ? event : 'none',
    // A client that does not know the size yet sends null.
    isSeeder: fields.left === 0 || event === 'completed',
    offers: given.slice(0, MAX_OFFERS).map((offer) => signalOf(offer, 'offer', head, subject)),
  };
}

export function encodeAnnounceReply(infoHash: Id, { seeders, leechers }: SwarmCounts): string {
  return `{"action":"announce","info_hash":${JSON.stringify(infoHash)},"interval":${INTERVAL_SECONDS},"complete":${seeders},"incomplete":${leechers}}`;
}

export function encodeScrapeReply(swarms: readonly (readonly [Id, SwarmCounts])[]): string {
  const files = swarms.map(([infoHash, { seeders, leechers, completed }]) => [
    infoHash,
    { complete: seeders, incomplete: leechers, downloaded: completed },
  ]);
  return JSON.stringify({ action: 'scrape', files: Object.fromEntries(files) });
}

export function encodeFailure({ type, infoHash }: Subject, reason: string): string {
  const action = type === 'scrape' ? 'scrape' : 'announce';
  return JSON.stringify({ action, info_hash: infoHash, 'failure reason': reason });
}

function fieldsOf(text: string): Fields {
  try {
    const value: unknown = JSON.parse(text);
    if (isObject(value)) return value;
  } catch {
    // The same advice applies.
  }
  throw new ClientMessageError('a message must be a JSON object');
}

function scrapeOf(given: unknown): WebScrape {
  const infoHashes: unknown[] = Array.isArray(given) ? given : [given];
  if (infoHashes.length === 0 || infoHashes.length > MAX_SCRAPED || !infoHashes.every(isId)) {
    throw new ClientMessageError(`info_hash ${MUST_BE_ID}, or a list of 1 to ${MAX_SCRAPED} such`, { type: 'scrape' });
  }
  return { type: 'scrape', infoHashes };
}

/** Returns the message that passes an offer or an answer on. @param head its first fields */
function signalOf(fields: unknown, type: 'offer' | 'answer', head: string, subject: Subject): string {
  const { offer_id: id, [type]: description } = isObject(fields) ? fields : ({} as Fields);
  if (typeof id !== 'string' || id.length > MAX_OFFER_ID_LENGTH) {
    throw new ClientMessageError(`offer_id must be a string of at most ${MAX_OFFER_ID_LENGTH} characters`, subject);
  }
  if (!isObject(description) || typeof description.sdp !== 'string') {
    throw new ClientMessageError(`${type} must be an object with the string sdp`, subject);
  }
  return `${head},"offer_id":${JSON.stringify(id)},"${type}":{"type":"${type}","sdp":${JSON.stringify(description.sdp)}}}`;
}

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null;
}

function isId(value: unknown): value is Id {
  return typeof value === 'string' && value.length === 20 && !BEYOND_A_BYTE.test(value);
}

const BEYOND_A_BYTE = /[\u0100-\uffff]/;
const MUST_BE_ID = 'must be a string of 20 characters, one for each byte';
