import { test } from 'node:test';
import { missingForLan } from '../../network/lan.ts';
import { maintain, SEED, TASKS, TIMEOUT_MS } from './maintain.ts';

const options = { skip: missingForLan(), timeout: TIMEOUT_MS };

test(`a cluster outlives its maintenance, with seed ${SEED}`, options, (t) => maintain(t, 'udp', TASKS));
