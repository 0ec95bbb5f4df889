import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { generateMemberKey } from '../../cluster/transport/member-key.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { MessageSeal } from '../machines/machine-datagrams.ts';
import { TOPIC } from '../machines/meetings/machine-notice.ts';
import { trackerMeeting } from '../machines/meetings/tracker-meeting.ts';
import type { Recipients } from './recipients.ts';
import { SENDER, TestRoom } from './testing/test-room.ts';

const QUICK_MS = 600;
const SECOND = '192.0.2.2';

async function roomOf(t: TestContext, machines: number): Promise<TestRoom> {
  const room = new TestRoom(t);
  for (let number = 1; number <= machines; number++) await room.machine(number);
  return room;
}

/** Returns the machines that the delivery waits for after this time; undefined if it still expects others. */
async function foundAfter(ms: number, { lan }: TestRoom, recipients: Recipients): Promise<string[] | undefined> {
  await lan.pass(ms);
  return recipients.isSearchComplete ? recipients.rows.map(({ name }) => name) : undefined;
}

async function multicastsToFind(machines: number, room: TestRoom, seenFile?: string): Promise<number> {
  const sender = await room.sender({ seenFile });
  const before = room.lan.multicasts;
  assert.equal((await foundAfter(QUICK_MS, room, sender.offer('lab')))?.length, machines);
  const multicasts = room.lan.multicasts - before;
  await sender.close();
  return multicasts;
}

test('a crowd needs no more multicast than one machine, and with firewalls one answer of each new machine', async (t) => {
  const forOne = await multicastsToFind(1, await roomOf(t, 1));
  const room = await roomOf(t, 12);
  assert.equal(await multicastsToFind(12, room), forOne);
  room.hasFirewalls = true;
  const seenFile = join(temporaryFolder(), 'machines.json');
  assert.equal(await multicastsToFind(12, room, seenFile), forOne + 12);
  assert.equal(await multicastsToFind(12, room, seenFile), forOne);
});

test("a `get`, a machine with another key and the sender's own peer do not delay the end", async (t) => {
  const room = await roomOf(t, 1);
  room.peer(SECOND);
  await room.machine(3, undefined, generateMemberKey());
  await room.machine(4, room.peer(SENDER));
  assert.deepEqual(await foundAfter(QUICK_MS, room, (await room.sender()).offer('lab')), ['pc-1']);
});

const OBSTACLES: Record<string, (room: TestRoom) => void> = {
  'receives no multicast': ({ lan }) => {
    lan.holds = (_, to) => (to === SECOND ? undefined : 0);
  },
  'loses its unicast': (room) => {
    room.losesUnicast = (from) => from === SECOND;
  },
  'loses only its sealed hellos': (room) => {
    room.losesUnicast = (from, datagram) => from === SECOND && new MessageSeal(room.key).open(datagram) !== undefined;
  },
};
for (const [obstacle, begin] of Object.entries(OBSTACLES)) {
  test(`the search waits for a machine that ${obstacle}`, async (t) => {
    const room = await roomOf(t, 2);
    room.hasFirewalls = true;
    const sender = await room.sender();
    begin(room);
    const recipients = sender.offer('lab');
    assert.equal(await foundAfter(1_500, room, recipients), undefined);
    room.lan.holds = () => 0;
    room.losesUnicast = () => false;
    assert.deepEqual(await foundAfter(600, room, recipients), ['pc-1', 'pc-2']);
  });
}

test('a peer that has crashed delays one search', async (t) => {
  const room = await roomOf(t, 1);
  const crashing = room.peer(SECOND);
  const sender = await room.sender();
  crashing.network.close();
  assert.equal(await foundAfter(3_000, room, sender.offer('lab')), undefined);
  assert.deepEqual(await foundAfter(QUICK_MS, room, sender.offer('lab')), ['pc-1']);
});

for (const member of [undefined, '0123456789abcdef']) {
  test(`a machine ${member ? 'outside the roster' : 'without local discovery'} suggests further ones`, async (t) => {
    const room = await roomOf(t, 1);
    const peer = room.peer(SECOND);
    peer.roster.close();
    await room.machine(2, { ...peer, meetings: [{ ...peer.meetings[0], member }] });
    const recipients = (await room.sender()).offer('lab');
    assert.equal(await foundAfter(3_000, room, recipients), undefined);
    assert.equal(recipients.rows.length, 2);
  });
}

