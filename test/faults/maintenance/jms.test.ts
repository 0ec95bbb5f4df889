import { test } from 'node:test';
import { missingArtemis } from '../../harness/programs.ts';
import { missingForLan } from '../../network/lan.ts';
import { maintain, SEED, TIMEOUT_MS } from './maintain.ts';

const options = { skip: missingForLan() || missingArtemis(), timeout: TIMEOUT_MS };

test(`a cluster with a broker outlives its maintenance, with seed ${SEED}`, options, (t) => maintain(t, 'jms'));
