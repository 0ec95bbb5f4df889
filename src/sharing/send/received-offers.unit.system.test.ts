import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { testNetwork } from '../../../test/harness/test-network.ts';
import { generateMemberKey, type MemberKey } from '../../cluster/transport/member-key.ts';
import { findWanted } from '../../peer/content/wanted-content.ts';
import { inProcessScope } from '../../peer/store/testing/in-process-machine.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { Peer } from '../items/peer.ts';
import { callGroup, MessageSeal } from '../machines/machine-datagrams.ts';
import { ChannelSender } from './channel/channel-sender.ts';
import type { Offer } from './offer-messages.ts';
import { checkAgain } from './received-content.ts';
import { MAX_OFFERS, makeRoom, ReceivedOffers } from './received-offers.ts';

const HOST = '127.0.0.1';
const SIZE = 1_000_000;

/** Lets a machine receive offers of one file, and collects the states that it reports. */
async function offerFile(t: TestContext, key: MemberKey | null) {
  const lan = { group: testNetwork().group, interfaces: [HOST] };
  const folder = temporaryFolder();
  const openPeer = async (name: string) => {
    const peer = await Peer.open({ dataFolder: join(folder, name), cluster: lan, host: HOST, scope: inProcessScope() });
    t.after(() => peer.close());
    return peer;
  };
  const [sender, receiver] = await Promise.all(['sender', 'receiver'].map(openPeer));
  const downloads = join(folder, 'downloads');
  const machine = { name: 'pc-07', labels: [], folder };
  const offers = await ReceivedOffers.open({
    peer: receiver,
    key,
    machine,
    downloads,
  });
  t.after(() => offers.close());

  writeFileSync(join(folder, 'big.iso'), randomBytes(SIZE));
  const { content } = await sender.paths.share(join(folder, 'big.iso'));
  const { infoHash, sha1 } = content;
  const about = { run: randomBytes(8), from: 'teacher', to: ['all'] };
  const offer: Offer = { kind: 'offer', mode: 'plain', infoHash, name: 'big.iso', size: SIZE, ...about };
  const states: string[] = [];
  const channels = new ChannelSender({ peer: sender, key, content, to: about.to });
  channels.listen({ isOwed: () => true, offerFor: () => offer, receive: ({ state }) => states.push(state) > 0 });
  const invitation = { kind: 'invitation', id: channels.id, port: sender.port, isPublic: true, ...about } as const;
  const socket = createSocket('udp4');
  t.after(() => socket.close());
  socket.bind(0, HOST);
  await once(socket, 'listening');
  socket.setMulticastInterface(HOST);
  const { host, port } = callGroup(lan.group);
  // The machine's knock shows where its mailbox is.
  socket.send(new MessageSeal(null).seal({ kind: 'call', run: offer.run, port: sender.port }), port, host);
  const [, mailbox] = await once(socket, 'message');
  const peers = [{ host: HOST, port: sender.port }];
  return {
    offers,
    sender,
    receiver,
    downloads,
    sha1,
    peers,
    states,
    send() {
      socket.send(new MessageSeal(key).seal(invitation), mailbox.port, mailbox.address);
      channels.repeat();
    },
  };
}

test('a machine reports that it has the content without being asked again', async (t) => {
  const { states, send } = await offerFile(t, generateMemberKey());
  send();
  await waitFor('the report that it is complete', () => states.includes('done'));
  assert.equal(states[0], 'downloading');
});

test('a user who looks at the files of an offer has not decided yet', async (t) => {
  const { receiver, downloads, sha1, peers, states, send } = await offerFile(t, null);
  const wanted = await findWanted(sha1, receiver.discovery.directory);
  const content = await receiver.contents.download(wanted, { folder: downloads, peers, start: 'preview' });
  await waitFor('the list of files', () => content.state === 'paused');
  await waitFor('a report', () => {
    send();
    return states.length > 0;
  });
  await receiver.contents.resume(sha1);
  await waitFor('the report that it is complete', () => states.includes('done'));
  assert.equal(states[0], 'asked');
  assert.ok(!states.includes('paused'), states.join());
});

test('a refusal holds although a check of the content ends after it', async (t) => {
  const { offers, receiver, downloads, sha1, peers, states, send } = await offerFile(t, null);
  const wanted = await findWanted(sha1, receiver.discovery.directory);
  const content = await receiver.contents.download(wanted, { folder: downloads, peers });
  await waitFor('the download', () => content.state === 'seeding');
  const verified = Promise.withResolvers<void>();
  const { files } = content.download!;
  const survey = files.survey.bind(files);
  t.mock.method(files, 'survey', () => verified.promise.then(survey));
  send();
  await waitFor('the check', () => states.includes('downloading'));
  offers.decline(sha1);
  verified.resolve();
  await waitFor('two more reports', () => {
    send();
    return states.length >= 3;
  });
  assert.deepEqual(states.slice(1, 3), ['declined', 'declined']);
});

test('a file that cannot be examined is not called missing', { skip: process.platform === 'win32' }, async (t) => {
  const { sender, sha1 } = await offerFile(t, null);
  const content = sender.contents.get(sha1)!;
  rmSync(content.sharedPath!);
  symlinkSync('big.iso', content.sharedPath!);
  await assert.rejects(checkAgain(content, undefined, true), { message: 'big.iso cannot be read there (ELOOP)' });
});

test('a peer still takes new offers after it has decided about many', () => {
  const offers = new Map(
    Array.from({ length: MAX_OFFERS }, (_, i) => [
      `${i}`,
      { decision: 'accepted' as const, receivedAtMs: i === 0 ? 60_000 : i },
    ]),
  );
  assert.equal(makeRoom(offers, 60_000), true);
  assert.deepEqual([offers.has('0'), offers.has('1'), offers.size], [true, false, MAX_OFFERS - 1]);
});
