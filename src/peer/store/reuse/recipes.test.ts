import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { pieceBytes } from '../../../bittorrent/content-layout.ts';
import { BLOCK_BYTES } from '../../../bittorrent/peer-wire.ts';
import { atOnce } from '../../../runtime/steps.ts';
import { Bitfield } from '../../base/bitfield.ts';
import { testManifest } from '../../base/manifest/testing/test-manifest.ts';
import { NeededBytes } from '../../base/needed-bytes.ts';
import { ActivePiece, LOCAL } from '../../swarm/picking/active-piece.ts';
import { ChunkTable, NO_CHUNK } from './chunk-table.ts';
import { Recipes } from './recipes.ts';
import { noise } from './testing/test-versions.ts';

const KINDS = [noise(300, 1), noise(5_000, 2), noise(40_000, 3), noise(200_000, 4), Buffer.alloc(70_000)];

function requestsOf(active: ActivePiece, isExact: boolean): [begin: number, length: number][] {
  const requests: [number, number][] = [];
  const next = () => active.request(1, 16 * BLOCK_BYTES, isExact);
  for (let block = next(); block; block = next()) {
    assert.ok(active.beginBlock(1, block));
    active.endBlock(1, block);
    requests.push([block.begin, block.length]);
  }
  assert.ok(active.isComplete);
  return requests;
}

describe('Recipes', () => {
  it('give every piece its bytes, in any order and although pieces are given up', async () => {
    const files = fc.array(fc.constantFrom(...KINDS), { minLength: 1, maxLength: 12 });
    const property = fc.property(files, fc.iterator(fc.nat(), { minLength: Infinity }), (list, draws) => {
      const entries = Object.fromEntries(list.map((bytes, i) => [`f${i}`, bytes]));
      const { info, manifest, data } = testManifest(entries, { pieceLength: 2 * BLOCK_BYTES });
      const have = new Bitfield(info.pieceCount);
      const recipes = atOnce(Recipes.from(info, have, manifest.chunks));
      const open = [...Bitfield.full(info.pieceCount)];
      for (let step = 1; open.length > 0; step++) {
        const [piece] = open.splice(draws.next().value % open.length, 1);
        const recipe = recipes.of(piece);
        recipes.begin(recipe);
        const start = piece * info.pieceLength;
        const bytes = Buffer.alloc(pieceBytes(info, piece), 0xff);
        for (const [begin, length] of requestsOf(new ActivePiece(piece, bytes.length, 0, recipe.needed), true)) {
          data.copy(bytes, begin, start + begin, start + begin + length);
        }
        for (const part of recipe.parts) {
          if (part.kind !== 'repeat') bytes.fill(0, part.begin, part.begin + part.length);
          else if (part.from.piece === piece)
            bytes.copyWithin(part.begin, part.offset - start, part.offset - start + part.length);
          else {
            for (const at of [part.offset, part.offset + part.length - 1])
              assert.ok(have.has(Math.floor(at / info.pieceLength)));
            data.copy(bytes, part.begin, part.offset, part.offset + part.length);
          }
        }
        assert.ok(bytes.equals(data.subarray(start, start + bytes.length)), `piece ${piece}`);
        recipe.attempt.isActive = false;
        if (step % 5 === 0) open.push(piece);
        else have.add(piece);
      }
    });
    await fc.assert(property, { numRuns: 40 });
  });

  it('try a guess, then the chunks, and then nothing local', () => {
    const { info, manifest } = testManifest({ '': Buffer.concat([Buffer.alloc(20_000), KINDS[2]]) });
    const recipes = atOnce(Recipes.from(info, new Bitfield(info.pieceCount), manifest.chunks));
    recipes.namesakes.set(0, { offset: 0, length: info.size });
    const attempts = Array.from({ length: 4 }, () => {
      const recipe = recipes.of(0);
      recipes.failed(recipe);
      return recipe.parts.map(({ kind }) => kind);
    });
    assert.deepEqual(attempts, [['earlier'], ['zeros'], [], []]);
  });

  it('have nothing to do for a content without zeros and repeats', () => {
    const { info, manifest } = testManifest({ a: KINDS[2], b: KINDS[3] });
    assert.ok(atOnce(Recipes.from(info, new Bitfield(info.pieceCount), manifest.chunks)).isEmpty);
  });
});

describe('A piece with local bytes', () => {
  const B = BLOCK_BYTES;
  const local = [
    { begin: 0, length: B + 100 },
    { begin: 2 * B + 10, length: 20 },
    { begin: 3 * B - 50, length: 70 },
  ];
  const begin = (restarts = 0) => new ActivePiece(0, 4 * B + 5, restarts, new NeededBytes(4 * B + 5, local));

  it('is requested to the byte from our own peers', () => {
    assert.deepEqual(requestsOf(begin(), true), [
      [B + 100, 2 * B - 150],
      [3 * B + 20, B - 15],
    ]);
  });

  it('is requested in whole blocks from other clients', () => {
    assert.deepEqual(requestsOf(begin(), false), [[B, 3 * B + 5]]);
  });

  it('names a peer only for blocks that have no local byte', () => {
    const active = begin();
    requestsOf(active, true);
    assert.deepEqual(active.senders(), [LOCAL, LOCAL, LOCAL, LOCAL, 1]);
  });

  it('keeps them when another peer starts it again', () => {
    const active = begin(1);
    const block = active.request(2, B, true)!;
    active.beginBlock(2, block);
    active.endBlock(2, block);
    assert.deepEqual(requestsOf(active, true), requestsOf(begin(), true));
  });
});

it('A table of chunks stays quick if a stranger gives all hashes the same slot', () => {
  const count = 200_000;
  const hashes = BigUint64Array.from({ length: count }, (_, i) => (BigInt(i + 1) << 32n) | BigInt(i + 1));
  const table = new ChunkTable({ hashes, lengths: new Float64Array(count).fill(9) });
  for (let chunk = 0; chunk < count; chunk++) assert.ok(table.add(chunk) === chunk);
  assert.deepEqual(
    [table.find(hashes[3], 9), table.find(hashes[3], 8), table.find(hashes[999], 9)],
    [3, NO_CHUNK, NO_CHUNK],
  );
});
