import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { test } from 'node:test';
import { temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';
import { missingPrograms } from '../../test/harness/programs.ts';
import { startOpentracker } from './opentracker.ts';

/** Reading this many takes opentracker much longer than opening its port. */
const CONTENTS = 1_000_000;

test('opentracker serves its whole whitelist once it has started, and has no peers', {
  skip: missingPrograms('opentracker'),
}, async (t) => {
  const hashes = Array.from({ length: CONTENTS }, (_, at) => hash('sha1', String(at)));
  const server = await startOpentracker(temporaryFolder(), hashes);
  t.after(() => server.stop('SIGKILL'));
  for (const sha1 of [hashes[0], hashes.at(-1)!]) {
    const query = `info_hash=${sha1.replace(/../g, '%$&')}&peer_id=-SB0001-111111111111&port=2&left=0&event=started`;
    const reply = await fetch(`http://127.0.0.1:${server.port}/announce?${query}`);
    assert.match(await reply.text(), /^d8:completei1e.*10:incompletei0e/);
  }
});
