import assert from 'node:assert/strict';
import { parseRangeReply } from '../../src/peer/swarm/web/range-reply.ts';
import { WebError } from '../../src/peer/swarm/web/web-error.ts';
import { anyNumber } from '../odd-values.ts';
import type { Target } from '../target.ts';

const OFFSET = 500;
const SIZE = 1_000;

/** The heads of replies from web seeds: the status and three headers, one a line. */
export const rangeReplies: Target = {
  name: 'range-replies',
  covers: ['peer/swarm/web/range-reply.ts'],
  refusals: [WebError],
  tokens: ['bytes ', '-', '/', '*', '999999999999999999'],
  sample(random) {
    const number = (usual: number) => (random.chance(0.8) ? usual : anyNumber(random));
    const range = `bytes ${number(OFFSET)}-${number(SIZE - 1)}/${number(SIZE)}`;
    return Buffer.from([random.pick([200, 206, 206, 416, 503]), range, number(SIZE), number(60)].join('\n'));
  },
  check(input) {
    const [status, range, length, retry] = Buffer.from(input).toString('latin1').split('\n');
    const headers = { 'content-range': range, 'content-length': length, 'retry-after': retry };
    const { start, end } = parseRangeReply(Number(status), headers, OFFSET, SIZE, 0);
    assert.ok(
      Number.isInteger(start) && Number.isInteger(end) && start >= 0 && start <= OFFSET && OFFSET < end && end <= SIZE,
    );
  },
};
