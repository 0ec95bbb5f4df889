import assert from 'node:assert/strict';
import { FollowingFileError, parseFollowing } from '../../src/peer/paths/following/following-file.ts';
import { anyText, exactBytes, spoil, type Tree } from '../odd-values.ts';
import type { Target } from '../target.ts';

/** The watched and followed paths of a peer, which a crash or a user may have damaged. */
export const followingFile: Target = {
  name: 'following-file',
  covers: ['peer/paths/following/following-file.ts'],
  refusals: [FollowingFileError],
  sample(random) {
    const hex = (bytes: number) => Buffer.from(exactBytes(random, bytes)).toString('hex');
    const sha1 = hex(20);
    const version = {
      key: hex(32),
      number: 3,
      epochMs: 1,
      sha1,
      manifest: hex(32),
      isPrivate: false,
      signature: hex(64),
    };
    const common = { id: hex(8), sha1, version, isPaused: false };
    const watch = {
      ...common,
      role: 'watch',
      path: anyText(random),
      exclude: ['*.log'],
      mounts: ['/'],
      isDirect: true,
    };
    const follow = { ...common, role: 'follow', folder: anyText(random), newest: version, peers: [], kept: [] };
    // `spoil` leaves booleans as they are, although its type has none.
    const file = { format: 1, paths: [watch, follow] } as unknown as Tree;
    return Buffer.from(JSON.stringify(spoil(file, random)));
  },
  check(input) {
    const paths = parseFollowing(Buffer.from(input).toString(), 'the file');
    assert.deepEqual(parseFollowing(JSON.stringify({ format: 1, paths }), 'the file'), paths);
  },
};
