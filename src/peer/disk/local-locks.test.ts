import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasLocalLocks } from './local-locks.ts';
import { parseMounts } from './mount-points.ts';

const MOUNTS = parseMounts(`20 1 8:1 / / rw - ext4 /dev/sda1 rw
21 20 0:21 / /home/ssh rw shared:5 master:2 - fuse.sshfs server:/home rw,user_id=0
22 21 8:2 / /home/ssh/local rw - ext4 /dev/sda2 rw
23 20 0:22 / /home/smb rw - cifs //server/home rw,vers=3.1.1,soft
24 20 0:23 / /home/no\\040locks rw - cifs //server/home rw,vers=3.1.1,nobrl,soft
25 20 0:24 / /home/nfs rw - nfs4 server:/ rw,vers=4.2,local_lock=none
26 20 0:25 / /home/flock rw - nfs server:/ rw,vers=3,local_lock=flock
27 20 0:26 / /home/auto rw - autofs systemd-1 rw
28 27 0:27 / /home/auto rw - nfs server:/ rw,vers=3,nolock,local_lock=all
`);

test('the nearest mount decides whether locks reach other machines', () => {
  const local = ['/home/ssh', '/home/ssh/data', '/home/no locks/data', '/home/auto/data'];
  const shared = ['/', '/home/ssh2', '/home/ssh/local/data', '/home/smb/data', '/home/nfs/data', '/home/flock/data'];
  const found = [...local, ...shared].filter((path) => hasLocalLocks(path, MOUNTS));
  assert.deepEqual(found, local);
});
