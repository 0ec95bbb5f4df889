// A crowd moves terabytes, and no decision depends on their values. So in a hollow simulation, the peer's buffers for
// pieces and uploads are all views of one filler, and nothing is copied into them or out of them.

import { createCipheriv } from 'node:crypto';

/** The longest piece. */
const FILLER_BYTES = 16 * 1024 * 1024;
/** Zeros would become holes in the file. */
const FILLER_BYTE = 0xa5;

const CIPHER_BLOCK_BYTES = 16;

const realClone = structuredClone;
let memory: SharedArrayBuffer | undefined;
let file: Buffer | undefined;

/** Makes all simulations of this thread hollow. */
export function leaveOutPayload(): void {
  memory = new SharedArrayBuffer(FILLER_BYTES);
  new Uint8Array(memory).fill(FILLER_BYTE);
  globalThis.structuredClone = cloneMessage as typeof structuredClone;
}

/**
 * Returns what stands for the one file of a run on all disks; undefined unless the simulation is hollow. Nobody writes
 * these bytes, so they take no memory.
 */
export function newPayloadFile(length: number): Buffer | undefined {
  file = memory && Buffer.alloc(length);
  return file;
}

/** Copies a part of any file. That of the hollow file is computed: the seeder makes a real torrent and manifest. */
export function copyFromFile(part: Buffer, into: Uint8Array, at: number): void {
  if (part.buffer !== file?.buffer) into.set(part, at);
  else if (!isFiller(into)) into.set(noiseAt(part.byteOffset, part.length), at);
}

function noiseAt(offset: number, length: number): Buffer {
  const counter = Buffer.alloc(CIPHER_BLOCK_BYTES);
  counter.writeBigUInt64BE(BigInt(Math.floor(offset / CIPHER_BLOCK_BYTES)), CIPHER_BLOCK_BYTES / 2);
  const cipher = createCipheriv('aes-128-ctr', Buffer.alloc(CIPHER_BLOCK_BYTES), counter);
  cipher.update(file!.subarray(0, offset % CIPHER_BLOCK_BYTES));
  return cipher.update(file!.subarray(0, length));
}

/** Undefined unless the simulation is hollow. */
export function payloadFile(): Buffer | undefined {
  return file;
}

export function filler(length: number): Uint8Array {
  return new Uint8Array(memory!, 0, length);
}

export function isFiller(bytes: Uint8Array): boolean {
  return memory !== undefined && bytes.buffer === memory;
}

/** Copies a message between threads. Node's own copy of filler could not be recognised, and takes much longer. */
function cloneMessage(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(cloneMessage);
  if (value instanceof Uint8Array) return value.buffer instanceof SharedArrayBuffer ? value : new Uint8Array(value);
  if (value instanceof Map) return new Map(cloneMessage([...value]) as [unknown, unknown][]);
  if (Object.getPrototypeOf(value) !== Object.prototype) return realClone(value);
  const copy: Record<string, unknown> = { ...value };
  for (const key in copy) copy[key] = cloneMessage(copy[key]);
  return copy;
}
