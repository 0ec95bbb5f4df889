// The second delivery of a path, in each mode.

import assert from 'node:assert/strict';
import {
  appendFileSync,
  chmodSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { hostname } from 'node:os';
import { dirname } from 'node:path';
import { describe, test } from 'node:test';
import { generateMemberKey } from '../../cluster/transport/member-key.ts';
import { inSoak } from '../../runtime/testing/variants.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { Room } from '../items/testing/room.ts';
import { folderOfSender } from './sender-folder.ts';
import { acceptNext, isOffered, rowOf } from './testing/offer-steps.ts';

const EDITS = {
  overwritten: (path) => writeFileSync(path, 'mine', { flag: 'r+' }),
  extended: (path) => appendFileSync(path, 'mine'),
  shortened: (path) => writeFileSync(path, 'mine'),
};

/** @param file the path `work`, or a file in it */
async function pair(t, verb, file = 'work/task', key = generateMemberKey()) {
  const room = new Room(t);
  const [boss, node] = await Promise.all(['boss', 'node'].map((name) => room.machine(name, key)));
  // Peers of other tests would find equal contents.
  const mark = room.path();
  const there = (name = '') => room.path('node', verb === 'send' ? folderOfSender(hostname()) : '', name);
  const write = (text, name = file) => {
    mkdirSync(dirname(room.path(name)), { recursive: true });
    writeFileSync(room.path(name), text && text + mark);
  };
  const begin = async (options = {}, { control } = boss) => {
    if (verb === 'send') return await control.send(room.path('work'), ['node'], options);
    return await control.offer((await control.share(room.path('work'))).sha1, ['node'], options);
  };
  /** Returns the first report that ends a wait, so that a false one in between fails the test. */
  const deliver = async (options = {}, expected = 'done', sender = boss) => {
    const delivery = await begin(options, sender);
    const isOver = (row) => row.state !== 'silent' && row.state !== 'downloading' && isOffered(row);
    const row = await waitFor('an outcome', async () => (await delivery.machines()).find(isOver));
    assert.equal(row.state, expected, String(row.reason));
    return row;
  };
  const read = (name = file) => readFileSync(there(name), 'utf8').replace(mark, '');
  const names = () => readdirSync(there()).filter((name) => !name.startsWith('.'));
  return { room, node, key, there, write, begin, deliver, read, names };
}

for (const [verb, exact] of [
  ['share', { update: true }],
  ['send', { update: true }],
]) {
  describe(`${verb} --${Object.keys(exact)}`, { concurrency: 3 }, () => {
    for (const file of ['work', 'work/task']) {
      // Each verb, and each kind of path, meets all edits once.
      const meetsAll = (verb === 'share') === (file === 'work');
      const [firstEdit, ...otherEdits] = Object.entries(EDITS);
      const edits = [firstEdit, ...(meetsAll ? otherEdits : inSoak(...otherEdits))];

      test(`gives ${file} the sender's bytes, changed or not, and keeps each edit`, async (t) => {
        const { there, write, deliver, read, names } = await pair(t, verb, file);
        for (const text of ['first', 'second', 'first']) {
          write(text);
          assert.equal((await deliver(exact)).savedAs, 'work');
          assert.deepEqual([read(), names()], [text, ['work']]);
        }
        for (const [how, edit] of edits) {
          write(how);
          for (const version of ['new', 'same']) {
            edit(there(file));
            const edited = read();
            assert.deepEqual((await deliver(exact)).edits, { kept: 0, setAside: 1 }, `${how}, ${version}`);
            assert.deepEqual([read(), read(`${file} (edited)`)], [how, edited]);
            rmSync(there(`${file} (edited)`));
          }
        }
        write('last');
        for (const version of ['new', 'same']) {
          rmSync(there('work'), { recursive: true });
          await deliver(exact);
          assert.equal(read(), 'last', version);
        }
      });
    }

    test('removes a link and an empty folder, which leaves the sha1 as it is', async (t) => {
      const { room, there, write, deliver } = await pair(t, verb);
      write('first');
      symlinkSync('task', room.path('work/link'));
      mkdirSync(room.path('work/empty'));
      await deliver(exact);
      for (const name of ['link', 'empty']) rmSync(room.path('work', name), { recursive: true });
      await deliver(exact);
      assert.deepEqual(readdirSync(there('work')), ['task']);
    });

    test('updates the first name after a delivery has landed beside it, and leaves that copy', async (t) => {
      const { write, deliver, read } = await pair(t, verb, 'work');
      write('first');
      await deliver();
      write('second');
      const { savedAs, isBeside } = await deliver();
      assert.deepEqual([savedAs, isBeside], ['work (2)', true]);
      assert.match((await deliver(exact)).reason, /"work \(2\)" has left its list/);
      assert.deepEqual([read(), read('work (2)')], ['second', 'second']);
    });

    test('fails for another sender without a second copy, and succeeds once the name is free', async (t) => {
      const { room, node, key, write, deliver, read, names } = await pair(t, verb);
      const other = await room.machine('other', key);
      write('first');
      await deliver(exact);
      const [first] = node.control.contents;
      for (const text of ['second', 'third']) {
        write(text);
        assert.match((await deliver(exact, 'paused', other)).reason, /taken there by a delivery from another sender/);
        assert.deepEqual([read(), names()], ['first', ['work']]);
      }
      await node.control.remove(first.sha1, { deleteFiles: true });
      await deliver(exact, 'done', other);
      assert.equal(read(), 'third');
    });

    test('without a key, asks before it renames an edit, and is never accepted in bulk', async (t) => {
      const { node, there, write, begin, deliver, read } = await pair(t, verb, 'work/task', null);
      write('first');
      for (const time of ['first', 'edited']) {
        if (time === 'edited') EDITS.shortened(there('work/task'));
        const delivery = await begin(exact);
        const { sha1, id, isMirror, isUpdate } = await waitFor('the offer', () => node.service.offers[0]);
        assert.ok(isMirror ?? isUpdate);
        await assert.rejects(node.service.acceptOffer(sha1, undefined, id, true), { code: 'NOT_IN_BULK' });
        if (time === 'edited') assert.equal(read(), 'mine');
        await acceptNext(node);
        await rowOf(delivery, 'node', 'done');
        assert.equal(read(), 'first');
        await deliver(exact);
      }
    });
  });
}

describe('send --keep-edits', { concurrency: 3 }, () => {
  const keep = { keepEdits: true };
  const sheets = [...Object.entries(EDITS), ['filled', EDITS.extended, '']];
  for (const [how, edit, form = 'Answer:'] of sheets) {
    test(`leaves a sheet that was ${how}, until the sender changes that file`, async (t) => {
      const { there, write, deliver, read } = await pair(t, 'send');
      write('6 x 8');
      write(form, 'work/sheet');
      await deliver(keep);
      edit(there('work/sheet'));
      const edited = read('work/sheet');
      const { reason } = await deliver({}, 'paused');
      assert.match(reason, /edited work\/sheet; --keep-edits/);
      const steps = {
        'the same again': () => {},
        'a correction': () => write('6 x 7'),
        'a second one': () => write('What is 6 x 7?'),
        'a deleted file': () => rmSync(there('work/task')),
      };
      for (const [step, act] of Object.entries(steps)) {
        act();
        assert.deepEqual((await deliver(keep)).edits, { kept: 1, setAside: 0 }, step);
        assert.equal(read('work/sheet'), edited, step);
      }
      assert.equal(read(), 'What is 6 x 7?');
      write('Your answer:', 'work/sheet');
      assert.deepEqual((await deliver(keep)).edits, { kept: 0, setAside: 1 });
      assert.deepEqual([read('work/sheet'), read('work/sheet (edited)')], ['Your answer:', edited]);
    });
  }

  test('corrects a single file, and keeps what it replaces', async (t) => {
    const { there, write, deliver, read } = await pair(t, 'send', 'work');
    write('first');
    await deliver(keep);
    write('second');
    const { replaced } = await deliver(keep);
    assert.deepEqual([read(), read(replaced.folder)], ['second', 'first']);
    EDITS.shortened(there('work'));
    assert.equal((await deliver(keep)).edits.kept, 1);
    assert.equal(read(), 'mine');
  });
});

for (const verb of ['share', 'send']) {
  describe(`${verb} compares the path with the version`, () => {
    const UPDATE = { update: true };

    /** The machine has one of two files already. */
    async function prepared(t, text = 'stone') {
      const parts = await pair(t, verb);
      const { write, there } = parts;
      write(text, 'work/stone');
      write('wood', 'work/sub/wood');
      write(text, there('work/stone'));
      return parts;
    }

    test('a first update completes a prepared folder, and later ones leave its extra files', async (t) => {
      const { write, there, deliver, read, names } = await prepared(t);
      write('mine', there('work/log'));
      const { ino } = statSync(there('work/stone'));
      await deliver(UPDATE);
      assert.deepEqual([read('work/sub/wood'), statSync(there('work/stone')).ino], ['wood', ino]);
      write('marble', 'work/stone');
      await deliver(UPDATE);
      assert.deepEqual([names(), readdirSync(there('work'))], [['work'], ['log', 'stone', 'sub']]);
      assert.deepEqual([read('work/stone'), read('work/log')], ['marble', 'mine']);
    });

    test('a partial copy gets hidden files too', async (t) => {
      const { write, deliver, read } = await prepared(t);
      write('hidden', 'work/.gitignore');
      await deliver(UPDATE);
      assert.equal(read('work/.gitignore'), 'hidden');
    });

    test('an empty folder is filled', async (t) => {
      const { there, deliver, read } = await prepared(t);
      rmSync(there('work/stone'));
      await deliver(UPDATE);
      assert.equal(read('work/stone'), 'stone');
    });

    const LARGE = 'stone'.repeat(200_000);
    const CONFLICTS = [
      { what: 'another length', path: 'work/stone', mine: 'pebble' },
      { what: 'other bytes in a small file', path: 'work/stone', mine: 'STONE' },
      { what: 'other bytes in a large file', path: 'work/stone', text: LARGE, mine: LARGE.toUpperCase() },
      { what: 'a file in place of a folder', path: 'work/sub', mine: 'mine' },
      { what: 'a folder in place of a file', path: 'work/sub/wood/mine', mine: 'mine', named: 'work/sub/wood' },
      { what: 'own files where a hidden one would go', path: 'work/log', mine: 'mine', named: 'work/.envrc' },
    ];
    for (const { what, path, text, mine, named = path } of CONFLICTS) {
      test(`a first update writes nothing if it finds ${what}`, async (t) => {
        const { room, node, write, there, deliver, read } = await prepared(t, text);
        write(mine, there(path));
        if (named.includes('/.')) write('hidden', named);
        const before = readdirSync(there(), { recursive: true });
        const { reason } = await deliver(UPDATE, 'paused');
        assert.ok(reason.includes(named) && !reason.includes(room.path()), reason);
        assert.deepEqual([readdirSync(there(), { recursive: true }), read(path)], [before, mine]);
        assert.deepEqual(node.control.contents, []);
        rmSync(there('work'), { recursive: true });
        await deliver(UPDATE);
      });
    }

    for (const options of [UPDATE, { keepEdits: true }, {}]) {
      test(`a repeat with ${JSON.stringify(options)} restores a deleted link and an empty folder`, async (t) => {
        const { room, write, there, deliver } = await pair(t, verb);
        write('task');
        symlinkSync('task', room.path('work/link'));
        mkdirSync(room.path('work/out/empty'), { recursive: true });
        await deliver(options);
        for (const name of ['work/link', 'work/out/empty', 'work/out']) {
          rmSync(there(name), { recursive: true });
          await deliver(options);
          assert.deepEqual([readlinkSync(there('work/link')), readdirSync(there('work/out'))], ['task', ['empty']]);
        }
      });
    }
  });
}

describe('a repeated plain share of a folder with a link', { concurrency: 3 }, () => {
  async function withLink(t, key) {
    const made = await pair(t, 'share', 'work/task', key);
    made.write('task');
    mkdirSync(made.room.path('work/out'));
    symlinkSync('../task', made.room.path('work/out/link'));
    return made;
  }

  test('restores it, keeps added files, and opens nothing that the user has closed', async (t) => {
    const { there, deliver, read } = await withLink(t);
    await deliver();
    rmSync(there('work/out/link'));
    writeFileSync(there('work/out/notes'), 'mine');
    const closed = ['work/task', 'work/out'].map(there);
    for (const path of closed) chmodSync(path, 0o700);
    await deliver();
    assert.deepEqual([read('work/out/link'), read('work/out/notes')], ['task', 'mine']);
    for (const path of closed) assert.equal(statSync(path).mode & 0o777, 0o700, path);
  });

  test('fails while a file of the user is in the way', async (t) => {
    const { there, deliver, read } = await withLink(t);
    await deliver();
    rmSync(there('work/out'), { recursive: true });
    writeFileSync(there('work/out'), 'mine');
    assert.match((await deliver({}, 'paused')).reason, /cannot be restored/);
    assert.equal(read('work/out'), 'mine');
    rmSync(there('work/out'));
    await deliver();
    assert.equal(read('work/out/link'), 'task');
  });

  test('restores it together with a deleted file', async (t) => {
    const { there, write, deliver, read } = await withLink(t);
    write('other', 'work/other');
    write('', 'work/empty');
    await deliver();
    for (const name of ['work/task', 'work/empty', 'work']) {
      rmSync(there('work/out/link'));
      rmSync(there(name), { recursive: true });
      await deliver();
      assert.deepEqual([read('work/out/link'), read('work/empty')], ['task', ''], name);
    }
  });

  test("writes nothing through the user's link to another folder", async (t) => {
    const { room, there, deliver } = await withLink(t);
    await deliver();
    mkdirSync(room.path('elsewhere'));
    rmSync(there('work/out'), { recursive: true });
    symlinkSync(room.path('elsewhere'), there('work/out'));
    assert.match((await deliver({}, 'paused')).reason, /cannot be restored/);
    assert.deepEqual(readdirSync(room.path('elsewhere')), []);
  });

  test('without a key, asks before it restores the link', async (t) => {
    const { node, there, begin, read } = await withLink(t, null);
    for (const time of ['first', 'again']) {
      const delivery = await begin();
      await waitFor('the offer', () => node.service.offers[0]);
      if (time === 'again') assert.deepEqual(readdirSync(there('work/out')), []);
      await acceptNext(node);
      await rowOf(delivery, 'node', 'done');
      assert.equal(read('work/out/link'), 'task');
      rmSync(there('work/out/link'));
    }
  });
});
