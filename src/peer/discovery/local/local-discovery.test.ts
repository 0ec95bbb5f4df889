import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testNetwork } from '../../../../test/harness/test-network.ts';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { encodeLocalAnnounce, type LocalAnnounce, parseLocalAnnounce } from '../../../bittorrent/local-announce.ts';
import { type MulticastSocket, openMulticastSocket } from '../../../net/discovery/multicast-socket.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { Network } from '../network/network.ts';
import { AnnouncedTestContent } from '../testing/test-content.ts';
import { DATAGRAMS, LocalDiscovery, MAX_PEERS } from './local-discovery.ts';

const LOOPBACK = '127.0.0.1';

/** A group on loopback, with a listener. */
async function place() {
  const { group } = testNetwork();
  const heard: LocalAnnounce[] = [];
  const onDatagram = (datagram: Uint8Array) => heard.push(parseLocalAnnounce(datagram));
  const socket: MulticastSocket = await openMulticastSocket({
    group: group.host,
    port: group.port,
    host: LOOPBACK,
    onDatagram,
  });
  const opened: Network[] = [];
  return {
    heard,
    open() {
      const network = new Network({ group, interfaces: [LOOPBACK] });
      const discovery = new LocalDiscovery(network, network.scope, [group]);
      opened.push(network);
      return discovery;
    },
    say: (announce: LocalAnnounce) => socket.send(encodeLocalAnnounce(announce, group)),
    [Symbol.dispose]() {
      for (const each of [socket, ...opened]) each.close();
    },
  };
}

test('peers with the same content find each other, whoever starts first', async () => {
  using there = await place();
  const first = new AnnouncedTestContent(7001);
  const second = new AnnouncedTestContent(7002, { infoHash: first.infoHash });
  there.open().add(first, first);
  await waitFor('the first announce', () => there.heard.length === 1);
  there.open().add(second, second);
  await waitFor('the first to hear of the second', () => first.ports.has(7002));
  assert.deepEqual(first.answers, [{ peers: [{ host: LOOPBACK, port: 7002 }], source: { kind: 'local' } }]);
  // The second hears of the first when that connects, or with its next announce.
  assert.deepEqual(second.answers, []);
});

test('a private content is neither announced nor looked for, even if that turns out later', async () => {
  using there = await place();
  const discovery = there.open();
  const secret = new AnnouncedTestContent(7003, { isPrivate: true });
  const open = new AnnouncedTestContent(7004);
  discovery.add(secret, secret);
  discovery.add(open, open);
  await waitFor('an announce', () => there.heard.length > 0);
  open.isPrivate = true;
  const infoHashes = [secret, open].map(({ infoHash }) => formatInfoHash(infoHash));
  there.say({ port: 1, infoHashes, cookie: undefined });
  const last = new AnnouncedTestContent(7005);
  discovery.add(last, last);
  there.say({ port: 2, infoHashes: [formatInfoHash(last.infoHash)], cookie: undefined });
  await waitFor('the last to hear', () => last.ports.has(2));
  assert.deepEqual([secret.answers, open.answers], [[], []]);
  const announced = there.heard.filter(({ cookie }) => cookie !== undefined).flatMap((each) => each.infoHashes);
  assert.ok(!announced.includes(infoHashes[0]));
});

test('many contents share a few datagrams', async () => {
  using there = await place();
  const discovery = there.open();
  const contents = Array.from({ length: 100 }, () => new AnnouncedTestContent(7006));
  for (const content of contents) discovery.add(content, content);
  const announced = () => new Set(there.heard.flatMap(({ infoHashes }) => infoHashes)).size;
  await waitFor('all of them to be announced', () => announced() >= 100);
  assert.ok(there.heard.length <= DATAGRAMS.burst, `${there.heard.length} datagrams`);
});

test('a stranger can name only a limited number of peers', async () => {
  using there = await place();
  const content = new AnnouncedTestContent(7007);
  there.open().add(content, content);
  await waitFor('the announce', () => there.heard.length === 1);
  const infoHashes = [formatInfoHash(content.infoHash)];
  let port = 10_000;
  await waitFor('the limit', () => {
    for (let i = 0; i < 10; i++) there.say({ port: port++, infoHashes, cookie: undefined });
    return content.ports.size === MAX_PEERS;
  });
  for (let i = 0; i < 10; i++) there.say({ port: port++, infoHashes, cookie: undefined });
  const before = there.heard.length;
  await waitFor('the others to arrive', () => there.heard.length >= before + 10);
  assert.equal(content.ports.size, MAX_PEERS);
});
