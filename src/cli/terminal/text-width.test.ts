import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { visibleText } from '../../runtime/text/visible-text.ts';
import { textWidth, toWidth } from './text-width.ts';

test('counts two columns for wide characters and none for combining marks', () => {
  assert.deepEqual(['', 'abc', 'Björk', 'e\u0301', '日本', 'ｆ', '🎬', '…'].map(textWidth), [0, 3, 5, 1, 4, 2, 2, 1]);
  assert.equal(textWidth('🇯🇵'), 2);
  assert.equal(textWidth('한국'.normalize('NFD')), 4);
});

test('counts one column for each character that is replaced when printed', () => {
  assert.deepEqual(['\x1b[2J', '\u200b\u202e', '\ud800'].map(textWidth), [4, 2, 1]);
  assert.equal(toWidth('a\u202e', 4), 'a\ufffd  ');
  // Cutting a joined emoji leaves no joiner behind.
  assert.equal(toWidth('👩‍🚀', 3), '👩…');
});

test('pads or cuts any text to the given width', async () => {
  assert.deepEqual(
    [toWidth('ab', 4), toWidth('abcdef', 4), toWidth('日本語', 4), toWidth('日本語', 6)],
    ['ab  ', 'abc…', '日… ', '日本語'],
  );
  await fc.assert(
    fc.property(fc.string({ unit: 'grapheme' }), fc.integer({ min: 1, max: 30 }), (text, columns) => {
      const shown = toWidth(text, columns);
      assert.equal(textWidth(shown), columns);
      assert.equal(visibleText(shown), shown);
    }),
  );
});
