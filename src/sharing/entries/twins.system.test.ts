import assert from 'node:assert/strict';
import { appendFileSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { describe, test } from 'node:test';
import { Room } from '../items/testing/room.ts';

const TEXT = 'the first draft';

const EDITS: Record<string, (path: string) => void> = {
  'written in place': (path) => writeFileSync(path, TEXT.toUpperCase()),
  'appended to': (path) => appendFileSync(path, ', and more'),
  'replaced by an editor': (path) => {
    writeFileSync(`${path}.new`, TEXT.toUpperCase());
    renameSync(`${path}.new`, path);
  },
};

describe('An upload that was edited while an equal path served it is never deleted', () => {
  for (const [how, edit] of Object.entries(EDITS)) {
    test(how, async (t) => {
      const room = new Room(t);
      const { peer, control } = await room.machine('teacher');
      const uploaded = room.path('uploaded/notes.txt');
      const original = room.path('original/notes.txt');
      for (const path of [uploaded, original]) {
        mkdirSync(dirname(path));
        writeFileSync(path, TEXT);
      }
      await peer.paths.share(uploaded, { areCopies: true });
      const { id, sha1 } = await control.share(original);
      edit(uploaded);
      const edited = readFileSync(uploaded, 'utf8');

      await control.remove(id);
      assert.equal((await control.status(sha1)).folder, dirname(uploaded));
      await control.remove(sha1, { deleteFiles: true });
      assert.equal(readFileSync(uploaded, 'utf8'), edited);
      assert.equal(readFileSync(original, 'utf8'), TEXT);
    });
  }
});
