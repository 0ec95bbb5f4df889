import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { type Block, CHOKE } from '../../../bittorrent/peer-wire.ts';
import { Scope } from '../../../runtime/scope.ts';
import { TestClock } from '../../../runtime/testing/test-clock.ts';
import { InProcessMachine } from '../../store/testing/in-process-machine.ts';
import { testContent } from '../../store/testing/test-content.ts';
import { scene, until } from '../../swarm/testing/test-download.ts';
import { problemsIn, sendRange, serve, withWebSeeds } from './testing/test-web-seed.ts';
import { SILENCE_MS } from './web-error.ts';

const content = testContent([{ path: [], length: 3_000_000 }], { pieceLength: 65_536 });

describe('A download from web seeds', { concurrency: 4 }, () => {
  it('continues after a server was busy, and after its reply broke off', async (t) => {
    const { url, asked } = await serve(t, (request, response) => {
      if (asked.length === 1) response.writeHead(503).end();
      else if (asked.length > 2) sendRange(content, request, response);
      else {
        response.writeHead(200, { 'content-length': content.info.size });
        response.write(content.bytes.subarray(0, 200_000), () => response.destroy());
      }
    });
    const { finished, events } = await scene(t, withWebSeeds(content, url));
    await finished();
    assert.match(problemsIn(events)[0].message, /status 503; trying again later/);
  });

  it('asks for the rest if a server sends less than was requested', async (t) => {
    const { url } = await serve(t, (request, response) => sendRange(content, request, response, 100_001));
    const { finished, events } = await scene(t, withWebSeeds(content, url));
    await finished();
    assert.deepEqual(problemsIn(events), []);
  });

  it('asks the seed again when the target of its redirect has expired', async (t) => {
    const used = new Set<string>();
    const { url, asked } = await serve(t, (request, response) => {
      const path = request.url ?? '';
      if (path === '/content') response.writeHead(302, { location: `/${asked.length}/content` }).end();
      else if (used.has(path)) response.writeHead(403).end();
      else sendRange(content, request, response);
      used.add(path);
    });
    const { finished, events } = await scene(t, withWebSeeds(content, url));
    await finished();
    assert.deepEqual(problemsIn(events), []);
  });

  it('closes the connection to a silent server', async (t) => {
    const held: ServerResponse[] = [];
    const { url } = await serve(t, (_request, response) => held.push(response));
    const { download, events } = await scene(t, withWebSeeds(content, url));
    await until('it was asked', () => held.length > 0);
    download.connections.webSeeds?.tick(download.now() + SILENCE_MS);
    await until('the connection is closed', () => held[0].destroyed);
    assert.match(problemsIn(events)[0].message, /sent nothing for 30 seconds/);
  });

  it('gets from a peer what a silent server owes', async (t) => {
    const { url, asked } = await serve(t, () => {});
    const { enter, honest, finished, download } = await scene(t, withWebSeeds(content, url));
    await until('it was asked', () => asked.length > 0);
    await enter('honest', honest);
    await finished();
    assert.ok(download.connections.webSeeds?.statuses().every(({ state }) => state !== 'active'));
  });

  it('gets from a peer what the server has wrong, and does not blame the peer', async (t) => {
    const stale = testContent([{ path: [], length: 3_000_000 }], { pieceLength: 65_536, seed: 2 });
    const { url } = await serve(t, (request, response) => sendRange(stale, request, response));
    const { enter, honest, finished, events } = await scene(t, withWebSeeds(content, url));
    await until('the user was told', () => problemsIn(events).length > 0);
    await enter('honest', honest);
    await finished();
    assert.deepEqual(
      problemsIn(events).map(({ files }) => files),
      [['content']],
    );
    assert.ok(events.every(({ type }) => type !== 'fault'));
  });

  it('sends no query to a server on this machine', async (t) => {
    const { url, asked } = await serve(t, (request, response) => sendRange(content, request, response));
    const { download, events } = await scene(t, withWebSeeds(content, `${url}?do=delete`));
    await until('the user was told', () => problemsIn(events).length > 0);
    assert.match(problemsIn(events)[0].message, /is not used: 127.0.0.1 is on this machine/);
    assert.deepEqual([asked, download.connections.webSeeds?.allowed], [[], 0]);
  });
});

describe('A slow web seed beside a peer', () => {
  /** The server sends one byte and holds the next reply back. The peer sends a block each second, for five seconds. */
  async function race(t: TestContext, host: string, pieces?: number[]) {
    const clock = new TestClock();
    const held: (() => void)[] = [];
    const { url, asked } = await serve(t, (request, response) => {
      if (asked.length === 1) sendRange(content, request, response, 1);
      else if (clock.now() === 0) held.push(() => sendRange(content, request, response));
      else sendRange(content, request, response);
    });
    // The store keeps the system's clock, because it waits before it syncs.
    const scope = Scope.root({ clock, machine: new InProcessMachine() });
    const running = await scene(t, withWebSeeds(content, url), { scope });
    const { connections } = running.download;
    const status = () => connections.webSeeds!.statuses()[0];
    await until('the server holds a reply back', () => held.length > 0);
    const requested: Block[] = [];
    const [peer] = await running.enter(host, (_peer, block) => requested.push(block), 1, pieces);
    for (let second = 0; second < 5; second++) {
      await until('the peer was asked', () => requested.length > 0);
      const before = connections.downMeter.total;
      running.honest(peer, requested.shift()!);
      await until('its block has arrived', () => connections.downMeter.total > before);
      await clock.advance(1_000);
    }
    const release = () => {
      for (const send of held) send();
    };
    return { ...running, clock, peer, status, release };
  }

  it('is left while a neighbour has everything, and used again when that one leaves', async (t) => {
    const { clock, peer, status, download, finished } = await race(t, '10.0.0.2');
    assert.deepEqual([status().state, status().problem], ['idle', null]);
    peer.link.close();
    await until('the neighbour is gone', () => download.connections.sessions.size === 0);
    await clock.advance(1_000);
    await finished();
  });

  it('is used again when the neighbour chokes us', async (t) => {
    const { clock, peer, status, download } = await race(t, '10.0.0.2');
    peer.out.signal(CHOKE);
    await until('we are choked', () => download.connections.sessions.values().every((each) => each.requests.isChoking));
    clock.tick(1_000);
    assert.equal(status().state, 'active');
  });

  it('sends only the pieces that the neighbour lacks', async (t) => {
    const theirs = Array.from({ length: content.info.pieceCount - 30 }, (_, i) => 30 + i);
    const { download, status, release } = await race(t, '10.0.0.2', theirs);
    release();
    await until('the other pieces are there', () => [...download.have].filter((piece) => piece < 30).length === 30);
    assert.equal(status().downloaded, 30 * content.info.pieceLength);
  });

  it('stays in use if the peer is far away', async (t) => {
    const { status } = await race(t, '198.51.100.2');
    assert.equal(status().state, 'active');
  });
});
