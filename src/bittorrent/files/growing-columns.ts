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
export function free(column: Column): void {
  // Asking a small array for its buffer would allocate one.
  if (column.byteLength < LEAST_FREED_BYTES) return;
  const { buffer, byteLength } = column;
  if (buffer instanceof ArrayBuffer && buffer.byteLength === byteLength) buffer.transfer(0);
}
