// Typed arrays that grow in place. Their largest size is reserved as address space, which needs neither memory nor swap, also on
// Windows and under strict overcommit. So growing copies nothing, and a small table pays nothing for the limits of a large one.
//
// The buffers are shared ones, since those cannot shrink: V8 then reads an array of fixed length on them as fast as any other.

export type Numbers = Uint8Array | Uint16Array | Int32Array;

export interface NumbersType<T extends Numbers> {
  readonly BYTES_PER_ELEMENT: number;
  new (buffer: ArrayBufferLike, byteOffset: number, length: number): T;
}

/** Returns an empty array that can grow to `maxLength` elements. */
export function reserve<T extends Numbers>(type: NumbersType<T>, maxLength: number): T {
  return new type(new SharedArrayBuffer(0, { maxByteLength: maxLength * type.BYTES_PER_ELEMENT }), 0, 0);
}

/**
 * Returns a longer array on the memory of one from `reserve`. The new elements are 0, and use memory once they are written.
 * @throws {RangeError} if the system has no more memory
 */
export function grow<T extends Numbers>(array: T, length: number): T {
  (array.buffer as SharedArrayBuffer).grow(length * array.BYTES_PER_ELEMENT);
  return whole(array);
}

/** Returns an array on all the memory that one from `reserve` has now. */
export function whole<T extends Numbers>(array: T): T {
  const length = array.buffer.byteLength / array.BYTES_PER_ELEMENT;
  return length === array.length ? array : new (array.constructor as NumbersType<T>)(array.buffer, 0, length);
}

/** Returns the memory of an array as bytes. Unlike `new Uint8Array(array.buffer)`, the result has a fixed length. */
export function bytesOf(array: Numbers): Uint8Array {
  return new Uint8Array(array.buffer, 0, array.byteLength);
}

/**
 * Returns how many items an array should have room for while `used` of them are in use. It stays half a step ahead, since the kernel
 * gives a huge page only if all of it lies in the array when it is first written.
 */
export function roomFor(used: number, step: number, most: number): number {
  return Math.min(Math.ceil(used / step + 0.5) * step, most);
}
