import assert from 'node:assert/strict';
import { existsSync, readFileSync, renameSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { describe, it, type TestContext } from 'node:test';
import { MAX_LINKS } from '../../../bittorrent/bep47.ts';
import { tableOf } from '../../../bittorrent/files/table-builder.ts';
import { withValidPaths } from '../../../bittorrent/files/table-paths.ts';
import { POSIX_PATHS } from '../../../bittorrent/torrent-paths.ts';
import { atOnce } from '../../../runtime/steps.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { Bitfield } from '../../base/bitfield.ts';
import { groupNotCopied } from '../../disk/tree/not-copied.ts';
import { listEntries, makeEntries } from '../../disk/tree/testing/disk-tree.ts';
import { refusedLinks, torrentTree } from '../../disk/tree/torrent-tree.ts';
import { wantedTree } from '../../disk/tree/wanted-tree.ts';
import { PIECE, TestCopy } from '../testing/test-copy.ts';
import type { TestLinks } from '../testing/with-links.ts';

/** Each fills one piece. */
const FILES = { a: 'a'.repeat(PIECE), 'lib/a': 'b'.repeat(PIECE), 'lib/v1/b': 'c'.repeat(PIECE) };

function copyWith(t: TestContext, ...links: TestLinks): TestCopy {
  return new TestCopy(t, FILES, temporaryFolder(), links);
}

async function download(copy: TestCopy): Promise<TestCopy> {
  await copy.begin();
  await copy.complete();
  return copy;
}

async function restart(copy: TestCopy): Promise<void> {
  await copy.open();
  await copy.storage.of(copy.sha1).claim({ isAsked: false });
  await copy.storage.of(copy.sha1).finish(true);
}

function linksOf(copy: TestCopy): string[] {
  return listEntries(copy.path()).filter((entry) => entry.includes(' -> '));
}

function lacksOf(copy: TestCopy): string[] {
  return copy.reports.at(-1)!.map(({ path, reason }) => `${path}: ${reason}`);
}

describe('a link in a torrent', () => {
  const created: Record<string, [listed: string[], onDisk?: string[]]> = {
    'leads to a file or a folder': [['f -> a', 'g -> lib/v1', 'h -> .']],
    'leads to or through another link': [['f -> g', 'g -> lib/v1', 'h -> f/b']],
    'starts at the folder of the torrent': [['lib/v1/f -> lib/a'], ['lib/v1/f -> ../a']],
    'starts at its own folder if only that fits': [['lib/f -> v1', 'lib/g -> f/b', 'lib/v1/h -> ../../a']],
    'follows BEP 47 if both fit': [['lib/f -> a'], ['lib/f -> ../a']],
    'starts at its own folder after a dot': [['lib/f -> ./a'], ['lib/f -> a']],
    'may lead to nothing': [['lib/f -> nothing'], ['lib/f -> ../nothing']],
    'may be part of a circle': [['f -> g', 'g -> f', 'h -> h']],
    'may climb out of a real folder': [['f -> lib/v1/../a'], ['f -> lib/a']],
    'gets a folder that has no files': [['f -> only', 'only/deep/g -> ../../a']],
  };
  for (const [title, [listed, onDisk = listed]] of Object.entries(created)) {
    it(title, async (t) => {
      const copy = await download(copyWith(t, ...listed));
      assert.deepEqual(linksOf(copy), onDisk);
      assert.deepEqual(lacksOf(copy), []);
    });
  }

  const refused: Record<string, [TestLinks, RegExp]> = {
    'climbs out': [['f -> ../x', 'lib/f -> ../../x', 'g -> lib/../../x'], /could lead outside/],
    'is absolute': [['f -> /etc', { path: ['g'], 'symlink path': ['/etc'] }], /could lead outside/],
    'climbs out of another link': [['f -> top/..', 'g -> top/../x'], /could lead outside/],
    'has no target': [[{ path: ['f'] }, { path: ['g'], 'symlink path': [] }], /no valid target/],
    'has a malformed target': [
      [
        { path: ['f'], 'symlink path': 'a' },
        { path: ['g'], 'symlink path': [1] },
      ],
      /no valid/,
    ],
    'has too long a target': [[`f -> ${'x/'.repeat(3000)}x`], /no valid target/],
    'has a target that no disk can store': [['f -> x\0y'], /does not allow/],
    'has an invalid path': [['../f -> a', `${'x'.repeat(256)} -> a`, 'x\\y -> a', { path: [] }], /does not allow/],
    'has the path of another entry': [['a -> lib', 'lib -> a', 'lib/v1 -> .', 'top -> a'], /something else under/],
    'lies below a file': [['a/f -> a'], /a file in place of its folder/],
    'has a name of our own': [['x.1a2b3c4d.swarmkeeper-part -> a'], /needs such names/],
  };
  for (const [title, [links, reason]] of Object.entries(refused)) {
    it(`is left out and named if it ${title}`, async (t) => {
      const copy = await download(copyWith(t, 'top -> .', ...links));
      const entries = ['tree/', 'tree/a', 'tree/lib/', 'tree/lib/a', 'tree/lib/v1/', 'tree/lib/v1/b', 'tree/top -> .'];
      assert.deepEqual(listEntries(copy.folder), entries);
      assert.equal(lacksOf(copy).length, links.length);
      for (const lack of lacksOf(copy)) assert.match(lack, reason);
    });
  }

  it('gives way to the folder of another link', async (t) => {
    const copy = await download(copyWith(t, 'd -> lib', 'd/f -> a'));
    assert.deepEqual(linksOf(copy), ['d/f -> ../a']);
    assert.deepEqual(lacksOf(copy), ['d: the torrent has something else under its name']);
  });

  it("neither replaces nor follows the user's files and links, and removal leaves them", async (t) => {
    const copy = copyWith(t, 'file -> a', 'link -> a', 'out/f -> a', 'via -> away/x', '.hidden -> a', 'ok -> a');
    const outside = temporaryFolder();
    const users = [`away -> ${outside}`, 'file', 'link -> file', `out -> ${outside}`];
    makeEntries(copy.path(), ...users);
    await download(copy);
    const named = copy.reports[0].filter(({ what }) => what === 'link').map(({ path }) => path);
    assert.deepEqual(named.sort(), ['.hidden', 'file', 'link', 'out/f', 'via']);
    assert.deepEqual(listEntries(outside), []);
    assert.equal(readFileSync(copy.path('file'), 'utf8'), 'file');
    await copy.storage.remove(copy.sha1, true);
    assert.partialDeepStrictEqual(listEntries(copy.path()), users);
    assert.ok(!existsSync(copy.path('a')));
  });

  it('is deleted with the files, unless the user has changed it', async (t) => {
    const copy = await download(copyWith(t, 'f -> a', 'g -> a', 'only/h -> lib'));
    unlinkSync(copy.path('g'));
    makeEntries(copy.path(), 'g -> mine');
    await copy.storage.remove(copy.sha1, true);
    assert.deepEqual(listEntries(copy.path()), ['g -> mine']);
  });

  it('comes last, also after a restart, and stays away once the user has deleted it', async (t) => {
    const copy = copyWith(t, 'f -> a', 'g -> a');
    await copy.begin();
    await copy.put([0]);
    assert.deepEqual(linksOf(copy), []);
    await download(copy);
    unlinkSync(copy.path('g'));
    await restart(copy);
    assert.deepEqual(linksOf(copy), ['f -> a']);
  });

  it('arrives with all files of its folder, and is named only then', async (t) => {
    const copy = copyWith(t, 'f -> a', 'bad -> /', 'lib/v1/g -> ../../a', 'lib/v1/bad -> /');
    await copy.open();
    const unwanted = new Bitfield(copy.tree.info.files.length);
    for (const index of [0, 1]) unwanted.add(index);
    await copy.storage.of(copy.sha1).choose(unwanted);
    await copy.storage.of(copy.sha1).claim();
    await copy.put([2]);
    await copy.storage.of(copy.sha1).finish(true);
    assert.deepEqual(linksOf(copy), ['lib/v1/g -> ../../a']);
    assert.partialDeepStrictEqual(copy.reports, [[{ path: 'lib/v1/bad' }, { path: 'lib/v1/g', targets: ['a'] }]]);
    assert.equal(lacksOf(copy).length, 2);
    await copy.storage.of(copy.sha1).choose(new Bitfield(unwanted.size));
    await download(copy);
    assert.deepEqual(linksOf(copy), ['f -> a', 'lib/v1/g -> ../../a']);
  });

  it('is added to what an earlier release has finished, but not while the user has moved that away', async (t) => {
    const copy = await download(copyWith(t, 'f -> a'));
    await copy.close();
    unlinkSync(copy.path('f'));
    using database = new DatabaseSync(join(copy.dataFolder, 'peer.db'));
    database.exec('DELETE FROM APPLIED');
    renameSync(copy.path(), join(copy.folder, 'moved'));
    await restart(copy);
    assert.ok(!existsSync(copy.path()));
    renameSync(join(copy.folder, 'moved'), copy.path());
    await restart(copy);
    assert.deepEqual(linksOf(copy), ['f -> a']);
  });

  it("follows a file whose name was repaired, and does not take that file's new name", () => {
    const link = (name: string) => ({ path: [name], length: 0, kind: 'link' as const });
    const files = withValidPaths(tableOf('top', [link('f'), link('x_y'), { path: ['x\\y'], length: 1 }]), POSIX_PATHS);
    const tree = atOnce(
      torrentTree({
        files,
        linkTargets: new Map([
          [0, 'x\\y'],
          [1, 'f'],
        ]),
      }),
    );
    assert.deepEqual(wantedTree(tree, files).links, [{ path: ['f'], target: 'x_y' }]);
    assert.partialDeepStrictEqual(refusedLinks(tree, files, undefined), [{ path: 'x_y' }]);
  });

  it('is counted if the torrent has too many', () => {
    const links = ['f', 'g', 'h'].map((name) => ({ path: [name], length: 0, kind: 'link' as const }));
    const files = tableOf('top', links);
    const tree = atOnce(torrentTree({ files, linkTargets: new Map([[0, 'x']]) }));
    const [group] = groupNotCopied(refusedLinks(tree, files, undefined));
    assert.partialDeepStrictEqual(group, { count: 2, paths: ['g'] });
    assert.match(group.reason, new RegExp(`more than ${MAX_LINKS}`));
  });
});
