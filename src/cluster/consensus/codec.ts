import { CodedError } from '../../runtime/coded-error.ts';
import type { Entry } from './entry.ts';
import { FIRST_LEVEL, type Membership, membershipOf } from './membership.ts';
import type { Envelope, Message, SnapshotMeta } from './messages.ts';

/** The bytes are not a message: truncated, of another version, or with inconsistent lengths. */
export class CodecError extends CodedError<'CONSENSUS_CODEC'> {
  constructor(what: string) {
    super('CONSENSUS_CODEC', `not a consensus message: ${what}`);
    this.name = 'CodecError';
  }
}

/**
 * Encodes a message for transports. Layout: version u8, type u8, then cluster, from and to (u16 length + UTF-8), boot
 * u32, nonce u32, term f64, then the fields of the type in the order of `messages.ts`. Indexes, terms and times are
 * f64, which can hold every safe integer. Lists have a u16 or u32 count, data has a u32 length. Everything is
 * big-endian.
 */
export function encodeMessage(message: Message): Uint8Array {
  const out = new Writer();
  out.u8(VERSION);
  out.u8(TYPES.indexOf(message.type));
  out.text(message.cluster);
  out.text(message.from);
  out.text(message.to);
  out.u32(message.boot);
  out.u32(message.nonce);
  out.number(message.term);
  encodeBody(out, message);
  return out.finish();
}

/**
 * Decodes a message. Allocates no more than the bytes contain. `data` is a view of them.
 *
 * @throws {CodecError}
 */
export function decodeMessage(bytes: Uint8Array): Message {
  const from = new Reader(bytes);
  if (from.u8() !== VERSION)
    throw new CodecError(`its version is not ${VERSION}; run the same release on every instance`);
  const type = TYPES[from.u8()];
  if (type === undefined) throw new CodecError('its type is unknown');
  const envelope = {
    cluster: from.text(),
    from: from.text(),
    to: from.text(),
    boot: from.u32(),
    nonce: from.u32(),
    term: from.number(),
  };
  const message = decodeBody(from, type, envelope);
  from.end();
  return message;
}

/** An entry in bytes: index f64, term f64, kind u8, then data or membership. */
export function encodeEntry(entry: Entry): Uint8Array {
  const out = new Writer();
  writeEntry(out, entry);
  return out.finish();
}

/** @throws {CodecError} */
export function decodeEntry(bytes: Uint8Array): Entry {
  const from = new Reader(bytes);
  const entry = readEntry(from);
  from.end();
  return entry;
}

const VERSION = 1;
/** The position is the number on the wire, so only append. */
const TYPES: readonly Message['type'][] = [
  'pre-vote',
  'pre-vote-reply',
  'vote',
  'vote-reply',
  'append',
  'append-ack',
  'append-reject',
  'snapshot-chunk',
  'snapshot-ack',
  'timeout-now',
  'hello',
  'welcome',
  'refused',
  'join',
  'reminder',
];
const KINDS: readonly Entry['kind'][] = ['batch', 'noop', 'membership'];
const NO_DATA = new Uint8Array(0);

function encodeBody(out: Writer, message: Message): void {
  switch (message.type) {
    case 'pre-vote':
    case 'vote':
      out.number(message.lastIndex);
      out.number(message.lastTerm);
      if (message.type === 'vote') out.flag(message.transfer);
      return;
    case 'pre-vote-reply':
      out.flag(message.granted);
      out.number(message.asked);
      return;
    case 'vote-reply':
      out.flag(message.granted);
      return;
    case 'append':
      out.number(message.stamp);
      out.number(message.prevIndex);
      out.number(message.prevTerm);
      out.number(message.commit);
      out.u32(message.entries.length);
      out.expect(entriesBytes(message.entries));
      for (const entry of message.entries) writeEntry(out, entry);
      return;
    case 'append-ack':
      out.number(message.stamp);
      out.number(message.match);
      return;
    case 'append-reject':
      out.number(message.stamp);
      out.number(message.prevIndex);
      out.number(message.hintIndex);
      out.number(message.hintTerm);
      return;
    case 'snapshot-chunk':
      out.number(message.stamp);
      writeMeta(out, message.meta);
      out.number(message.offset);
      out.flag(message.last);
      out.expect(4 + message.data.length);
      out.data(message.data);
      return;
    case 'snapshot-ack':
      out.number(message.index);
      out.number(message.next);
      return;
    case 'welcome':
      out.u32(message.welcomedBoot);
      out.u32(message.welcomedNonce);
      out.flag(message.byMaster);
      return;
    case 'refused':
      out.u32(message.refusedBoot);
      out.u32(message.refusedNonce);
      return;
    case 'reminder':
      out.number(message.ackTerm);
      out.number(message.index);
      out.number(message.entryTerm);
      return;
    case 'timeout-now':
    case 'hello':
    case 'join':
      return;
  }
}

