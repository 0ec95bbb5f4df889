import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { describe, it } from 'node:test';

const FOLDER = new URL('./', import.meta.url);

/** Code that does I/O, or that could make two runs with the same events differ. */
const FORBIDDEN = [
  /\bDate\b/,
  /\bMath\.random\b/,
  /\bperformance\b/,
  /\bset(Timeout|Interval|Immediate)\b/,
  /\bqueueMicrotask\b/,
  /\b(Promise|async|await)\b/,
  /\bprocess\./,
  /from 'node:/,
  /from '\.\.\/(?!\.\.\/runtime\/coded-error\.ts')/,
];

describe('the consensus core', () => {
  const own = readdirSync(FOLDER).filter((file) => file.endsWith('.ts') && !file.endsWith('.test.ts'));
  for (const name of [...own, '../../runtime/coded-error.ts']) {
    it(`${name} has no clock, no randomness, no promises and no I/O`, () => {
      const code = readFileSync(new URL(name, FOLDER), 'utf8').replaceAll(/\/\*[\s\S]*?\*\/|\/\/.*/g, '');
      for (const pattern of FORBIDDEN) assert.doesNotMatch(code, pattern);
    });
  }
});
