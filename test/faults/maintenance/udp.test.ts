import { test } from 'node:test';
import { missingForLan } from '../../network/lan.ts';
import { maintain, SEED } from './maintain.ts';

test(`a cluster outlives its maintenance, with seed ${SEED}`, { skip: missingForLan() }, (t) => maintain(t, 'udp'));