function decodeBody(from: Reader, type: Message['type'], envelope: Envelope): Message {
  const { cluster, from: sender, to, boot, nonce, term } = envelope;
  switch (type) {
    case 'pre-vote':
      return { type, ...envelope, lastIndex: from.number(), lastTerm: from.number() };
    case 'vote':
      return { type, ...envelope, lastIndex: from.number(), lastTerm: from.number(), transfer: from.flag() };
    case 'pre-vote-reply':
      return { type, ...envelope, granted: from.flag(), asked: from.number() };
    case 'vote-reply':
      return { type, ...envelope, granted: from.flag() };
    // These two are frequent, so they avoid the slow spread of an object.
    case 'append': {
      const stamp = from.number();
      const prevIndex = from.number();
      const prevTerm = from.number();
      const commit = from.number();
      const entries: Entry[] = [];
      for (let count = from.u32(); count > 0; count--) {
        const entry = readEntry(from);
        if (entry.index !== prevIndex + entries.length + 1) throw new CodecError('its entries are not consecutive');
        entries.push(entry);
      }
      return { type, cluster, from: sender, to, boot, nonce, term, stamp, prevIndex, prevTerm, commit, entries };
    }
    case 'append-ack':
      return { type, cluster, from: sender, to, boot, nonce, term, stamp: from.number(), match: from.number() };
    case 'append-reject': {
      const stamp = from.number();
      return { type, ...envelope, stamp, prevIndex: from.number(), hintIndex: from.number(), hintTerm: from.number() };
    }
    case 'snapshot-chunk': {
      const stamp = from.number();
      const meta = readMeta(from);
      return { type, ...envelope, stamp, meta, offset: from.number(), last: from.flag(), data: from.data() };
    }
    case 'snapshot-ack':
      return { type, ...envelope, index: from.number(), next: from.number() };
    case 'welcome':
      return { type, ...envelope, welcomedBoot: from.u32(), welcomedNonce: from.u32(), byMaster: from.flag() };
    case 'refused':
      return { type, ...envelope, refusedBoot: from.u32(), refusedNonce: from.u32() };
    case 'reminder':
      return { type, ...envelope, ackTerm: from.number(), index: from.number(), entryTerm: from.number() };
    case 'timeout-now':
    case 'hello':
    case 'join':
      return { type, ...envelope };
  }
}

function writeEntry(out: Writer, { index, term, kind, data, membership }: Entry): void {
  out.number(index);
  out.number(term);
  out.u8(KINDS.indexOf(kind));
  if (membership !== null) writeMembership(out, membership);
  else if (kind === 'batch') out.data(data);
}

/** The size of encoded entries. Ignores memberships, since they are rare. */
function entriesBytes(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const { kind, data } of entries) bytes += 8 + 8 + 1 + (kind === 'batch' ? 4 + data.length : 0);
  return bytes;
}

function readEntry(from: Reader): Entry {
  const index = from.number();
  const term = from.number();
  const kind = KINDS[from.u8()];
  if (kind === undefined) throw new CodecError('an entry has an unknown kind');
  const membership = kind === 'membership' ? readMembership(from) : null;
  return { index, term, kind, data: kind === 'batch' ? from.data() : NO_DATA, membership };
}

function writeMeta(out: Writer, { index, term, membership }: SnapshotMeta): void {
  out.number(index);
  out.number(term);
  writeMembership(out, membership);
}

function readMeta(from: Reader): SnapshotMeta {
  return { index: from.number(), term: from.number(), membership: readMembership(from) };
}

/** Above the first level, a membership begins with this instead of the number of voters. */
const LEVEL_FOLLOWS = 0xffff;

function writeMembership(out: Writer, { voters, learners, level }: Membership): void {
  if (level > FIRST_LEVEL) {
    out.u16(LEVEL_FOLLOWS);
    out.u16(level);
  }
  for (const list of [voters, learners]) {
    out.u16(list.length);
    for (const id of list) out.text(id);
  }
}

function readMembership(from: Reader): Membership {
  const list = (length: number) => {
    const ids: string[] = [];
    for (let count = length; count > 0; count--) ids.push(from.text());
    return ids;
  };
  const first = from.u16();
  const level = first === LEVEL_FOLLOWS ? from.u16() : FIRST_LEVEL;
  const voters = list(first === LEVEL_FOLLOWS ? from.u16() : first);
  return membershipOf(voters, list(from.u16()), level);
}

