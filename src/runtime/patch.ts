// Stores bytes as their difference from similar ones, the *base*. It is made for long lists with a few changes: it
// compares in bulk, and searches only where the two differ.
//
// A patch is a series of steps. Each has three numbers of 32 bits, big-endian: a position in the base, how many bytes
// to copy from there, and how many new bytes follow. These come next.

const STEP_BYTES = 12;
/** Bytes that must agree before copying resumes. An entry of a list is rarely longer. */
const ANCHOR_BYTES = 64;
/** An anchor is sought only this far ahead, until this many bytes have found none. */
const NEAR_BYTES = 4096;
const FAR_AFTER_BYTES = 256;
/** Each step costs a search, so beyond this a new base is cheaper. */
const MAX_STEPS = 256;
/** A patch may have this share of the whole. */
const MAX_SHARE = 1 / 16;
const COMPARED_TOGETHER = [16_384, 256];

/** Shorter bytes are not worth a base. */
export const LEAST_PATCHED_BYTES = 8192;

interface Match {
  /** The position in the new bytes, and in the base. */
  readonly at: number;
  readonly from: number;
}

/** Returns undefined if the two differ too much. */
export function patchOf(baseBytes: Uint8Array, newBytes: Uint8Array): Uint8Array | undefined {
  const base = bufferOf(baseBytes);
  const bytes = bufferOf(newBytes);
  const parts: Uint8Array[] = [];
  let room = bytes.length * MAX_SHARE;
  let match: Match = { at: 0, from: 0 };
  while (match.at < bytes.length) {
    const copied = commonLength(base, bytes, match);
    const end = match.at + copied;
    const next = nextMatch(base, bytes, { at: end, from: match.from + copied }, room);
    room -= STEP_BYTES + next.at - end;
    if (room < 0 || parts.length === 2 * MAX_STEPS) return undefined;
    const step = Buffer.alloc(STEP_BYTES);
    step.writeUInt32BE(match.from, 0);
    step.writeUInt32BE(copied, 4);
    step.writeUInt32BE(next.at - end, 8);
    parts.push(step, bytes.subarray(end, next.at));
    match = next;
  }
  return joined(parts);
}

/** Returns bytes in memory of their own. @throws {RangeError} if the patch does not fit the base */
export function applyPatch(base: Uint8Array, patchBytes: Uint8Array): Uint8Array {
  const patch = bufferOf(patchBytes);
  const parts: Uint8Array[] = [];
  for (let at = 0; at < patch.length;) {
    const from = patch.readUInt32BE(at);
    const to = from + patch.readUInt32BE(at + 4);
    const end = at + STEP_BYTES + patch.readUInt32BE(at + 8);
    if (to > base.length || end > patch.length || parts.length === 2 * MAX_STEPS) {
      throw new RangeError('the patch does not fit its base');
    }
    parts.push(base.subarray(from, to), patch.subarray(at + STEP_BYTES, end));
    at = end;
  }
  return joined(parts);
}

/** Returns where copying can resume after a difference; the end of the bytes if that is not within `room`. */
function nextMatch(base: Buffer, bytes: Buffer, difference: Match, room: number): Match {
  for (let skipped = 0; skipped <= room; skipped = Math.max(ANCHOR_BYTES / 2, 2 * skipped)) {
    let at = difference.at + skipped;
    if (at + ANCHOR_BYTES > bytes.length) break;
    const anchor = bytes.subarray(at, at + ANCHOR_BYTES);
    let from = base.subarray(0, difference.from + skipped + NEAR_BYTES).indexOf(anchor, difference.from);
    if (from < 0 && skipped >= FAR_AFTER_BYTES) from = base.indexOf(anchor);
    if (from < 0) continue;
    while (at > difference.at && from > 0 && bytes[at - 1] === base[from - 1]) {
      at--;
      from--;
    }
    return { at, from };
  }
  return { at: bytes.length, from: 0 };
}

function commonLength(base: Buffer, bytes: Buffer, { at, from }: Match): number {
  const most = Math.min(bytes.length - at, base.length - from);
  let length = 0;
  const areSame = (count: number) =>
    bytes.compare(base, from + length, from + length + count, at + length, at + length + count) === 0;
  for (const count of COMPARED_TOGETHER) while (length + count <= most && areSame(count)) length += count;
  while (length < most && bytes[at + length] === base[from + length]) length++;
  return length;
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}

function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}
