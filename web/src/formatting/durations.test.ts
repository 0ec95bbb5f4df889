import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { formatAgo, formatClock, formatDuration, formatLatency, formatMinute, formatSecond } from './durations.ts';

const HOUR = 3_600_000;

test('formats a duration with its two largest units', () => {
  const cases: [number, string][] = [
    [-5, '0 s'],
    [999, '0 s'],
    [45_900, '45 s'],
    [60_000, '1 min'],
    [125_000, '2 min 5 s'],
    [3 * HOUR + 10 * 60_000 + 59_000, '3 h 10 min'],
    [26 * HOUR, '1 d 2 h'],
    [300 * HOUR, '12 d'],
  ];
  for (const [ms, shown] of cases) assert.equal(formatDuration(ms), shown);
});

test('formats a time in the past with one unit', () => {
  assert.deepEqual([-1, 4_000, 20_000, 300_000, 5 * HOUR, 50 * HOUR].map(formatAgo), [
    'just now',
    'just now',
    '20 s ago',
    '5 min ago',
    '5 h ago',
    '2 d ago',
  ]);
});

test('formats a moment in local time', () => {
  const at = new Date(2027, 0, 6, 9, 30, 15, 500).getTime();
  assert.equal(formatMinute(at), '2027-01-06, 09:30');
  assert.equal(formatSecond(at), '2027-01-06, 09:30:15');
  assert.equal(formatClock(at), '09:30');
});

test('no page has a date format of its own', () => {
  const cwd = join(import.meta.dirname, '..');
  for (const file of globSync('**/*.{ts,tsx}', { cwd, exclude: ['**/*.test.ts'] })) {
    const source = readFileSync(join(cwd, file), 'utf8');
    assert.ok(!/toLocale(Date|Time)?String|DateTimeFormat/.test(source), `${file} must use src/formatting`);
  }
});

test('formats latencies from microseconds to seconds', () => {
  assert.deepEqual([0, 0.004, 0.123, 0.999, 4.54, 9.97, 120, 999.6, 3_240, 12_000].map(formatLatency), [
    '0 ms',
    '0.00 ms',
    '0.12 ms',
    '1.0 ms',
    '4.5 ms',
    '10 ms',
    '120 ms',
    '1.0 s',
    '3.2 s',
    '12 s',
  ]);
});
