import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventText, type Happening } from '../../src/cluster/cluster-event.ts';
import type { MemberProblem } from '../../src/cluster/replicated-log.ts';
import { waitingText } from '../../src/cluster/waiting-text.ts';
import { readableLogLine } from '../../src/runtime/logger.ts';
import { withoutStalls } from './log-lines.ts';

const [INFO, WARN, ERROR] = [30, 40, 50];

/** A message as JSON, as text, and as `up` passes it on. */
function linesOf(level: number, msg: string): string[] {
  const json = JSON.stringify({ level, time: 0, scope: 'cluster', msg });
  return [json, readableLogLine(json), `n-1: ${readableLogLine(json)}`];
}

/** What an instance logs when a problem begins and ends. */
function messagesOf(cause: MemberProblem): string[] {
  const member = { id: 'id', name: 'n-1' };
  const happenings: Happening[] = [
    { kind: 'problem', member, cause },
    { kind: 'recovered', member, cause, ms: 700 },
  ];
  return happenings.map((happening) => eventText({ ...happening, id: 1, at: 0, term: 1 }));
}

const problems: MemberProblem[] = ['disk-hangs', 'disk-slow', 'not-serving', 'main-thread-hangs'];
const stalls = [...problems.flatMap(messagesOf), `${waitingText(1)} films`];

test('warnings of a slow disk, a stalled thread or a late founder are left out, in every format', () => {
  const lines = stalls.flatMap((message) => linesOf(WARN, message));
  assert.equal(withoutStalls(`${lines.join('\n')}\n`), '');
});

test('everything else stays', () => {
  const warnings = [...messagesOf('older-data'), ...messagesOf('old-program'), `cannot continue: ${stalls[0]}`];
  const stderr = [
    ...warnings.flatMap((message) => linesOf(WARN, message)),
    ...linesOf(ERROR, stalls[0]),
    ...linesOf(INFO, 'n-1 has started'),
    `swarmkeeper: ${stalls[0]}`,
    '',
  ].join('\n');
  assert.equal(withoutStalls(stderr), stderr);
});
