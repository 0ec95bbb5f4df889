import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { onBothWays } from '../harness/both-ways.ts';
import { announceQuery, failureReason, httpAnnounce, httpGet, readAnnounceReply } from '../harness/http-tracker.ts';
import { openDescriptors } from '../harness/process-resources.ts';
import { exchange, RawConnection } from '../harness/raw-connection.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash } from '../harness/udp-client.ts';

/** Number of simultaneous connections, well below the limit of the instance. */
const MANY_CONNECTIONS = 1_500;

/** An announce by HTTP/1.0 looks like one through a proxy, of which the instance warns. */
const PROXY_WARNING = { warning: /--trusted-proxy/ };

onBothWays((tracker) => {
  const open = () => RawConnection.open(tracker().clientPort);
  /** A request without a Connection header, so HTTP/1.1 keeps the connection open. */
  const get = (target: string) => `GET ${target} HTTP/1.1\r\nHost: x\r\n\r\n`;

  test('an announce that arrives byte by byte is answered like one in a single packet', async () => {
    const infoHash = newInfoHash();
    await httpAnnounce(tracker().clientPort, announceQuery(infoHash, 1));
    await using connection = await open();
    for (const character of httpGet(`/announce?${announceQuery(infoHash, 2)}`)) {
      connection.send(character);
      await new Promise((resolve) => setImmediate(resolve));
    }
    const reply = await connection.reply();
    assert.deepEqual(readAnnounceReply(reply, 4).peers, [{ host: '127.0.0.1', port: 1 }]);
    await connection.untilEnded();
  });

  test('an announce that is split at any position is answered', async () => {
    const request = httpGet(`/announce?${announceQuery(newInfoHash(), 1)}`);
    for (let cut = 1; cut < request.length; cut += 11) {
      await using connection = await open();
      connection.send(request.slice(0, cut));
      // After this reply, the tracker has read the first part on its own.
      await exchange(tracker().clientPort, httpGet('/scrape'));
      connection.send(request.slice(cut));
      assert.equal(readAnnounceReply(await connection.reply(), 4).leechers, 1, `cut at ${cut}`);
    }
  });

  test('pipelined announces in one packet are all answered, in order', async () => {
    // The swarms have zero, one and two other peers, so that the replies differ.
    const infoHashes = [newInfoHash(), newInfoHash(), newInfoHash()];
    for (const [others, infoHash] of infoHashes.entries()) {
      for (let port = 1; port <= others; port++) {
        await httpAnnounce(tracker().clientPort, announceQuery(infoHash, port));
      }
    }
    await using connection = await open();
    connection.send(infoHashes.map((infoHash) => get(`/announce?${announceQuery(infoHash, 9)}`)).join(''));
    const replies = await connection.replies(3);
    assert.deepEqual(
      replies.map((reply) => readAnnounceReply(reply, 4).leechers),
      [1, 2, 3],
    );
  });

  test('a connection that is kept alive serves several requests', async () => {
    const infoHash = newInfoHash();
    await using connection = await open();
    connection.send(get('/api/v1/contents'));
    await connection.replies(1);
    for (let port = 1; port <= 5; port++) {
      connection.send(get(`/announce?${announceQuery(infoHash, port)}`));
      const reply = (await connection.replies(1 + port))[port];
      assert.equal(readAnnounceReply(reply, 4).leechers, port);
    }
  });

  test('the reply to a request without a Connection header says whether the connection stays open', async () => {
    await using connection = await open();
    connection.send(get(`/announce?${announceQuery(newInfoHash(), 1)}`));
    const { headers } = await connection.reply();
    if (headers.get('connection') === 'close') await connection.untilEnded();
    else assert.equal(headers.get('connection'), 'keep-alive');
  });

  test('an HTTP/1.0 request is answered, and then the connection is closed', async () => {
    for (const host of ['', 'Host: x\r\n']) {
      await using connection = await open();
      connection.send(`GET /announce?${announceQuery(newInfoHash(), 1)} HTTP/1.0\r\n${host}\r\n`);
      assert.equal(readAnnounceReply(await connection.reply(), 4).leechers, 1);
      await connection.untilEnded();
    }
  });

  test('a client that closes its sending side after the request gets its reply', async () => {
    const infoHash = newInfoHash();
    const request = httpGet(`/announce?${announceQuery(infoHash, 1)}`);
    for (const parts of [[request], [request.slice(0, 30), request.slice(30)]]) {
      await using connection = await open();
      for (const part of parts) {
        connection.send(part);
        await exchange(tracker().clientPort, httpGet('/scrape'));
      }
      connection.end();
      assert.equal(readAnnounceReply(await connection.reply(), 4).leechers, 1);
      await connection.untilEnded();
    }
  });

  test('a connection is closed if the client closes its sending side before the request is complete', async () => {
    for (const part of ['', 'G', 'GET /announce?', 'GET /announce?x HTTP/1.1\r\nHost: x\r\n']) {
      await using connection = await open();
      connection.send(part);
      connection.end();
      await connection.untilEnded();
    }
  });

  test('an announce with an unexpected body is answered', async () => {
    const target = `/announce?${announceQuery(newInfoHash(), 1)}`;
    const reply = await exchange(
      tracker().clientPort,
      `GET ${target} HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\nConnection: close\r\n\r\nbody`,
    );
    assert.equal(failureReason(reply), undefined);
  });

  test('clients that disconnect before their reply still become peers, and leave no open descriptors', async () => {
    const { clientPort, pid } = tracker();
    const api = new TrackerApi(tracker());
    const infoHash = newInfoHash();
    // The first question about a content starts a thread, which has descriptors of its own.
    await api.content(infoHash);
    const before = openDescriptors(pid);
    const clients = 300;
    for (let port = 1; port <= clients; port++) {
      const connection = await open();
      connection.send(httpGet(`/announce?${announceQuery(infoHash, port)}`));
      if (port % 2 === 0) connection.reset();
      else await connection[Symbol.asyncDispose]();
    }
    // A reset can discard its request, but a normal close cannot.
    await waitFor('the peers', async () => ((await api.content(infoHash))?.leechers ?? 0) >= clients / 2);
    await waitFor('their descriptors to be closed', () => openDescriptors(pid) <= before);
    assert.ok((await httpAnnounce(clientPort, announceQuery(infoHash, 1))).leechers >= clients / 2);
  });

  test('more than a thousand connections can be open, and be closed at the same time', async () => {
    const { clientPort, pid } = tracker();
    const before = openDescriptors(pid);
    const connections = await Promise.all(Array.from({ length: MANY_CONNECTIONS }, open));
    // A third send nothing, a third send half a request, and a third send a request and stay connected.
    for (const [i, connection] of connections.entries()) {
      if (i % 3 === 1) connection.send('GET /announce?info_hash=');
      if (i % 3 === 2) connection.send(get('/api/v1/cluster'));
    }
    await Promise.all(connections.filter((_, i) => i % 3 === 2).map((connection) => connection.reply()));
    assert.equal((await httpAnnounce(clientPort, announceQuery(newInfoHash(), 1))).leechers, 1);
    await Promise.all(
      connections.map((connection, i) => (i % 2 === 0 ? connection.reset() : connection[Symbol.asyncDispose]())),
    );
    await waitFor('their descriptors to be closed', () => openDescriptors(pid) <= before);
    assert.equal((await httpAnnounce(clientPort, announceQuery(newInfoHash(), 1))).leechers, 1);
  });
}, PROXY_WARNING);
