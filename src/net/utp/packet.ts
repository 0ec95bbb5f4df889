/**
 * The packets of uTP (BEP 29). Each one is a datagram: a header of 20 bytes, extensions, and the payload.
 *
 * ```
 *  0       4       8               16              24              32
 *  | type  |version| extension     | connection_id                 |
 *  | timestamp, microseconds                                       |
 *  | timestamp difference, microseconds                            |
 *  | receive window, bytes                                         |
 *  | seq_nr                        | ack_nr                        |
 * ```
 */
export const HEADER_BYTES = 20;

export const DATA = 0;
export const FIN = 1;
/** Carries no payload and uses no sequence number of its own: its `seq` is that of the next packet with payload. */
export const STATE = 2;
export const RESET = 3;
export const SYN = 4;

const VERSION = 1;
const NO_EXTENSION = 0;
const SELECTIVE_ACK = 1;
/** Readers skip extensions that they do not know. This one only makes a packet longer, to test how long packets may be. */
const PADDING = 0x70;
const MAX_EXTENSION_BYTES = 255;
const EXTENSION_HEADER_BYTES = 2;
/** Packets that one selective acknowledgement can describe. */
export const MAX_SELECTIVE_ACK_BYTES = 252;

/** The fields of a packet. `readPacket` fills the same object again and again, so that packets cost no memory. */
export class Packet {
  type = STATE;
  connectionId = 0;
  /** The sender's clock in microseconds, modulo 2^32. */
  timestamp = 0;
  /** How much later than its timestamp our last packet reached the sender, on the sender's clock. 0 if there was none. */
  timestampDifference = 0;
  windowBytes = 0;
  /** Sequence number, modulo 2^16. */
  seq = 0;
  /** The last packet that arrived with all before it, modulo 2^16. */
  ack = 0;
  /** The whole datagram may be longer: it is `bytes`, and these are offsets in it. */
  bytes: Uint8Array = new Uint8Array(0);
  payloadStart = 0;
  payloadEnd = 0;
  /** Bit i says that packet `ack + 2 + i` has arrived. */
  selectiveAckStart = 0;
  selectiveAckBytes = 0;

  get payloadBytes(): number {
    return this.payloadEnd - this.payloadStart;
  }
}

/** Reads the datagram at `start` to `end`. @returns false if it is not a valid uTP packet */
export function readPacket(bytes: Uint8Array, start: number, end: number, into: Packet): boolean {
  if (end - start < HEADER_BYTES || (bytes[start] & 0xf) !== VERSION || bytes[start] >> 4 > SYN) return false;
  into.type = bytes[start] >> 4;
  into.connectionId = read16(bytes, start + 2);
  into.timestamp = read32(bytes, start + 4);
  into.timestampDifference = read32(bytes, start + 8);
  into.windowBytes = read32(bytes, start + 12);
  into.seq = read16(bytes, start + 16);
  into.ack = read16(bytes, start + 18);
  into.bytes = bytes;
  into.selectiveAckBytes = 0;
  let at = start + HEADER_BYTES;
  for (let extension = bytes[start + 1]; extension !== NO_EXTENSION;) {
    if (at + EXTENSION_HEADER_BYTES > end) return false;
    const length = bytes[at + 1];
    const from = at + EXTENSION_HEADER_BYTES;
    if (from + length > end) return false;
    if (extension === SELECTIVE_ACK) {
      into.selectiveAckStart = from;
      into.selectiveAckBytes = length;
    }
    extension = bytes[at];
    at = from + length;
  }
  into.payloadStart = at;
  into.payloadEnd = end;
  return true;
}

/** Writes a header without extensions. The numbers may exceed their fields, which keep the low bits. */
export function writeHeader(
  into: Uint8Array,
  at: number,
  type: number,
  connectionId: number,
  timestamp: number,
  timestampDifference: number,
  windowBytes: number,
  seq: number,
  ack: number,
): void {
  into[at] = (type << 4) | VERSION;
  into[at + 1] = NO_EXTENSION;
  write16(into, at + 2, connectionId);
  write32(into, at + 4, timestamp);
  write32(into, at + 8, timestampDifference);
  write32(into, at + 12, windowBytes);
  write16(into, at + 16, seq);
  write16(into, at + 18, ack);
}

/**
 * Adds a selective acknowledgement to the packet at `at`, directly after its header.
 * @param mask see `Packet.selectiveAckStart`; its length must be a multiple of 4, up to MAX_SELECTIVE_ACK_BYTES
 * @returns the length of the packet up to there
 */
export function addSelectiveAck(into: Uint8Array, at: number, mask: Uint8Array): number {
  const start = at + HEADER_BYTES;
  into[at + 1] = SELECTIVE_ACK;
  into[start] = NO_EXTENSION;
  into[start + 1] = mask.length;
  into.set(mask, start + EXTENSION_HEADER_BYTES);
  return HEADER_BYTES + EXTENSION_HEADER_BYTES + mask.length;
}

/**
 * Fills the packet at `at`, directly after its header, with bytes that the receiver skips.
 * @param bytes their number, 0 or at least 2
 * @returns the length of the packet up to there
 */
export function addPadding(into: Uint8Array, at: number, bytes: number): number {
  let left = bytes;
  /** Where to name the next extension. */
  let nameAt = at + 1;
  let next = at + HEADER_BYTES;
  while (left >= EXTENSION_HEADER_BYTES) {
    let length = Math.min(left - EXTENSION_HEADER_BYTES, MAX_EXTENSION_BYTES);
    // One byte alone cannot be an extension.
    if (left - EXTENSION_HEADER_BYTES - length === 1) length--;
    into[nameAt] = PADDING;
    into[next] = NO_EXTENSION;
    into[next + 1] = length;
    into.fill(0, next + EXTENSION_HEADER_BYTES, next + EXTENSION_HEADER_BYTES + length);
    nameAt = next;
    next += EXTENSION_HEADER_BYTES + length;
    left -= EXTENSION_HEADER_BYTES + length;
  }
  return next - at;
}

/**
 * Returns the complete number whose low 16 bits are `low`, and which is closest to `near`. Inside this program, sequence numbers
 * never wrap around.
 */
export function complete(low: number, near: number): number {
  return near + (((low - near) << 16) >> 16);
}

/** Returns a - b for two 32-bit times that wrap around, -2^31 to 2^31 - 1. */
export function elapsed(a: number, b: number): number {
  return (a - b) | 0;
}

function read16(bytes: Uint8Array, at: number): number {
  return (bytes[at] << 8) | bytes[at + 1];
}

function read32(bytes: Uint8Array, at: number): number {
  return ((bytes[at] << 24) | (bytes[at + 1] << 16) | (bytes[at + 2] << 8) | bytes[at + 3]) >>> 0;
}

function write16(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 8;
  bytes[at + 1] = value;
}

function write32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}
