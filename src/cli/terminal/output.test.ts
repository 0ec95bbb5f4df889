import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Writable } from 'node:stream';
import { test } from 'node:test';
import { printLine, printLines, shownPath } from './output.ts';

function printed(print: (to: Writable) => void): string {
  let text = '';
  const write = (chunk: Buffer, _encoding: string, done: () => void) => {
    text += chunk;
    done();
  };
  print(new Writable({ write }));
  return text;
}

test('prints untrusted text on one line and keeps the line breaks of trusted text', () => {
  assert.equal(
    printed((to) => printLine('a\nb\x1b[2J', to)),
    'a\ufffdb\ufffd[2J\n',
  );
  assert.equal(
    printed((to) => printLines('a\n\n  b\x1b[2J\n', to)),
    'a\n\n  b\ufffd[2J\n',
  );
});

test('prints and logs only through the functions that make text harmless', () => {
  const root = join(import.meta.dirname, '../../..');
  const exclude = ['src/**/*.test.ts', 'src/**/*.conformance.ts', 'src/**/testing'];
  const ways =
    /\bconsole\.|process\.std(?:out|err)\.(?:write|end)\b|pipe\(process\.|erminal\.write\(|\bSTDERR\b|'inherit'|riteSync\([12],/;
  const others = globSync('src/**/*.ts', { cwd: root, exclude }).filter((file) =>
    ways.test(readFileSync(join(root, file), 'utf8')),
  );
  assert.deepEqual(others.sort(), ['src/cli/terminal/output.ts', 'src/runtime/logger.ts']);
});

test('shows a path inside the current folder as a relative path', () => {
  assert.equal(shownPath(resolve('copy', 'big.iso')), join('copy', 'big.iso'));
  for (const path of [resolve('..', 'big.iso'), resolve('.')]) assert.equal(shownPath(path), path);
});
