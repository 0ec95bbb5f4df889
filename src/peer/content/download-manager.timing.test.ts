import assert from 'node:assert/strict';
import { it } from 'node:test';
import { MemoryPeerNetwork } from '../base/transport/testing/memory-peer-transport.ts';
import { testContent } from '../store/testing/test-content.ts';
import { assertFiles, KIB, peer, reached, seeder } from './testing/test-managers.ts';

it('five download managers pass pieces on to each other, so that the seeder sends fewer than three copies', async (t) => {
  const content = testContent([{ path: [], length: 6_000_000 }], { pieceLength: 64 * KIB });
  const network = new MemoryPeerNetwork();
  // As in a real network, no peer can send to all others as fast as they could receive.
  const limits = { uploadRate: 2_000_000 };
  const source = await seeder(t, content, { transport: network.transport('seeder'), host: 'seeder', ...limits });
  const others = await Promise.all(
    Array.from({ length: 5 }, (_, i) =>
      peer(t, { transport: network.transport(`peer${i}`), host: `peer${i}`, ...limits }),
    ),
  );
  const addresses = [source, ...others].map(({ manager }) => manager.address!);
  const downloads = await Promise.all(
    others.map(({ manager, folder }) => manager.add({ metainfo: content.metainfo, folder })),
  );
  // They begin together, however long their threads took to start.
  await Promise.all(downloads.map((download) => download.settled()));
  for (const [i, { manager }] of others.entries()) manager.contents.get(downloads[i].sha1)!.addPeers(addresses);
  for (const download of downloads) await reached(download, 'seeding');
  for (const { folder } of others) assertFiles(folder, content);
  const copies = source.download.connections.upMeter.total / content.info.size;
  t.diagnostic(`the seeder sent ${copies.toFixed(2)} copies`);
  assert.ok(copies < 3, `the seeder sent ${copies} copies to five peers`);
});
