import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { RawConnection } from '../../../test/harness/raw-connection.ts';
import { encodeHandshake, HANDSHAKE_BYTES } from '../../bittorrent/peer-wire.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { testContent } from '../store/testing/test-content.ts';
import { DownloadManager } from './download-manager.ts';

const IDLE = 400;
const FEATURES = { extended: false, fast: false, dht: false };
// Other systems have only one loopback address by default.
const linuxOnly = { skip: process.platform !== 'linux' && 'needs all of 127.0.0.0/8' };

test('a seeder serves others over TCP while one address holds hundreds of idle connections', linuxOnly, async (t) => {
  const folder = temporaryFolder();
  const content = testContent([{ path: [], length: 100_000 }], { pieceLength: 16_384 });
  writeFileSync(join(folder, 'content'), content.bytes);
  const manager = new DownloadManager({ dataFolder: join(folder, 'data') });
  t.after(() => manager.close());
  await manager.listen('127.0.0.1', 0);
  const { port = 0 } = manager.address ?? {};
  const download = await manager.add({ metainfo: content.metainfo, folder });
  await waitFor('it seeds', () => download.state === 'seeding');

  const idle: RawConnection[] = [];
  t.after(() => Promise.all(idle.map((each) => each[Symbol.asyncDispose]())));
  for (let i = 0; i < IDLE; i++) {
    const connection = await RawConnection.open(port, { localAddress: '127.0.0.50' });
    // Half of them start a handshake and never finish it.
    if (i % 2 === 0) connection.send('\x13BitTorrent');
    idle.push(connection);
  }
  for (let i = 0; i < 20; i++) {
    await using other = await RawConnection.open(port, { localAddress: `127.0.0.${60 + i}` });
    const handshake = { infoHash: content.info.infoHash, peerId: randomBytes(20), features: FEATURES };
    other.send(encodeHandshake(handshake));
    await waitFor('an answer or the end', () => other.received.length >= HANDSHAKE_BYTES || other.ended);
    assert.ok(other.received.length >= HANDSHAKE_BYTES, `new connection ${i} was closed`);
  }
});
