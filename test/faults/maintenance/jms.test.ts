import { test } from 'node:test';
import { scaled } from '../../../src/runtime/testing/variants.ts';
import { missingArtemis } from '../../harness/programs.ts';
import { missingForLan } from '../../network/lan.ts';
import { maintain, SEED, TASKS, type Task, TIMEOUT_MS } from './maintain.ts';

const options = { skip: missingForLan() || missingArtemis(), timeout: TIMEOUT_MS };
// The broker matters in these: it has a name to look up, and it proves no death when the cluster shrinks.
const tasks = scaled<readonly Task[]>({ usual: ['grow', 'delayNames'], soak: TASKS });

test(`a cluster with a broker outlives its maintenance, with seed ${SEED}`, options, (t) => maintain(t, 'jms', tasks));
