import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SYSTEM_CLOCK } from '../../../runtime/clock.ts';
import { AddressQueue, MAX_PROBES } from './address-queue.ts';
import { pause } from './with-timeout.ts';

function silentRequests(count: number) {
  const queue = new AddressQueue(SYSTEM_CLOCK);
  const begun: number[] = [];
  const controllers = Array.from({ length: count }, () => new AbortController());
  const all = controllers.map(({ signal }, number) =>
    queue.run(signal, () => {
      begun.push(number);
      return pause(SYSTEM_CLOCK, Number.POSITIVE_INFINITY, signal);
    }),
  );
  return { begun, controllers, ended: Promise.allSettled(all) };
}

const nextTurn = () => new Promise<void>((resolve) => SYSTEM_CLOCK.soon(resolve));

test('requests that time out together do not begin one after the other', async () => {
  const { begun, controllers, ended } = silentRequests(200);
  await nextTurn();
  // Node runs promise callbacks between these, as it does between timers.
  for (const controller of controllers) SYSTEM_CLOCK.soon(() => controller.abort());
  await ended;
  assert.equal(begun.length, MAX_PROBES);
});

test('an aborted request gives its place to the next one', async () => {
  const { begun, controllers } = silentRequests(MAX_PROBES + 2);
  await nextTurn();
  controllers[0].abort();
  await nextTurn();
  await nextTurn();
  assert.deepEqual(begun.slice(MAX_PROBES), [MAX_PROBES]);
});
