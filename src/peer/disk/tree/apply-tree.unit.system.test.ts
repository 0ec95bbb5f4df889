import assert from 'node:assert/strict';
import fs, { chmodSync, existsSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { tableOf } from '../../../bittorrent/files/table-builder.ts';
import { atOnce } from '../../../runtime/steps.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { TEST_MTIME_US, type TestEntry, testManifest } from '../../base/manifest/testing/test-manifest.ts';
import { infoSavedAs } from '../../store/base/content-info.ts';
import type { TreeRoot } from './apply-tree.ts';
import * as steps from './apply-tree.ts';
import { judgeLinks, type PlannedEntry } from './judge-entries.ts';
import { namesBelow, realPathOf } from './source-links.ts';
import { asOrdinaryUser, attributesOf, listEntries, makeEntries } from './testing/disk-tree.ts';
import type { NotCopied, Tree } from './tree.ts';

process.umask(0o022);

const applyTree = (root: TreeRoot, former?: Tree) => atOnce(steps.applyTree(root, former));
const unlockFolders = (root: TreeRoot) => atOnce(steps.unlockFolders(root));
const removeTree = (root: TreeRoot) => atOnce(steps.removeTree(root));

const FOLDER = { isFolder: true } as const;
const newTop = () => join(realpathSync(temporaryFolder()), 'tree');
const inWords = (notCopied: NotCopied[]) => notCopied.map(({ what, path }) => `${what} ${path}`);
const link = (path: string, target: string) => ({ path: path.split('/'), target, mtimeUs: TEST_MTIME_US });

/** Returns a download whose files have arrived. */
function downloaded(entries: Record<string, TestEntry>, top = newTop()): TreeRoot {
  const { info, manifest } = testManifest(entries);
  makeEntries(top, ...[...info.files].map(({ path }) => path.slice(1).join('/')));
  return { top, tree: manifest, files: info.files, isOwnFolder: true };
}

test('creates folders and links with their modes and times, and a second call changes nothing', () => {
  const root = downloaded({
    '': { ...FOLDER, mode: 0o750, mtimeUs: 1_000_001 },
    'lib/z.so.1': 'z',
    'lib/z.so': { target: './z.so.1', mtimeUs: 1_234_567_890_123_457 },
    'open/empty': { ...FOLDER, mode: 0o777, mtimeUs: -86_400_000_000 },
    private: { ...FOLDER, mode: 0o700 },
    'private/up': { target: '../lib/' },
    dangling: { target: 'not/there' },
  });
  for (const _ of [1, 2]) {
    assert.deepEqual(applyTree(root), []);
    assert.deepEqual(listEntries(root.top), [
      ...['dangling -> not/there', 'lib/', 'lib/z.so -> ./z.so.1', 'lib/z.so.1'],
      ...['open/', 'open/empty/', 'private/', 'private/up -> ../lib/'],
    ]);
    assert.deepEqual(attributesOf(root.top), { mode: 0o750, mtimeUs: 1_000_001 });
    assert.deepEqual(attributesOf(root.top, 'private'), { mode: 0o700, mtimeUs: TEST_MTIME_US });
    assert.deepEqual(attributesOf(root.top, 'open/empty'), { mode: 0o755, mtimeUs: -86_400_000_000 });
    assert.equal(attributesOf(root.top, 'lib/z.so').mtimeUs, 1_234_567_890_123_457);
  }
});

test('a mode never has setuid or setgid, and never keeps the peer out', () => {
  const root = downloaded({ file: 'x', a: FOLDER, b: FOLDER });
  const folders = root.tree.folders.map((folder) => ({ ...folder, mode: folder.path[0] === 'b' ? 0 : 0o7777 }));
  assert.deepEqual(applyTree({ ...root, tree: { folders, links: [] } }), []);
  assert.deepEqual([attributesOf(root.top, 'a').mode, attributesOf(root.top, 'b').mode], [0o755, 0o500]);
});

test('a read-only folder arrives read-only, and can still be completed and removed', () => {
  const top = newTop();
  chmodSync(dirname(top), 0o777);
  asOrdinaryUser(() => {
    const root = downloaded({ a: { ...FOLDER, mode: 0o555 }, 'a/file': 'x', 'a/link': { target: 'file' } }, top);
    assert.deepEqual(applyTree({ ...root, tree: { ...root.tree, links: [] } }), []);
    assert.deepEqual([applyTree(root), attributesOf(top, 'a').mode], [[], 0o555]);
    unlockFolders(root);
    rmSync(join(top, 'a/file'));
    removeTree(root);
    assert.equal(existsSync(top), false);
  });
});

test('nothing of the user is replaced, and nothing is created or changed behind a link', () => {
  const root = downloaded({ file: 'x', a: FOLDER, 'b/c': FOLDER, 'b/l': { target: 'c' }, d: { target: 'file' } });
  const outside = makeEntries(join(dirname(root.top), 'outside'), 'secret');
  makeEntries(root.top, 'a', 'b -> ../outside', 'd -> a');
  const [before, attributes] = [listEntries(dirname(root.top)), attributesOf(outside)];
  assert.deepEqual(inWords(applyTree(root)), ['folder a', 'folder b', 'folder b/c', 'link b/l', 'link d']);
  removeTree(root);
  assert.deepEqual([listEntries(dirname(root.top)), attributesOf(outside)], [before, attributes]);
});

test('a content whose own folder has become a link gets nothing', () => {
  const root = downloaded({ file: 'x', a: FOLDER });
  rmSync(root.top, { recursive: true });
  makeEntries(dirname(root.top), 'outside/', 'tree -> outside');
  assert.deepEqual(inWords(applyTree(root)), ['folder ', 'folder a']);
  assert.deepEqual(listEntries(dirname(root.top)), ['outside/', 'tree -> outside']);
});

test("no link is created that leads outside, by itself or through the user's links", () => {
  const root = downloaded({ 'sub/file': 'x' });
  makeEntries(root.top, 'sub/mine -> ../..', 'sub/harmless -> ../sub/../sub');
  const refused = [
    ...[link('a', 'later/mine/x'), link('b', '/etc'), link('c', '..'), link('d', 'sub/../..'), link('e', 'sub/mine')],
    ...[
      link('f', 'sub/up/..'),
      link('g', ''),
      link('h', 'a\\..\\..'),
      link('../i', 'x'),
      link('.swarmkeeper-link', 'x'),
      link('.SwarmKeeper-update', 'sub'),
      link('j', 'SWARMK~1/journal'),
    ],
  ];
  const fine = [link('later', 'sub'), link('sub/up', '..'), link('via', 'sub/harmless/file'), link('self', 'self')];
  const notCopied = applyTree({ ...root, tree: { ...root.tree, links: [...refused, ...fine] } });
  assert.deepEqual(inWords(notCopied).sort(), refused.map(({ path }) => `link ${path.join('/')}`).sort());
  assert.deepEqual(listEntries(dirname(root.top)).filter((entry) => entry.includes('->')).length, fine.length + 2);
});

test('links are judged by what the copy will have, before any of them exists', () => {
  const top = makeEntries(newTop(), 'sub/mine -> ../..', 'sub/far -> no/../../..', 'old -> sub', 'root -> /');
  const links = ['new/mine', 'old/mine', 'sub/far/x', 'root/x', 'sub/mine/tree/sub'].map((to, at) => link(`${at}`, to));
  const refused = (planned: PlannedEntry[]) =>
    [...atOnce(judgeLinks(links, { top, allowsHidden: true, planned })).keys()].map(({ target }) => target);
  assert.deepEqual(refused([]), ['old/mine', 'sub/far/x', 'root/x']);
  assert.deepEqual(refused([link('new', 'sub'), { path: ['old'] }]), ['new/mine', 'sub/far/x', 'root/x']);
});

test('each link costs a few system calls, however long its target and its chain are', (t) => {
  const root = downloaded({ file: 'x' });
  const links = Array.from({ length: 100 }, (_, at) => [
    link(`long${at}`, `${'a/'.repeat(400)}z`),
    link(`chain${at}`, `${'./'.repeat(400)}chain${at + 1}/a`),
  ]).flat();
  const calls = [
    t.mock.method(fs, 'lstatSync'),
    t.mock.method(fs, 'readlinkSync'),
    t.mock.method(realpathSync, 'native'),
  ];
  syncBuiltinESMExports();
  const callCount = () => calls.reduce((sum, { mock }) => sum + mock.callCount(), 0);
  const applying = steps.applyTree({ ...root, tree: { ...root.tree, links } });
  for (let before = 0; !applying.next().done; before = callCount()) {
    assert.ok(callCount() - before < 10, 'a step is short');
  }
  assert.equal(listEntries(root.top).length, links.length + 1);
  assert.ok(callCount() > links.length && callCount() < 20 * links.length, `${callCount()} calls`);
  const before = callCount();
  assert.equal(realPathOf(join(root.top, 'long0')), join(root.top, links[0].target));
  assert.ok(callCount() - before < 50);
  t.mock.restoreAll();
  syncBuiltinESMExports();
});

test('many new folders share one sync, unless the system has none for a whole disk', (t) => {
  const parents = 40;
  const folders = Object.fromEntries(Array.from({ length: parents }, (_, at) => [`f${at}/g`, FOLDER]));
  const syncOne = t.mock.method(fs, 'fsyncSync');
  syncBuiltinESMExports();
  const syncFileSystem = t.mock.fn(() => true);
  atOnce(steps.applyTree(downloaded({ file: 'a', ...folders }), undefined, { syncFileSystem }));
  assert.equal(syncFileSystem.mock.callCount(), 1);
  assert.equal(syncOne.mock.callCount(), 0);
  atOnce(steps.applyTree(downloaded({ file: 'a', ...folders }), undefined, { syncFileSystem: () => false }));
  assert.equal(syncOne.mock.callCount(), parents + 1);
  t.mock.restoreAll();
  syncBuiltinESMExports();
});

test('a chain may be longer than the call stack', () => {
  const top = makeEntries(newTop(), '20000 -> ..');
  const planned = Array.from({ length: 20_000 }, (_, at) => link(`${at}`, `${at + 1}`));
  assert.equal(atOnce(judgeLinks(planned, { top, allowsHidden: true, planned })).size, planned.length);
});

test('whatever links two versions have, none leads outside', async () => {
  const names = fc.array(fc.constantFrom('a', 'b', 'c'), { minLength: 1, maxLength: 3 });
  const target = fc.array(fc.constantFrom('a', 'b', 'c', '..', '..', '.', ''), { maxLength: 5 });
  const tree = fc.record({
    folders: fc.array(names.map((path) => ({ path, mode: 0o755, mtimeUs: 0 }))),
    links: fc.array(fc.tuple(names, target).map(([path, steps]) => link(path.join('/'), steps.join('/')))),
  });
  const room = realpathSync(temporaryFolder());
  const top = join(room, 'tree');
  const staysInside = fc.property(fc.array(tree, { minLength: 2, maxLength: 2 }), fc.boolean(), (trees, isUpdate) => {
    rmSync(top, { recursive: true, force: true });
    makeEntries(room, 'tree/');
    const [older, newer] = trees.map((each) => ({ ...each, folders: each.folders.toSorted() }));
    applyTree({ top, tree: older, files: tableOf('tree', []), isOwnFolder: true });
    applyTree({ top, tree: newer, files: tableOf('tree', []), isOwnFolder: true }, isUpdate ? older : undefined);
    for (const entry of listEntries(room)) {
      const end = realPathOf(join(room, entry.split(' -> ')[0]));
      assert.ok(end === undefined || namesBelow(top, end), entry);
    }
  });
  await fc.assert(staysInside, { seed: 30, numRuns: 60 });
});

test("the user's folder keeps its modes and times, and gets nothing hidden", () => {
  const entries = { '': { ...FOLDER, mode: 0o700 }, 'old/file': 'x', new: { ...FOLDER, mode: 0o700 }, '.git': FOLDER };
  const links = { '.envrc': { target: 'old/file' }, notes: { target: '.ssh/config' }, fine: { target: 'old' } };
  const root = { ...downloaded({ ...entries, ...links }), isOwnFolder: false, sinceMs: Date.now() + 60_000 };
  const old = attributesOf(root.top, 'old');
  const expected = ['folder .git', 'link .envrc', 'link notes', 'mode '];
  assert.deepEqual(inWords(applyTree(root)).sort(), expected);
  assert.deepEqual([attributesOf(root.top).mode, attributesOf(root.top, 'old')], [0o755, old]);
  assert.deepEqual(attributesOf(root.top, 'new'), { mode: 0o700, mtimeUs: TEST_MTIME_US });
  rmSync(join(root.top, 'old/file'));
  removeTree(root);
  assert.deepEqual(listEntries(root.top), ['fine -> old', 'new/', 'old/']);
});

test('another version replaces and removes what the former one had, unless the user has changed it', () => {
  const closed = { ...FOLDER, mode: 0o700 };
  const [one, two] = [{ target: '1' }, { target: '2' }];
  const older = downloaded({
    1: '',
    now: one,
    mine: one,
    gone: one,
    kind: one,
    empty: FOLDER,
    used: FOLDER,
    a: closed,
    b: FOLDER,
  });
  applyTree(older);
  rmSync(join(older.top, 'mine'));
  makeEntries(older.top, 'mine -> elsewhere', 'used/notes', '.swarmkeeper-link -> 2');
  chmodSync(join(older.top, 'b'), 0o700);
  const { manifest } = testManifest({ 1: '', now: two, mine: two, kind: FOLDER, a: FOLDER, b: FOLDER });
  assert.deepEqual(inWords(applyTree({ ...older, tree: manifest }, older.tree)), ['link mine']);
  assert.deepEqual(listEntries(older.top), [
    '1',
    'a/',
    'b/',
    'kind/',
    'mine -> elsewhere',
    'now -> 2',
    'used/',
    'used/notes',
  ]);
  assert.deepEqual([attributesOf(older.top, 'a').mode, attributesOf(older.top, 'b').mode], [0o755, 0o700]);
});

test('with only some files, links and empty folders arrive in the folders that are wanted whole', () => {
  const to = { target: 'file' };
  const root = downloaded({
    'a/b/file': 'x',
    'a/b/l': to,
    'a/b/e/l': to,
    'a/l': to,
    'a/other': 'x',
    'c/file': 'x',
    'c/e': FOLDER,
    e: FOLDER,
  });
  for (const path of ['a/other', 'c']) rmSync(join(root.top, path), { recursive: true });
  assert.deepEqual(applyTree({ ...root, unwanted: new Set([1, 2]) }), []);
  assert.deepEqual(listEntries(root.top), ['a/', 'a/b/', 'a/b/e/', 'a/b/e/l -> file', 'a/b/file', 'a/b/l -> file']);
});

test('names the links that lack their targets only because these are not chosen', () => {
  const root = downloaded({
    'a/file': 'x',
    'a/back': { target: '../b/home/file' },
    'a/chain': { target: 'direct' },
    'a/circle': { target: 'circle' },
    'a/dangling': { target: '../b/nothing' },
    'a/direct': { target: '../b/missing' },
    'a/fine': { target: 'file' },
    'a/folder': { target: '../b' },
    'a/neighbour': { target: '../b/arrived' },
    'b/arrived': 'x',
    'b/home': { target: '../a' },
    'b/missing': 'x',
  });
  rmSync(join(root.top, 'b/missing'));
  assert.deepEqual(
    applyTree({ ...root, unwanted: new Set([1, 2]) }).map(({ path, targets }) => `${path}: ${targets}`),
    ['a/back: b/home', 'a/chain: b/missing', 'a/direct: b/missing', 'a/folder: b'],
  );
  assert.ok(listEntries(root.top).includes('a/direct -> ../b/missing'));
});

test('links and folders follow the files that have other names on this disk', () => {
  const { info, manifest } = testManifest({
    'a:b/c?': 'x',
    'a:b/e': FOLDER,
    'a:b/l': { target: 'c?' },
    l: { target: 'a:b/c?' },
  });
  const { files } = infoSavedAs(info, 'copy', new Map([[0, ['a_b', 'c_']]]));
  const top = makeEntries(join(temporaryFolder(), 'copy'), 'a_b/c_');
  assert.deepEqual(applyTree({ top, tree: manifest, files, isOwnFolder: true }), []);
  assert.deepEqual(listEntries(top), ['a_b/', 'a_b/c_', 'a_b/e/', 'a_b/l -> c_', 'l -> a_b/c_']);
});

test('removing takes away our links and empty folders, and leaves what the user added', () => {
  const root = downloaded({ 'a/file': 'x', 'a/b/c': FOLDER, 'd/l': { target: '../a' }, e: FOLDER });
  applyTree(root);
  rmSync(join(root.top, 'a/file'));
  writeFileSync(join(root.top, 'e/mine'), '');
  removeTree(root);
  assert.deepEqual(listEntries(root.top), ['e/', 'e/mine']);
});
