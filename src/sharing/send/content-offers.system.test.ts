import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { testNetwork } from '../../../test/harness/test-network.ts';
import { generateMemberKey } from '../../cluster/transport/member-key.ts';
import { PeerTransportError } from '../../peer/base/transport/peer-transport.ts';
import { Network } from '../../peer/discovery/network/network.ts';
import { testScope } from '../../runtime/testing/test-scope.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { HOST, Room } from '../items/testing/room.ts';
import { MachineListener } from '../machines/machine-listener.ts';
import { ContentOffers } from './content-offers.ts';
import { acceptNext, rowOf } from './testing/offer-steps.ts';

test('a machine that `send` names beside its label answers for both', async (t) => {
  const room = new Room(t);
  const key = generateMemberKey();
  for (const name of ['pc-7', 'pc-8']) {
    const peer = await room.open(name, 'everything', { key });
    await peer.serve({ uploadFolder: room.path(name, 'up'), machine: { name, labels: ['lab'] } });
  }
  const sender = await room.open('sender', 'nothing', { key });
  writeFileSync(room.path('exam.txt'), 'Question 1');
  const { sha1 } = await sender.send(room.path('exam.txt'), ['lab', 'pc-8', HOST]);
  const rows = () => sender.deliveries.status(sha1).machines.map(({ name, state }) => `${name} ${state}`);
  await waitFor('only complete machines', () => rows().join() === 'pc-7 done,pc-8 done');
});

for (const key of [null, generateMemberKey()]) {
  test(`a sender that nobody can connect to still delivers a public content ${key ? 'with' : 'without'} a key`, async (t) => {
    const room = new Room(t);
    const [sender, pupil] = await Promise.all(['sender', 'pupil'].map((each) => room.machine(each, key)));
    const refuse = () => Promise.reject(new PeerTransportError('REFUSED', 'the sender is behind a NAT'));
    const { transport, pskTls } = pupil.peer.manager;
    for (const way of [transport, pskTls]) t.mock.method(way, 'connect', refuse);
    writeFileSync(room.path('exam.txt'), 'Question 1');
    const { sha1 } = await sender.control.share(room.path('exam.txt'));
    const delivery = await sender.control.offer(sha1, ['pupil']);
    if (!key) await acceptNext(pupil);
    await rowOf(delivery, 'pupil', 'done');
  });
}

test('a public offer needs no code, and can be accepted after its sender has withdrawn it', async (t) => {
  const room = new Room(t);
  const [sender, pupil] = await Promise.all(['sender', 'pupil'].map((each) => room.machine(each)));
  writeFileSync(room.path('exam.txt'), 'Question 1');
  const { sha1 } = await sender.control.share(room.path('exam.txt'));
  const delivery = await sender.control.offer(sha1, ['pupil']);
  assert.equal((await rowOf(delivery, 'pupil', 'asked')).code, undefined);
  assert.deepEqual(pupil.service.status.codes.incoming, []);
  await sender.control.deliveries.withdraw(sha1);
  await acceptNext(pupil);
  await waitFor('the download', () => pupil.peer.contents.get(sha1)?.state === 'seeding');
});

test('the list waits longer for a first machine, and a stall does not use up its time', async (t) => {
  const { scope, clock } = testScope(t);
  const network = new Network({ scope, group: testNetwork().group, interfaces: [HOST] });
  t.after(() => network.close());
  const common = { scope, discovery: { network, meetings: [] }, key: null };
  const offers = await ContentOffers.open({ ...common, port: 1 });
  t.after(() => offers.close());
  const listed = offers.machines();
  await clock.advance(1_800);
  const machine = { name: 'pc-7', labels: [], folder: 'data' };
  const listener = new MachineListener({ ...common, port: 2, machine, onInvitation: () => {} });
  await listener.listen();
  clock.tick(3_000);
  await waitFor('the answer', async () => (await offers.machines()).length > 0);
  await clock.advance(3_000);
  assert.deepEqual(
    (await listed).map(({ name }) => name),
    ['pc-7'],
  );
});
