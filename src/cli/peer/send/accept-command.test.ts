import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chosenOffer } from './accept-command.ts';

const offer = (digit: string, name: string, code: string) => ({
  sha1: digit.repeat(40),
  name,
  code,
  size: 1,
  from: 'pc-1',
  host: '10.0.0.1',
});

test('an offer is chosen by its code in any notation, by its name, or by its sha1', () => {
  const offers = [
    offer('a', 'answer.txt', '1234 5678'),
    offer('b', 'answer.txt', '0000 0001'),
    offer('c', 'c', '0000 0002'),
  ];
  for (const text of ['1234 5678', '12345678', '1234-5678', 'aaaaaa'])
    assert.equal(chosenOffer(offers, text), offers[0]);
  assert.equal(chosenOffer(offers, 'c'), offers[2]);
  assert.throws(() => chosenOffer(offers, 'answer.txt'), { code: 'AMBIGUOUS_NAME' });
});

test('a code does not match an offer that is named after it, or whose sha1 begins with it', () => {
  const offers = [offer('1', '1111 1111', '0000 0001')];
  for (const text of ['1111 1111', '11111111'])
    assert.throws(() => chosenOffer(offers, text), /talking to another machine/);
});
