import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testScope } from '../runtime/testing/test-scope.ts';
import { POLL_MS, watchAddresses } from './address-watch.ts';

test('reports new addresses, but not the loss of one', (t) => {
  const { scope, clock } = testScope(t);
  const seen: (readonly string[])[] = [];
  let addresses = ['192.0.2.1', '2001:db8::1'];
  watchAddresses(
    scope,
    () => addresses,
    (added) => seen.push(added),
  );
  const become = (next: string[]) => {
    addresses = next;
    clock.tick(2 * POLL_MS);
  };
  become(['2001:db8::1']);
  assert.deepEqual(seen, []);
  become(['192.0.2.2', '2001:db8::1']);
  assert.deepEqual(seen, [['192.0.2.2']]);
  become([]);
  become(['192.0.2.2']);
  assert.deepEqual(seen, [['192.0.2.2'], ['192.0.2.2']]);
});

test('reports that the machine was asleep, even if it has the same addresses', (t) => {
  const { scope, clock } = testScope(t);
  const seen: (readonly string[])[] = [];
  watchAddresses(
    scope,
    () => ['192.0.2.1'],
    (added) => seen.push(added),
  );
  clock.epochMs += 3_600_000;
  clock.tick(2 * POLL_MS);
  assert.deepEqual(seen, [[]]);
});