test('only a tracker in the network may lead to further machines', async (t) => {
  const room = await roomOf(t, 1);
  const isCompleteWith = async (host: string | undefined) => {
    const requester = {
      tracker: host && { host, port: 6969 },
      expectedForMs: 0,
      answersNow: async () => host !== undefined,
      locate: async () => {},
      announce: () => ({ changed() {}, stop() {} }),
    };
    const sender = await room.sender({ further: (network) => trackerMeeting(requester, network) });
    return (await foundAfter(QUICK_MS, room, sender.offer('lab'))) !== undefined;
  };
  assert.equal(await isCompleteWith(undefined), true);
  assert.equal(await isCompleteWith('127.0.0.1'), true);
  assert.equal(await isCompleteWith('192.0.2.99'), false);
});

test('names and addresses end the search with the roster, and groups do not, even beside a tracker', async (t) => {
  const room = await roomOf(t, 2);
  const requester = {
    tracker: { host: '192.0.2.99', port: 6969 },
    expectedForMs: 0,
    answersNow: async () => true,
    locate: async () => {},
    announce: () => ({ changed() {}, stop() {} }),
  };
  const found = async (...to: string[]) => {
    const sender = await room.sender({ further: (network) => trackerMeeting(requester, network) });
    const recipients = sender.offer(...to);
    let isTold = false;
    recipients.changes.on((mayBeOver) => {
      isTold ||= mayBeOver && recipients.isSearchComplete;
    });
    const names = await foundAfter(250, room, recipients);
    assert.equal(isTold, names !== undefined);
    await sender.close();
    await room.lan.pass(1_000);
    return names;
  };
  assert.deepEqual(await found('PC-1.local'), ['pc-1']);
  assert.deepEqual(await found('pc-1', SECOND), ['pc-1', 'pc-2']);
  for (const other of ['lab', 'all', 'pc-3', '192.0.2.3']) assert.equal(await found('pc-1', other), undefined, other);
});

test('an offer that follows a search asks the roster again, but does not repeat the wait for others', async (t) => {
  const room = await roomOf(t, 2);
  const sender = await room.sender();
  assert.deepEqual(await foundAfter(QUICK_MS, room, sender.offer('lab')), ['pc-1', 'pc-2']);
  assert.deepEqual(await foundAfter(20, room, sender.offer('pc-1')), ['pc-1']);
  await room.lan.pass(QUICK_MS);
  room.losesUnicast = (from) => from === SECOND;
  assert.equal(await foundAfter(1_500, room, sender.offer('pc-1')), undefined);
});

test('a name waits for a machine of the roster that has not answered', async (t) => {
  const room = await roomOf(t, 2);
  const sender = await room.sender();
  room.losesUnicast = (from) => from === SECOND;
  assert.equal(await foundAfter(1_500, room, sender.offer('pc-1')), undefined);
});

test('a question with only a port is answered', async (t) => {
  const room = await roomOf(t, 1);
  const { mdns } = room.lan.bareMachine(SENDER);
  const ports: number[] = [];
  mdns.on(TOPIC, ({ data }) => ports.push(Buffer.from(data).readUInt16BE()));
  await room.lan.pass(10);
  mdns.ask(TOPIC, Uint8Array.of(0x9c, 0x40));
  await room.lan.pass(10);
  assert.deepEqual(ports, [7070]);
});

test('the group gets only calls', async (t) => {
  const room = await roomOf(t, 3);
  (await room.sender()).offer('all');
  await room.lan.pass(10_000);
  const kinds = room.toGroup.map((datagram) => new MessageSeal(null).open(datagram)?.kind);
  assert.deepEqual(new Set(kinds), new Set(['call']));
});

for (const isClone of [false, true]) {
  test(`one identity at a second address is remembered ${isClone ? 'twice if the first still answers' : 'once if the first is gone'}`, async (t) => {
    const room = new TestRoom(t);
    const seenFile = `${temporaryFolder()}/machines.json`;
    await room.machine(1);
    (await room.sender({ seenFile })).offer('lab');
    await room.lan.pass(4_000);
    room.losesUnicast = (from) => !isClone && from === '192.0.2.1';
    await room.machine(1, room.peer('192.0.2.33'));
    await room.lan.pass(20_000);
    const hosts = JSON.parse(readFileSync(seenFile, 'utf8')).machines.map(({ host }) => host);
    assert.deepEqual(hosts.sort(), [...(isClone ? ['192.0.2.1'] : []), '192.0.2.33']);
  });
}

test('the search does not take a clone behind the same address for a restart', async (t) => {
  const room = await roomOf(t, 1);
  await room.machine(1);
  const recipients = (await room.sender()).offer('lab');
  assert.notDeepEqual(await foundAfter(QUICK_MS, room, recipients), ['pc-1']);
  assert.deepEqual(await foundAfter(QUICK_MS, room, recipients), ['pc-1', 'pc-1']);
});
