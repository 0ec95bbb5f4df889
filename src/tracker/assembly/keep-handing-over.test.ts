import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { HAND_OVER_MS, keepHandingOver } from './keep-handing-over.ts';

test('a stopping instance hands over whenever it is the master and another one is alive', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const other = { alive: true };
  const status = { role: 'slave', members: [{ alive: true }, other] };
  const transferMastership = t.mock.fn(() => Promise.reject(new Error('nobody takes over')));
  const attempts = async () => {
    t.mock.timers.tick(2 * HAND_OVER_MS);
    await settle();
    return transferMastership.mock.callCount();
  };
  const end = keepHandingOver({ status, transferMastership });
  assert.equal(await attempts(), 0);
  status.role = 'master';
  assert.equal(await attempts(), 1, 'one at a time');
  assert.equal(await attempts(), 2, 'again after a failure');
  other.alive = false;
  assert.equal(await attempts(), 2);
  other.alive = true;
  end();
  assert.equal(await attempts(), 2);
});
