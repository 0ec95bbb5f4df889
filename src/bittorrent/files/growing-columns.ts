// Typed arrays that grow while they are filled.

type Column = Uint8Array | Uint16Array | Int32Array | Uint32Array | Float64Array | BigUint64Array;

/** The collector copes with smaller ones. */
const LEAST_FREED_BYTES = 64 * 1024;

/** Returns a copy that has room for at least this many elements, and frees the original. */
export function grown<Kind extends Column>(column: Kind, length: number): Kind {
  const larger = new (column.constructor as new (length: number) => Kind)(Math.max(length, 2 * column.length));
  larger.set(column as never);
  free(column);
  return larger;
}

/** Frees a column now, because the collector would be late. Only its sole owner may call this. */
export function free({ buffer, byteLength }: Column): void {
  const isWhole = buffer instanceof ArrayBuffer && buffer.byteLength === byteLength;
  if (isWhole && byteLength >= LEAST_FREED_BYTES) buffer.transfer(0);
}
