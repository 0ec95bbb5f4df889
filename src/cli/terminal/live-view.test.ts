import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { WriteStream } from 'node:tty';
import { LiveView } from './live-view.ts';

test('redraws in place, including wrapped lines, keeps printed lines above, and draws no more than fits on the screen', () => {
  const written: string[] = [];
  const terminal = {
    columns: 10,
    rows: 5,
    cork: () => {},
    uncork: () => {},
    write: (text: string) => written.push(text),
    moveCursor: (_x: number, y: number) => written.push(`up ${-y}`),
    cursorTo: () => {},
    clearScreenDown: () => written.push('clear'),
  };
  const view = new LiveView(terminal as unknown as WriteStream);
  view.show(['one', 'x'.repeat(15)]);
  view.print('event');
  view.show(['a', 'b', 'c', 'd', 'e']);
  view.show([]);
  const first = ['up 0', 'clear', 'one\n', `${'x'.repeat(15)}\n`];
  const event = ['up 3', 'clear', 'event\n', 'one\n', `${'x'.repeat(15)}\n`];
  const cut = ['up 3', 'clear', 'a\n', 'b\n', 'c\n', 'd\n'];
  assert.deepEqual(written, [...first, ...event, ...cut, 'up 4', 'clear']);
});
