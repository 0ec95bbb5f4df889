// A program for client.system.test.ts. A torrent goes from a first client to a second, and from that one to a third.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { Client } from '../client.ts';
import { readMetainfo } from '../store/base/local-metainfo.ts';
import { makeTorrent } from '../store/create-torrent/make-torrent.ts';

const HOST = '127.0.0.1';
const FILES = { large: randomBytes(3_000_000), small: randomBytes(100), empty: Buffer.alloc(0) };
const cluster = { group: JSON.parse(process.argv[2]), interfaces: [HOST] };

function open(name: string): Promise<Client> {
  return Client.open({ dataFolder: resolve(`${name}-data`), cluster, host: HOST, localDiscovery: false });
}

/** Downloads the torrent by its info hash, and compares the files. */
async function download(name: string, infoHash: Uint8Array, from: Client): Promise<Client> {
  const client = await open(name);
  const wanted = { infoHash, trackers: [], peers: [{ host: HOST, port: from.port }] };
  const content = await client.contents.download(wanted, { folder: name });
  await waitFor(`${name} seeds`, () => content.state === 'seeding');
  // This hashes the files in the pool.
  await content.recheck();
  assert.ok(content.download!.have.isFull);
  // The main thread has read all uploads from the page cache, so start the reading thread too.
  await client.manager.storage.of(content.sha1).read(0, new Uint8Array(new SharedArrayBuffer(1)));
  for (const [file, bytes] of Object.entries(FILES)) assert.ok(readFileSync(`${name}/files/${file}`).equals(bytes));
  return client;
}

mkdirSync('first/files', { recursive: true });
for (const [file, bytes] of Object.entries(FILES)) writeFileSync(`first/files/${file}`, bytes);
const first = await open('first');
const { metainfo, manifest, folder, states } = await makeTorrent(resolve('first/files'), { scope: first.scope });
const { infoHash } = readMetainfo(metainfo).info;
const { sha1 } = await first.contents.add({ infoHash, metainfo, manifest, folder, hashedStates: states });

const second = await download('second', infoHash, first);
await first.close();
const third = await download('third', infoHash, second);
await second.close();

const place = { folder: resolve('third'), savedAs: 'files' };
const { deleted } = await third.manager.storage.planRemoval({ place, sha1s: [sha1] });
assert.equal(deleted.length, Object.keys(FILES).length);
await third.manager.remove(sha1, true);
assert.ok(deleted.every(({ path }) => !existsSync(path)));
await third.close();
process.stdout.write('passed on\n');
