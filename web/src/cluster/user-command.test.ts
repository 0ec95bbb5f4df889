import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clusterOf, member } from './overview/testing/made-up-cluster.ts';
import { userCommand } from './user-command.ts';

test("a command has the path of the instance's program only on the instance's machine", () => {
  const launch = { program: '/my tools/bin/swarmkeeper', isWindows: false };
  const checkout = clusterOf([member('a', { launch })], { self: 'a' });
  for (const hostname of ['localhost', '127.0.0.1', '[::1]']) {
    assert.equal(userCommand(checkout, ['peer'], hostname), "'/my tools/bin/swarmkeeper' peer");
  }
  assert.equal(userCommand(checkout, ['peer'], 'tracker.example'), 'swarmkeeper peer');
  assert.equal(userCommand(clusterOf([member('a')], { self: 'a' }), ['peer'], 'localhost'), 'swarmkeeper peer');
});
