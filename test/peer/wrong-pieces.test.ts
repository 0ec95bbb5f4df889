import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { TcpPeerTransport } from '../../src/peer/base/transport/tcp-peer-transport.ts';
import { testContent } from '../../src/peer/store/testing/test-content.ts';
import { TestPeer } from '../../src/peer/swarm/testing/test-peer.ts';
import { doneOf, Stage } from './stage.ts';

test('a download completes although its only source sends a wrong byte, and names that peer', async (t) => {
  const stage = await Stage.open(t);
  const content = testContent([{ path: [], length: 1_000_000 }], { pieceLength: 64 * 1024 });
  await writeFile(stage.path('content'), content.bytes);
  await writeFile(stage.path('content.torrent'), content.metainfo);
  const handshake = {
    infoHash: content.info.infoHash,
    peerId: new TextEncoder().encode('-XX0000-abcdefghijkl'),
    features: { extended: false, fast: true, dht: false },
  };
  let isWrong = true;
  const listener = await new TcpPeerTransport().listen('127.0.0.1', 0, (link) => {
    new TestPeer(link, handshake, (peer, block) => {
      const at = block.piece * content.info.pieceLength + block.begin;
      const bytes = content.bytes.slice(at, at + block.length);
      if (isWrong) bytes[0] ^= 1;
      isWrong = false;
      peer.send(block, bytes);
    });
  });
  t.after(() => listener.close());
  const source = `127.0.0.1:${listener.port}`;
  const get = stage.run('get', stage.path('content.torrent'), '-o', stage.path('out'), '--no-seed', '--peer', source);
  const done = doneOf(await get.ended());
  const again = done.fetched - content.info.size;
  assert.ok(again > 0 && again <= content.info.pieceLength, `${again} bytes were downloaded again`);
  const faults = get.jsonLines.filter(({ event }) => event === 'wrong');
  assert.deepEqual(faults, [{ event: 'wrong', sha1: content.sha1, peer: source, pieces: 1, banned: false }]);
  assert.ok(get.stderr.includes(`content: ${source} sent a wrong piece; downloading it again`), get.stderr);
  await stage.assertSame('content', 'out/content');
});
