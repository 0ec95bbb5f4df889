import assert from 'node:assert/strict';
import { chmodSync, linkSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { LIST_LIMITS, SHORT_LIST_LIMITS } from '../../../bittorrent/list-limits.ts';
import { parseMetainfo } from '../../../bittorrent/metainfo.ts';
import { MAX_PATH_BYTES, POSIX_PATHS } from '../../../bittorrent/torrent-paths.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { parseManifest } from '../../base/manifest/parse-manifest.ts';
import { DownloadManager } from '../../content/download-manager.ts';
import { makeEntries } from '../../disk/tree/testing/disk-tree.ts';
import { readMetainfo, sha1 } from '../base/local-metainfo.ts';
import { scopeWithSettledFiles } from '../testing/in-process-machine.ts';
import { makeTorrent } from './make-torrent.ts';
import { findSource, SourceError } from './source-files.ts';

const KIB = 1024;
const bytes = (length: number, salt = 1) => Uint8Array.from({ length }, (_, i) => (i * 31 + (i >> 7) * salt) & 0xff);

function folderOf(): string {
  const folder = join(temporaryFolder(), 'shared');
  mkdirSync(join(folder, 'b', 'deep'), { recursive: true });
  writeFileSync(join(folder, 'b', 'deep', 'file'), bytes(100_000));
  writeFileSync(join(folder, 'a'), bytes(40_000, 3));
  writeFileSync(join(folder, 'empty'), '');
  chmodSync(join(folder, 'a'), 0o755);
  symlinkSync('/etc/passwd', join(folder, 'link'));
  symlinkSync('..', join(folder, 'b', 'loop'));
  return folder;
}
const refusal = (code: string) => (error: unknown) => error instanceof SourceError && error.code === code;

describe('A torrent created from files', () => {
  it('matches each file, and leaves out links', async (t) => {
    const path = folderOf();
    const progress: number[] = [];
    const made = await makeTorrent(path, {
      pieceLength: 32 * KIB,
      trackers: [['udp://a:1']],
      comment: 'hello',
      onProgress: (done, total) => progress.push(done / total),
    });
    const { info, trackers, comment } = readMetainfo(made.metainfo);
    const files = [...info.files].filter(({ kind }) => kind === 'file');
    assert.deepEqual(
      files.map((file) => [file.path.join('/'), file.length, file.executable]),
      [
        ['shared/a', 40_000, true],
        ['shared/b/deep/file', 100_000, false],
        ['shared/empty', 0, false],
      ],
    );
    assert.deepEqual([trackers, comment, progress.at(-1)], [[['udp://a:1']], 'hello', 1]);
    const manager = new DownloadManager({ dataFolder: temporaryFolder() });
    t.after(() => manager.close());
    const download = await manager.add(made);
    await download.settled();
    assert.equal(download.state, 'seeding');
  });

  it('has the table that a parse of it gives', async () => {
    const path = folderOf();
    for (let file = 0; file < 1_000; file++) writeFileSync(join(path, 'b', `${file}`), 'x');
    const { metainfo } = await makeTorrent(path);
    const { files } = readMetainfo(metainfo).info;
    assert.deepEqual([...files], [...parseMetainfo(metainfo, sha1, POSIX_PATHS).info.files]);
  });

  it('leaves out files and folders with names that a torrent cannot contain, and says which', async () => {
    const path = folderOf();
    const named = (name: Buffer | string) => Buffer.concat([Buffer.from(`${path}/`), Buffer.from(name)]);
    writeFileSync(named(Buffer.from('caf\xe9.jpg', 'latin1')), 'x');
    writeFileSync(named('caf\ufffd.jpg'), 'valid');
    writeFileSync(named('b/AC\\DC.mp3'), 'x');
    mkdirSync(named(Buffer.from('\xfcber', 'latin1')));
    const { metainfo, skipped } = await makeTorrent(path);
    assert.deepEqual(skipped, ['b/AC\\DC.mp3', 'caf\ufffd.jpg', '\ufffdber']);
    const names = [...readMetainfo(metainfo).info.files].map((file) => file.path.slice(1).join('/'));
    assert.deepEqual(names, ['a', 'b/deep/file', 'caf\ufffd.jpg', 'empty']);
  });

  it('names files that every client would take for padding', async (t) => {
    const path = folderOf();
    writeFileSync(join(path, '_____padding_file_0'), new Uint8Array(100));
    writeFileSync(join(path, '_____padding_file_1'), 'data');
    const made = await makeTorrent(path);
    assert.deepEqual(made.skipped, ['_____padding_file_0', '_____padding_file_1']);
    assert.deepEqual(readMetainfo(made.metainfo).info.withheld, made.skipped);
    const manager = new DownloadManager({ dataFolder: temporaryFolder() });
    t.after(() => manager.close());
    const download = await manager.add(made);
    await download.settled();
    assert.equal(download.state, 'seeding');
  });

  it('leaves out and names whatever has a path that is too long', async () => {
    const path = folderOf();
    const deep = Array<string>(8).fill('d'.repeat(250)).join('/');
    const longest = `${deep}/`.padEnd(MAX_PATH_BYTES - 'shared/'.length, 'a');
    const file = `${longest}a`;
    const folder = `${deep}/${'b'.repeat(100)}`;
    const link = `${deep}/${'c'.repeat(100)}`;
    // The target fits a link only until it has to climb out of its folder.
    const far = `${'e/'.repeat(60)}far`;
    const target = `${path}/`.padEnd(4_090, `${'x'.repeat(250)}/`);
    makeEntries(path, longest, file, `${folder}/`, `${link} -> x`, `${far} -> ${target}`);
    const { metainfo, manifest, skipped } = await makeTorrent(path);
    assert.deepEqual(skipped, [file, folder, link, far]);
    const { info } = parseManifest(manifest, readMetainfo(metainfo).info);
    assert.ok(info.files.has(`shared/${longest}`));
  });

  it('is refused if an empty file gets data while the others are hashed', async () => {
    const path = folderOf();
    // Only in a folder that has settled are the files not scanned again.
    const making = makeTorrent(path, {
      scope: scopeWithSettledFiles(),
      onProgress: () => writeFileSync(join(path, 'empty'), 'data'),
    });
    await assert.rejects(making, refusal('CHANGED'));
  });

  it('is the same for the same files, and differs if it is private or its hashes differ', async () => {
    const path = folderOf();
    const hashOf = async (options: Parameters<typeof makeTorrent>[1]) => {
      const { info } = readMetainfo((await makeTorrent(path, options)).metainfo);
      return Buffer.from(info.infoHash).toString('hex');
    };
    const first = await hashOf({});
    assert.equal(await hashOf({ comment: 'not part of the info' }), first);
    assert.notEqual(await hashOf({ isPrivate: true }), first);
    writeFileSync(join(path, 'a'), bytes(40_000, 4));
    assert.notEqual(await hashOf({}), first);
  });

  it('can have a single file of any number of pieces', async () => {
    const path = join(temporaryFolder(), 'one.bin');
    for (const length of [0, 1, 64 * KIB, 3_000_000]) {
      writeFileSync(path, bytes(length));
      const made = await makeTorrent(path, { pieceLength: 64 * KIB });
      const { info } = readMetainfo(made.metainfo);
      assert.deepEqual([info.name, info.isFolder, info.size], ['one.bin', false, length]);
    }
  });

  it('is seeded without hashing the files again', async (t) => {
    const made = await makeTorrent(folderOf());
    const manager = new DownloadManager({ dataFolder: temporaryFolder() });
    t.after(() => manager.close());
    const download = await manager.add({ ...made, hashedStates: made.states });
    await download.settled();
    assert.equal(download.state, 'seeding');
  });

  it('is refused before hashing if the list of its files is too long', async (t) => {
    // The real limit would take 130,000 files. The scan sees this one because it runs on this thread.
    const limit = SHORT_LIST_LIMITS.bytes;
    t.mock.property(LIST_LIMITS, 'bytes', limit);
    const scope = scopeWithSettledFiles();
    const path = temporaryFolder();
    const deep = join(path, ...Array<string>(7).fill('d'.repeat(250)));
    mkdirSync(deep, { recursive: true });
    const onProgress = () => assert.fail('it hashes');
    const tooLong = { code: 'LIST_TOO_LONG', message: /list of its files.* 256 MiB; share its folders one by one/ };
    writeFileSync(join(deep, 'first'), 'x');
    // Only the torrent as a whole is too long.
    await assert.rejects(makeTorrent(path, { scope, onProgress, comment: 'x'.repeat(limit - 1_000) }), tooLong);
    // The names alone are too long.
    for (let i = 0; i < limit / 2_000; i++) linkSync(join(deep, 'first'), join(deep, `${i}`.padEnd(230, 'x')));
    await assert.rejects(findSource(path, { scope }), tooLong);
  });

  it('fails with the reason if the files cannot be shared', async () => {
    const folder = temporaryFolder();
    await assert.rejects(makeTorrent(join(folder, 'none')), refusal('NOT_FOUND'));
    await assert.rejects(makeTorrent(folder), refusal('EMPTY'));
    await assert.rejects(makeTorrent('/dev/null'), refusal('NOT_FOUND'));
    const path = folderOf();
    await assert.rejects(makeTorrent(path, { signal: AbortSignal.abort() }), refusal('ABORTED'));
    const growing = makeTorrent(path, { onProgress: () => writeFileSync(join(path, 'late'), 'x') });
    await assert.rejects(growing, refusal('CHANGED'));
  });
});
