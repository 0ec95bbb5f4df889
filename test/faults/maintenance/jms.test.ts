import { test } from 'node:test';
import { missingArtemis } from '../../harness/programs.ts';
import { missingForLan } from '../../network/lan.ts';
import { maintain, SEED } from './maintain.ts';

const skip = missingForLan() || missingArtemis();

test(`a cluster with a broker outlives its maintenance, with seed ${SEED}`, { skip }, (t) => maintain(t, 'jms'));
