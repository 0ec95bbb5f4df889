import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BLOCK_HEADER_BYTES, type Block } from '../../bittorrent/peer-wire.ts';
import { Scope } from '../../runtime/scope.ts';
import { TestClock } from '../../runtime/testing/test-clock.ts';
import type { FileRange } from '../base/transport/peer-transport.ts';
import { RateLimiter } from './exchange/rate-limiter.ts';
import { SpeedMeter } from './exchange/speed-meter.ts';
import { UploadQueue } from './exchange/upload-queue.ts';
import type { PeerSession } from './session/peer-session.ts';
import { UPLOAD_MEMORY_BYTES, UPLOAD_READ_BYTES, Uploader } from './uploader.ts';

const KIB = 1024;
const content = Uint8Array.from({ length: 1024 * KIB }, (_, i) => (i * 7 + (i >> 8)) & 0xff);
const block = (begin: number, length: number): Block => ({ piece: 0, begin, length });
const PIECE = 768 * KIB;
const bytesOf = ({ piece, begin, length }: Block) => content.subarray(piece * PIECE + begin).subarray(0, length);

interface Setting {
  readonly limiter?: RateLimiter;
  /**
   * Bytes of a block that the link sends immediately from its file. Undefined if it sends nothing, not even the header.
   */
  readonly leaves?: number | undefined;
  readonly isCached?: (block: Block) => boolean;
  readonly compression?: object;
}

/** Returns an uploader of `content` and a session whose link accepts all writes but only part of a file at a time. */
function setting(given: Setting) {
  const { leaves, isCached = () => true, limiter = new RateLimiter(Number.POSITIVE_INFINITY, 0), compression } = given;
  const sent: Buffer[] = [];
  const said: string[] = [];
  const queue = new UploadQueue();
  const session = {
    uploads: { queue },
    upMeter: new SpeedMeter(0),
    link: { unsentBytes: 0, sendFile: () => undefined },
    isClosed: false,
    compression,
    out: {
      parts(parts: readonly Uint8Array[], done?: () => void) {
        said.push(`wrote ${parts.length}`);
        sent.push(...parts.map((part) => Buffer.from(part)));
        done?.();
      },
      file(head: Uint8Array, { offset, length }: FileRange) {
        if (leaves === undefined) return undefined;
        const count = Math.min(leaves, length);
        said.push(`sent ${count}`);
        sent.push(Buffer.from(head), Buffer.from(content.subarray(offset, offset + count)));
        return count;
      },
      reject: () => said.push('rejected'),
    },
    close: (reason: string) => said.push(`closed: ${reason}`),
  };
  let total = 0;
  const uploader = new Uploader({
    content: {
      cachedRange: (each) => (isCached(each) ? { file: 1, offset: each.begin, length: each.length } : undefined),
      readCached: (each, into) => {
        if (!isCached(each)) return false;
        into.set(bytesOf({ ...each, length: into.length }));
        return true;
      },
      read: async (each, into) => into.set(bytesOf({ ...each, length: into.length })),
      failed: (error) => assert.fail(error),
    },
    pieceLength: PIECE,
    limiter,
    scope: Scope.root({ clock: new TestClock() }),
    compression: { savedUp: 0, framesOf: async (blocks) => blocks.map(() => Uint8Array.of(1, 2, 3)) },
    sent: (_session, _blocks, bytes) => {
      total += bytes;
    },
  });
  const answer = async (...blocks: Block[]) => {
    for (const each of blocks) queue.add(each);
    uploader.pump(session as unknown as PeerSession);
    while (queue.size > 0) await nextTurn();
    await nextTurn();
    return Buffer.concat(sent);
  };
  /** Adds a peer that requests these blocks. @returns the number of blocks that its link has accepted */
  const visit = (reads: boolean, blocks: readonly Block[]) => {
    let accepted = 0;
    const out = {
      parts: (parts: readonly Uint8Array[], done?: () => void) => {
        accepted += parts.length / 2;
        if (reads) done?.();
      },
      file: () => undefined,
      reject: session.out.reject,
    };
    const visitor = { ...session, uploads: { queue: new UploadQueue() }, upMeter: new SpeedMeter(0), out };
    for (const each of blocks) visitor.uploads.queue.add(each);
    uploader.pump(visitor as unknown as PeerSession);
    return { accepted: () => accepted, leave: () => uploader.waiting.forget(visitor as unknown as PeerSession) };
  };
  return { said, answer, visit, uploader, total: () => total };
}

const nextTurn = () => new Promise((resolve) => setImmediate(resolve));

