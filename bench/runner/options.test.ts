import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  COUNT,
  flag,
  helpRows,
  option,
  optional,
  POSITIVE,
  parseOptions,
  SIZE,
  selection,
  UsageError,
} from './options.ts';

const OPTIONS = {
  steps: selection(['fill', 'restart', 'table'], 'what to measure'),
  inFlight: option(COUNT, 200, 'announces'),
  size: option(SIZE, '16M', 'of the file'),
  idle: optional(POSITIVE, 'seconds'),
  json: flag('one object'),
};

test('an option that is not typed has its default', () => {
  assert.deepEqual(parseOptions(OPTIONS, []), {
    steps: ['fill', 'restart', 'table'],
    inFlight: 200,
    size: 16 * 2 ** 20,
    idle: undefined,
    json: false,
  });
});

test('a repeated list grows, and of any other option the last value counts', () => {
  const args = '--steps table,fill --steps restart --in-flight 1 --in-flight 0 --size 100k --idle 0.5 --json';
  assert.deepEqual(parseOptions(OPTIONS, args.split(' ')), {
    steps: ['table', 'fill', 'restart'],
    inFlight: 0,
    size: 100 * 1024,
    idle: 0.5,
    json: true,
  });
});

test('values may stand alone only if the benchmark says so', () => {
  assert.deepEqual(parseOptions(OPTIONS, ['table', 'fill'], 'steps')?.steps, ['table', 'fill']);
  assert.throws(() => parseOptions(OPTIONS, ['table']), UsageError);
});

test('wrong usage names the option', () => {
  for (const [args, message] of [
    ['--steps fil', /^--steps: no 'fil'; choose among fill, restart, table$/],
    ['--in-flight 1.5', /^--in-flight: '1.5' is not a whole number$/],
    ['--idle 0', /^--idle: '0' is not a positive number$/],
    ['--size 16', /^--size: '16' is not a size/],
    ['--unknown', /--unknown/],
  ] as const) {
    assert.throws(() => parseOptions(OPTIONS, args.split(' ')), { code: 'BENCH_USAGE', message });
  }
});

test('the help shows choices and defaults', () => {
  assert.equal(parseOptions(OPTIONS, ['--help']), undefined);
  assert.deepEqual(helpRows(OPTIONS).slice(0, 2), [
    ['  --steps NAME,...', 'what to measure: fill, restart, table (default all)'],
    ['  --in-flight N', 'announces (default 200)'],
  ]);
});
