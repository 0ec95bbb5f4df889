import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MachineIds } from './machine-ids.ts';

/** Returns the ids of machines that all claim one identity, for messages in the form `PROCESS@HOST`. */
function idsOf(...messages: string[]): (string | undefined)[] {
  const ids = new MachineIds();
  return messages
    .map((each) => each.split('@'))
    .map(([process, host]) => ids.of(Uint8Array.of(0xaa), Buffer.from(process), host));
}

test('clones are different machines', () => {
  assert.deepEqual(idsOf('p@1', 'q@2', 'p@1', 'q@2'), ['aa', 'aa-2', 'aa', 'aa-2']);
});

test('a machine stays the same at another address, and after a restart', () => {
  assert.deepEqual(idsOf('p@1', 'p@2', 'q@2', 'q@3'), ['aa', 'aa', 'aa', 'aa']);
  assert.deepEqual(idsOf('p@1', 'q@2', 'r@2', 's@1'), ['aa', 'aa-2', 'aa-2', 'aa']);
});

test('clones behind one address are different as soon as the first speaks again', () => {
  assert.deepEqual(idsOf('p@1', 'q@1', 'p@1', 'q@1', 'p@1'), ['aa', 'aa', 'aa-2', 'aa', 'aa-2']);
});
