// A crowd moves terabytes, and no decision depends on their values. The peer keeps payload in shared memory. So in a
// hollow simulation, all long shared buffers hold the same filler, and nothing is copied into them or out of them.

/** Shorter shared buffers hold flags and counters. */
const LEAST_FILLER_BYTES = 16 * 1024;
/** Zeros would become holes in the file. */
const FILLER = 0xa5;

let isHollow = false;
let file: Buffer | undefined;

/** Makes all simulations of this thread hollow. */
export function leaveOutPayload(): void {
  const fillers = new Map<number, SharedArrayBuffer>();
  isHollow = true;
  globalThis.SharedArrayBuffer = new Proxy(SharedArrayBuffer, {
    construct(Real, [length]: [number]) {
      if (length < LEAST_FILLER_BYTES) return new Real(length);
      if (!fillers.has(length)) fillers.set(length, new Uint8Array(new Real(length)).fill(FILLER).buffer);
      return fillers.get(length)!;
    },
  });
}

/** Names the one file of a run. In a hollow simulation, all its copies on all disks are views of these bytes. */
export function setPayloadFile(bytes: Buffer): void {
  if (isHollow) file = bytes;
}

/** Undefined unless the simulation is hollow. */
export function payloadFile(): Buffer | undefined {
  return file;
}

const { prototype: SHARED } = SharedArrayBuffer;

/** Returns whether these bytes only stand for payload. */
export function isFiller(bytes: Uint8Array): boolean {
  return isHollow && bytes[0] === FILLER && Object.getPrototypeOf(bytes.buffer) === SHARED;
}
