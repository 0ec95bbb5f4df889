import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_SHA1S, parseSha1List, requireSha1s } from './sha1-list.ts';

const A = 'a'.repeat(40);
const B = '0123456789'.repeat(4);

test('reads sha1s from lines, comma-separated lists, capitals and magnet links, each once', () => {
  const text = ` ${A.toUpperCase()},${B}\n${A}; magnet:?xt=urn:btih:${B}&dn=x\n`;
  assert.deepEqual(parseSha1List(text), { sha1s: [A, B], strangers: [] });
});

test('returns words that are not a sha1 separately', () => {
  const text = `${A.slice(1)} ${A}b film.mkv ${A}&x magnet:?dn=${A} ${B}`;
  assert.deepEqual(parseSha1List(text), {
    sha1s: [B],
    strangers: [A.slice(1), `${A}b`, 'film.mkv', `${A}&x`, `magnet:?dn=${A}`],
  });
  assert.deepEqual(parseSha1List(' \n'), { sha1s: [], strangers: [] });
});

test('a list that is too long for one change is refused whole', () => {
  const sha1s = Array.from({ length: MAX_SHA1S + 1 }, (_, i) => i.toString(16).padStart(40, '0'));
  assert.deepEqual(requireSha1s(sha1s.slice(1).join()), sha1s.slice(1));
  assert.throws(() => requireSha1s(sha1s.join()), /admission import/);
});
