import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, realpathSync, renameSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { nowNs } from '../../disk/tree/found-entries.ts';
import { filesIn } from '../../disk/tree/found-files.ts';
import { IGNORE_FILE, ignoreRules } from '../../disk/tree/ignore-rules.ts';
import { scanFolder } from '../../disk/tree/scan-folder.ts';
import { asOrdinaryUser, makeEntries } from '../../disk/tree/testing/disk-tree.ts';
import { scopeWithSettledFiles } from '../testing/in-process-machine.ts';
import { type FoundFile, findSource, isStillAsFound, type ScanOptions, type Source } from './source-files.ts';

/** Returns the folder `app` with these entries. Those that begin with `../` lie beside it. */
const app = (...entries: string[]) =>
  makeEntries(join(realpathSync(temporaryFolder()), 'data', 'app'), './', ...entries);
const pathsOf = (entries: readonly { path: readonly string[] }[]) => entries.map(({ path }) => path.join('/'));
const namesOf = ({ files }: Source) => pathsOf([...filesIn(files)]);
const linksOf = ({ links }: Source) => links.map(({ path, target }) => `${path.join('/')} -> ${target}`);
const leftOutOf = ({ leftOut }: Pick<Source, 'leftOut'>) => leftOut.map(({ path, reason }) => `${path}: ${reason}`);
const shared = async (path: string, options?: ScanOptions) =>
  namesOf(await findSource(path, options)).filter((each) => !each.endsWith(IGNORE_FILE));

