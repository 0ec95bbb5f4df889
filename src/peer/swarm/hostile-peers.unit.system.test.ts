import assert from 'node:assert/strict';
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { formatEndpoint } from '../../bittorrent/magnet.ts';
import {
  BLOCK_HEADER_BYTES,
  type Block,
  encodeExtended,
  encodeHandshake,
  HANDSHAKE_BYTES,
  HAVE_ALL,
  REJECT,
  REQUEST,
  writeBlockHeader,
  writeBlockMessage,
} from '../../bittorrent/peer-wire.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { TestClock } from '../../runtime/testing/test-clock.ts';
import type { PeerLink } from '../base/transport/peer-transport.ts';
import { DownloadManager } from '../content/download-manager.ts';
import { inProcessScope } from '../store/testing/in-process-machine.ts';
import { testContent } from '../store/testing/test-content.ts';
import { MAX_INCOMING_HANDSHAKES, MAX_INCOMING_HANDSHAKES_PER_SOURCE } from './connecting/incoming-handshakes.ts';
import { MAX_SESSIONS } from './connections.ts';
import type { DownloadEvent } from './download.ts';
import { FIRST_PIPELINE_BYTES } from './exchange/request-pipeline.ts';
import { MAX_UNREAD_BYTES, MAX_UNWANTED_BYTES } from './session/peer-session.ts';
import { HANDSHAKE_MS } from './session/session-ends.ts';
import { content, hello, scene, until } from './testing/test-download.ts';
import { TestPeer } from './testing/test-peer.ts';

const KIB = 1024;

const lie = (peer: TestPeer, block: Block) => peer.send(block, new Uint8Array(block.length));
/** Returns the peers that sent corrupt pieces, according to the download's events. */
const guilty = (events: readonly DownloadEvent[]) =>
  new Set(events.flatMap((event) => (event.type === 'fault' ? [formatEndpoint(event.peer)] : [])));

describe('A download', { concurrency: 4 }, () => {
  it('keeps using its only source after one corrupt byte', async (t) => {
    const { enter, honest, finished, events, download } = await scene(t);
    let isWrong = true;
    await enter('sick', (peer, block) => {
      if (isWrong) lie(peer, block);
      else honest(peer, block);
      isWrong = false;
    });
    await finished();
    const faults = events.filter(({ type }) => type === 'fault');
    assert.deepEqual(faults, [{ type: 'fault', peer: { host: 'sick', port: 1 }, pieces: 1, isBanned: false }]);
    const again = download.connections.downMeter.total - content.info.size;
    assert.ok(again > 0 && again <= content.info.pieceLength, `${again} bytes were fetched again`);
  });

  it('completes from its only source although every tenth piece is corrupt', async (t) => {
    const { enter, honest, finished, download } = await scene(t);
    let blocks = 0;
    await enter('sick', (peer, block) => (blocks++ % 40 === 10 ? lie(peer, block) : honest(peer, block)));
    await finished();
    assert.ok(download.judge.wrongPieces >= 2, `${download.judge.wrongPieces} wrong pieces`);
  });

  it('asks its only source again after a ban', async (t) => {
    const { enter, honest, finished, events } = await scene(t);
    let blocks = 0;
    const blocksOfPiece = content.info.pieceLength / (16 * KIB);
    await enter('sick', (peer, block) => {
      if (blocks++ < content.info.pieceCount * blocksOfPiece) lie(peer, block);
      else honest(peer, block);
    });
    await finished();
    assert.ok(events.some((event) => event.type === 'fault' && event.isBanned));
  });

  it('requests little from an attacker and completes from a later honest peer, even at the same address', async (t) => {
    const { enter, honest, finished, events, download } = await scene(t);
    await enter('nat', lie, 1);
    await until('it is banned', () => events.some((event) => event.type === 'fault' && event.isBanned));
    await enter('nat', lie, 2);
    await enter('nat', honest, 3);
    await finished();
    assert.ok(!guilty(events).has('nat:3'));
    // Blocks in flight when the first attacker was detected, and small requests to test the others.
    const wasted = download.connections.downMeter.total - content.info.size;
    assert.ok(wasted < 2 * content.info.size, `${wasted} bytes were fetched for nothing`);
  });
});

