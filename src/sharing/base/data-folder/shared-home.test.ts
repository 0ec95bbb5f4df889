import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { SharedHome } from './shared-home.ts';

function newHome(t) {
  const home = temporaryFolder();
  const data = join(home, 'data');
  /** A process that only reads. */
  const command = (name, boot = `boot of ${name}`) => {
    const shared = new SharedHome(data, { name, boot });
    t.after(() => shared.close());
    return shared;
  };
  const peer = (...machine) => {
    const shared = command(...machine);
    shared.reserve();
    return shared;
  };
  return { home, data, command, peer, folderOf: (name) => join(data, 'by-machine', name) };
}

test('a command that only reads creates nothing', (t) => {
  const { home, data, command, peer, folderOf } = newHome(t);
  assert.equal(command('a').find(), data);
  assert.deepEqual(readdirSync(home), []);
  peer('a');
  assert.equal(command('b').find(), folderOf('b'));
  assert.deepEqual(readdirSync(data), ['machine.db']);
});

test('the data follows a user to another machine, and survives a new name while the peer runs', (t) => {
  const { data, peer } = newHome(t);
  peer('a').close();
  assert.equal(peer('b').find(), data);
  assert.equal(peer('b').find(), data);
  assert.equal(peer('renamed', 'boot of b').find(), data);
});

test('machines that have run together keep their folders, in whatever order they start later', (t) => {
  const { data, command, peer, folderOf } = newHome(t);
  const first = peer('a');
  assert.match(command('b').reserve(), /^a has the same home folder/);
  assert.equal(command('b').reserve(), undefined);
  first.close();
  const folders = ['c', 'b', 'a'].map((name) => peer(name, `second boot of ${name}`).find());
  assert.deepEqual(folders, [folderOf('c'), folderOf('b'), data]);
});

test('a new machine takes over the data of one that is gone, once the lock is deleted', (t) => {
  const { data, peer, folderOf } = newHome(t);
  const first = peer('a');
  peer('b');
  first.close();
  rmSync(join(data, 'machine.db'));
  assert.deepEqual([peer('b').find(), peer('c').find()], [folderOf('b'), data]);
});

test('an unusable lock is an error only if other machines are known', (t) => {
  const alone = newHome(t);
  alone.peer('a').close();
  writeFileSync(join(alone.data, 'machine.db'), 'damaged'.repeat(100));
  assert.equal(alone.peer('a').find(), alone.data);

  const { data, peer } = newHome(t);
  const first = peer('a');
  peer('b');
  first.close();
  writeFileSync(join(data, 'machine.db'), 'damaged'.repeat(100));
  assert.throws(() => peer('c'), /machine\.db is damaged or belongs to another program; move it away/);
});

test('machines take turns only for the same download to a folder that they share', (t) => {
  const { home, command } = newHome(t);
  const lock = (name, folder, wanted) => command(name).lockDownload(folder, wanted, home);
  const folder = join(home, 'not/there/yet');
  const held = [lock('a', folder, 'film'), lock('a', folder, 'film'), lock('b', folder, 'other')];
  assert.deepEqual(lock('b', folder, 'film'), { isHeld: false, holder: 'a' });
  for (const each of held) each.release();
  lock('b', folder, 'film').release();
  assert.equal(lock('b', temporaryFolder(), 'film'), undefined);
});

test('a program that keeps a new lock file open delays the start, but does not hang it', (t) => {
  const { data, command } = newHome(t);
  mkdirSync(data);
  using other = new DatabaseSync(join(data, 'machine.db'));
  other.exec('BEGIN; SELECT 1 FROM sqlite_schema');
  assert.equal(command('a').find(), data);
});

test('if locks stay on each machine, the first one keeps the data folder from the start', (t) => {
  const { home, data, peer, folderOf } = newHome(t);
  const unlocked = (name) => new SharedHome(data, { name, boot: `later boot of ${name}` }, { hasLocalLocks: true });
  const first = unlocked('a');
  assert.deepEqual([first.reserve(), first.find(), first.subfolder], [undefined, data, undefined]);
  first.close();
  const second = unlocked('b');
  assert.match(second.reserve(), /^a has the same home folder, whose locks/);
  assert.deepEqual([second.find(), second.subfolder], [folderOf('b'), 'b']);
  assert.equal(second.lockDownload(home, 'film', home), undefined);
  assert.equal(unlocked('a').find(), data);
  // As after the disk is mounted with working locks.
  assert.deepEqual([peer('c').find(), peer('a').find()], [folderOf('c'), data]);
});

test('if locks stay on each machine, existing data stays with the machine that had it last', (t) => {
  const { data, peer, folderOf } = newHome(t);
  peer('a').close();
  const folders = ['b', 'a'].map((name) => {
    const shared = new SharedHome(data, { name, boot: '' }, { hasLocalLocks: true });
    shared.reserve();
    return shared.find();
  });
  assert.deepEqual(folders, [folderOf('b'), data]);
});