describe('The scan of a folder', () => {
  it('leaves out the files that a network disk keeps only because they are open, and no similar names', async () => {
    const deleted = [
      '.__smb002A',
      '.__smbfile_silly1f',
      '.fuse_hidden0000000400000001',
      '.nfs000000000000001700000001',
      '.smbdeleteAAA3f0000',
    ];
    const similar = ['.fuse_hidden', '.nfs-notes', '.nfsrc', 'nfs000000000000001700000001'];
    const source = await findSource(app(...deleted, ...similar));
    assert.deepEqual([namesOf(source), leftOutOf(source)], [similar, deleted.map((name) => `${name}: temporary`)]);
  });

  it('finds files in the order of their whole paths, and all folders, with modes and times', async () => {
    const files = ['a-b', 'a.b/c', 'a/b', 'a/b.c/d', 'a0', '\u{1f600}', '\uff5e'];
    const path = app(...files.toReversed(), 'empty/inside/');
    chmodSync(join(path, 'a0'), 0o4750);
    chmodSync(join(path, 'empty'), 0o2700);
    for (const name of ['a0', 'empty']) utimesSync(join(path, name), 0, 1_000.25);
    const source = await findSource(path);
    assert.deepEqual(namesOf(source), files);
    assert.deepEqual(pathsOf(source.folders), ['', 'a', 'a.b', 'a/b.c', 'empty', 'empty/inside']);
    const file = [...filesIn(source.files)][4];
    const folder = source.folders[4];
    assert.deepEqual([file.mode, file.executable, file.mtimeUs], [0o750, true, 1_000_250_000]);
    assert.deepEqual([folder.mode, folder.mtimeUs, source.follows], [0o700, 1_000_250_000, undefined]);
  });

  it('keeps links that stay inside as they are, even if they lead to nothing', async () => {
    const links = ['a -> ./lib/', 'b -> a/z', 'c -> not/there', 'd -> d', 'lib/e -> ../b', 'lib/top -> ..'];
    const source = await findSource(app('lib/z', ...links));
    assert.deepEqual([linksOf(source), source.leftOut], [links, []]);
  });

  it('gives other links that end inside a target that works in a copy', async () => {
    const path = app('lib/deep/z', 'now -> lib/deep', '../back -> app/lib', 'out -> ..');
    makeEntries(
      path,
      `lib/a -> ${path}/now/z`,
      'b -> ../app/lib',
      'c -> now/../deep/z',
      'd -> ../back',
      'e -> out/app/lib',
    );
    makeEntries(path, `f -> ${path}/missing`, `g -> ${path}`);
    const source = await findSource(path);
    const links = [
      'b -> lib',
      'c -> lib/deep/z',
      'd -> lib',
      'e -> lib',
      'f -> missing',
      'g -> .',
      'lib/a -> ../now/z',
    ];
    assert.deepEqual([linksOf(source), leftOutOf(source)], [[...links, 'now -> lib/deep'], ['out: outside-link']]);
  });

  it('names links that lead outside in any way, special files, and unfinished work', async () => {
    const outside = ['a -> ../secret', 'b -> a', 'c -> lib/top/..', 'd -> /', 'e -> ../nothing', 'f -> ../app2/x'];
    const own = ['.lesson.swarmkeeper/', '.swarmkeeper-Ab12/', 'big.iso.1a2b3c4d.swarmkeeper-part'];
    const path = app('file', '../secret', '../app2/x', 'lib/top -> ..', ...outside, ...own, 'loop -> ../app/loop');
    execFileSync('mkfifo', [join(path, 'pipe')]);
    const source = await findSource(path);
    const expected = [
      ...outside.map((link) => `${link[0]}: outside-link`),
      ...own.map((name) => `${name.replace('/', '')}: temporary`),
      ...['loop: link-loop', 'pipe: special-file'],
    ];
    assert.deepEqual(leftOutOf(source).sort(), expected.sort());
    assert.deepEqual(
      [namesOf(source), linksOf(source), source.leftOut.filter(({ reason }) => reason === 'invalid-name')],
      [['file'], ['lib/top -> ..'], []],
    );
  });

  it('follows links that lead outside on request, but not in a circle', async () => {
    const path = app('file', '../one', '../pkg/cli.js', '../pkg/.bin/cli -> ../cli.js', '../pkg/home -> ../app/file');
    makeEntries(path, '../pkg/other -> ../other', '../other/back -> ../pkg', '../other/x', 'inside -> file');
    makeEntries(path, 'one -> ../one', 'deps/pkg -> ../../pkg', 'up -> ..', 'gone -> ../gone', 'null -> /dev/null');
    const source = await findSource(path, { followLinks: true });
    assert.deepEqual(namesOf(source), ['deps/pkg/cli.js', 'deps/pkg/other/x', 'file', 'one']);
    assert.deepEqual(linksOf(source), [
      ...[
        'deps/pkg/.bin/cli -> ../cli.js',
        'deps/pkg/home -> ../../file',
        'deps/pkg/other/back -> ..',
        'inside -> file',
      ],
    ]);
    assert.deepEqual(leftOutOf(source), ['gone: broken-link', 'null: special-file', 'up: link-loop']);
    assert.equal(source.follows, 'all');
  });

  it('keeps links that lead to a followed link, or through one', async () => {
    const links = ['a -> b', 'b -> blobs/one', 'c -> pkg/x', 'z -> pkg'];
    const path = app('../one', '../pkg/x', 'blobs/one -> ../../one', 'pkg -> ../pkg', ...links);
    makeEntries(path, `zz -> ${path}/blobs/one`);
    const source = await findSource(path, { followLinks: true });
    assert.deepEqual(namesOf(source), ['blobs/one', 'pkg/x']);
    assert.deepEqual([linksOf(source), source.leftOut], [[...links, 'zz -> blobs/one'], []]);
  });

  it('follows or names such a link if its target is not shared', async () => {
    const path = app('../one', 'blobs/one -> ../../one', 'a -> blobs/one', 'b -> gone', 'gone -> ../gone');
    const source = await findSource(path, { followLinks: true, exclude: ['blobs'] });
    assert.deepEqual([namesOf(source), linksOf(source)], [['a'], []]);
    assert.deepEqual(leftOutOf(source), ['b: broken-link', 'blobs: excluded', 'gone: broken-link']);
  });

  it('follows the link that it is given, and keeps its name', async () => {
    const path = app('file', '../latest -> app', '../one -> app/file', '../broken -> nothing');
    const found = async (name: string) => {
      const source = await findSource(join(dirname(path), name));
      return [source.name, source.folder, source.follows, namesOf(source)];
    };
    assert.deepEqual(await found('latest'), ['latest', dirname(path), 'top', ['file']]);
    assert.deepEqual(await found('one'), ['one', dirname(path), 'top', ['']]);
    await assert.rejects(found('broken'), {
      code: 'NOT_FOUND',
      message: /it is a link to nothing, and there is no such/,
    });
  });

  it('skips and names what the user may not read, but not the folder itself or an ignore file', () => {
    const path = app('file', 'secret', 'lost+found/x', 'listed/x', `sub/${IGNORE_FILE}`);
    const modes = { '../..': 0o755, '..': 0o755, secret: 0o000, 'lost+found': 0o000, listed: 0o444 };
    for (const [name, mode] of Object.entries(modes)) chmodSync(join(path, name), mode);
    const scan = (fullPath: string) =>
      asOrdinaryUser(() =>
        scanFolder({ path: fullPath, beganNs: nowNs(), onFile: () => {}, isCancelled: () => false }),
      );
    try {
      const scanned = scan(path);
      assert.deepEqual(leftOutOf(scanned), ['listed: unreadable', 'lost+found: unreadable', 'secret: unreadable']);
      assert.deepEqual(pathsOf(scanned.folders), ['', 'sub']);
      assert.throws(() => scan(join(path, 'lost+found')), { code: 'NOT_READABLE', message: /no permission/ });
      chmodSync(join(path, 'sub', IGNORE_FILE), 0);
      assert.throws(() => scan(path), { code: 'NOT_READABLE', message: /the ignore file .* no permission/ });
    } finally {
      for (const name of Object.keys(modes)) chmodSync(join(path, name), 0o755);
    }
  });

  it('does not enter a folder that became a link after it was listed', () => {
    const path = app('a', 'b/file', '../private/empty/', '../private/secret');
    const files: string[] = [];
    const onFile = (file: FoundFile) => {
      if (files.push(file.path.join('/')) > 1) return;
      renameSync(join(path, 'b'), join(path, '../b'));
      makeEntries(path, 'b -> ../private');
    };
    const { folders } = scanFolder({ path, beganNs: nowNs(), onFile, isCancelled: () => false });
    assert.deepEqual([files, pathsOf(folders)], [['a'], ['']]);
  });

  it('says why a folder has nothing to share', async () => {
    const refused = (path: string, message: RegExp, options?: ScanOptions) =>
      assert.rejects(findSource(path, options), { code: 'EMPTY', message });
    await refused(app('a/b/', 'l -> a'), /no regular files, and a torrent needs one/);
    await refused(app('../x', 'l -> ../x'), /l is a link that leads outside; add --follow-links/);
    await refused(app('a.o'), /a\.o is excluded/, { exclude: ['*.o'] });
  });

  it('notices a file that was added or renamed since, also in a folder that had settled', async () => {
    const path = app('a/file');
    utimesSync(join(path, 'a'), 0, 0);
    const source = await findSource(path, { scope: scopeWithSettledFiles() });
    assert.equal(await isStillAsFound(source), true);
    renameSync(join(path, 'a/file'), join(path, 'a/other'));
    assert.equal(await isStillAsFound(source), false);
    renameSync(join(path, 'a/other'), join(path, 'a/file'));
    assert.equal(await isStillAsFound(source), true);
  });
});

