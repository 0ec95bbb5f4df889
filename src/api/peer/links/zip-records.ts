// The records of a ZIP archive without compression (PKWARE's APPNOTE.TXT, section 4). Numbers are little-endian.
//
// A file's checksum is known only after its bytes were sent, so a reader of a stream must find their end by itself. It can do that only
// with the method "deflate". The bytes therefore travel in deflate's uncompressed blocks (RFC 1951, 3.2.4), whose size is known in advance.

/** A field with its highest value says that a ZIP64 record has the real one. */
const [MAX_16, MAX_32] = [0xffff, 0xffff_ffff];
const [UTF8_NAME, HAS_DESCRIPTOR] = [1 << 11, 1 << 3];
const [PLAIN_VERSION, ZIP64_VERSION] = [20, 45];
const MADE_ON_UNIX = (3 << 8) | 63;
const [STORED, DEFLATED] = [0, 8];
const [BLOCK_BYTES, BLOCK_HEADER_BYTES] = [0xffff, 5];
const [ZIP64_EXTRA, UNIX_TIME_EXTRA, ATTRIBUTES_EXTRA] = [0x0001, 0x5455, 0x6c78];
const [FIRST_DOS_MS, LAST_DOS_MS] = [new Date(1980, 0, 1).getTime(), new Date(2107, 11, 31).getTime()];

export interface ZipEntry {
  /** With slashes. That of a folder ends with one. */
  readonly path: string;
  /** With the bits for a file or a folder. */
  readonly mode: number;
  readonly mtimeMs: number;
  /** 0 for a folder. */
  readonly size: number;
}

/** The bytes of a number, and its value; or bytes as they are. */
type Field = readonly [2 | 4 | 8, number] | Uint8Array;

/** Precedes the bytes of an entry. Their checksum is not known yet, so `descriptor` follows them. */
export function localHeader(entry: ZipEntry): Buffer {
  const isLarge = hasLongSizes(entry.size);
  const name = Buffer.from(entry.path);
  // A stream's directory comes too late, so libarchive takes the mode from here. The 5 announces the two fields that follow.
  const mode = extraField(ATTRIBUTES_EXTRA, Uint8Array.of(5), [2, MADE_ON_UNIX], [4, entry.mode * 0x1_0000]);
  const extra = record(isLarge ? extraField(ZIP64_EXTRA, [8, 0], [8, 0]) : record(), timeField(entry), mode);
  const size: Field = [4, isLarge ? MAX_32 : 0];
  return record(
    [4, 0x04034b50],
    ...common(entry, isLarge),
    [4, 0],
    size,
    size,
    [2, name.length],
    [2, extra.length],
    name,
    extra,
  );
}

/** Returns the length of a file's blocks. */
export function packedSize(size: number): number {
  return size + blockCount(size) * BLOCK_HEADER_BYTES;
}

/** Returns a part of a file with the headers of the blocks that begin in it. @param offset of the part in the file */
export function inBlocks({ size }: ZipEntry, offset: number, part: Buffer): Buffer {
  const fields: Field[] = [];
  let done = 0;
  for (let block = Math.ceil(offset / BLOCK_BYTES); block * BLOCK_BYTES < offset + part.length; block++) {
    const start = block * BLOCK_BYTES;
    fields.push(
      part.subarray(done, start - offset),
      blockHeader(Math.min(BLOCK_BYTES, size - start), block === blockCount(size) - 1),
    );
    done = start - offset;
  }
  return record(...fields, part.subarray(done));
}

export function descriptor({ size }: ZipEntry, crc: number): Buffer {
  if (size === 0) return record();
  const width = hasLongSizes(size) ? 8 : 4;
  return record([4, 0x08074b50], [4, crc], [width, packedSize(size)], [width, size]);
}

