import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileFilter } from './file-filter.ts';

const among =
  (...files: string[]) =>
  (...patterns: string[]) =>
    files
      .map((path) => ({ path: path.split('/') }))
      .filter(fileFilter(patterns))
      .map(({ path }) => path.slice(path.length > 1 ? 1 : 0).join('/'));

test('selects files by their names, their paths or their folders', () => {
  const chosen = among('all/one.mkv', 'all/subs/one.srt', 'all/subs/old/one.srt', 'all/extras/two.mkv');
  assert.deepEqual(chosen('*.mkv'), ['one.mkv', 'extras/two.mkv']);
  assert.deepEqual(chosen('subs'), ['subs/one.srt', 'subs/old/one.srt']);
  assert.deepEqual(chosen('subs/*.srt'), ['subs/one.srt']);
  assert.deepEqual(chosen('subs/old', 'extras/two.mkv'), ['subs/old/one.srt', 'extras/two.mkv']);
  assert.deepEqual(chosen('all'), []);
  assert.deepEqual(chosen('**/two.mkv'), ['extras/two.mkv']);
  assert.deepEqual(among('film.mkv')('film.*'), ['film.mkv']);
});

test('an exact name selects its file, and is no pattern then', () => {
  const chosen = among('m/take[1].wav', 'm/take1.wav', 'm/take2.wav', 'm/{a,b}/x', 'm/a/x', 'm/what?', 'm/whats');
  assert.deepEqual(chosen('take[1].wav'), ['take[1].wav']);
  assert.deepEqual(chosen('take[12].wav'), ['take1.wav', 'take2.wav']);
  assert.deepEqual(chosen('{a,b}/x', 'what?'), ['{a,b}/x', 'what?']);
  assert.deepEqual(among('talk [720p].mkv')('./talk [720p].mkv'), ['talk [720p].mkv']);
});

test('a path may be written as a shell completes it, or as a list of files shows it', () => {
  const chosen = among('m/photos/a.jpg', 'm/old/photos/b.jpg', 'm/m/photos/c.jpg');
  assert.equal(chosen('photos/').length, 3);
  for (const path of ['./photos', './photos/', '/photos', 'photos//a.jpg', './photos/*.jpg']) {
    assert.deepEqual(chosen(path), ['photos/a.jpg'], path);
  }
  assert.deepEqual(chosen('m/old/photos/b.jpg'), ['old/photos/b.jpg']);
  assert.deepEqual(chosen('m/old/*/*.jpg'), ['old/photos/b.jpg']);
  assert.deepEqual(chosen('m/photos'), ['m/photos/c.jpg']);
  assert.equal(chosen('.').length, 3);
  assert.deepEqual(chosen('', '..', '../photos'), []);
});

test('both Unicode forms of a name select it', () => {
  const [composed, decomposed] = ['caf\u00e9.txt', 'cafe\u0301.txt'];
  assert.deepEqual(among(`m/${decomposed}`, 'm/cafe.txt')(composed), [decomposed]);
  assert.deepEqual(among(`m/${composed}`, 'm/cafe.txt')('cafe\u0301*'), [composed]);
});

test('patterns match hidden names like any others', () => {
  const chosen = among('m/.a.json', 'm/b.json', 'm/conf/.env', 'm/.git/x/.c1.json', 'm/xenv');
  for (const pattern of ['*.json', '**/*.json', '*.{json,yaml}']) {
    assert.deepEqual(chosen(pattern), ['.a.json', 'b.json', '.git/x/.c1.json'], pattern);
  }
  for (const pattern of ['conf/*', 'conf/**', '*/?env', '.e*', '[.]env', 'm/conf/*']) {
    assert.deepEqual(chosen(pattern), ['conf/.env'], pattern);
  }
  assert.deepEqual(chosen('**/*{1..3}.json'), ['.git/x/.c1.json']);
  assert.deepEqual(chosen('[!.]env'), ['xenv']);
  assert.equal(chosen('*').length, 5);
});
