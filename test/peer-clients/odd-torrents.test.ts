// Torrents with the mistakes that other programs make. Those that libtorrent reads must give the same content here.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { readMetainfo } from '../../src/peer/store/base/local-metainfo.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { missingLibtorrent, SYSTEM_PYTHON } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { Stage } from '../peer/stage.ts';
import { startLibtorrent } from './libtorrent.ts';
import { TRACKERS_ONLY } from './other-client.ts';

const skip = missingLibtorrent();
const KIB = 1024;
const MIB = 1024 * KIB;

// The torrents are written as text with one character for each byte, because our encoder makes none of these mistakes.
const string = (text: string) => `${text.length}:${text}`;
const list = (...items: string[]) => `l${items.join('')}e`;
const path = (...names: string[]) => `4:path${list(...names.map(string))}`;
const file = (length: number, ...names: string[]) => `d6:lengthi${length}e${path(...names)}e`;
const files = (...entries: string[]) => `5:files${list(...entries)}`;
const name = (text: string) => `4:name${string(text)}`;

/** @param fields those of `info`, except for the pieces */
function torrentOf(fields: string, content: Uint8Array, pieceLength = 16 * KIB): Buffer {
  let hashes = '';
  for (let at = 0; at < content.length; at += pieceLength) {
    hashes += hash('sha1', content.subarray(at, at + pieceLength), 'buffer').toString('latin1');
  }
  return Buffer.from(`d4:infod${fields}12:piece lengthi${pieceLength}e6:pieces${string(hashes)}ee`, 'latin1');
}

interface Reading {
  readonly sha1: string;
  readonly pieceLength: number;
  readonly isPrivate: boolean;
  readonly files: readonly { path: string; offset: number; length: number; isPad: boolean }[];
}

function readByLibtorrent(torrents: readonly Buffer[]): (Reading | null)[] {
  const input = JSON.stringify(torrents.map((torrent) => torrent.toString('base64')));
  const script = join(import.meta.dirname, 'read-torrents.py');
  return JSON.parse(execFileSync(SYSTEM_PYTHON, [script], { input, encoding: 'utf8', maxBuffer: 64 * MIB }));
}

test('torrents that libtorrent reads have the same info-hash, and their files the same bytes', { skip }, async () => {
  const anyName = fc.constantFrom(
    ...['a', 'A', 'b.txt', '', '.', '...', ' ', '/', '/etc', 'a/b', 'a//', '../../x', 'a\\b', 'C:\\x', 'a\0b', '\n'],
    ...['nul', 'caf\xe9', '\xe2\x80\xaeexe', 'x'.repeat(300), '_____padding_file_0'],
  );
  const anyPath = fc.array(anyName, { minLength: 1, maxLength: 3 }).map((names) => path(...names));
  const anyLength = fc.constantFrom('i10e', 'i010e', 'i10e6:lengthi7e').map((value) => `6:length${value}`);
  const some = (...fields: string[]) =>
    fc.shuffledSubarray(fields, { maxLength: Math.min(3, fields.length) }).map((each) => each.join(''));
  const entry = fc.oneof(
    fc
      .tuple(
        anyLength,
        anyPath,
        some('4:attr1:x', '4:attri1e', '10:path.utf-8i1e', '10:path.utf-8l1:ue', '5:mtimei-0e'),
      )
      .map((fields) => ({ text: `d${fields.join('')}e`, length: 10 })),
    fc
      .tuple(fc.constantFrom('4:attr1:l', '4:attr2:pl'), anyPath, some('6:lengthi10e', '12:symlink pathl2:..1:xe'))
      .map((fields) => ({ text: `d${fields.join('')}e`, length: 0 })),
    some('4:pathle', '4:path1:a').map((fields) => ({ text: `d4:attr1:p6:lengthi6e${fields}e`, length: 6 })),
    anyPath.map((names) => ({ text: `d6:lengthi00e${names}e`, length: 0 })),
  );
  const layout = fc.oneof(
    fc.tuple(anyLength, some('5:filesi1e', '5:filesde')).map((fields) => ({ text: fields.join(''), length: 10 })),
    fc
      .tuple(fc.array(entry, { minLength: 1, maxLength: 4 }), some('6:lengthi1e', files(file(1, 'again'))))
      .map(([entries, more]) => ({
        text: files(...entries.map(({ text }) => text)) + more,
        length: entries.reduce((sum, { length }) => sum + length, 0),
      })),
  );
  const more = some(
    ...['7:privatei1e', '7:privatei2e', '7:privatei-1e', '7:private1:1', '10:name.utf-8i1e', '10:name.utf-80:'],
    ...['12:meta versioni0e', '12:meta version1:2', name('again'), '06:source01:x', '0:0:', `1:xi${'9'.repeat(18)}e`],
  );
  const torrent = fc
    .tuple(layout, anyName, more, fc.constantFrom(3, 16 * KIB, 20_000, 512 * MIB), some('\n', 'de'))
    .map(([{ text, length }, called, fields, pieceLength, after]) =>
      Buffer.concat([torrentOf(text + name(called) + fields, new Uint8Array(length), pieceLength), Buffer.from(after)]),
    );
  const torrents = await fc.sample(torrent, { numRuns: 2_000 });

  const readings = readByLibtorrent(torrents);
  assert.ok(readings.filter(Boolean).length > torrents.length / 2, 'libtorrent reads most of them');
  for (const [i, theirs] of readings.entries()) {
    if (theirs === null) continue;
    const shown = JSON.stringify(torrents[i].toString('latin1'));
    assert.doesNotThrow(() => readMetainfo(torrents[i]), shown);
    const { info } = readMetainfo(torrents[i]);
    const bytesOf = (all: readonly { offset: number; length: number }[]) =>
      all.filter(({ length }) => length > 0).map(({ offset, length }) => [offset, length]);
    assert.deepEqual(
      [formatInfoHash(info.infoHash), info.pieceLength, info.isPrivate, bytesOf([...info.files])],
      [theirs.sha1, theirs.pieceLength, theirs.isPrivate, bytesOf(theirs.files)],
      shown,
    );
    for (const each of [...info.files].flatMap((file) => (file.kind === 'file' ? file.path : []))) {
      assert.doesNotMatch(each, /^\.{0,2}$|[/\\\0]/, shown);
    }
  }
});

