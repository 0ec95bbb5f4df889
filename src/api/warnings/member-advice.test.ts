import assert from 'node:assert/strict';
import { test } from 'node:test';
import { howToAdd } from './member-advice.ts';

test('the command for another instance works in any folder, unless the path of the program is hidden', () => {
  const adviceWith = (launch) =>
    howToAdd({ joinCommand: 'bin/swarmkeeper tracker', self: 'a', members: [{ id: 'a', launch }] });
  const launch = { program: '/my $& tools/bin/swarmkeeper', isWindows: false, manager: null };
  assert.deepEqual(adviceWith(launch), [{ command: "'/my $& tools/bin/swarmkeeper' tracker" }]);
  assert.deepEqual(adviceWith(null), [{ command: 'bin/swarmkeeper tracker' }]);
});
