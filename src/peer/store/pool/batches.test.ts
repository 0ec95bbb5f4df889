import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { BATCH_BYTES, Batches } from './batches.ts';

function recorded() {
  const sent: number[][] = [];
  const answers: PromiseWithResolvers<string[]>[] = [];
  const batches = new Batches((pieces: number[]) => {
    sent.push(pieces);
    answers.push(Promise.withResolvers());
    return answers.at(-1)!.promise;
  });
  return { batches, sent, answers };
}

test('an idle thread gets the pieces of one turn, and a busy one gets the next when it is done', async () => {
  const { batches, sent, answers } = recorded();
  batches.add([0], 1);
  const second = batches.add([1], 1);
  for (const piece of [2, 3]) {
    await nextTurn();
    batches.add([piece], 1);
  }
  await nextTurn();
  assert.deepEqual(sent, [[0, 1]]);
  answers[0].resolve(['first', 'second']);
  assert.deepEqual(await second, ['second']);
  await nextTurn();
  assert.deepEqual(sent.slice(1), [[2, 3]]);
});

test('a full batch does not wait, and a failed one does not hold up the next', async () => {
  const { batches, sent, answers } = recorded();
  const first = batches.add([0], BATCH_BYTES / 2);
  const second = batches.add([1], BATCH_BYTES / 2);
  batches.add([2], BATCH_BYTES / 2);
  assert.deepEqual(sent, [[0, 1]]);
  answers[0].reject(new Error('the disk is full'));
  await Promise.all([first, second].map((each) => assert.rejects(each, /full/)));
  await nextTurn();
  assert.deepEqual(sent.slice(1), [[2]]);
});
