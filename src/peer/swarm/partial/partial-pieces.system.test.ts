import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { EXTENDED_HANDSHAKE, encodeExtendedHandshake } from '../../../bittorrent/extension-protocol.ts';
import { type Gap, parseGaps, SK_PARTIAL } from '../../../bittorrent/partial-pieces.ts';
import { BLOCK_BYTES, type Block, encodeExtended, HAVE_NONE } from '../../../bittorrent/peer-wire.ts';
import { TcpPeerTransport } from '../../base/transport/tcp-peer-transport.ts';
import { peer, reached, type TestManager } from '../../content/testing/test-managers.ts';
import { RECHECK_MS } from '../../store/base/sealed-files.ts';
import {
  assertCopy,
  assertNoBlame,
  type Files,
  fetched,
  noise,
  publish,
} from '../../store/reuse/testing/test-versions.ts';
import type { Download } from '../download.ts';
import { hello, until } from '../testing/test-download.ts';
import { TestPeer } from '../testing/test-peer.ts';

const PIECE = 4 * BLOCK_BYTES;
const PARTIAL_NUMBER = 9;
/** All lie in one block. */
const SMALL: Files = { a: noise(300, 1), b: noise(400, 2), c: noise(500, 3), d: noise(600, 4) };
const FIRST_PIECE: Block = { piece: 0, begin: 0, length: 1_800 };

/** A follower that has the second version, and a late one that has the first. The publisher is gone. */
async function lesson(t: TestContext, first: Files, changed: Files) {
  const late = await peer(t);
  const old = await publish(t, undefined, first, { pieceLength: PIECE });
  await old.get(late);
  const version = await publish(t, old.publisher, { ...first, ...changed }, { pieceLength: PIECE });
  const holder = await peer(t);
  const held = await version.get(holder);
  await old.publisher.manager.close();
  const beginLate = (from = holder) => version.begin(late, { peers: [from.manager.address!] });
  const assertPassedOn = async (download: Download) => {
    await reached(download, 'seeding');
    assertCopy(late, download, version.files);
    assertNoBlame(download);
  };
  return { late, holder, held, version, beginLate, assertPassedOn };
}

const pathOf = ({ folder }: TestManager, name: string) => join(folder, 'trip', name);
const edit = (at: TestManager, name: string, length = 1_000) =>
  writeFileSync(pathOf(at, name), Buffer.alloc(length, 'answer'));

/** Lets a follower notice edits, as it does regularly. */
async function notice({ manager }: TestManager, download: Download, count: number): Promise<void> {
  await manager.contents.get(download.sha1)!.verify();
  await until('the edits are known', () => download.userModified.length === count && download.state === 'seeding');
}

/** Connects a peer that may know the extension, and waits until it may send requests. */
async function visit(t: TestContext, { manager }: TestManager, { info }: Download, extensions: [string, number][]) {
  const link = await new TcpPeerTransport().connect(manager.address!);
  t.after(() => link.close());
  const visitor = new TestPeer(link, { ...hello(info.infoHash), features: { extended: true, fast: true, dht: false } });
  const offers: Gap[][] = [];
  visitor.first = HAVE_NONE;
  visitor.extended = (number, payload) => {
    if (number === PARTIAL_NUMBER) offers.push(parseGaps(payload));
  };
  await until('it is unchoked', () => visitor.heard.includes('unchoke'));
  visitor.out.parts([encodeExtended(EXTENDED_HANDSHAKE, encodeExtendedHandshake({ extensions: new Map(extensions) }))]);
  /** Returns undefined if the request is rejected, or the connection closes. */
  const ask = async (block: Block) => {
    const answers = () => visitor.heard.filter((each) => /^(block|reject)/.test(each)).length;
    const before = answers();
    visitor.out.request(block);
    await until('the request is answered', () => answers() > before || visitor.closed);
    const bytes = visitor.blocks.pop()?.bytes;
    return bytes && Buffer.from(bytes);
  };
  return { visitor, offers, ask };
}

