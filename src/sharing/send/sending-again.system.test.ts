import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { generateMemberKey, type MemberKey } from '../../cluster/transport/member-key.ts';
import { smallDisk } from '../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import type { MachineStatus } from '../base/peer-control.ts';
import { Room } from '../items/testing/room.ts';

/** Many pieces, and more than the full disk holds. */
const BYTES = 600_000;

/** Opens a sender that shares a folder, and a machine to send it to. */
async function twoPeers(t: TestContext, key: MemberKey | null, downloadFolder?: string) {
  const room = new Room(t);
  const downloads = downloadFolder ?? room.path('receiver');
  const [sender, receiver] = await Promise.all([
    room.open('sender', 'nothing', { key }),
    room.open('receiver', 'everything', { key, downloads }),
  ]);
  const service = await receiver.serve({
    uploadFolder: room.path('up'),
    machine: { name: 'pc-7', labels: ['lab'] },
  });
  const original = randomBytes(BYTES);
  mkdirSync(room.path('exam'));
  writeFileSync(room.path('exam/task.bin'), original);
  writeFileSync(room.path('exam/empty.txt'), '');
  const { sha1 } = await sender.share(room.path('exam'));
  const copy = join(downloads, 'exam/task.bin');
  const machines = () => sender.deliveries.status(sha1).machines;
  /** Returns the first report that is not about a download under way, and not in the given state. */
  const outcome = (after?: MachineStatus['state']) =>
    waitFor('an outcome', () => machines().find(({ state }) => ![after, 'silent', 'downloading'].includes(state)));
  const send = async () => {
    await sender.offer(sha1, ['lab']);
    return await outcome();
  };
  const delivers = async () => {
    assert.equal((await send()).state, 'done');
    assert.ok(original.equals(readFileSync(copy)));
  };
  return { sender, receiver, service, sha1, copy, machines, outcome, send, delivers };
}

test('sending again brings back what was deleted or removed, and downloads nothing that is intact', async (t) => {
  const { receiver, sha1, copy, delivers } = await twoPeers(t, generateMemberKey());
  await delivers();
  const { downloaded } = await receiver.status(sha1);
  await delivers();
  utimesSync(copy, 1, 1);
  await delivers();
  assert.equal((await receiver.status(sha1)).downloaded, downloaded);
  for (const path of [copy, join(copy, '../empty.txt'), join(copy, '..')]) {
    rmSync(path, { recursive: true });
    await delivers();
    assert.ok(existsSync(join(copy, '../empty.txt')));
  }
  await receiver.remove(sha1, { deleteFiles: true });
  await delivers();
});

const EDITS: Record<string, (path: string) => void> = {
  overwritten: (path) => writeFileSync(path, 'my answers', { flag: 'r+' }),
  extended: (path) => appendFileSync(path, 'my answers'),
  shortened: (path) => writeFileSync(path, 'my answers'),
};

for (const [how, edit] of Object.entries(EDITS)) {
  test(`a file that was ${how} is kept and reported, and delivered once it is out of the way`, async (t) => {
    const { copy, send, delivers } = await twoPeers(t, generateMemberKey());
    await delivers();
    edit(copy);
    const edited = readFileSync(copy);
    for (const time of ['first', 'second']) {
      const { state, reason } = await send();
      assert.equal(state, 'paused', time);
      assert.match(String(reason), /task\.bin/);
      assert.ok(edited.equals(readFileSync(copy)));
    }
    rmSync(copy);
    await delivers();
  });
}

test('without a key, the user is asked again after a refusal or a deletion, but not for what is intact', async (t) => {
  const { service, sha1, copy, send, outcome, delivers } = await twoPeers(t, null);
  assert.equal((await send()).state, 'asked');
  service.declineOffer(sha1);
  assert.equal((await outcome('asked')).state, 'declined');
  for (const time of ['after the refusal', 'after the deletion']) {
    assert.equal((await send()).state, 'asked', time);
    assert.deepEqual([service.offers.length, existsSync(copy)], [1, false]);
    await service.acceptOffer(sha1);
    assert.equal((await outcome('asked')).state, 'done');
    await delivers();
    rmSync(copy);
  }
});

test('sending again tries again after a full disk', async (t) => {
  const disk = smallDisk(t, '200k');
  if (!disk) return;
  const { sender, receiver, send, delivers } = await twoPeers(t, generateMemberKey(), disk.folder);
  assert.match(String((await send()).reason), /ENOSPC/);
  disk.grow('16m');
  await delivers();
  // The disk cannot be unmounted while its files are open.
  await Promise.all([sender.close(), receiver.close()]);
});

test('a machine is listed with its labels, and is missed once it has gone', async (t) => {
  const { sender, receiver, sha1, delivers } = await twoPeers(t, generateMemberKey());
  const { name, labels, key, accepts } = await waitFor('the machine', async () =>
    (await sender.machines()).find(({ key }) => key === 'same'),
  );
  assert.deepEqual({ name, labels, key, accepts }, { name: 'pc-7', labels: ['lab'], key: 'same', accepts: true });
  assert.deepEqual(await receiver.machines(), []);
  await delivers();
  await receiver.close();
  const machines = await (await sender.offer(sha1, ['all'])).machines();
  assert.deepEqual(
    machines.map(({ name, state }) => [name, state]),
    [['pc-7', 'silent']],
  );
});

test('a content that is removed while the sockets for its offer open is not offered', async (t) => {
  const { sender, sha1 } = await twoPeers(t, generateMemberKey());
  const refused = assert.rejects(sender.offer(sha1, ['lab']), { code: 'NOT_FOUND' });
  await Promise.all([sender.remove(sha1), refused]);
  assert.deepEqual(sender.deliveries.status(sha1), { to: [], machines: [] });
});
