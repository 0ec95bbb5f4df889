import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Report } from '../runner/report.ts';
import { type Result, reportCosts, reportRatios } from './report.ts';

function resultOf(system: string, rate: number): Result {
  const usage = { seconds: 30, bytesPerSecond: 1_024_000, memoryMib: 70 };
  return { load: 'medium', system, rate, instances: [0.2, 0.05, 0.05].map((coreShare) => ({ ...usage, coreShare })) };
}

function printed(...results: Result[]): string {
  const lines: string[] = [];
  const report = new Report('a test', false, (line) => lines.push(line));
  reportCosts(report, results);
  reportRatios(report, results);
  report.end(0);
  return lines.join('\n').replace(/ +/g, ' ');
}

test('a system that does not keep up is named, and compared per change', () => {
  const text = printed(resultOf('swarmkeeper', 100), resultOf('etcd', 50));
  assert.match(text, /medium swarmkeeper 200,000 100 30 10.0 20.0 1,000 10.00 88.5 70/);
  assert.match(text, /medium, etcd: did not keep up/);
  assert.match(text, /met medium, bytes per change.* 0.50/);
});