describe('A follower with a user-modified file passes on the other files of its pieces', { concurrency: true }, () => {
  it('on both sides of the edited one', async (t) => {
    const { holder, held, beginLate, assertPassedOn } = await lesson(t, SMALL, { a: noise(310, 5), c: noise(500, 6) });
    edit(holder, 'b');
    await notice(holder, held, 1);
    await assertPassedOn(await beginLate());
  });

  it('beside a deleted one and an edited one', async (t) => {
    const { holder, held, beginLate, assertPassedOn } = await lesson(t, SMALL, { c: noise(501, 5) });
    rmSync(pathOf(holder, 'b'));
    edit(holder, 'd', 600);
    await notice(holder, held, 2);
    await assertPassedOn(await beginLate());
  });

  it('if the files span several pieces', async (t) => {
    const first = { a: noise(2.5 * PIECE, 1), b: noise(2.25 * PIECE, 2), c: noise(3 * PIECE, 3) };
    const changed = { a: noise(2.5 * PIECE + 7, 4), c: noise(3 * PIECE, 5) };
    const { holder, held, beginLate, assertPassedOn } = await lesson(t, first, changed);
    edit(holder, 'b');
    await notice(holder, held, 1);
    const download = await beginLate();
    await assertPassedOn(download);
    assert.equal(fetched(download), changed.a.length + changed.c.length);
  });

  it('after a restart', async (t) => {
    const { holder, held, version, beginLate, assertPassedOn } = await lesson(t, SMALL, { a: noise(310, 5) });
    edit(holder, 'b');
    await notice(holder, held, 1);
    await holder.manager.close();
    edit(holder, 'd');
    const again = await peer(t, { folder: holder.folder, remembers: true });
    await reached(await again.manager.add({ metainfo: version.metainfo, folder: holder.folder }), 'seeding');
    await assertPassedOn(await beginLate(again));
  });

  it('if it notices the edit only when the piece is requested', async (t) => {
    const { holder, beginLate, assertPassedOn } = await lesson(t, SMALL, { a: noise(310, 5), c: noise(500, 6) });
    edit(holder, 'b');
    await sleep(RECHECK_MS + 1);
    await assertPassedOn(await beginLate());
  });

  it('to a follower that has edited another file', async (t) => {
    const { late, holder, held, beginLate, assertPassedOn } = await lesson(t, SMALL, { a: noise(310, 5) });
    edit(holder, 'b');
    edit(late, 'd');
    await notice(holder, held, 1);
    await assertPassedOn(await beginLate());
  });

  it('and is not blamed if the receiver has edited the same file', async (t) => {
    const first = { a: noise(2 * BLOCK_BYTES, 1), b: noise(400, 2) };
    const { late, holder, held, version, beginLate, assertPassedOn } = await lesson(t, first, { a: noise(40_000, 5) });
    for (const each of [holder, late]) edit(each, 'b');
    await notice(holder, held, 1);
    const download = await beginLate();
    await until('an attempt has failed', () => fetched(download) > 0 && download.picker.activeCount === 0);
    assert.equal(download.have.count, 0);
    writeFileSync(pathOf(holder, 'b'), version.files.b);
    await notice(holder, held, 0);
    await assertPassedOn(download);
  });
});

describe('A follower with an edited file', { concurrency: true }, () => {
  async function edited(t: TestContext) {
    const { holder, held } = await lesson(t, SMALL, {});
    edit(holder, 'b', 400);
    await notice(holder, held, 1);
    const asking = await visit(t, holder, held, [[SK_PARTIAL, PARTIAL_NUMBER]]);
    await until('the gaps are told', () => asking.offers.length > 0);
    return { holder, held, ...asking };
  }

  it('sends zeros in its place', async (t) => {
    const { offers, ask } = await edited(t);
    assert.deepEqual(offers, [[{ piece: 0, begin: 300, length: 400 }]]);
    assert.deepEqual(await ask(FIRST_PIECE), Buffer.concat([SMALL.a, Buffer.alloc(400), SMALL.c, SMALL.d]));
    assert.deepEqual(await ask({ piece: 0, begin: 310, length: 20 }), Buffer.alloc(20));
  });

  it('sends nothing of a second edit, even right after a read of that file', async (t) => {
    const { holder, held, offers, ask } = await edited(t);
    await ask(FIRST_PIECE);
    edit(holder, 'c', 500);
    assert.equal(await ask(FIRST_PIECE), undefined);
    await until('the gap has grown', () => offers.at(-1)![0]?.length === 900);
    assert.deepEqual(await ask(FIRST_PIECE), Buffer.concat([SMALL.a, Buffer.alloc(900), SMALL.d]));
    assert.equal(held.state, 'seeding');
  });

  it('still finds an edit of a neighbour after it has looked only at another file', async (t) => {
    const { holder, held, ask } = await edited(t);
    edit(holder, 'a', 300);
    edit(holder, 'c', 500);
    await holder.manager.storage.placed(held.sha1).inspect([0]);
    assert.equal(await ask({ piece: 0, begin: 700, length: 500 }), undefined);
  });

  it('neither announces nor sends the piece to other clients', async (t) => {
    const { holder, held, offers, ask } = await edited(t);
    const other = await visit(t, holder, held, []);
    // The next offer shows that a tick has passed.
    edit(holder, 'd');
    await ask(FIRST_PIECE);
    await until('the gaps are told again', () => offers.at(-1)!.length === 2);
    assert.equal(await other.ask({ piece: 0, begin: 0, length: 300 }), undefined);
    assert.deepEqual(other.visitor.heard, ['have none', 'unchoke', 'reject 0 0']);
  });
});
