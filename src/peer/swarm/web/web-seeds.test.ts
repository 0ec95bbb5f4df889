import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { describe, it } from 'node:test';
import { testContent } from '../../store/testing/test-content.ts';
import { scene, until } from '../../swarm/testing/test-download.ts';
import { problemsIn, sendRange, serve, withWebSeeds } from './testing/test-web-seed.ts';
import { MAX_IN_USE } from './web-seeds.ts';
import { SILENCE_MS } from './web-session.ts';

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

  it('finds the one good mirror among many', async (t) => {
    const { url } = await serve(t, (request, response) => {
      if (request.url?.startsWith('/good/')) sendRange(content, request, response);
      else response.writeHead(404).end();
    });
    const mirrors = [...Array.from({ length: MAX_IN_USE + 1 }, (_, i) => `${url}${i}/`), `${url}good/`];
    await (await scene(t, withWebSeeds(content, ...mirrors))).finished();
  });

  it('sends no query to a server on this machine', async (t) => {
    const { url, asked } = await serve(t, (request, response) => sendRange(content, request, response));
    const { download, events } = await scene(t, withWebSeeds(content, `${url}?do=delete`));
    await until('the user was told', () => problemsIn(events).length > 0);
    assert.match(problemsIn(events)[0].message, /is not used: 127.0.0.1 is on this machine/);
    assert.deepEqual([asked, download.connections.webSeeds?.allowed], [[], 0]);
  });
});
