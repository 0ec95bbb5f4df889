import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import {
  closeSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { hasBatchedCalls } from '../../../net/platform.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { ChunkList } from '../../base/manifest/chunk-list.ts';
import { type ChunkColumns, chunkSizes, ZEROS } from '../../base/manifest/manifest.ts';
import { parseManifest } from '../../base/manifest/parse-manifest.ts';
import { chunksOf, noise, prose } from '../../base/manifest/testing/test-data.ts';
import { readMetainfo } from '../base/local-metainfo.ts';
import { inProcessScope } from '../testing/in-process-machine.ts';
import { type MakeTorrentOptions, makeTorrent } from './make-torrent.ts';
import { PieceHasher } from './piece-hasher.ts';
import { readSpan } from './read-span.ts';
import { findSource } from './source-files.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

function chunksAt({ first, lengths, hashes }: ChunkColumns, index: number) {
  return [...lengths.subarray(first[index], first[index + 1])].map((length, i) => ({
    length,
    hash: hashes[first[index] + i],
  }));
}

function piecesOf(bytes: Buffer, pieceLength: number): Buffer {
  const starts = Array.from({ length: Math.ceil(bytes.length / pieceLength) }, (_, piece) => piece * pieceLength);
  return Buffer.concat(starts.map((start) => hash('sha1', bytes.subarray(start, start + pieceLength), 'buffer')));
}

async function made(path: string, options: MakeTorrentOptions = {}) {
  const { metainfo, manifest } = await makeTorrent(path, { scope: inProcessScope({ processors: 4 }), ...options });
  const { info } = readMetainfo(metainfo);
  return { info, manifest: parseManifest(manifest, info) };
}

test('a span gives the pieces and the chunks of its bytes, whether or not its holes are skipped', async () => {
  const length = fc.oneof(fc.nat(20 * KIB), fc.nat(900 * KIB), fc.constantFrom(8191, 8192, 136 * KIB, 648 * KIB));
  const parts = fc.array(fc.record({ length, kind: fc.constantFrom('data', 'zeros', 'hole') }), { maxLength: 6 });
  const data = noise(900 * KIB);
  const check = fc.property(parts, fc.nat(), fc.nat(), fc.boolean(), (parts, one, other, needsChunks) => {
    const bytes = Buffer.concat(
      parts.map(({ length, kind }) => (kind === 'data' ? data.subarray(0, length) : Buffer.alloc(length))),
    );
    const [from, to] = [one % (bytes.length + 1), other % (bytes.length + 1)].sort((a, b) => a - b);
    const endOfHole = (offset: number) => {
      let end = 0;
      const part = parts.find(({ length }) => {
        end += length;
        return offset < end;
      });
      return part?.kind === 'hole' ? end : offset;
    };
    const read = (offset: number, into: Uint8Array) => assert.equal(bytes.copy(into, 0, offset), into.length);
    const pieces = new PieceHasher(32 * KIB, Math.ceil((to - from) / (32 * KIB)));
    const list = new ChunkList(1);
    let end = from;
    const onChunk = (length: number, hash: bigint) => {
      list.add(0, length, hash);
      end += length;
      return false;
    };
    readSpan({ length: bytes.length, read, endOfHole }, from, to, chunkSizes(), {
      pieces,
      onChunk: needsChunks ? onChunk : undefined,
    });
    assert.deepEqual(Buffer.from(pieces.finish()), piecesOf(bytes.subarray(from, to), 32 * KIB));
    if (!needsChunks) return;
    assert.ok(end >= to);
    for (const { length, hash } of chunksOf(bytes.subarray(end))) list.add(0, length, hash);
    assert.deepEqual(chunksAt(list.finish(), 0), chunksOf(bytes.subarray(from)));
  });
  await fc.assert(check, { numRuns: 200 });
});

test('the chunks of a file do not depend on where the batches of the threads end', async () => {
  const path = join(temporaryFolder(), 'shared');
  mkdirSync(path);
  // Batches end every 16 MiB: in random data, in text, in zeros, and in data that has no natural cuts.
  const files = [
    noise(1_234),
    Buffer.concat([noise(31 * MIB), prose(2 * MIB)]),
    Buffer.alloc(0),
    Buffer.concat([noise(5), Buffer.alloc(16 * MIB), noise(100), Buffer.alloc(16 * MIB, 0xff)]),
    noise(10),
  ];
  for (const [index, bytes] of files.entries()) writeFileSync(join(path, `${index}`), bytes);
  const { info, manifest } = await made(path);
  assert.deepEqual(Buffer.from(info.pieceHashes), piecesOf(Buffer.concat(files), info.pieceLength));
  assert.deepEqual(
    files.map((_, index) => chunksAt(manifest.chunks, index)),
    files.map((bytes) => chunksOf(bytes)),
  );
});

test('an image of 16 GiB with little data is not read, and has three chunks', async (t) => {
  if (!hasBatchedCalls) return t.skip('this system cannot find holes');
  const path = join(temporaryFolder(), 'disk.img');
  const length = 16 * 1024 * MIB;
  const offset = 5_000_000_123;
  const data = Buffer.alloc(100, 1);
  const fd = openSync(path, 'w');
  ftruncateSync(fd, length);
  writeSync(fd, data, 0, data.length, offset);
  closeSync(fd);
  assert.ok(statSync(path).blocks < 10_000);
  const before = bytesRead();
  const { info, manifest } = await made(path);
  assert.ok(bytesRead() - before < 64 * MIB);
  assert.deepEqual(chunksAt(manifest.chunks, 0), [
    { length: offset, hash: ZEROS },
    ...chunksOf(data),
    { length: length - offset - data.length, hash: ZEROS },
  ]);
  const piece = Buffer.alloc(info.pieceLength);
  const expected = Buffer.alloc(info.pieceHashes.length, hash('sha1', piece, 'buffer'));
  piece.set(data, offset % info.pieceLength);
  expected.set(hash('sha1', piece, 'buffer'), 20 * Math.floor(offset / info.pieceLength));
  assert.deepEqual(Buffer.from(info.pieceHashes), expected);
});

/** By all threads of this process. */
function bytesRead(): number {
  return Number(/rchar: (\d+)/.exec(readFileSync('/proc/self/io', 'utf8'))![1]);
}

test('a file that is resized or deleted after the scan is reported as a change', async () => {
  const path = temporaryFolder();
  const file = join(path, 'file');
  for (const length of [10, MIB]) {
    for (const change of [() => truncateSync(file, length + 1), () => truncateSync(file, 1), () => rmSync(file)]) {
      writeFileSync(file, noise(length));
      const source = await findSource(path);
      change();
      await assert.rejects(makeTorrent(path, { source }), { name: 'SourceError', code: 'CHANGED' });
    }
  }
});
