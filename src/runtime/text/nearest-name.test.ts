import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nearestName } from './nearest-name.ts';

test('finds a name despite a slip of the fingers, another case, or a missing end', () => {
  const names = ['lessons', 'lesson', 'get', 'Übung', 'photos-2026'];
  const meant = {
    Lesson: 'lesson',
    leson: 'lesson',
    lessno: 'lesson',
    lessonss: 'lessons',
    gte: 'get',
    got: 'get',
    'u\u0308bung': 'Übung',
    pho: 'photos-2026',
  };
  for (const [typed, name] of Object.entries(meant)) assert.equal(nearestName(typed, names), name, typed);
});

test('suggests nothing that only shares a few letters', () => {
  for (const typed of ['', 'l', 'le', 'put', 'homework', 'x'.repeat(100_000)]) {
    assert.equal(nearestName(typed, ['lesson', 'get']), undefined, typed);
  }
});