/** Returns the bytes that a peer should receive. */
const answered = (...blocks: Block[]) =>
  Buffer.concat(
    blocks.flatMap((each) => {
      const head = Buffer.alloc(BLOCK_HEADER_BYTES);
      head.writeUInt32BE(9 + each.length, 0);
      head[4] = 7;
      head.writeUInt32BE(each.piece, 5);
      head.writeUInt32BE(each.begin, 9);
      return [head, bytesOf(each)];
    }),
  );

describe('A requested block', () => {
  const long = [block(0, 256 * KIB), block(256 * KIB, 256 * KIB)];
  const short = [block(512 * KIB, 16 * KIB), block(528 * KIB, 16 * KIB)];

  it('is sent straight from its file if it is long', async () => {
    const { answer, said, total } = setting({ leaves: Number.POSITIVE_INFINITY });
    assert.ok((await answer(...long, ...short)).equals(answered(...long, ...short)));
    assert.deepEqual(said, [`sent ${256 * KIB}`, `sent ${256 * KIB}`, 'wrote 4']);
    assert.equal(total(), 544 * KIB);
  });

  it('shares one write with the blocks before it, also across the end of a piece', async () => {
    const { answer, said } = setting({});
    const run = [block(PIECE - 16 * KIB, 16 * KIB), { piece: 1, begin: 0, length: 32 * KIB }];
    assert.ok((await answer(...run)).equals(answered(...run)));
    assert.deepEqual(said, ['wrote 4']);
  });

  it('is read if its file is not cached, or the link cannot send files', async () => {
    for (const options of [{ leaves: 1, isCached: () => false }, { leaves: undefined }]) {
      const { answer, said, total } = setting(options);
      assert.ok((await answer(...long)).equals(answered(...long)));
      assert.ok(said.every((each) => each.startsWith('wrote')));
      assert.equal(total(), 512 * KIB);
    }
  });

  it('is sent completely before anything else, even if only part of it was sent immediately', async () => {
    for (const leaves of [0, 1, 100 * KIB]) {
      const { answer, said, total } = setting({ leaves });
      assert.ok((await answer(...long)).equals(answered(...long)));
      assert.deepEqual(said, [`sent ${leaves}`, 'wrote 1', `sent ${leaves}`, 'wrote 1']);
      assert.equal(total(), 512 * KIB);
    }
  });

  it('is sent even if many other peers never read theirs', async () => {
    const { visit } = setting({});
    for (let i = 0; i < 2 * (UPLOAD_MEMORY_BYTES / UPLOAD_READ_BYTES); i++) visit(false, short);
    const { accepted } = visit(true, [...long, ...short]);
    for (let turn = 0; turn < 10 && accepted() < 4; turn++) await nextTurn();
    assert.equal(accepted(), 4);
  });

  it('gets no memory of its own if it is huge, and is rejected then', async () => {
    const { visit, said } = setting({});
    for (let i = 0; i < UPLOAD_MEMORY_BYTES / UPLOAD_READ_BYTES; i++) visit(false, short);
    const { accepted } = visit(true, [block(0, 512 * KIB), short[0]]);
    await nextTurn();
    assert.deepEqual([said, accepted()], [['rejected'], 1]);
  });

  it('does not wait until another peer got a long run at a low rate', () => {
    const limiter = new RateLimiter(20 * KIB, 0);
    const { visit } = setting({ limiter });
    const { accepted } = visit(
      true,
      Array.from({ length: 32 }, (_, i) => block(i * 16 * KIB, 16 * KIB)),
    );
    assert.equal(accepted(), 1);
    // The clock stands still, so the rest would wait for ever, and keep the process alive.
    limiter.setRate(Number.POSITIVE_INFINITY, 0);
  });

  it('is forgotten if its peer leaves while it waits for the upload rate', () => {
    const limiter = new RateLimiter(0, 0);
    const { visit, uploader } = setting({ limiter });
    const gone = visit(true, short);
    const present = visit(true, short);
    gone.leave();
    limiter.setRate(Number.POSITIVE_INFINITY, 0);
    uploader.waiting.retryAll();
    assert.deepEqual([gone.accepted(), present.accepted()], [0, 2]);
  });

  it('still goes straight from its file on a slow link, unless it looks compressible', async () => {
    const compression = { slowUploadSpeed: 1_000_000, messagesOf: (_block, frame) => [frame] };
    const { answer, said } = setting({ leaves: Number.POSITIVE_INFINITY, compression });
    assert.deepEqual(await answer(long[0]), answered(long[0]));
    assert.deepEqual(said, [`sent ${long[0].length}`]);
  });

  it('closes the session if the rest of it cannot be read', async () => {
    const { answer, said } = setting({ leaves: KIB, isCached: ({ begin }) => begin === 0 });
    await answer(long[0]);
    assert.deepEqual(said, [`sent ${KIB}`, 'closed: a block could not be read while it was sent']);
  });
});
