import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Report } from '../runner/report.ts';
import { type Result, reportCosts } from './report.ts';
import type { SizeName } from './sizes.ts';

function resultOf(size: SizeName, gbPerDay: number, problems: string[] = []): Result {
  const cpu = { coreShare: 0.05, tablesCoreShare: 0.001 };
  const memory = { peakBytes: 2 ** 27, steadyBytes: 2 ** 26 };
  const log = { loggedShare: 0.02, batchRates: { fast: 11, real: 11 }, medianChangeMs: 1 };
  return { size, system: 'swarmkeeper', bytesPerDay: gbPerDay * 1e9, problems, ...cpu, ...memory, ...log };
}

function printed(...results: Result[]): string {
  const lines: string[] = [];
  const report = new Report('a test', false, (line) => lines.push(line));
  reportCosts(report, results);
  report.end(0);
  return lines.join('\n').replace(/ +/g, ' ');
}

test('the medium tracker is judged by its bytes, and the large one relative to it', () => {
  const text = printed(resultOf('medium', 8), resultOf('large', 88));
  assert.match(text, /met 200,000 peers, GB per day <= 9 8.00/);
  assert.match(text, /MISSED ten times the peers.* <= 10 11.00/);
});

test('a load that renewed no peers meets no goal', () => {
  const text = printed(resultOf('medium', 1, ['no renewals']), resultOf('large', 5));
  assert.doesNotMatch(text, /<=/);
});

test('a fast clock that merges syncs is named', () => {
  const text = printed({ ...resultOf('medium', 8), batchRates: { fast: 9, real: 11 } });
  assert.match(text, /NOISY: medium, swarmkeeper: the fast clock merged syncs/);
});
