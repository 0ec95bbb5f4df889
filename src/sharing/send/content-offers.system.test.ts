import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { testNetwork } from '../../../test/harness/test-network.ts';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import { generateMemberKey } from '../../cluster/transport/member-key.ts';
import { Network } from '../../peer/discovery/network/network.ts';
import { Scope } from '../../runtime/scope.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { testScope } from '../../runtime/testing/test-scope.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { HOST, Room } from '../items/testing/room.ts';
import { ContentOffers } from './content-offers.ts';
import { OfferListener } from './offer-listener.ts';
import { ReceivedOffers } from './received-offers.ts';
import { Recipients } from './recipients.ts';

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

test('a machine that receives nothing is noticed', async (t) => {
  const scope = Scope.root();
  const network = new Network({ scope, group: testNetwork().group, interfaces: [HOST] });
  t.after(() => network.close());
  const common = { scope, discovery: { network, meetings: [] }, key: generateMemberKey() };
  const received = await ReceivedOffers.open({
    ...common,
    peer: {
      scope,
      port: 2,
      machineDiscovery: common.discovery,
      discovery: { network, networks: { around: () => ({ ids: [] }) } },
      contents: { all: [], get: () => undefined, download: () => new Promise(() => {}) },
    },
    machine: { name: 'pc-7', labels: [], folder: 'data' },
    downloads: temporaryFolder(),
  });
  t.after(() => received.close());
  const stalled: PeerEndpoint[] = [];
  const offers = await ContentOffers.open({ ...common, port: 1, onStalled: (_, peer) => stalled.push(peer) });
  t.after(() => offers.close());
  offers.offer({ infoHash: randomBytes(20), name: 'exam.txt', size: 10 }, new Recipients(['pc-7'], scope));
  assert.deepEqual(await waitFor('a stalled machine', () => stalled[0]), { host: HOST, port: 2 });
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
  const listener = new OfferListener({ ...common, port: 2, machine, onOffer: () => {} });
  await listener.listen();
  clock.tick(3_000);
  await waitFor('the answer', async () => (await offers.machines()).length > 0);
  await clock.advance(3_000);
  assert.deepEqual(
    (await listed).map(({ name }) => name),
    ['pc-7'],
  );
});
