import dns, { type Answer, type DecodedPacket } from 'dns-packet';

// Questions and answers of our own as multicast DNS messages. Both have one TXT record named `TOPIC.DOMAIN`: a question
// as an additional record, an answer as its answer. The record's first string identifies the message, and the others
// are its data.

/** With all headers, this fits into the 1,280 bytes that every path carries. */
export const MAX_NOTICE_BYTES = 1_000;
/** Eight bytes that a socket chooses at random, and four that count its messages. */
export const SENDER_BYTES = 8;
export const NOTICE_ID_BYTES = 12;
const LONGEST_TEXT = 255;
/**
 * Nobody asks a cache for these records, so they should leave it soon. 0 would withdraw a record (RFC 6762, section
 * 10.1).
 */
const TTL_SECONDS = 1;

export interface Notice {
  readonly kind: 'question' | 'answer';
  /** A DNS label in lower case. */
  readonly topic: string;
  /** NOTICE_ID_BYTES bytes; the same in all copies that are sent over several links. */
  readonly id: Uint8Array;
  readonly data: Uint8Array;
  /**
   * The sender's IPv4 address, which exposes a copy that a router has reflected from another network. Or its
   * IPv6 address, if it listens on only one: the datagram itself comes from its link-local address.
   */
  readonly address?: string | undefined;
}

/** @throws {RangeError} if the data exceeds MAX_NOTICE_BYTES */
export function encodeNotice({ kind, topic, id, data, address }: Notice, domain: string): Uint8Array {
  if (data.length > MAX_NOTICE_BYTES)
    throw new RangeError(`a notice holds ${MAX_NOTICE_BYTES} bytes, not ${data.length}`);
  const name = `${topic}.${domain}`;
  const texts = [Buffer.from(id)];
  for (let at = 0; at < data.length; at += LONGEST_TEXT) texts.push(Buffer.from(data.subarray(at, at + LONGEST_TEXT)));
  const text: Answer = { type: 'TXT', name, ttl: TTL_SECONDS, data: texts };
  const type = address?.includes(':') ? 'AAAA' : 'A';
  const more: Answer[] = address === undefined ? [] : [{ type, name: domain, ttl: TTL_SECONDS, data: address }];
  return kind === 'question'
    ? dns.encode({ type: 'query', questions: [{ type: 'TXT', name }], additionals: [text, ...more] })
    : dns.encode({ type: 'response', flags: dns.AUTHORITATIVE_ANSWER, answers: [text], additionals: more });
}

/** Returns the notice in a message; undefined for any other message, and for those of other domains. */
export function parseNotice(
  { type, answers = [], additionals = [] }: DecodedPacket,
  domain: string,
): Notice | undefined {
  const [text] = type === 'query' ? additionals : answers;
  if (text?.type !== 'TXT' || !text.name.endsWith(`.${domain}`)) return undefined;
  const [id, ...parts] = text.data as Buffer[];
  const topic = text.name.slice(0, -domain.length - 1);
  const data = Buffer.concat(parts);
  if (id?.length !== NOTICE_ID_BYTES || data.length > MAX_NOTICE_BYTES || topic.includes('.')) return undefined;
  const [address] = additionals.flatMap((each) =>
    (each.type === 'A' || each.type === 'AAAA') && each.name === domain ? each.data : [],
  );
  return { kind: type === 'query' ? 'question' : 'answer', topic, id, data, address };
}
