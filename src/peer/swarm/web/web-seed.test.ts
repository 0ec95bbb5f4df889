import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testContent } from '../../store/testing/test-content.ts';
import { parseRangeReply } from './range-reply.ts';
import { statusError, WebError } from './web-error.ts';
import {
  FIRST_FORGET_MS,
  FIRST_REST_MS,
  LONGEST_REST_MS,
  MAX_FILE_FAILURES,
  WebSeed,
  type WebSeedProblem,
} from './web-seed.ts';

/** Pieces 0 to 9 have `a`, and 9 to 19 have `b`. */
const { info } = testContent(
  [
    { path: ['a'], length: 950 },
    { path: ['b'], length: 1_050 },
  ],
  { pieceLength: 100 },
);

function open() {
  const told: WebSeedProblem[] = [];
  return { told, seed: new WebSeed('https://me:secret@a.example/pub/?key=secret', info, (each) => told.push(each)) };
}

test('rests longer after each failure, as long as the server asks, and briefly again after a success', () => {
  const { seed } = open();
  const restAfter = (error: WebError) => {
    assert.deepEqual(seed.failed(0, 0, error), []);
    return seed.restsUntilMs;
  };
  const down = new WebError('UNREACHABLE', 'it is down');
  const rests = Array.from({ length: 20 }, () => restAfter(down));
  assert.deepEqual([rests[0], rests[1], rests[19]], [FIRST_REST_MS, 2 * FIRST_REST_MS, LONGEST_REST_MS]);
  seed.succeeded(0);
  assert.equal(seed.problem, undefined);
  assert.equal(restAfter(down), FIRST_REST_MS);
  assert.equal(restAfter(statusError(429, 90_000)), 90_000);
});

test('gives up a file that is missing, names it without the secrets of the URL, and tries it again later', () => {
  const { seed, told } = open();
  assert.equal(seed.failed(0, 0, statusError(404)).length, 10);
  assert.equal(seed.restsUntilMs, 0);
  assert.deepEqual(told[0].files, ['content/a']);
  assert.match(told[0].message, /^the web seed https:\/\/a.example\/pub\/ cannot send content\/a: .* 404/);
  assert.deepEqual([seed.forgetIfDue(FIRST_FORGET_MS - 1), seed.pieces().count], [false, 10]);
  assert.deepEqual([seed.forgetIfDue(FIRST_FORGET_MS), seed.pieces().count], [true, 20]);
});

test('gives up a file for which the server fails again and again, so that the others get their turn', () => {
  const { seed } = open();
  const lost = Array.from({ length: MAX_FILE_FAILURES }, () => seed.failed(0, 1, statusError(500)).length);
  assert.deepEqual(lost, [0, 0, 11]);
});

test('gives up a wrong piece, and its file once several of its pieces were wrong', () => {
  const { seed, told } = open();
  assert.deepEqual(seed.wrong(0, 9), [9]);
  assert.match(told[0].message, /another version of content\/a or content\/b/);
  assert.deepEqual(
    [0, 1, 2].map((piece) => seed.wrong(0, piece).length),
    [1, 1, 10],
  );
  assert.equal(seed.pieces().count, 10);
});

test('accepts a reply only if it contains the first requested byte of a file with the right size', () => {
  const ranged =
    (range: string, status = 206) =>
    () =>
      parseRangeReply(status, { 'content-range': range }, 10, 100, 0);
  assert.deepEqual(ranged('bytes 10-19/100')(), { start: 10, end: 20 });
  assert.deepEqual(ranged('bytes 0-99/*')(), { start: 0, end: 100 });
  assert.deepEqual(parseRangeReply(200, {}, 10, 100, 0), { start: 0, end: 100 });
  for (const range of ['bytes 11-19/100', 'bytes 0-9/100', 'bytes 10-100/100', 'bytes */100', 'lines 1-2', '']) {
    assert.throws(ranged(range), { code: 'FAILED' }, range);
  }
  assert.throws(ranged('bytes 10-19/101'), { code: 'NO_FILE', message: /101 bytes instead of 100/ });
  assert.throws(ranged('bytes */5', 416), { code: 'NO_FILE', message: /5 bytes instead of 100/ });
  assert.throws(() => parseRangeReply(200, { 'content-length': '7' }, 0, 100, 0), { code: 'NO_FILE' });
});

test('reads Retry-After as seconds or as a date', () => {
  const replyWith = (text: string) => () => parseRangeReply(429, { 'retry-after': text }, 0, 100, 5_000);
  assert.throws(replyWith('90'), { retryAfterMs: 90_000 });
  assert.throws(replyWith(new Date(65_000).toUTCString()), { retryAfterMs: 60_000 });
  assert.throws(replyWith('soon'), { retryAfterMs: undefined });
});
