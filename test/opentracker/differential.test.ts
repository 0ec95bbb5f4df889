// Sends the same requests to Debian's opentracker and to an instance that was started from its configuration. Every difference must have
// a reason: those of single requests are in odd-requests.ts, and the general ones in `asWeWouldAnswer`.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { inspect, isDeepStrictEqual } from 'node:util';
import { gunzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import type { BencodeDictionary } from '../../src/bittorrent/bencode.ts';
import { EVENT_COMPLETED, EVENT_STARTED, EVENT_STOPPED, encodeScrapeRequest } from '../../src/bittorrent/bep15.ts';
import { readCompactPeers } from '../../src/bittorrent/compact-peers.ts';
import { scaled } from '../../src/runtime/testing/variants.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { freePorts } from '../harness/free-ports.ts';
import { bencodedBody, httpGet, scrapeQuery } from '../harness/http-tracker.ts';
import { missingPrograms } from '../harness/programs.ts';
import type { HttpReply } from '../harness/raw-connection.ts';
import { startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { newTransactionId, UdpClient } from '../harness/udp-client.ts';
import { askHttp } from './ask-http.ts';
import { changed, formatRequest, ODDITIES, type Oddity } from './odd-requests.ts';
import { startOpentracker } from './start-opentracker.ts';

const COMBINATIONS = scaled({ usual: 60, soak: 250 });
const UDP_ANNOUNCES = scaled({ usual: 50, soak: 100 });
/** The ports of the two peers that each content has before the request. */
const SEEDER = 11;
const LEECHER = 12;
/** Each request gets a content of its own. The first is for `startOpentracker`. */
const INFO_HASHES = Array.from({ length: 1_000 }, (_, i) =>
  Uint8Array.from(createHash('sha1').update(`${i}`).digest()),
);

/** The reply to an announce, and the downloads that a scrape shows afterwards. */
type Outcome = 'refused' | { seeders: number; leechers: number; downloads: number; ports: number[] };

/** Applies the differences that do not depend on how a request is written. */
function asWeWouldAnswer(theirs: Outcome, event: string | number | null | undefined): Outcome {
  if (theirs === 'refused') return theirs;
  const isSeeder = theirs.seeders === 2;
  // opentracker gives a client its own address, and gives seeders to seeders. Neither is of any use.
  const ports = theirs.ports.filter(
    (port) => port === LEECHER || (port === SEEDER && (!isSeeder || event === 'started' || event === EVENT_STARTED)),
  );
  return { ...theirs, ports };
}

/** opentracker lists and counts a client with port 0, which nobody can reach. */
function withoutPortZero(outcome: Outcome): Outcome {
  return outcome === 'refused' ? outcome : { ...outcome, seeders: 1, leechers: 1, downloads: 0 };
}

class Side {
  readonly port: number;
  readonly udp: UdpClient;

  constructor(port: number, udp: UdpClient) {
    this.port = port;
    this.udp = udp;
  }

  get(target: string): Promise<HttpReply> {
    return askHttp(this.port, httpGet(target));
  }

  async populate(infoHash: Uint8Array): Promise<void> {
    await this.udp.announce({ infoHash, port: SEEDER, left: 0n });
    await this.udp.announce({ infoHash, port: LEECHER, left: 5n });
  }

  async byHttp(infoHash: Uint8Array, request: string): Promise<Outcome> {
    await this.populate(infoHash);
    const reply = await askHttp(this.port, request);
    if (reply.status !== 200 || reply.headers.get('content-type') !== 'text/plain') return 'refused';
    const body = bencodedBody(reply);
    if (body.has('failure reason')) return 'refused';
    const peers = (body.get('peers') ?? []) as Uint8Array | BencodeDictionary[];
    const ports = Array.isArray(peers)
      ? peers.map((peer) => peer.get('port') as number)
      : readCompactPeers(peers, 4).map(({ port }) => port);
    return this.outcome(infoHash, body.get('complete') as number, body.get('incomplete') as number, ports);
  }

  async outcome(infoHash: Uint8Array, seeders: number, leechers: number, ports: number[]): Promise<Outcome> {
    const [{ completed }] = (await this.udp.scrape([infoHash])).entries;
    return { seeders, leechers, downloads: completed, ports: ports.sort((a, b) => a - b) };
  }
}

describe('next to opentracker', { skip: missingPrograms('opentracker'), concurrency: 1 }, () => {
  const stack = new AsyncDisposableStack();
  const unused = INFO_HASHES.slice(1);
  let theirs: Side;
  let ours: Side;
  const both = <T>(ask: (side: Side) => Promise<T>) => Promise.all([ask(theirs), ask(ours)]);
  const sideAt = async (port: number) => new Side(port, stack.use(await UdpClient.open('127.0.0.1', port)));

  before(async () => {
    const folder = stack.use(await temporaryFolder());
    const opentracker = stack.use(await startOpentracker(folder.path, INFO_HASHES));
    const [port] = freePorts(1);
    const args = ['--opentracker-config', opentracker.configuration, '--listen', `127.0.0.1:${port}`, '--full-scrape'];
    stack.use(await startSwarmkeeper({ args }));
    [theirs, ours] = [await sideAt(opentracker.port), await sideAt(port)];
  });
  after(() => stack.disposeAsync());

  test('the statistics have the same shape, and the same numbers of contents, peers and downloads', async () => {
    // opentracker knows this content from its start.
    const [first] = INFO_HASHES;
    for (const [i, infoHash] of [first, ...unused.splice(0, 2)].entries()) {
      await both((side) => side.populate(infoHash));
      for (let port = 20; port < 20 + i; port++) {
        await both(({ udp }) => udp.announce({ infoHash, port, left: 0n, event: EVENT_COMPLETED }));
      }
    }
    const texts = (target: string) =>
      both(async (side) => {
        const { status, headers, body } = await side.get(target);
        const encoding = headers.get('content-encoding');
        const text = (encoding === 'gzip' ? gunzipSync(body) : body).toString('latin1');
        return `${status} ${headers.get('content-type')} ${headers.get('location')}\n${text}`;
      });
    await waitFor('the counters', async () =>
      (await ours.get('/stats?mode=completed')).body.toString().startsWith('3\n'),
    );
    const exact = ['', 'mode=peer', 'mode=torr', 'mode=top10', 'mode=top100'].map((query) => `/stats?${query}`);
    const lists = ['txt', 'txtp', 'ben', 'bin'].map((format) => `/stats?mode=tpbs&format=${format}`);
    for (const target of [...exact, ...lists, '/scrape']) assert.equal(...(await texts(target)), target);
    const masked = async (mode: string, mask: RegExp) =>
      (await texts(`/stats?mode=${mode}`)).map((text) => text.replace(mask, '#')) as [string, string];
    assert.equal(...(await masked('statedump', /:\d+:/g)));
    for (const mode of ['conn', 'tcp4', 'udp4', 'scrp', 'fscr', 'completed', 'syncs', 'herr', 'renew', 'everything']) {
      assert.equal(...(await masked(mode, /\d+|^(?:\$Source.*| *Swarmkeeper.*| *-)$/gm)), mode);
    }
    const homes = await both((side) => side.get('/'));
    for (const { status, headers } of homes)
      assert.deepEqual([status, headers.get('location')], [302, 'https://example.org/about']);
  });

  /** Returns what is unexplained about a request with these oddities. */
  async function problemOf(oddities: readonly Oddity[]): Promise<string | undefined> {
    const infoHash = unused.pop()!;
    const sent = changed(oddities.map((oddity) => oddity.sent));
    const meant = changed(oddities.map((oddity) => oddity.means ?? oddity.sent));
    const expectedOf = async (request: typeof sent, content: Uint8Array) => {
      const outcome = asWeWouldAnswer(await theirs.byHttp(content, formatRequest(request, content)), sent.fields.event);
      const { port = sent.before.includes('port=') ? '1' : '0' } = sent.fields;
      return port === '0' ? withoutPortZero(outcome) : outcome;
    };
    const isRefused = oddities.some(({ why, means }) => why !== undefined && means === undefined);
    const expected = isRefused ? 'refused' : await expectedOf(meant, infoHash);
    const actual = await ours.byHttp(infoHash, formatRequest(sent, infoHash));
    const shown = JSON.stringify(formatRequest(sent, infoHash).replace(/x{40,}/g, 'xxx'));
    if (!isDeepStrictEqual(actual, expected)) return `${shown}: ${JSON.stringify({ actual, expected })}`;
    const isExplained = oddities.length === 1 && oddities[0].why !== undefined;
    const isNeedless = isExplained && isDeepStrictEqual(actual, await expectedOf(sent, unused.pop()!));
    return isNeedless ? `${shown}: has a reason, but no difference` : undefined;
  }

  test('each difference between the replies to an HTTP announce is explained', async () => {
    const subjects = Object.values(Object.groupBy(ODDITIES, ({ subject }) => subject)) as Oddity[][];
    const combination = fc
      .shuffledSubarray(subjects, { minLength: 2, maxLength: 5 })
      .chain((chosen) => fc.tuple(...chosen.map((oddities) => fc.constantFrom(...oddities))));
    // This path is not HTTP, so only a request that needs no HTTP server is answered.
    const isPlausible = (oddities: readonly Oddity[]) =>
      !oddities.some(({ sent }) => sent.path === '/announce ' || sent.headers === '');
    const generated = await fc.sample(combination.filter(isPlausible), { numRuns: COMBINATIONS });
    const problems = [];
    for (const oddities of [[], ...ODDITIES.map((oddity) => [oddity]), ...generated])
      problems.push(await problemOf(oddities));
    assert.equal(problems.filter(Boolean).join('\n'), '');
  });

  test('each difference between the replies to a UDP announce is explained', async () => {
    const announces = fc.record({
      event: fc.constantFrom(0, EVENT_COMPLETED, EVENT_STARTED, EVENT_STOPPED, 4, 255),
      left: fc.constantFrom(0n, 1n, 2n ** 32n, 2n ** 63n - 1n, 2n ** 64n - 1n),
      port: fc.constantFrom(0, 1, 6_881, 65_535),
      numWant: fc.constantFrom(-1, 0, 50, 2 ** 31 - 1, -(2 ** 31)),
      ip: fc.constantFrom(0, 0xc000_0201),
      tail: fc.constantFrom('', '\0\0', '\x02\x09/announce', '\x02\xff/a', '\xff'.repeat(40), '\0'.repeat(3_000)),
    });
    const problems = [];
    for (const { tail, ...announce } of await fc.sample(announces, { numRuns: UDP_ANNOUNCES })) {
      const infoHash = unused.pop()!;
      const [their, our] = await both(async (side) => {
        await side.populate(infoHash);
        const { udp } = side;
        const transactionId = newTransactionId();
        const request = udp.encodeAnnounce({ ...announce, infoHash, connectionId: await udp.connect() }, transactionId);
        await udp.send(Buffer.concat([request, Buffer.from(tail, 'latin1')]));
        const reply = await waitFor('the reply', () => udp.replyTo(transactionId));
        if (reply.action !== 'announce') return 'refused';
        const ports = reply.peers.map(({ port }) => port);
        return side.outcome(infoHash, reply.seeders, reply.leechers, ports);
      });
      const general = asWeWouldAnswer(their, announce.event);
      const expected = announce.port === 0 ? withoutPortZero(general) : general;
      if (!isDeepStrictEqual(our, expected))
        problems.push(inspect({ announce, our, expected }, { breakLength: Infinity, compact: true }));
    }
    assert.equal(problems.join('\n'), '');
  });

  test('a scrape is answered for at least the contents that opentracker answers, with the same counts', async () => {
    const infoHashes = unused.splice(0, 110).sort(Buffer.compare);
    for (const infoHash of infoHashes) await both((side) => side.populate(infoHash));
    for (const count of [1, 2, 64, 65, 75, 76, 110]) {
      const some = infoHashes.slice(0, count);
      for (const path of ['/scrape', '/scrape.php', '/scrape/', '/sc']) {
        const [their, our] = await both(
          async (side) =>
            bencodedBody(await side.get(`${path}?x=1&${scrapeQuery(some)}`)).get('files') as BencodeDictionary,
        );
        assert.equal(their.size, Math.min(count, 64));
        for (const [infoHash, counts] of their) assert.deepEqual(our.get(infoHash), counts);
      }
      const [their, our] = await both(async ({ udp }) => {
        const transactionId = newTransactionId();
        const first = { connectionId: await udp.connect(), transactionId, infoHashes: some.slice(0, 1) };
        await udp.send(Buffer.concat([encodeScrapeRequest(first), ...some.slice(1)]));
        const reply = await waitFor('the reply', () => udp.replyTo(transactionId));
        return reply.action === 'scrape' ? reply.entries : assert.fail(reply.action);
      });
      assert.equal(their.length, Math.min(count, 75));
      assert.deepEqual(our.slice(0, their.length), their);
    }
  });

  test('download counts survive a switch from opentracker, and are in the dump for the way back', async () => {
    const infoHash = unused.pop()!;
    for (const port of [1, 2, 3]) await theirs.udp.announce({ infoHash, port, left: 0n, event: EVENT_COMPLETED });
    await using folder = await temporaryFolder();
    const dump = join(folder.path, 'state');
    await writeFile(dump, (await theirs.get('/stats?mode=statedump')).body);
    await using instance = await startSwarmkeeper({ args: ['--opentracker-state', dump] });
    const switched = await sideAt(instance.clientPort);
    await switched.udp.announce({ infoHash, port: 4, left: 0n, event: EVENT_COMPLETED });
    // opentracker cannot be asked to load it here: that races with the thread that reads its white-list.
    const back = gunzipSync((await switched.get('/stats?mode=statedump')).body).toString();
    assert.match(back, new RegExp(`^${infoHash.toHex().toUpperCase()}:\\d{8}:4$`, 'm'));
  });
});
