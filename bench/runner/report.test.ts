import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Report } from './report.ts';

function newReport(isJson: boolean): { report: Report; lines: string[] } {
  const lines: string[] = [];
  return { report: new Report('the program', isJson, (line) => lines.push(line)), lines };
}

test('missed targets and noise leave the exit code at 0, and figures that were not measured get no verdict', () => {
  const { report, lines } = newReport(false);
  report.atMost('time', 2, 3);
  report.atLeast('rate', 2, 2);
  report.atMost('memory', 2, Number.NaN);
  report.atLeast('copies', 2, undefined);
  report.end(0.3);
  assert.deepEqual(lines.slice(1), [
    'measured: the program',
    '',
    'MISSED  time <= 2  3.00',
    'met     rate >= 2  2.00',
    'NOISY: others took 30 % of a core on average; repeat on a quiet machine',
  ]);
  assert.equal(report.exitCode, 0);
});

test('a part that fails is wrong, and makes the exit code 1', async (t) => {
  t.mock.method(console, 'error', () => {});
  const { report, lines } = newReport(false);
  await report.attempt('fill', () => Promise.reject(new Error('no answer')));
  report.end(0);
  assert.equal(lines.at(-1), 'WRONG: fill: no answer');
  assert.equal(report.exitCode, 1);
});

test('with --json, one object is the whole output', () => {
  const { report, lines } = newReport(true);
  report.table([['rate', '5']]);
  report.results({ rate: 5 });
  report.atLeast('rate', 2, 5);
  report.wrong('a peer was lost');
  report.end(0);
  const { machine, ...rest } = JSON.parse(lines.join('\n'));
  assert.equal(machine.node, process.version);
  assert.deepEqual(rest, {
    program: 'the program',
    rate: 5,
    verdicts: [{ target: 'rate >= 2', value: 5, bound: 2, met: true }],
    problems: ['a peer was lost'],
    others: 0,
  });
});
