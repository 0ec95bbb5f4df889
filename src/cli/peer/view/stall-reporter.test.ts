import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ContentStatus } from '../../../sharing/base/peer-control.ts';
import { StallReporter } from './stall-reporter.ts';

test('each change of the code is an event, and each code warns once', () => {
  const events: unknown[] = [];
  const warnings: string[] = [];
  const reporter = new StallReporter({
    say: (_, { event, code }: { event?: string; code?: string }) => events.push(code ?? event),
    warn: (line) => warnings.push(line),
  });
  for (const [index, code] of [undefined, 'A', 'A', 'B', undefined, undefined, 'A'].entries()) {
    const stall = code && { code, message: `reason ${index}`, since: 0 };
    reporter.update({ sha1: 'a', name: 'film', state: 'downloading', stall } as ContentStatus);
  }
  assert.deepEqual(events, ['A', 'B', 'stall-ended', 'A']);
  assert.deepEqual(warnings, ['film is waiting: reason 1', 'film is waiting: reason 3']);
});
