import { test } from 'node:test';
import { assertFewCopies, MOST_COPIES, PEERS } from './seeder-copies.ts';

// A seeder rightly sends more to peers that others have not supplied for seconds, as on a machine that is too busy to run them.
test(`${PEERS} peers that download as fast as the machine can: the seeder sends less than ${MOST_COPIES} copies`, (t) =>
  assertFewCopies(t, []));
