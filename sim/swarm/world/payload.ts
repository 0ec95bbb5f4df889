// A crowd moves terabytes, and no decision depends on their values. So in a hollow simulation, the peer's buffers for
// pieces and uploads are all views of one filler, and nothing is copied into them or out of them.

/** The longest piece. */
const FILLER_BYTES = 16 * 1024 * 1024;
/** Zeros would become holes in the file. */
const FILLER_BYTE = 0xa5;

const realClone = structuredClone;
let memory: SharedArrayBuffer | undefined;
let file: Buffer | undefined;

/** Makes all simulations of this thread hollow. */
export function leaveOutPayload(): void {
  memory = new SharedArrayBuffer(FILLER_BYTES);
  new Uint8Array(memory).fill(FILLER_BYTE);
  globalThis.structuredClone = cloneMessage as typeof structuredClone;
}

/** Names the one file of a run. In a hollow simulation, all its copies on all disks are views of these bytes. */
export function setPayloadFile(bytes: Buffer): void {
  if (memory) file = bytes;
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
  if (Object.getPrototypeOf(value) !== Object.prototype) return realClone(value);
  const copy: Record<string, unknown> = { ...value };
  for (const key in copy) copy[key] = cloneMessage(copy[key]);
  return copy;
}
