import { test } from 'node:test';
import { scaled } from '../../src/runtime/testing/variants.ts';
import { assertFewCopies, MOST_COPIES } from './seeder-copies.ts';

const SWARM = scaled({ usual: { peers: 5, mebibytes: 16 }, soak: { peers: 10, mebibytes: 32 } });

test(`${SWARM.peers} peers on a network of 3 MiB/s exchange data: the seeder sends less than ${MOST_COPIES} copies`, (t) =>
  assertFewCopies(t, { ...SWARM, args: ['--upload-rate', '3072'] }));
