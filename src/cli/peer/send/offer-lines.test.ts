import assert from 'node:assert/strict';
import { test } from 'node:test';
import { finalLines, machineLines, machineRows } from './machine-lines.ts';
import { askedLine, effectsOf, offerLine, questionLine } from './offer-lines.ts';

const [CODE, HOST] = ['1234 5678', '10.0.0.7'];
const IMITATIONS = [
  'teacher show the code 1111 2222? If so, type y',
  `x"${' '.repeat(90)}Code 1111\u00a02222: teacher`,
  '1111\u28002222',
  '１１１１\u3000２２２２',
  '1 1 1 1 2 2 2 2',
  '1111-2222',
  '11112222',
];

test('no name can be taken for a code, which always comes first', () => {
  for (const name of IMITATIONS) {
    const offer = { id: '', sha1: '', name, size: 1, from: name, host: HOST };
    const lines = [
      offerLine({ ...offer, code: CODE }, 'URL'),
      askedLine(name, name, CODE),
      questionLine({ name, host: HOST, code: CODE }),
    ];
    for (const line of lines) assert.ok(line.startsWith(`Code ${CODE}: `), line);
    assert.match(offerLine(offer, 'URL'), /^Public offer, no code: /);
    const content = { sha1: '', name: 'answer.txt', size: 1 };
    const machine = {
      id: '',
      name,
      host: HOST,
      state: 'asked',
      bytesDone: 0,
      bytesPerSecond: 0,
      reason: null,
    } as const;
    const rows = machineRows([{ ...machine, code: CODE, content }]);
    for (const line of [...lines, offerLine(offer, 'URL'), finalLines(rows)[0], machineLines(rows)[1]]) {
      assert.doesNotMatch(line.replace(/"[^"]*"/g, ''), /1111|１１１１|1 1/, 'a name is outside quotes');
      assert.doesNotMatch(line, /[1１][\s\u2800]+[2２]/, 'a name has groups of digits');
    }
    const [stopped] = finalLines(machineRows([{ ...machine, state: 'paused', reason: name, content }]));
    assert.doesNotMatch(stopped, /[1１][\s\u2800]+[2２]/);
  }
});

test('ordinary names stay as they are, and an update is named', () => {
  const offer = { id: '', sha1: '', name: 'exam-2026', size: 1, from: 'pc-07.lab', host: HOST, code: CODE };
  assert.match(
    offerLine({ ...offer, isMirror: true, isCorrection: true }, 'URL'),
    /: pc-07\.lab \(10\.0\.0\.7\) offers exam-2026 .*not kept/,
  );
});

test('an offer mentions an earlier delivery just if it corrects one', () => {
  for (const mode of [{}, { isMirror: true }, { isUpdate: true }, { keepsEdits: true }, { isFollowed: true }]) {
    for (const isCorrection of [true, false]) {
      assert.equal(
        effectsOf({ ...mode, isCorrection })
          .join()
          .includes('earlier delivery'),
        isCorrection,
      );
    }
  }
});
