import assert from 'node:assert/strict';
import { JsonJobsError, jobsOfList } from '../../src/peer/store/database/migrations/json-jobs.ts';
import { anyText, exactBytes, spoil, type Tree } from '../odd-values.ts';
import type { Target } from '../target.ts';

/** The lists in which earlier releases kept contents and paths, which a crash or a user may have damaged. */
export const jsonJobs: Target = {
  name: 'json-jobs',
  covers: ['peer/store/database/migrations/json-jobs.ts'],
  refusals: [JsonJobsError],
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
    const magnets = [{ magnet: `magnet:?xt=urn:btih:${sha1}`, folder: anyText(random) }];
    const file = { format: 1, paths: [watch, follow], paused: [sha1], magnets } as unknown as Tree;
    return Buffer.from(JSON.stringify(spoil(file, random)));
  },
  check(input) {
    for (const name of ['contents.json', 'following.json']) {
      const jobs = jobsOfList(Buffer.from(input).toString(), name);
      assert.deepEqual(new Set(jobs.map(([, id]) => typeof id)).difference(new Set(['string'])), new Set());
    }
  },
};
