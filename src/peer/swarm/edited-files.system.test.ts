import assert from 'node:assert/strict';
import {
  appendFileSync,
  copyFileSync,
  existsSync,
  readFileSync,
  renameSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { REQUEST } from '../../bittorrent/peer-wire.ts';
import { Bitfield } from '../base/bitfield.ts';
import { RECHECK_MS } from '../store/base/sealed-files.ts';
import { MAX_CACHED_FILES } from '../store/reading/cached-files.ts';
import { currentPath } from '../store/testing/part-path.ts';
import { type TestContent, testContent } from '../store/testing/test-content.ts';
import { streamContent } from './content-stream.ts';
import { type Scene, type SceneOptions, scene, until } from './testing/test-download.ts';

const PIECE = 16 * 1024;
const NOTE = 'my private note';
/** The pieces 0 to 2 finish `a`. Piece 2 also holds the start of `b`, which ends with piece 6. */
const FILES = [
  { path: ['a'], length: 2.5 * PIECE },
  { path: ['b'], length: 4.5 * PIECE },
];
const FIRST_PIECES = [0, 1, 2, 3];
const content = testContent(FILES, { pieceLength: PIECE });
/** Only the reading thread reads a content with this many files. */
const manyFiles = testContent(
  [...FILES, ...Array.from({ length: MAX_CACHED_FILES }, (_, i) => ({ path: [`c${i}`], length: 1 }))],
  { pieceLength: PIECE },
);

const pathOf = ({ folder, download }: Scene, name: string) => currentPath(join(folder, 'content', name), download.sha1);
const hasNote = (at: Scene, name: string) => readFileSync(pathOf(at, name)).includes(NOTE);
/** The peer looks at a file at most every RECHECK_MS. The wait also gives a change a later time than the last write. */
const nextLook = () => sleep(RECHECK_MS + 1);

let sources = 0;
/** Lets a new peer send these pieces. */
async function deliver(at: Scene, pieces: readonly number[]): Promise<void> {
  await at.enter(`source-${sources++}`, at.honest, 1, pieces);
  await until('the pieces are there', () => pieces.every((piece) => at.download.have.has(piece)));
}

const offerAll = (at: Scene) => at.enter(`source-${sources++}`, at.honest);

/** Starts a download that has all of `a` and a part of `b`. */
async function begun(t: TestContext, given: TestContent = content, options: SceneOptions = {}): Promise<Scene> {
  const at = await scene(t, given, options);
  await deliver(at, FIRST_PIECES);
  await until('the finished file has its name', () => existsSync(join(at.folder, 'content/a')));
  await nextLook();
  return at;
}

/** The same after a clean stop, so that all pieces are durable and no peer is connected. */
async function resumed(t: TestContext): Promise<Scene> {
  const first = await begun(t);
  await first.manager.close();
  return await scene(t, content, { folder: first.folder });
}

/** The same with other times for `a`, so that it is hashed again at the end. */
async function touched(t: TestContext): Promise<Scene> {
  const at = await resumed(t);
  utimesSync(pathOf(at, 'a'), 1, 1);
  return at;
}

/**
 * Writes the note into a file, and keeps its length.
 * @param to another path, as an editor that replaces the file uses
 */
async function edit(at: Scene, name: string, offset: number, to = name): Promise<void> {
  const bytes = readFileSync(pathOf(at, name));
  bytes.write(NOTE, offset);
  writeFileSync(pathOf(at, to), bytes, { flag: to === name ? 'r+' : 'w' });
  if (to !== name) renameSync(pathOf(at, to), pathOf(at, name));
  await nextLook();
}

/** Requests a piece as another peer. @returns undefined if it is refused */
async function request({ visit }: Scene, piece: number): Promise<Buffer | undefined> {
  const peer = await visit(`leecher-${sources++}`);
  peer.pieces = [];
  await until('the peer may request', () => peer.heard.includes('unchoke'));
  peer.out.block(REQUEST, { piece, begin: 0, length: PIECE });
  await until('an answer', () => peer.blocks.length > 0 || peer.heard.includes(`reject ${piece} 0`) || peer.closed);
  peer.link.close();
  return peer.blocks[0] && Buffer.from(peer.blocks[0].bytes);
}

async function assertStopped(at: Scene, code: string, name: string): Promise<void> {
  const { download } = at;
  await until('it stops', () => download.state === 'paused' || download.state === 'seeding');
  assert.deepEqual([download.state, download.reasonCode], ['paused', code]);
  // Uploads know only the final names.
  const isNamed = (as: string) => download.reason?.includes(`content/${as} `);
  assert.ok(isNamed(name) || isNamed(basename(pathOf(at, name))), download.reason);
}

// The tests mostly wait for files to come to rest.
describe('An edit to a file of an incomplete download', { concurrency: 8 }, () => {
  const edits: [where: string, name: string, offset: number, piece: number, given?: TestContent][] = [
    ['in a finished file', 'a', 0, 0],
    ['in a finished file among many', 'a', 0, 0, manyFiles],
    ['in the part of a finished file that shares a piece with the next', 'a', 2 * PIECE, 2],
    ['in the part of an unfinished file that shares a piece with a finished one', 'b', 0, 2],
  ];
  for (const [where, name, offset, piece, given = content] of edits) {
    it(`is not sent, and pauses the download: ${where}`, async (t) => {
      const at = await begun(t, given);
      assert.deepEqual(await request(at, piece), Buffer.from(given.piece(piece)));
      await edit(at, name, offset);
      assert.equal(await request(at, piece), undefined);
      await assertStopped(at, 'CHANGED', name);
      assert.ok(hasNote(at, name));
    });
  }

  it('is not sent if the peer has written to the same file since', async (t) => {
    const at = await begun(t);
    await edit(at, 'b', PIECE);
    await deliver(at, [4]);
    assert.equal(await request(at, 3), undefined);
    await assertStopped(at, 'CHANGED', 'b');
  });

  it('is not sent if an editor replaced the file during a pause, and stays until the user decides', async (t) => {
    const at = await begun(t, content, { remembers: true });
    at.download.content.pause();
    await edit(at, 'a', 0, 'saved');
    await at.download.content.resume();
    assert.equal(await request(at, 0), undefined);
    await assertStopped(at, 'CHANGED', 'a');
    await at.download.content.resume();
    await assertStopped(at, 'FILE_EXISTS', 'a');
    assert.ok(hasNote(at, 'a'));
    await at.download.content.resume(true);
    await offerAll(at);
    await at.finished();
  });

  it('is not sent after the user has chosen more files', async (t) => {
    const at = await scene(t, content, { choices: { wants: (_, index) => index === 0 } });
    await deliver(at, [0, 1, 2]);
    await until('the chosen file is complete', () => at.download.state === 'seeding');
    await at.download.content.choose(new Bitfield(FILES.length));
    await edit(at, 'a', 0);
    assert.equal(await request(at, 0), undefined);
    await assertStopped(at, 'CHANGED', 'a');
  });

  it('is not sent after a restart', async (t) => {
    const at = await resumed(t);
    await edit(at, 'a', 0);
    assert.equal(await request(at, 0), undefined);
    await assertStopped(at, 'CHANGED', 'a');
  });

  it('is not given to a reader of the file', async (t) => {
    const at = await begun(t);
    await edit(at, 'a', 0);
    await assert.rejects(streamContent(at.download, 0, PIECE, t.signal).next(), { code: 'CHANGED' });
    await assertStopped(at, 'CHANGED', 'a');
  });

  it('is found at the end if nobody reads it, and not overwritten', async (t) => {
    const at = await begun(t);
    await edit(at, 'a', 0);
    await offerAll(at);
    await assertStopped(at, 'FILE_EXISTS', 'a');
    assert.ok(hasNote(at, 'a'));
  });

  it('is found at the end even if it only wrote zeros, which look like a gap', async (t) => {
    const at = await begun(t);
    writeFileSync(pathOf(at, 'a'), new Uint8Array(PIECE), { flag: 'r+' });
    await offerAll(at);
    await assertStopped(at, 'FILE_EXISTS', 'a');
  });

  it('is found at the end if it appended bytes, although all pieces are correct', async (t) => {
    const at = await resumed(t);
    appendFileSync(pathOf(at, 'a'), NOTE);
    assert.deepEqual(await request(at, 0), Buffer.from(content.piece(0)));
    await offerAll(at);
    await assertStopped(at, 'FILE_EXISTS', 'a');
    assert.ok(hasNote(at, 'a'));
  });

  it('is found while a deleted file is downloaded a second time', async (t) => {
    const at = await resumed(t);
    rmSync(pathOf(at, 'a'));
    await at.enter('rest', at.honest, 1, [4, 5, 6]);
    await until('the file is missed', () => !at.download.have.has(0) && at.download.state === 'downloading');
    await edit(at, 'b', 3 * PIECE);
    await offerAll(at);
    await assertStopped(at, 'FILE_EXISTS', 'b');
  });

  it('is kept by the next run', async (t) => {
    for (const remembers of [true, false]) {
      const first = await begun(t);
      await edit(first, 'a', 2 * PIECE);
      await first.manager.close();
      const at = await scene(t, content, { folder: first.folder, remembers });
      await assertStopped(at, 'FILE_EXISTS', 'a');
      assert.ok(hasNote(at, 'a'));
    }
  });
});

describe('A file of an incomplete download', { concurrency: true }, () => {
  it('is still sent and completed if only its times changed', async (t) => {
    const at = await begun(t);
    for (const name of ['a', 'b']) utimesSync(pathOf(at, name), 1, 1);
    assert.deepEqual(await request(at, 0), Buffer.from(content.piece(0)));
    await deliver(at, [4]);
    assert.deepEqual(await request(at, 3), Buffer.from(content.piece(3)));
    await offerAll(at);
    await at.finished();
    assert.equal(at.download.connections.downMeter.total, content.info.size);
  });

  it('is hashed to the end if its times changed, even if the download is asked twice to finish', async (t) => {
    const at = await touched(t);
    const storage = at.manager.storage.of(at.download.sha1);
    const check = storage.check.bind(storage);
    const states = new Set<string>();
    t.mock.method(storage, 'check', async (piece: number) => {
      at.download.manifestReleased();
      return await check(piece).finally(() => states.add(at.download.state));
    });
    await offerAll(at);
    await at.finished();
    assert.deepEqual([...states], ['checking']);
  });

  it('is hashed to the end if that begins while a resume claims the files', async (t) => {
    const at = await scene(t);
    const { download } = at;
    await deliver(at, FIRST_PIECES);
    download.content.pause();
    await download.content.stopped();
    await Promise.all([download.content.resume(), download.content.recheck()]);
    assert.deepEqual([download.state, [...download.unverified.pieces]], ['downloading', []]);
    await offerAll(at);
    await at.finished();
  });

  it('may be hashed again at the end while the download is removed', async (t) => {
    const at = await touched(t);
    const storage = at.manager.storage.of(at.download.sha1);
    const check = storage.check.bind(storage);
    const removed = Promise.withResolvers<void>();
    const checks = t.mock.method(storage, 'check', (piece: number) => {
      removed.resolve(at.manager.remove(at.download.sha1));
      return check(piece);
    }).mock;
    await offerAll(at);
    await removed.promise;
    assert.equal(await checks.calls[0].result, true, 'the removal did not wait for the hashing');
    assert.deepEqual([at.download.reason, await at.manager.storage.contents()], [undefined, []]);
  });

  it('pauses the download if it cannot be hashed again at the end, or at a resume', async (t) => {
    const at = await touched(t);
    const { mock } = t.mock.method(at.manager.storage.of(at.download.sha1), 'check', () =>
      Promise.reject(Object.assign(new Error('content/a cannot be read'), { code: 'EIO' })),
    );
    await offerAll(at);
    await assertStopped(at, 'EIO', 'a');
    await assert.rejects(at.download.content.resume(), { code: 'EIO' });
    assert.deepEqual([at.download.state, at.download.reasonCode], ['paused', 'EIO']);
    mock.restore();
    await at.download.content.resume();
    await at.finished();
  });

  it('does not count as complete if it was replaced by a copy, which later pieces would miss', async (t) => {
    const at = await begun(t);
    copyFileSync(pathOf(at, 'b'), pathOf(at, 'copy'));
    renameSync(pathOf(at, 'copy'), pathOf(at, 'b'));
    await offerAll(at);
    await assertStopped(at, 'FILE_EXISTS', 'b');
  });
});
