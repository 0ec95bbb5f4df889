import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { escapeJson, visibleText } from './visible-text.ts';

/** Characters that control a terminal, break a line or change the text direction, and lone surrogates. */
const HARMFUL = /[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}]/u;

test('keeps letters of all scripts, accents and emoji', () => {
  const names = [
    'Ein Film – Björk (live) [2026].mkv',
    'a\u0308 e\u0301',
    'صور العائلة ٢٠٢٦.zip',
    'תמונה של החתול.jpg',
    'می‌خواهم.mp3',
    'क्‍ष.txt',
    '日本語 葛󠄀城市.pdf',
    '\u1820\u180b\u200d',
    '👩‍🚀 🏳️‍🌈 👍🏽 ❤️ 1️⃣ 🇨🇭 🏴󠁧󠁢󠁳󠁣󠁴󠁿.png',
    '<b>markup</b> &amp; "quotes"  and  spaces',
  ];
  for (const name of names) assert.equal(visibleText(name), name);
});

test('replaces each character that controls a terminal, breaks lines, reorders text or is invisible', () => {
  const cases: [string, string][] = [
    ['a\x1b[2Jb\x07', 'a\ufffd[2Jb\ufffd'],
    ['a\r\nb\tc\x7f', 'a\ufffd\ufffdb\ufffdc\ufffd'],
    ['a\x9b31mb\x85', 'a\ufffd31mb\ufffd'],
    ['abc\u202egnp.exe', 'abc\ufffdgnp.exe'],
    ['\u2066\u2067\u2068\u2069\u200e\u200f\u061c', '\ufffd'.repeat(7)],
    ['a\u2028b\u2029c', 'a\ufffdb\ufffdc'],
    ['pay\u200bpal in\u00advoice\ufeff', 'pay\ufffdpal in\ufffdvoice\ufffd'],
    ['one\u200dtwo\u200c \u3164\u115f', 'one\ufffdtwo\ufffd \ufffd\ufffd'],
    ['a\u061c\u200d\u180b\u200c', 'a\ufffd\ufffd\ufffd\ufffd'],
    ['a\ufe0f\u{e0061}\u{e007f}', 'a\ufffd\ufffd\ufffd'],
    ['🎬\ufe0f\ufe0f🎬\u200d', '🎬\ufe0f\ufffd🎬\ufffd'],
    ['a\ud83cb\udfac', 'a\ufffdb\ufffd'],
  ];
  for (const [text, shown] of cases) assert.equal(visibleText(text), shown, JSON.stringify(text));
});

/** Arbitrary code units, with a preference for those that matter here. */
const anyText = fc
  .array(
    fc.oneof(
      fc.constantFrom(...'a1#\ufe0f\u20e3\u200d\u061c\u180b\u1820\u202e🎬🏴\u{e0061}\u{e007f}\u{e0100}葛क\x1b\x9b'),
      fc.integer({ max: 0xffff }),
    ),
  )
  .map((parts) => parts.map((part) => (typeof part === 'string' ? part : String.fromCharCode(part))).join(''));

test('leaves no harmful character in any text, and does not change its own output', async () => {
  await fc.assert(
    fc.property(anyText, (text) => {
      const shown = visibleText(text);
      assert.doesNotMatch(shown, HARMFUL);
      assert.equal(visibleText(shown), shown);
    }),
    { numRuns: 2_000 },
  );
});

test('makes JSON harmless without changing its meaning', async () => {
  const nasty = 'a\x1b[2J\x9b31m\u202e\u2028\u200b\u{e0061}\ud800 日本 🎬\n"\\';
  const json = escapeJson(JSON.stringify({ nasty }));
  assert.doesNotMatch(json, HARMFUL);
  assert.ok(json.includes('日本 🎬') && !json.includes('\u200b'));
  assert.deepEqual(JSON.parse(json), { nasty });
  await fc.assert(
    fc.property(anyText, (text) => {
      assert.equal(JSON.parse(escapeJson(JSON.stringify(text))), text);
    }),
  );
});
