import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, type TestContext, test } from 'node:test';
import { encode } from '../../src/bittorrent/bencode.ts';
import { writeCompactPeer } from '../../src/bittorrent/compact-peers.ts';
import type { PeerEndpoint } from '../../src/bittorrent/magnet.ts';
import { parseIp } from '../../src/net/address.ts';
import { announceTo } from '../../src/peer/discovery/testing/announce-to.ts';
import { AnnouncedTestContent } from '../../src/peer/discovery/testing/test-content.ts';
import { TrackerClient } from '../../src/peer/discovery/trackers/tracker-client.ts';
import { WebClient } from '../../src/peer/swarm/web/web-client.ts';
import { Scope } from '../../src/runtime/scope.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { CLIENT, Lan, missingForLan } from './lan.ts';

// Both machines also have a public address, from a range that is reserved for documentation (RFC 5737).
const OUR_PUBLIC = '203.0.113.1';
const THEIR_PUBLIC = '203.0.113.2';
const TRACKER = 'tracker';

/** Starts a web server at all addresses of a host, and records the requested paths. */
async function serve(t: TestContext, lan: Lan, host: string, answer: RequestListener) {
  const asked: string[] = [];
  const server = createServer((request, response) => {
    asked.push(request.url?.replace(/[?&]info_hash=.*/s, '') ?? '');
    answer(request, response);
  });
  const listening = once(server, 'listening');
  lan.host(host).namespace.within(() => server.listen(0));
  await listening;
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  return { asked, port: (server.address() as AddressInfo).port };
}

function reply(peers: readonly PeerEndpoint[] = []): Uint8Array {
  const bytes = new Uint8Array(6 * peers.length);
  for (const [i, { host, port }] of peers.entries()) writeCompactPeer(bytes, 6 * i, parseIp(host)!, port);
  return encode({ interval: 1800, peers: bytes });
}

async function open(t: TestContext): Promise<Lan> {
  const lan = await Lan.open([TRACKER]);
  t.after(() => lan[Symbol.asyncDispose]());
  lan.ip(CLIENT, `addr add ${OUR_PUBLIC}/24 dev eth0`);
  lan.ip(TRACKER, `addr add ${THEIR_PUBLIC}/24 dev eth0`);
  return lan;
}

/** Announces to a torrent's tracker and waits until that succeeds or fails. */
async function announce(url: string): Promise<AnnouncedTestContent> {
  const client = new TrackerClient();
  const content = new AnnouncedTestContent(6881);
  announceTo(client, content, [[url]], content);
  await waitFor('an answer or a failure', () => content.answers.length + content.failures.length > 0);
  await client.close();
  return content;
}

describe('the tracker of a torrent', { skip: missingForLan() }, () => {
  test("can redirect a peer to public addresses, but not to services on the peer's machine or network", async (t) => {
    const lan = await open(t);
    const ours = await serve(t, lan, CLIENT, (_, response) => response.end(reply()));
    const theirs = await serve(t, lan, TRACKER, (request, response) => {
      const { searchParams } = new URL(request.url ?? '', 'http://x');
      const to = searchParams.get('to');
      if (to) response.writeHead(302, { location: to }).end();
      else response.end(reply());
    });
    const [ourLan, theirLan] = [CLIENT, TRACKER].map((name) => lan.host(name).address);
    for (const host of ['127.0.0.1', '[::1]', '[::ffff:127.0.0.1]', '0.0.0.0', 'localhost', OUR_PUBLIC, ourLan]) {
      for (const path of ['/announce', '/admin?do=delete']) {
        const to = encodeURIComponent(`http://${host}:${ours.port}${path}`);
        const { failures } = await announce(`http://${THEIR_PUBLIC}:${theirs.port}/announce?to=${to}`);
        assert.deepEqual([host, failures.length, ours.asked], [host, 1, []]);
      }
    }
    theirs.asked.length = 0;
    const nextDoor = encodeURIComponent(`http://${theirLan}:${theirs.port}/admin`);
    await announce(`http://${THEIR_PUBLIC}:${theirs.port}/announce?to=${nextDoor}`);
    assert.ok(!theirs.asked.includes('/admin'));

    const elsewhere = encodeURIComponent(`http://${THEIR_PUBLIC}:${theirs.port}/other`);
    const { answers } = await announce(`http://${THEIR_PUBLIC}:${theirs.port}/announce?to=${elsewhere}`);
    assert.equal(answers.length, 1);
    assert.ok(theirs.asked.includes('/other'));
  });

  test('may be in the local network if its URL has a usual announce path', async (t) => {
    const lan = await open(t);
    const theirs = await serve(t, lan, TRACKER, (_, response) => response.end(reply()));
    const at = `http://${lan.host(TRACKER).address}:${theirs.port}`;
    assert.equal((await announce(`${at}/announce`)).answers.length, 1);
    assert.equal((await announce(`${at}/0123abcd/announce`)).answers.length, 1);
    theirs.asked.length = 0;
    assert.equal((await announce(`${at}/admin?x=/announce`)).failures[0].code, 'NOT_ALLOWED');
    assert.deepEqual(theirs.asked, []);
  });

  test('can name peers with private addresses only if it has one itself', async (t) => {
    const lan = await open(t);
    const peers = ['127.0.0.1', '10.69.0.9', OUR_PUBLIC, '203.0.113.9'].map((host) => ({ host, port: 6379 }));
    const theirs = await serve(t, lan, TRACKER, (_, response) => response.end(reply(peers)));
    const told = async (host: string) => {
      const { answers } = await announce(`http://${host}:${theirs.port}/announce`);
      return answers[0].peers.map((peer) => peer.host);
    };
    assert.deepEqual(await told(THEIR_PUBLIC), ['203.0.113.9']);
    assert.deepEqual(await told(lan.host(TRACKER).address), ['10.69.0.9', OUR_PUBLIC, '203.0.113.9']);
  });
});

describe('a web server that has a torrent or its files', { skip: missingForLan() }, () => {
  test("can redirect a peer to public addresses, but not to the peer's machine or network", async (t) => {
    const lan = await open(t);
    const ours = await serve(t, lan, CLIENT, (_, response) => response.end());
    const theirs = await serve(t, lan, TRACKER, (request, response) => {
      const to = new URL(request.url ?? '', 'http://x').searchParams.get('to');
      response.writeHead(to ? 302 : 200, to ? { location: to } : {}).end();
    });
    const client = new WebClient(Scope.root());
    t.after(() => client.close());
    const [ourLan, theirLan] = [CLIENT, TRACKER].map((name) => lan.host(name).address);
    for (const namedBy of ['user', 'torrent'] as const) {
      const redirect = (to: string) => {
        const url = new URL(`http://${THEIR_PUBLIC}:${theirs.port}/?to=${encodeURIComponent(`http://${to}/file`)}`);
        return client.get({ url, namedBy }, { signal: t.signal });
      };
      const hosts = ['127.0.0.1', '[::1]', '[::ffff:127.0.0.1]', '0.0.0.0', 'localhost', OUR_PUBLIC, ourLan];
      for (const to of [...hosts.map((host) => `${host}:${ours.port}`), `${theirLan}:${theirs.port}`]) {
        await assert.rejects(redirect(to), { message: /is not followed/ }, to);
      }
      const { response } = await redirect(`${THEIR_PUBLIC}:${theirs.port}`);
      assert.equal(response.resume().statusCode, 200);
    }
    assert.deepEqual(ours.asked, []);
  });
});
