// Real peers on links that are the limit. These tests count bytes; `npm run bench -- crowd` has the times.

import assert from 'node:assert/strict';
import { statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { test } from 'node:test';
import { Random } from '../../../src/runtime/testing/random.ts';
import { sampleText } from '../../../src/runtime/testing/sample-text.ts';
import { SWARMKEEPER } from '../../harness/start-swarmkeeper.ts';
import { missingForLan } from '../lan.ts';
import { Crowd } from './crowd.ts';
import { Room, verifyCopies } from './room.ts';

const skip = missingForLan();
const MIB = 2 ** 20;

let seed = 0;

function newText(room) {
  const path = join(room.sender.home, `text-${++seed}.txt`);
  writeFileSync(path, sampleText(new Random(seed), 3 * MIB));
  return { name: basename(path), path, bytes: statSync(path).size };
}

/** Returns the bytes that leave the sender meanwhile, relative to the file. */
async function copiesSent(room, file, work) {
  const sent = () => room.lan.sentBytes().get(room.sender);
  const before = sent();
  await work();
  return (sent() - before) / file.bytes;
}

test('text is compressed on a slow link', { skip }, async (t) => {
  await using room = new Room({ receivers: 1, mbits: 10 });
  const [current] = room.receivers;
  const crowd = new Crowd(room);
  await crowd.start([current]);

  await t.test('by send, which says what it has saved', async () => {
    const file = newText(room);
    const copies = await copiesSent(room, file, async () => {
      await using command = crowd.offer('send', file, { to: [current] });
      const { saved } = await command.printed('it has finished', ({ event }) => event === 'machines');
      assert.ok(saved > file.bytes / 2, `it saved ${saved} bytes`);
      verifyCopies(file, await crowd.arrivals(file, [current]));
    });
    assert.ok(copies < 0.55, `${copies} copies left the sender`);
  });

  await t.test('by get over uTP, unless it has --no-compression', async () => {
    const file = newText(room);
    await using share = room.start(room.sender, [SWARMKEEPER, 'share', file.path, '--json']);
    await share.printed('it shares', ({ event }) => event === 'seeding');
    const get = async (folder, ...options) => {
      const command = [
        SWARMKEEPER,
        'get',
        file.name,
        '--no-seed',
        '--data',
        `${folder}.data`,
        '-o',
        folder,
        ...options,
      ];
      const { code, stdout, stderr } = await room.start(current, command).ended();
      assert.equal(code, 0, stderr);
      verifyCopies(file, [{ path: join(current.home, folder, file.name), atMs: 0 }]);
      return stdout;
    };
    assert.doesNotMatch(await get('plain', '--no-compression'), /compression/);
    const copies = await copiesSent(room, file, async () => {
      assert.match(await get('packed', '--transport', 'utp'), /compression saved [\d.]+ MiB \(\d\d%\)/);
    });
    assert.ok(copies < 0.55, `${copies} copies left the sender`);
  });

  await crowd.stop();
});

test('laptops take a file from a wired sender, and not from each other', { skip }, async () => {
  await using room = new Room({ receivers: 4, mbits: 1_000, wifi: { mbits: 20 } });
  const crowd = new Crowd(room);
  await crowd.start();
  const file = room.newFile(4 * MIB);
  verifyCopies(file, await crowd.handOut('send', file));
  // Headers and acknowledgements add a tenth. Passing the file on would need 1.6 copies.
  const copies = room.airBytes() / file.bytes / room.receivers.length;
  assert.ok(copies < 1.3, `${copies} copies crossed the air for each laptop`);
  await crowd.stop();
});