test('a get downloads odd torrents from libtorrent, and writes only into its folder', { skip }, async (t) => {
  const stage = await Stage.open(t);
  const outside = stage.path('outside');
  const link = `d4:attr1:l6:lengthi5e${path('link')}12:symlink path${list(string('..'), string('x'))}e`;
  const odd: { fields: string; saved: Record<string, number>; pieceLength?: number }[] = [
    { fields: files(file(40_000, 'a')) + name(''), saved: { '_/a': 40_000 } },
    {
      fields: files(file(10, 'x', '', 'a'), file(20, ''), file(30, '.', 'b')) + name('empty'),
      saved: { 'empty/x/_/a': 10, 'empty/_': 20, 'empty/b': 30 },
    },
    {
      fields: files(file(20_000, 'AC/DC', 'x/../../../y'), file(5, '/etc', 'a\0b')) + name('a/../../b'),
      saved: { 'a_.._.._b/AC_DC/x_.._.._.._y': 20_000, 'a_.._.._b/_etc/a_b': 5 },
    },
    { fields: `6:lengthi100e${name(outside)}`, saved: { [outside.replaceAll('/', '_')]: 100 } },
    {
      fields: files(file(10, 'a'), link, file(20, 'b')) + name('links'),
      saved: { 'links/a': 10, 'links/b': 20 },
    },
    { fields: `6:lengthi050000e${name('first')}${name('second')}`, saved: { first: 50_000 }, pieceLength: 20_000 },
    // The blocks of the first piece reach beyond 64 MiB.
    { fields: `6:lengthi${66 * MIB}e${name('long')}`, saved: { long: 66 * MIB }, pieceLength: 65 * MIB },
  ];
  const contents = odd.map(({ saved }, i) => {
    const size = Object.values(saved).reduce((sum, length) => sum + length);
    return Buffer.alloc(size, `content ${i};`);
  });
  const torrents = odd.map(({ fields, pieceLength }, i) => torrentOf(fields, contents[i], pieceLength));

  const run = (program: string, args: readonly string[]) => {
    const running = new RunningProcess(program, args, { stdin: 'pipe' });
    t.after(() => running[Symbol.asyncDispose]());
    return running;
  };
  const seat = { host: '127.0.0.1', port: 0, homeFolder: stage.folder, run };
  const seeder = await startLibtorrent(seat, TRACKERS_ONLY, { allow_multiple_connections_per_ip: true });
  const wanted: string[] = [];
  for (const [i, reading] of readByLibtorrent(torrents).entries()) {
    const { sha1, files: theirs } = reading!;
    const [torrent, folder] = [stage.path(`${i}.torrent`), stage.path(`seed/${i}`)];
    writeFileSync(torrent, torrents[i]);
    for (const { path, offset, length } of theirs.filter(({ length }) => length > 0)) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), contents[i].subarray(offset, offset + length));
    }
    await seeder.add({ sha1, source: { torrent }, folder });
    await waitFor(`libtorrent seeds torrent ${i}`, () => seeder.isComplete(sha1));
    wanted.push(i % 2 === 0 ? torrent : `magnet:?xt=urn:btih:${sha1}`);
  }

  const out = stage.path('deep/down/out');
  const get = stage.run('get', ...wanted, '-o', out, '--peer', `127.0.0.1:${await seeder.port()}`, '--no-seed');
  const { code, stderr } = await get.ended();
  assert.equal(code, 0, stderr);
  assert.equal(get.jsonLines.filter(({ event }) => event === 'done').length, odd.length);
  const written = readdirSync(stage.path('deep'), { recursive: true, withFileTypes: true })
    .filter((entry) => !entry.isDirectory())
    .map((entry) => join(entry.parentPath, entry.name));
  const expected = odd.map(({ saved }) => Object.keys(saved).map((each) => join(out, each)));
  assert.deepEqual(written.sort(), expected.flat().sort());
  assert.ok(!readdirSync(stage.folder).includes('outside'));
  for (const [i, paths] of expected.entries()) {
    assert.ok(Buffer.concat(paths.map((each) => readFileSync(each))).equals(contents[i]), `content ${i}`);
  }
});
