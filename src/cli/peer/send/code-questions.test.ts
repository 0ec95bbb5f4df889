import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { CodeQuestions } from './code-questions.ts';

function user(isTTY: boolean) {
  const input = Object.assign(new PassThrough(), { isTTY });
  const shown: string[] = [];
  const view = { say: (lines: readonly string[]) => void shown.push(...lines), warn: () => {} };
  const questions = new CodeQuestions(view, input);
  const ask = (code: string, signal = new AbortController().signal) =>
    questions.ask({ name: 'pc', host: '192.0.2.1', code, signal });
  const type = async (text: string) => {
    input.write(text);
    await setImmediate();
  };
  return { input, shown, questions, ask, type };
}

test('each answer in a pipe counts for one question, and then the command fails', async () => {
  const { input, questions, ask, type } = user(false);
  await type('y\nmaybe\nNo\n');
  input.end();
  assert.deepEqual([await ask('1'), await ask('2')], [true, false]);
  void ask('3');
  await assert.rejects(questions.unanswerable, { code: 'NOT_CONFIRMED' });
});

test('in a terminal, an answer counts only for the code on the screen', async () => {
  const { shown, ask, type } = user(true);
  await type('y\n');
  const gone = new AbortController();
  const first = ask('1', gone.signal);
  const second = ask('2');
  gone.abort();
  assert.match(shown.at(-1)!, /^Code 2:/);
  await type('n\n');
  assert.equal(await Promise.race([first, second]), false);
});
