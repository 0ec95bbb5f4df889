import assert from 'node:assert/strict';
import { test } from 'node:test';
import { acceptAdvice, acceptCall, chosenOffers } from './chosen-offers.ts';

const offer = (digit: string, name: string, code: string, from = 'pc-1', host = '10.0.0.1') => ({
  sha1: digit.repeat(40),
  name,
  code,
  size: 1,
  from,
  host,
});

test('an offer is chosen by its code in any notation, by its name, or by its sha1', () => {
  const offers = [
    offer('a', 'answer.txt', '1234 5678'),
    offer('b', 'answer.txt', '0000 0001'),
    offer('c', 'c', '0000 0002'),
  ];
  for (const text of ['1234 5678', '12345678', '1234-5678', 'aaaaaa'])
    assert.deepEqual(chosenOffers(offers, text), { offers: [offers[0]], inBulk: false });
  assert.deepEqual(chosenOffers(offers, 'c').offers, [offers[2]]);
  assert.throws(() => chosenOffers(offers, 'answer.txt'), { code: 'AMBIGUOUS_NAME' });
});

test('a code does not match an offer or a machine that is named after it, or whose sha1 begins with it', () => {
  const offers = [offer('1', '1111 1111', '0000 0001', '11111111')];
  for (const text of ['1111 1111', '11111111'])
    assert.throws(() => chosenOffers(offers, text), /talking to another machine/);
});

const room = [
  offer('a', 'answer.txt', '0000 0001', 'anna.lab'),
  offer('b', 'sketch.png', '0000 0002', 'anna.lab'),
  offer('c', 'answer.txt', '0000 0003', 'clone', '10.0.0.3'),
  offer('d', 'answer.txt', '0000 0004', 'clone', '10.0.0.4'),
];

test('a machine means all its offers, and --all every offer of a name', () => {
  for (const text of ['anna', 'ANNA.lab', 'anna.local', '10.0.0.1'])
    assert.deepEqual(chosenOffers(room, text), { offers: room.slice(0, 2), inBulk: true });
  assert.deepEqual(chosenOffers(room, 'answer.txt', true), { offers: room.toSpliced(1, 1), inBulk: true });
});

test('a stranger cannot slip in under the name of a machine', () => {
  assert.throws(() => chosenOffers(room, 'clone'), /2 machines .*10\.0\.0\.3, 10\.0\.0\.4$/);
  const named = offer('e', 'anna', '0000 0005', 'eve', '10.0.0.5');
  assert.throws(() => chosenOffers([...room, named], 'anna'), { code: 'AMBIGUOUS_NAME' });
});

test('a mistake gets the nearest name, but never the nearest code', () => {
  assert.throws(() => chosenOffers(room, 'Answer.txt'), /did you mean answer\.txt\?$/);
  assert.throws(() => chosenOffers(room, 'clnoe'), /did you mean clone\?$/);
  assert.throws(() => chosenOffers(room, 'all'), /did you mean --all\?$/);
  for (const text of ['0000 0009', '0000 001'])
    assert.throws(
      () => chosenOffers(room, text),
      ({ message }: Error) => !message.includes('did you mean'),
    );
});

test('each advised command takes exactly its offer, and none advises what an offer refuses', () => {
  const common = { sha1: '1'.repeat(40), name: 'assets', size: 1, from: 'boss', host: '192.0.2.1' };
  const all = [
    { ...common, id: 'aaaaaaaaaaaaaaaa' },
    { ...common, id: 'bbbbbbbbbbbbbbbb', isUpdate: true },
    { ...common, id: 'cccccccccccccccc', sha1: '2'.repeat(40), isFollowed: true },
    { ...common, id: 'dddddddddddddddd', sha1: '3'.repeat(40), isMirror: true, code: '1234 5678' },
  ];
  for (const each of all) {
    const text = acceptCall(each, all).replace('swarmkeeper accept ', '');
    assert.deepEqual(chosenOffers(all, text), { offers: [each], inBulk: false });
    assert.doesNotMatch(acceptAdvice([each]).join(), /CODE|MACHINE|--all/);
  }
  assert.throws(() => chosenOffers(all, 'assets'), { message: /match "assets"; run/ });
});