describe('Patterns', () => {
  const nested = () => {
    const path = app(
      'a.log',
      'build/x',
      'keep.log',
      'sub/b.log',
      'sub/build/c.log',
      'sub/build/y',
      'sub/z',
      'top',
      'sub/top',
    );
    writeFileSync(join(path, IGNORE_FILE), '# not shared\n*.log\n!keep.log\nbuild/\n/top\n');
    writeFileSync(join(path, 'sub', IGNORE_FILE), '!b.log\n!build\n/z\n');
    return path;
  };

  it('of the nearest ignore file decide, as in git, and a watcher can ask for them', async () => {
    const path = nested();
    assert.deepEqual(await shared(path), ['keep.log', 'sub/b.log', 'sub/build/y', 'sub/top']);
    const source = await findSource(path);
    const ignored = ['a.log', 'build', 'sub/build/c.log', 'sub/z', 'top'];
    assert.deepEqual(
      leftOutOf(source),
      ignored.map((each) => `${each}: ignored`),
    );
    const isIgnored = ignoreRules(source);
    const asked = ['build/new', 'sub/build/new', 'sub/new/z', 'new/x.log', 'x.swarmkeeper-part'];
    assert.deepEqual(
      asked.map((each) => isIgnored(each.split('/'), false)),
      [true, false, false, true, true],
    );
  });

  it('of the command line come before all ignore files', async () => {
    const exclude = ['b.log', '!a.log', 'sub/build/'];
    assert.deepEqual(await shared(nested(), { exclude }), ['a.log', 'keep.log', 'sub/top']);
  });

  it('of the command line may be paths as a shell completes them', async () => {
    const path = app('answers/x', 'sub/answers/x');
    const joined = ['app//answers', 'app/./answers', './/answers', `${path}//answers`];
    for (const typed of [
      './answers',
      'app/answers/',
      './data/app/answers',
      '../app/answers',
      `${path}/answers`,
      ...joined,
    ]) {
      assert.deepEqual(await shared(path, { exclude: [typed] }), ['sub/answers/x'], typed);
    }
    const odd = app('#1#', 'take[1].wav', 'cafe\u0301', '...', 'x');
    assert.deepEqual(await shared(odd, { exclude: ['#1#', 'take[1].wav', 'caf\u00e9'] }), ['...', 'x']);
  });

  it('exclude a path that the shell has put among those to share', async () => {
    const path = app('a.jpg', 'secret.txt');
    await assert.rejects(findSource(join(path, 'secret.txt'), { exclude: ['*.txt'] }), { code: 'EXCLUDED' });
    await assert.rejects(findSource(path, { exclude: ['app/'] }), { code: 'EXCLUDED' });
    assert.deepEqual(await shared(path, { exclude: ['*', '!*.jpg'] }), ['a.jpg']);
  });

  it('exclude such a path however the shell has completed both', async () => {
    const path = app('private/x', 'a.key', 'public/x', 'public/private/x');
    for (const way of ['./', 'app/', './data/app//', '../app/', `${path}/`]) {
      for (const [name, typed] of [
        ['private', 'private'],
        ['private', 'private/'],
        ['a.key', '*.key'],
      ]) {
        const exclude = [way + typed];
        await assert.rejects(findSource(join(path, name), { exclude }), { code: 'EXCLUDED' }, exclude[0]);
        assert.ok((await shared(join(path, 'public'), { exclude })).includes('x'), exclude[0]);
      }
    }
    for (const typed of ['/private', 'other/private', 'pp/private', '*/private']) {
      assert.deepEqual(await shared(join(path, 'private'), { exclude: [typed] }), ['x'], typed);
    }
  });

  it('of the command line may be absolute paths that lead to the folder through links', async () => {
    const path = app('answers/x', 'sub/answers/x', '../../home -> data', '../latest -> app');
    const latest = join(path, '../latest');
    const home = join(path, '../../home');
    assert.deepEqual(await shared(path, { exclude: [`${home}/app/answers`] }), ['sub/answers/x']);
    assert.deepEqual(await shared(latest, { exclude: [`${path}/answers/`] }), ['sub/answers/x']);
    assert.deepEqual(await shared(path, { exclude: ['x', `!${latest}/sub/*/x`] }), ['sub/answers/x']);
    await assert.rejects(findSource(path, { exclude: [`${home}/app`] }), { code: 'EXCLUDED' });
  });

  it('are read in the encodings of Windows, and an ignore file in any other one is an error', async () => {
    const path = app('a', 'b\u00e4', 'c');
    const text = '\ufeffa\r\nb\u00e4 \r\n';
    for (const bytes of [Buffer.from(text), Buffer.from(text, 'utf16le'), Buffer.from(text, 'utf16le').swap16()]) {
      writeFileSync(join(path, IGNORE_FILE), bytes);
      assert.deepEqual(await shared(path), ['c']);
    }
    writeFileSync(join(path, IGNORE_FILE), `\ufeffc\r\n\ufeffa\r\n`);
    assert.deepEqual(await shared(path), ['b\u00e4']);
    writeFileSync(join(path, IGNORE_FILE), Buffer.from('b\u00e4', 'latin1'));
    await assert.rejects(findSource(path), { code: 'NOT_READABLE', message: /save it as UTF-8/ });
    writeFileSync(join(path, IGNORE_FILE), Buffer.from('# f\u00fcr alle\na', 'latin1'));
    assert.deepEqual(await shared(path), ['b\u00e4', 'c']);
  });

  it('that were appended in another encoding are an error', async () => {
    const path = app('a', 'bb', 'c');
    const narrow = Buffer.from('bb\r\n');
    const wide = Buffer.from('\ufeffa\r\n', 'utf16le');
    for (const parts of [
      [narrow, wide.subarray(2)],
      [wide, narrow],
    ]) {
      writeFileSync(join(path, IGNORE_FILE), Buffer.concat(parts));
      await assert.rejects(findSource(path), { code: 'NOT_READABLE', message: /mixes encodings/ });
    }
  });

  it('have any line end, but the lines for the icons of macOS keep their carriage return', async () => {
    const path = app('Icon/x', 'Icon\r', 'a', 'b');
    const ignored = async (text: string) => {
      writeFileSync(join(path, IGNORE_FILE), text);
      return (await findSource(path)).leftOut.filter(({ reason }) => reason === 'ignored').map((each) => each.path);
    };
    for (const icon of ['Icon\r\r\n', 'Icon\r\r', '**/Icon\r\r\n\r\r\n', 'Icon[\r]\n', 'Icon[\r]\r\n', 'Icon?']) {
      assert.deepEqual(await ignored(`a\n${icon}`), ['Icon\r', 'a'], JSON.stringify(icon));
    }
    for (const end of ['\n', '\r\n', '\r', '\r\r\n']) {
      assert.deepEqual(await ignored(['# a list', 'a', 'Icon', ''].join(end)), ['Icon', 'a'], JSON.stringify(end));
    }
  });

  it('with two readings leave out what either of them ignores', async () => {
    const left = async (text: string, ...entries: string[]) => {
      const path = app('kept', ...entries);
      writeFileSync(join(path, IGNORE_FILE), text);
      return (await shared(path)).filter((each) => each !== 'kept');
    };
    assert.deepEqual(await left('d**/a', 'da', 'd/a', 'dx/y/a', 'dx/ya', 'x/d/a'), ['dx/ya', 'x/d/a']);
    assert.deepEqual(await left('**\\/a\nb\\/**/c', 'x/y/a', 'b/c'), []);
    assert.deepEqual(await left('a\n!d**/a', 'dx/a', 'dx/y/a'), ['dx/a']);
    assert.deepEqual(await left('?.a\n??.b\n[\u00e4\u00f6].c', '\u00e4.a', '\u00e4.b', '\u00e4.c', '\u00fc.c'), [
      '\u00fc.c',
    ]);
    assert.deepEqual(await left('**/a\nb/**', 'x\u2028y/a', 'b/x\u2028y'), []);
  });
});
