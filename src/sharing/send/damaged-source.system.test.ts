import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { generateMemberKey } from '../../cluster/transport/member-key.ts';
import { HASHES_FOLDER, HashMemory } from '../../peer/store/create-torrent/hash-memory.ts';
import { makeTorrent } from '../../peer/store/create-torrent/make-torrent.ts';
import { scopeWithSettledFiles } from '../../peer/store/testing/in-process-machine.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { HOST, Room } from '../items/testing/room.ts';

/** The hashes of a small file are not stored. */
const BYTES = 2 * 1024 * 1024;

/** No program can change a file and keep its times. So this changes a stored hash, which looks the same. */
async function damagedSource(t: TestContext) {
  const room = new Room(t);
  const key = generateMemberKey();
  const path = room.path('image.bin');
  const data = room.path('sender-data');
  const bytes = randomBytes(BYTES);
  writeFileSync(path, bytes);
  const scope = scopeWithSettledFiles();
  const memory = new HashMemory(join(data, HASHES_FOLDER), scope);
  await makeTorrent(path, { scope, memory });
  const hashed = (await memory.recall(path, 'shared'))!;
  hashed.hashes[0] ^= 1;
  await memory.remember(path, 'shared', hashed, Number.POSITIVE_INFINITY);

  const { control: receiver } = await room.machine('pc', key);
  const openSender = () => room.open('sender', 'everything', { key, environment: scope.environment });
  const hasArrived = async (sha1: string) => {
    const { folder, savedAs } = await receiver.status(sha1);
    return readFileSync(join(folder, savedAs!)).equals(bytes);
  };
  return { room, path, receiver, openSender, hasArrived };
}

test('sending a damaged file fails with its name, until the user has restored or touched it', async (t) => {
  const { path, openSender, hasArrived } = await damagedSource(t);
  const sender = await openSender();
  for (const attempt of ['first', 'next']) {
    const sent = await sender.send(path, ['pc']);
    await assert.rejects(sent.completed(), { code: 'NOT_EVERYWHERE', message: /image\.bin is damaged/ }, attempt);
  }
  utimesSync(path, new Date(), new Date());
  const second = await sender.send(path, ['pc']);
  await second.completed();
  assert.ok(await hasArrived(second.sha1));
});

test('a shared file that proves damaged is named, and is not seeded after a restart', async (t) => {
  const { room, path, receiver, openSender, hasArrived } = await damagedSource(t);
  const sender = await openSender();
  const { sha1 } = await sender.share(path);
  await receiver.get(sha1, { peers: [{ host: HOST, port: sender.port }] });
  const reason = await waitFor('a reason', async () => (await sender.status(sha1)).reason ?? undefined);
  assert.match(reason, /^image\.bin is damaged/);
  await sender.close();

  const restarted = await openSender();
  await waitFor('the check', async () => (await restarted.status(sha1)).state !== 'checking');
  assert.notEqual((await restarted.status(sha1)).state, 'seeding');
  utimesSync(path, new Date(), new Date());
  const again = await restarted.share(path);
  const peers = [{ host: HOST, port: restarted.port }];
  await (await receiver.get(again.sha1, { peers, folder: room.path('again') })).completed();
  assert.ok(await hasArrived(again.sha1));
});