describe('A download among hostile peers', { concurrency: 4 }, () => {
  it('completes from the honest ones and blames only the peers that sent corrupt bytes', async (t) => {
    const { enter, honest, finished, events } = await scene(t);
    await enter('liar', lie);
    await enter('honest', honest);
    await finished();
    assert.deepEqual(guilty(events), new Set(['liar:1']));
  });

  it('finds a peer that occasionally sends a corrupt block', async (t) => {
    // This is more than the first requests to the honest peers cover, so the download also needs blocks from the
    // hostile one.
    const large = testContent([{ path: [], length: 4 * FIRST_PIPELINE_BYTES }], { pieceLength: 64 * KIB });
    const { enter, honest, finished, events } = await scene(t, large);
    let sent = 0;
    const held: (() => void)[] = [];
    for (const host of ['one', 'two', 'three']) {
      await enter(host, (peer, block) => {
        if (sent > 0) honest(peer, block);
        else held.push(() => honest(peer, block));
      });
    }
    await enter('sly', (peer, block) => {
      if (sent++ % 3 === 0) peer.send(block, new Uint8Array(block.length));
      else honest(peer, block);
      for (const answer of held.splice(0)) answer();
    });
    await finished();
    assert.ok(sent > 0);
    assert.deepEqual(guilty(events), new Set(['sly:1']));
  });

  it('is not delayed by peers that offer pieces but never send them', async (t) => {
    const { enter, honest, finished } = await scene(t);
    for (const host of ['silent', 'deaf']) await enter(host, () => {});
    await enter('honest', honest);
    await finished();
  });

  it('is not delayed by peers that send their first blocks a byte at a time', async (t) => {
    // Memory has room for two pieces at a time, and each slow peer holds up one of them.
    const large = testContent([{ path: [], length: 40 * 1024 * KIB }], { pieceLength: 16 * 1024 * KIB });
    const { enter, honest, finished, download, events } = await scene(t, large);
    const drip = (peer: TestPeer, block: Block) => {
      if (dripping.has(peer)) return;
      const header = new Uint8Array(BLOCK_HEADER_BYTES);
      writeBlockHeader(header, 0, block);
      peer.out.parts([header, Uint8Array.of(1)]);
      dripping.add(peer);
      const timer = setInterval(() => peer.out.parts([Uint8Array.of(1)]), 500);
      t.after(() => clearInterval(timer));
    };
    const dripping = new Set<TestPeer>();
    for (const piece of [0, 1]) await enter(`slow-${piece}`, drip, 1, [piece]);
    await until('the slow peers have requests', () => dripping.size === 2);
    // It accepts one request at a time, so it takes over one block after another.
    let isFirst = true;
    await enter('honest', (peer, block) => {
      if (isFirst) peer.out.parts([encodeExtended(0, new TextEncoder().encode('d4:reqqi1ee'))]);
      isFirst = false;
      honest(peer, block);
    });
    await finished();
    assert.ok(download.connections.downMeter.total < 2 * large.info.size, 'too much was downloaded twice');
    assert.deepEqual(guilty(events), new Set());
  });

  it('does not answer every rejection with another request', async (t) => {
    const { enter } = await scene(t);
    let rejected = 0;
    await enter('refusing', (peer, block) => {
      rejected++;
      peer.out.block(REJECT, block);
    });
    await until('it has rejected many requests', () => rejected > 2_000);
    for (let turn = 0; turn < 2_000; turn++) await new Promise((resolve) => setImmediate(resolve));
    // It is still asked once a second.
    assert.ok(rejected < 10_000, `${rejected} requests`);
  });

  it('disconnects peers that violate the protocol', async (t) => {
    const { visit, download } = await scene(t);
    const bytes = (...values: number[]) => Uint8Array.from(values);
    const breaches: [string, (peer: TestPeer) => void][] = [
      ['a message of 2 GiB', ({ out }) => out.parts([bytes(0x80, 0, 0, 0, 20)])],
      ['a block of 4 GiB', ({ out }) => out.parts([bytes(0xff, 0xff, 0xff, 0xff, 7)])],
      ['a have for a piece that does not exist', ({ out }) => out.piece(4, content.info.pieceCount)],
      ['a request beyond a piece', ({ out }) => out.block(REQUEST, { piece: 0, begin: 60 * KIB, length: 16 * KIB })],
      ['a request of 200 KiB', ({ out }) => out.block(REQUEST, { piece: 0, begin: 0, length: 200 * KIB })],
      ['a request for zero bytes', ({ out }) => out.block(REQUEST, { piece: 0, begin: 0, length: 0 })],
      ['a malformed extended handshake', ({ out }) => out.parts([encodeExtended(0, bytes(1, 2, 3))])],
      [
        'metadata of 2 GiB',
        ({ out }) => out.parts([encodeExtended(1, new TextEncoder().encode('d8:msg_type2147483648:'))]),
      ],
      ['a second handshake', ({ out }) => out.parts([encodeHandshake(hello())])],
    ];
    for (const [name, breach] of breaches) {
      const peer = await visit(name);
      await until(`${name}: the conversation began`, () => peer.heard.includes('interested'));
      breach(peer);
      await until(`${name}: it ended`, () => peer.closed);
    }
    const peer = await visit('bitfield');
    await until('the conversation began', () => peer.heard.includes('interested'));
    await until('all have left', () => download.connections.sessions.size === 1);
  });

  it('looks through all pieces only once for a peer that says again and again that it has everything', async (t) => {
    const { visit, download } = await scene(t);
    const { availability } = download.picker;
    const peer = await visit('forgetful');
    await until('it announced everything', () => availability.of(0) === 1);
    const withdraw = (piece: number) => peer.out.parts([encodeExtended(3, Uint8Array.of(0, 0, 0, piece))]);
    withdraw(0);
    peer.out.signal(HAVE_ALL);
    withdraw(1);
    await until('it withdrew the other piece', () => availability.of(1) === 0);
    assert.equal(availability.of(0), 0);
  });

  it('disconnects a peer that floods it with unrequested blocks', async (t) => {
    const { visit } = await scene(t);
    const peer = await visit('flood');
    const block = { piece: 0, begin: 0, length: 128 * KIB };
    const sent = Math.ceil(MAX_UNWANTED_BYTES / block.length) + 1;
    for (let i = 0; i < sent; i++) peer.send(block, new Uint8Array(block.length));
    await until('the connection is closed', () => peer.closed);
  });

  it('disconnects a peer that sends requests without reading the replies, before they fill the memory', async (t) => {
    const { visit, download } = await scene(t);
    const request = new Uint8Array(17);
    writeBlockMessage(request, 0, REQUEST, { piece: 0, begin: 0, length: 16 * KIB });
    const floods: [string, Uint8Array][] = [
      ['pieces that we do not have', request],
      ['metadata', encodeExtended(1, new TextEncoder().encode('d8:msg_typei0e5:piecei0ee'))],
    ];
    for (const [name, question] of floods) {
      const peer = await visit(name);
      await until('the conversation began', () => peer.heard.includes('interested'));
      const [session] = download.connections.sessions.values();
      peer.out.parts([encodeExtended(0, new TextEncoder().encode('d1:md11:ut_metadatai3eee'))]);
      peer.link.pause();
      const many = Buffer.concat(Array<Uint8Array>(1_000).fill(question));
      for (let sent = 0; !session.isClosed && sent < 1_000; sent++) {
        peer.out.parts([many]);
        await new Promise((resolve) => setImmediate(resolve));
        assert.ok(session.link.unsentBytes < 2 * MAX_UNREAD_BYTES, `${name}: ${session.link.unsentBytes} bytes wait`);
      }
      assert.ok(session.isClosed, name);
    }
  });

  it('keeps a bounded number of sessions and prefers peers with priority', async (t) => {
    const { network, download } = await scene(t);
    const links: PeerLink[] = [];
    for (let i = 0; i < MAX_SESSIONS + 30; i++) {
      const link = await network.transport(`11.${i}.0.1`).connect({ host: 'us', port: 6881 });
      links.push(new TestPeer(link, hello()).link);
      await until(
        'the peer was accepted or rejected',
        () => download.connections.sessions.size === Math.min(i + 1, MAX_SESSIONS),
      );
    }
    const kept = [...download.connections.sessions.values()].map(({ link }) => Number(link.remote.host.split('.')[1]));
    assert.ok(
      kept.some((i) => i >= MAX_SESSIONS),
      'no late peer was accepted',
    );
    for (const link of links) link.close();
  });

  it('serves new peers however many idle sessions one address opens', async (t) => {
    const { network, download } = await scene(t);
    const begin = async (host: string) => {
      const link = await network.transport(host).connect({ host: 'us', port: 6881 });
      t.after(() => link.close());
      return new TestPeer(link, hello());
    };
    for (let i = 0; i < MAX_SESSIONS; i++) await begin('198.51.100.1');
    await until('all places are taken', () => download.connections.sessions.size === MAX_SESSIONS);
    for (let i = 0; i < 20; i++) {
      const peer = await begin(`192.0.2.${i}`);
      await until('the new peer is accepted', () => peer.heard.length > 0);
      assert.equal(peer.closed, false);
    }
    assert.equal(download.connections.sessions.size, MAX_SESSIONS);
  });
});

