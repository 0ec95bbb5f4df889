import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { parseInfo, type TorrentInfo } from '../../bittorrent/metainfo.ts';
import { encodeInfo, planContent } from '../../bittorrent/metainfo-create.ts';
import { POSIX_PATHS } from '../../bittorrent/torrent-paths.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { Bitfield } from '../base/bitfield.ts';
import { PEER_FILE } from '../base/peer-file.ts';
import { infoSavedAs } from '../store/base/content-info.ts';
import { sha1 } from '../store/base/local-metainfo.ts';
import { renamedFiles } from '../store/base/renamed-files.ts';
import { PeerDatabase } from '../store/database/database.ts';
import { formerPaths } from '../store/database/migrations/former-paths.ts';
import { placeDownload } from '../store/pieces/place-content.ts';
import { type RenamedPaths, storableName, storablePaths } from './disk-names.ts';
import type { NameTest } from './disk-rules.ts';

const ignoresCase: NameTest = (_, names) => new Set(names.map((name) => name.toLowerCase())).size === names.length;
const exfat: NameTest = (folder, names) => ignoresCase(folder, names) && !/[<>:"|?*]/.test(names.join(''));

function torrentOf(paths: readonly string[], name = 'top'): TorrentInfo {
  const files = paths.map((path) => ({ path: path.split('/'), length: 1 }));
  const layout = planContent(name, files, { paths: POSIX_PATHS });
  return parseInfo(encodeInfo(layout, new Uint8Array(20), { isPrivate: false }), sha1, POSIX_PATHS);
}

function pathsOf(info: TorrentInfo, renamed: RenamedPaths): Record<string, string> {
  const { files } = infoSavedAs(info, 'top', renamed);
  return Object.fromEntries(
    [...files].map(({ path }, index) => [info.files.at(index).path.slice(1).join('/'), path.slice(1).join('/')]),
  );
}

/** @param there files that an earlier run has created */
function saved(paths: readonly string[], canHold: NameTest, there: readonly string[] = []): Record<string, string> {
  const [info, folder] = [torrentOf(paths), temporaryFolder()];
  for (const path of there) {
    mkdirSync(dirname(join(folder, 'top', path)), { recursive: true });
    writeFileSync(join(folder, 'top', path), '');
  }
  const renamed = storablePaths({ info, folder, savedAs: 'top', former: new Map(), canHold });
  assert.deepEqual(storablePaths({ info, folder, savedAs: 'top', former: renamed, canHold }), renamed, 'a second run');
  return pathsOf(info, renamed);
}

describe('The names of a download', () => {
  const NAMES = ['Part 1: intro.txt', 'README', 'readme'];

  it('are changed only as far as its disk needs', () => {
    assert.deepEqual(Object.values(saved(NAMES, exfat)), ['Part 1_ intro.txt', 'README', 'readme (3)']);
    assert.deepEqual(Object.values(saved(NAMES, ignoresCase)), ['Part 1: intro.txt', 'README', 'readme (3)']);
    assert.deepEqual(Object.values(saved(['aux.c', 'end.'], exfat)), ['aux.c', 'end.']);
    assert.deepEqual(Object.values(saved(NAMES, () => false)), NAMES, 'a disk that takes no file at all');
    assert.equal(storableName(temporaryFolder(), 'Why?', exfat), 'Why_');
    assert.equal(storableName(temporaryFolder(), 'Why?', ignoresCase), 'Why?');
  });

  it('are tried on the disk only if some disks refuse them, and no trace is left', {
    skip: process.platform !== 'linux',
  }, () => {
    saved(['a', 'b/c'], () => assert.fail('the disk was asked'));
    const folder = temporaryFolder();
    assert.equal(storablePaths({ info: torrentOf(NAMES), folder, savedAs: 'top', former: new Map() }).size, 0);
    assert.deepEqual(readdirSync(folder), []);
  });

  it('stay as they are for the files that an earlier release has created', () => {
    assert.deepEqual(saved([...NAMES, 'aux.c'], exfat, ['readme', 'aux.c']), {
      'Part 1: intro.txt': 'Part 1_ intro.txt',
      README: 'README (4)',
      readme: 'readme',
      'aux.c': 'aux.c',
    });
    const info = torrentOf(['a?', 'a_', 'aux.c']);
    assert.deepEqual(Object.values(pathsOf(info, formerPaths(info, 'darwin'))), ['a_', 'a_ (2)', '_aux.c'], 'on macOS');
  });

  it('never give two files the same place on exFAT, whichever file is there already', async () => {
    const name = fc.constantFrom('a', 'A', 'a?', 'a_', 'A:', 'a (2)', 'aux');
    const folder = fc.constantFrom('', 'd/', 'D/', 'd?/', 'd_/');
    const paths = fc.uniqueArray(
      fc.tuple(folder, name).map((parts) => parts.join('')),
      { minLength: 1, maxLength: 8 },
    );
    await fc.assert(
      fc.property(paths, fc.nat(8), (given, at) => {
        const there = given.slice(at, at + 1).filter((path) => exfat('', [path]));
        const result = saved(given, exfat, there);
        assert.ok(exfat('', Object.values(result)), JSON.stringify(result));
        for (const path of there) assert.equal(result[path], path);
      }),
    );
  });

  it('are kept between runs and if the files move, but chosen anew for an empty folder', (t) => {
    const database = PeerDatabase.open(join(temporaryFolder(), PEER_FILE));
    t.after(() => database.close());
    const [first, moved, empty] = [temporaryFolder(), temporaryFolder(), temporaryFolder()];
    const [info, hash] = [torrentOf(['a', 'b']), '0'.repeat(40)];
    const renamed = new Map([[1, ['b (2)']]]);
    database.saveContent(
      { sha1: hash, folder: first, metainfo: new Uint8Array(1), renamed },
      { name: 'top', isShared: false },
    );
    const options = { info, sha1: hash, former: 'top', wanted: undefined, database, isOpen: () => false };
    assert.deepEqual(placeDownload({ ...options, folder: first }).renamed, renamed, 'a drive that is not mounted');
    for (const folder of [first, moved]) {
      mkdirSync(join(folder, 'top'));
      assert.deepEqual(placeDownload({ ...options, folder }).renamed, renamed);
    }
    assert.equal(placeDownload({ ...options, folder: empty }).renamed.size, 0);
  });

  it('are reported if they had to be changed, but not if the user chose them', () => {
    const report = (savedAs: string) => {
      const info = infoSavedAs(torrentOf(['a?', 'b'], 'Why?'), savedAs, new Map([[0, ['a_']]]));
      const files = renamedFiles({ info, savedAs, unwanted: new Bitfield(2) });
      return files.map(({ torrentPath, path }) => `${torrentPath.join('/')} -> ${path.join('/')}`);
    };
    assert.deepEqual(report('Why_'), ['Why? -> Why_', 'Why?/a? -> Why_/a_']);
    assert.deepEqual(report('mine'), ['Why?/a? -> mine/a_']);
  });
});
