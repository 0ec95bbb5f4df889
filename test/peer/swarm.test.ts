import { test } from 'node:test';
import { assertFewCopies, MOST_COPIES, PEERS } from './seeder-copies.ts';

test(`${PEERS} peers on a network of 3 MiB/s exchange data: the seeder sends less than ${MOST_COPIES} copies`, (t) =>
  assertFewCopies(t, ['--upload-rate', '3072']));