/** @param offset of its local header */
export function directoryRecord(entry: ZipEntry, crc: number, offset: number): Buffer {
  const { size, mode } = entry;
  const packed = packedSize(size);
  const isLarge = isZip64(packed) || isZip64(offset);
  const name = Buffer.from(entry.path);
  const time = timeField(entry);
  const extra = isLarge ? record(time, extraField(ZIP64_EXTRA, [8, size], [8, packed], [8, offset])) : time;
  const short = (value: number): Field => [4, isLarge ? MAX_32 : value];
  const head: Field[] = [
    [4, 0x02014b50],
    [2, MADE_ON_UNIX],
    ...common(entry, isLarge),
    [4, crc],
    short(packed),
    short(size),
  ];
  // No comment, the first disk, and no internal attributes.
  const unused = new Uint8Array(6);
  return record(...head, [2, name.length], [2, extra.length], unused, [4, mode * 0x1_0000], short(offset), name, extra);
}

/** @param offset of the directory @param bytes its length @param comment in ASCII */
export function endRecords(count: number, offset: number, bytes: number, comment: string): Buffer {
  const entries: Field = [2, Math.min(MAX_16, count)];
  const place: Field[] = [bytes, offset].map((value) => [4, Math.min(MAX_32, value)]);
  const end = record([4, 0x06054b50], [4, 0], entries, entries, ...place, [2, comment.length], Buffer.from(comment));
  if (count < MAX_16 && !isZip64(offset) && !isZip64(bytes)) return end;
  const numbers: Field[] = [0, count, count, bytes, offset].map((value) => [8, value]);
  const zip64End = record([4, 0x06064b50], [8, 44], [2, MADE_ON_UNIX], [2, ZIP64_VERSION], ...numbers);
  return record(zip64End, [4, 0x07064b50], [4, 0], [8, offset + bytes], [4, 1], end);
}

/** The version that a reader needs, the flags, the method, and the local time as MS-DOS writes it. */
function common({ size, mtimeMs }: ZipEntry, isLarge: boolean): Field[] {
  const at = new Date(Math.max(FIRST_DOS_MS, Math.min(LAST_DOS_MS, mtimeMs)));
  const time = (at.getHours() << 11) | (at.getMinutes() << 5) | (at.getSeconds() >> 1);
  const date = ((at.getFullYear() - 1980) << 9) | ((at.getMonth() + 1) << 5) | at.getDate();
  const flags = UTF8_NAME | (size === 0 ? 0 : HAS_DESCRIPTOR);
  return [isLarge ? ZIP64_VERSION : PLAIN_VERSION, flags, size === 0 ? STORED : DEFLATED, time, date].map((value) => [
    2,
    value,
  ]);
}

function timeField({ mtimeMs }: ZipEntry): Buffer {
  const seconds = Math.max(0, Math.min(2 ** 31 - 1, Math.floor(mtimeMs / 1_000)));
  return extraField(UNIX_TIME_EXTRA, Uint8Array.of(1), [4, seconds]);
}

function blockCount(size: number): number {
  return Math.ceil(size / BLOCK_BYTES);
}

function blockHeader(length: number, isLast: boolean): Buffer {
  return record(Uint8Array.of(isLast ? 1 : 0), [2, length], [2, length ^ MAX_16]);
}

/** In a descriptor, the highest value is an ordinary one. Java expects long sizes only above it. */
function hasLongSizes(size: number): boolean {
  return packedSize(size) > MAX_32;
}

function isZip64(value: number): boolean {
  return value >= MAX_32;
}

function extraField(id: number, ...fields: Field[]): Buffer {
  const data = record(...fields);
  return record([2, id], [2, data.length], data);
}

function record(...fields: Field[]): Buffer {
  const lengthOf = (field: Field) => (field instanceof Uint8Array ? field.length : field[0]);
  const bytes = Buffer.allocUnsafe(fields.reduce((sum, field) => sum + lengthOf(field), 0));
  let at = 0;
  for (const field of fields) {
    if (field instanceof Uint8Array) bytes.set(field, at);
    else if (field[0] === 8) bytes.writeBigUInt64LE(BigInt(field[1]), at);
    else bytes.writeUIntLE(field[1], at, field[0]);
    at += lengthOf(field);
  }
  return bytes;
}
