import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { apiAddress, DEFAULT_GROUP } from '../options/option-values.ts';
import { AdminAccess } from './admin-access.ts';

test('warns once before a token leaves this machine in clear text', async (t) => {
  const adminTokenFile = join(temporaryFolder(), 'token');
  writeFileSync(adminTokenFile, 'a'.repeat(40), { mode: 0o600 });
  const { mock: written } = t.mock.method(process.stderr, 'write', () => true);
  const cases: [tracker: string, hasToken: boolean, warnings: number][] = [
    ['203.0.113.1', true, 1],
    ['[2001:db8::1]:80', true, 1],
    ['203.0.113.1', false, 0],
    ['https://203.0.113.1', true, 0],
    ['127.0.0.2', true, 0],
    ['localhost', true, 0],
  ];
  for (const [tracker, hasToken, warnings] of cases) {
    written.resetCalls();
    const access = await AdminAccess.open({
      tracker: apiAddress(tracker),
      group: DEFAULT_GROUP,
      ...(hasToken && { adminTokenFile }),
    });
    // This takes the place of the request, so nothing is sent.
    const warningsSoFar = () => access.ask(async () => written.callCount());
    assert.deepEqual([await warningsSoFar(), await warningsSoFar()], [warnings, warnings], tracker);
  }
});