/** A scene in which no time limit expires until the test moves the clock. */
async function stoppedScene(t: TestContext) {
  const clock = new TestClock();
  return { ...(await scene(t, undefined, { scope: inProcessScope().child({ clock }) })), clock };
}

describe('A download that strangers connect to', () => {
  it('closes connections to itself and for contents that it does not have', async (t) => {
    const { manager, download, network, clock } = await stoppedScene(t);
    manager.contents.get(download.sha1)!.addPeers([manager.address!]);
    await until(
      'its own address is forgotten',
      () => download.connections.candidates.size === 0 && download.connections.sessions.size === 0,
    );
    const stranger = async (first: Uint8Array) => {
      const link = await network.transport('stranger').connect({ host: 'us', port: 6881 });
      const state = { closed: false };
      link.start({ chunk: () => assert.fail('it answered'), drained: () => {}, closed: () => (state.closed = true) });
      link.write([first.subarray(0, 10)]);
      link.write([first.subarray(10, HANDSHAKE_BYTES)]);
      return state;
    };
    // These bytes could be the start of an encrypted handshake, so only the time limit ends their connection.
    const browser = await stranger(new TextEncoder().encode('GET / HTTP/1.1\r\n\r\n'));
    const unknown = await stranger(encodeHandshake(hello(new Uint8Array(20))));
    await until('the connection for another content is closed', () => unknown.closed);
    clock.tick(HANDSHAKE_MS);
    await until('the other connection is closed', () => browser.closed);
  });

  it('serves new peers however many silent connections one or many addresses hold', async (t) => {
    const { network, visit } = await stoppedScene(t);
    const silent = async (host: string) => {
      const link = await network.transport(host).connect({ host: 'us', port: 6881 });
      const state = { closed: false };
      link.start({ chunk: () => {}, drained: () => {}, closed: () => (state.closed = true) });
      t.after(() => link.close());
      return state;
    };
    const crowd: Awaited<ReturnType<typeof silent>>[] = [];
    for (let i = 0; i < MAX_INCOMING_HANDSHAKES + 20; i++) crowd.push(await silent('10.0.0.1'));
    await until('the oldest connections of the address are closed', () => {
      return crowd.filter(({ closed }) => closed).length === crowd.length - MAX_INCOMING_HANDSHAKES_PER_SOURCE;
    });
    assert.equal(crowd.at(-1)?.closed, false);
    // One machine uses a different address of its /64 for each connection.
    for (let i = 0; i < MAX_INCOMING_HANDSHAKES; i++) crowd.push(await silent(`2001:db8::${i + 1}`));
    // Many addresses, each with one connection.
    for (let i = 0; i < MAX_INCOMING_HANDSHAKES; i++) crowd.push(await silent(`198.51.100.${i}`));
    await until(
      'the others are closed',
      () => crowd.filter(({ closed }) => !closed).length === MAX_INCOMING_HANDSHAKES,
    );
    for (let i = 0; i < 5; i++) {
      const peer = await visit(`192.0.2.${i}`);
      await until('the new peer is served', () => peer.heard.includes('unchoke'));
    }
  });
});

describe('A torrent with paths outside its folder', () => {
  it('is refused before any file is created', async (t) => {
    const folder = temporaryFolder();
    const manager = new DownloadManager({ scope: inProcessScope(), dataFolder: join(folder, 'data') });
    t.after(() => manager.close());
    const target = join(folder, 'target');
    mkdirSync(target);
    const good = Buffer.from(
      testContent([{ path: ['aa', 'bb'], length: 10 }], { pieceLength: 32 * KIB }).metainfo,
    ).toString('latin1');
    for (const [from, to] of [
      ['2:aa', '2:..'],
      ['2:bb', '2:..'],
      ['7:content', '2:..'],
    ]) {
      const metainfo = new Uint8Array(Buffer.from(good.replace(from, to), 'latin1'));
      await assert.rejects(
        manager.add({ metainfo, folder: target }),
        (error: Error & { code?: string }) => error.code !== undefined,
      );
    }
    assert.deepEqual(readdirSync(target), []);
  });
});
