import assert from 'node:assert/strict';
import { hasLocalLocks } from '../../src/peer/disk/local-locks.ts';
import { parseMounts } from '../../src/peer/disk/mount-points.ts';
import type { Target } from '../target.ts';

const DISKS = [
  'ext4 /dev/sda1 rw',
  'fuse.sshfs server: rw',
  'cifs //server/home rw,nobrl',
  'nfs4 server:/ rw,local_lock=none',
];

/** The kernel's table of mounts. Users choose the paths and the types of their own FUSE mounts. */
export const mountTables: Target = {
  name: 'mount-tables',
  covers: ['peer/disk/mount-points.ts'],
  refusals: [],
  tokens: [' - ', '\\040', '\n', 'shared:1', 'constructor', '__proto__'],
  sample: (random) =>
    Buffer.from(`20 1 8:1 / / rw - ${random.pick(DISKS)}\n21 20 0:21 / /home rw - ${random.pick(DISKS)}\n`),
  check(input) {
    assert.equal(typeof hasLocalLocks('/home/data', parseMounts(Buffer.from(input).toString())), 'boolean');
  },
};
