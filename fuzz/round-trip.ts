import assert from 'node:assert/strict';

/** Checks a value that was written as text and read again. Text may say -0, but our writers turn that into 0. */
export function assertSameAgain(again: unknown, original: unknown): void {
  assert.deepEqual(withoutMinusZero(again), withoutMinusZero(original));
}

function withoutMinusZero(value: unknown): unknown {
  if (Object.is(value, -0)) return 0;
  if (Array.isArray(value)) return value.map(withoutMinusZero);
  if (value === null || typeof value !== 'object' || Object.getPrototypeOf(value) !== Object.prototype) return value;
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, withoutMinusZero(each)]));
}
