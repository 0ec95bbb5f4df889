import assert from 'node:assert/strict';
import { test } from 'node:test';
import { signingKey } from '../../runtime/ed25519.ts';
import { Scope } from '../../runtime/scope.ts';
import { answerTo, askedKeys, KeyQuestion, QUESTION_BYTES } from './key-question.ts';

const signers = [1, 2, 3].map((seed) => signingKey(Buffer.alloc(32, seed)));
const [held, foreign, offered] = signers.map(({ publicKey }) => Buffer.from(publicKey).toString('hex'));
const ask = (...keys) => new KeyQuestion(keys, offered, Scope.root().random);
const proof = [{ signer: signers[0], isContinued: false }];

test('a sender recognizes and proves its own key', () => {
  const question = ask(foreign, held);
  assert.deepEqual(askedKeys(question.bytes, [offered, held]), [held]);
  assert.deepEqual(question.provenBy(answerTo(question.bytes, offered, proof)), [{ key: held, isContinued: false }]);
});

test('the length of a question does not show how many keys it has', () => {
  for (const count of [0, 1, 100]) assert.equal(ask(...Array(count).fill(held)).bytes.length, QUESTION_BYTES);
});

test('an answer proves nothing for another question or offer, or if any byte is changed or missing', () => {
  const question = ask(held);
  const answer = answerTo(question.bytes, offered, proof);
  assert.equal(ask(held).provenBy(answer), undefined);
  assert.deepEqual(question.provenBy(answerTo(question.bytes, foreign, proof)), []);
  for (const at of answer.keys()) {
    assert.deepEqual(question.provenBy(answer.with(at, answer[at] ^ 1)) ?? [], []);
    assert.deepEqual(question.provenBy(answer.subarray(0, at)) ?? [], []);
  }
});
