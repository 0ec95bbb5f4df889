/**
 * Messages between instances about their browsers: KIND_BROWSERS, then records. Each record begins with its type.
 *
 * | type   | fields                                                |
 * |--------|-------------------------------------------------------|
 * | HELLO  | wants a hello in return 1                             |
 * | COUNTS | info-hash 20, seeders 4, leechers 4, completed 4      |
 * | OFFERS | info-hash 20, audience 1, length 4, a message a line  |
 * | ANSWER | info-hash 20, peer ID 20, length 4, the message       |
 *
 * Integers are little-endian. A message for a browser is UTF-8.
 */
import type { Id, SwarmCounts } from './client-messages.ts';
import { AUDIENCES, type Audience } from './web-swarm.ts';

export type InstanceRecord =
  /** Replaces all that the receiver knows of the sender's browsers. The counts of all its swarms follow. */
  | { readonly type: 'hello'; readonly wantsHello: boolean }
  /** The sender's own peers in a swarm. */
  | { readonly type: 'counts'; readonly infoHash: Id; readonly counts: SwarmCounts }
  /** Each message is for another peer of the receiver. */
  | { readonly type: 'offers'; readonly infoHash: Id; readonly audience: Audience; readonly offers: readonly string[] }
  | { readonly type: 'answer'; readonly infoHash: Id; readonly toPeerId: Id; readonly answer: string };

const [HELLO, COUNTS, OFFERS, ANSWER] = [1, 2, 3, 4];
const ID_BYTES = 20;
/** Separates the offers of a record. JSON without white space cannot contain it. */
const SEPARATOR = '\n';

export function encodeRecord(record: InstanceRecord): Buffer {
  switch (record.type) {
    case 'hello':
      return Buffer.of(HELLO, Number(record.wantsHello));
    case 'counts': {
      const bytes = begin(COUNTS, record.infoHash, 12);
      bytes.writeUInt32LE(record.counts.seeders, 21);
      bytes.writeUInt32LE(record.counts.leechers, 25);
      bytes.writeUInt32LE(record.counts.completed >>> 0, 29);
      return bytes;
    }
    case 'offers': {
      const bytes = withText(OFFERS, record.infoHash, 1, record.offers.join(SEPARATOR));
      bytes[21] = AUDIENCES.indexOf(record.audience);
      return bytes;
    }
    case 'answer': {
      const bytes = withText(ANSWER, record.infoHash, ID_BYTES, record.answer);
      bytes.write(record.toPeerId, 21, 'latin1');
      return bytes;
    }
  }
}

/**
 * Reads the records that follow the first byte of a message.
 * @throws {RangeError} if one is damaged or of an unknown type
 */
export function decodeRecords(message: Uint8Array): InstanceRecord[] {
  const bytes = Buffer.from(message.buffer, message.byteOffset, message.length);
  let at = 1;
  /** Skips bytes, and returns where they begin. */
  const take = (count: number) => {
    if (at + count > bytes.length) throw new RangeError('a record is cut off');
    at += count;
    return at - count;
  };
  const byte = () => bytes[take(1)];
  const integer = () => bytes.readUInt32LE(take(4));
  const id = () => bytes.toString('latin1', take(ID_BYTES), at);
  const text = () => bytes.toString('utf8', take(integer()), at);
  const records: InstanceRecord[] = [];
  while (at < bytes.length) {
    const type = byte();
    if (type === HELLO) {
      records.push({ type: 'hello', wantsHello: byte() !== 0 });
    } else if (type === COUNTS) {
      const infoHash = id();
      const counts = { seeders: integer(), leechers: integer(), completed: integer() };
      records.push({ type: 'counts', infoHash, counts });
    } else if (type === OFFERS) {
      const infoHash = id();
      const audience = AUDIENCES[byte()] ?? 'all';
      records.push({ type: 'offers', infoHash, audience, offers: text().split(SEPARATOR) });
    } else if (type === ANSWER) {
      records.push({ type: 'answer', infoHash: id(), toPeerId: id(), answer: text() });
    } else {
      throw new RangeError(`a record has the unknown type ${type}`);
    }
  }
  return records;
}

/** Begins a record that has `more` bytes after its info-hash. */
function begin(type: number, infoHash: Id, more: number): Buffer {
  const bytes = Buffer.allocUnsafe(1 + ID_BYTES + more);
  bytes[0] = type;
  bytes.write(infoHash, 1, 'latin1');
  return bytes;
}

/** Does the same, and ends the record with a text. */
function withText(type: number, infoHash: Id, more: number, text: string): Buffer {
  const length = Buffer.byteLength(text);
  const bytes = begin(type, infoHash, more + 4 + length);
  bytes.write(text, bytes.writeUInt32LE(length, 1 + ID_BYTES + more));
  return bytes;
}