/** For one UTF-16 code unit. */
const MOST_UTF8_BYTES = 3;
const LAST_ASCII = 0x7f;
/** IDs are ASCII and no longer than this. For them, a loop is cheaper than a call of the encoder or decoder. */
const ID_LENGTH = 36;
const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true });

/** Returns uninitialised bytes. A separate buffer for each message would cost an allocation outside the heap. */
function fromPool(length: number): Uint8Array {
  const { buffer, byteOffset } = Buffer.allocUnsafe(length);
  return new Uint8Array(buffer, byteOffset, length);
}

/** Returns the number of bytes written. */
function writeText(value: string, bytes: Uint8Array, at: number): number {
  for (let i = 0; i < value.length; i++) {
    const code = value.charCodeAt(i);
    if (code > LAST_ASCII) return encoder.encodeInto(value, bytes.subarray(at)).written;
    bytes[at + i] = code;
  }
  return value.length;
}

/** @throws {TypeError} if it is not UTF-8 */
function readText(bytes: Uint8Array, start: number, end: number): string {
  const codes = new Array<number>(end - start);
  for (let i = 0; i < codes.length; i++) {
    codes[i] = bytes[start + i];
    if (codes[i] > LAST_ASCII || i === ID_LENGTH) return decoder.decode(bytes.subarray(start, end));
  }
  return String.fromCharCode(...codes);
}

class Writer {
  private bytes = fromPool(512);
  private view = new DataView(this.bytes.buffer, this.bytes.byteOffset, this.bytes.length);
  private at = 0;

  u8(value: number): void {
    const at = this.room(1);
    this.view.setUint8(at, value);
  }
  u16(value: number): void {
    const at = this.room(2);
    this.view.setUint16(at, value);
  }
  u32(value: number): void {
    const at = this.room(4);
    this.view.setUint32(at, value);
  }
  number(value: number): void {
    const at = this.room(8);
    this.view.setFloat64(at, value);
  }
  flag(value: boolean): void {
    this.u8(value ? 1 : 0);
  }
  text(value: string): void {
    this.expect(2 + MOST_UTF8_BYTES * value.length);
    const written = writeText(value, this.bytes, this.at + 2);
    this.u16(written);
    this.room(written);
  }
  data(value: Uint8Array): void {
    this.u32(value.length);
    const at = this.room(value.length);
    this.bytes.set(value, at);
  }
  /** Reserves `count` bytes, so that the buffer does not grow in several steps. */
  expect(count: number): void {
    if (this.at + count > this.bytes.length) this.resize(this.at + count);
  }
  finish(): Uint8Array {
    return this.bytes.subarray(0, this.at);
  }

  /** @returns where to write `count` bytes. `bytes` and `view` may be replaced by this call. */
  private room(count: number): number {
    const start = this.at;
    this.at += count;
    if (this.at > this.bytes.length) this.resize(Math.max(this.at, 2 * this.bytes.length));
    return start;
  }

  private resize(length: number): void {
    const bigger = new Uint8Array(length);
    bigger.set(this.bytes);
    this.bytes = bigger;
    this.view = new DataView(bigger.buffer);
  }
}

class Reader {
  private readonly bytes: Uint8Array;
  private readonly view: DataView;
  private at = 0;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  u8(): number {
    return this.view.getUint8(this.pass(1));
  }
  u16(): number {
    return this.view.getUint16(this.pass(2));
  }
  u32(): number {
    return this.view.getUint32(this.pass(4));
  }
  number(): number {
    const value = this.view.getFloat64(this.pass(8));
    if (Number.isNaN(value)) throw new CodecError('a number is NaN');
    return value;
  }
  flag(): boolean {
    return this.u8() !== 0;
  }
  text(): string {
    const length = this.u16();
    const start = this.pass(length);
    try {
      return readText(this.bytes, start, start + length);
    } catch {
      throw new CodecError('a name is not UTF-8');
    }
  }
  data(): Uint8Array {
    const length = this.u32();
    const start = this.pass(length);
    return this.bytes.subarray(start, start + length);
  }
  end(): void {
    if (this.at !== this.bytes.length) throw new CodecError(`${this.bytes.length - this.at} bytes follow the end`);
  }

  /** Skips the next `count` bytes, which must exist. @returns where they begin */
  private pass(count: number): number {
    const start = this.at;
    if (start + count > this.bytes.length) throw new CodecError('it ends too early');
    this.at += count;
    return start;
  }
}
