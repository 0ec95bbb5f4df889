// Needs its own process: it poses as another user.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';

import { join } from 'node:path';
import { test } from 'node:test';
import { otherUserMissing } from '../../../../test/harness/other-user.ts';
import { missingPrograms } from '../../../../test/harness/programs.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { mayOthersWrite } from './other-writers.ts';

/** Every Debian has these accounts. `daemon` has a group of its own; that of `nobody` has another name. */
const DAEMON = { uid: 1, gid: 1 };
const NOBODY = { uid: 65_534, gid: 65_534 };
const USERS_GROUP = 100;

const CASES = [
  ['only its owner may write', DAEMON, DAEMON.gid, 0o644, false],
  ["its group is the user's own", DAEMON, DAEMON.gid, 0o664, false],
  ['everybody may write', DAEMON, DAEMON.gid, 0o666, true],
  ['it has another group', DAEMON, USERS_GROUP, 0o664, true],
  ['several users have its group', NOBODY, NOBODY.gid, 0o664, true],
  ['an access list names another user', DAEMON, DAEMON.gid, 0o644, true, 'user:nobody:rw'],
];

for (const [name, user, gid, mode, expected, access] of CASES) {
  test(`others may ${expected ? '' : 'not '}write to a file if ${name}`, {
    skip: otherUserMissing || missingPrograms('setfacl'),
  }, (t) => {
    const path = join(temporaryFolder(), 'shop.db');
    fs.writeFileSync(path, '');
    fs.chownSync(path, user.uid, gid);
    fs.chmodSync(path, mode);
    if (access) execFileSync('setfacl', ['-m', access, path]);
    t.mock.method(process, 'geteuid', () => user.uid);

    assert.equal(mayOthersWrite(path), expected);
  });
}
