import { test } from 'node:test';
import { assertFewCopies, MOST_COPIES } from './seeder-copies.ts';

const PEERS = 10;

// A seeder rightly sends more to peers that others have not supplied for seconds, as on a machine that is too busy to run them.
test(`${PEERS} peers that download as fast as the machine can: the seeder sends less than ${MOST_COPIES} copies`, (t) =>
  assertFewCopies(t, { peers: PEERS, mebibytes: 32, args: [] }));
