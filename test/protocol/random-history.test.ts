import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import * as fc from 'fast-check';
import type { BencodeDictionary } from '../../src/bittorrent/bencode.ts';
import { EVENT_COMPLETED, EVENT_NONE, EVENT_STARTED, EVENT_STOPPED } from '../../src/bittorrent/bep15.ts';
import type { PeerAddress } from '../../src/bittorrent/compact-peers.ts';
import { scaled } from '../../src/runtime/testing/variants.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { onBothWays } from '../harness/both-ways.ts';
import { announceQuery, bencodedBody, httpAnnounce, httpGet, scrapeQuery } from '../harness/http-tracker.ts';
import { exchange } from '../harness/raw-connection.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, newTransactionId, UdpClient } from '../harness/udp-client.ts';

const HOSTS = ['127.0.0.1', '127.0.0.2', '127.3.2.1', '::1'] as const;
const PORTS = [1, 256, 65_535] as const;
const CONTENTS = 3;
const RUNS = scaled({ usual: 8, soak: 20 });
const MOST_STEPS = 40;
const EVENTS = {
  none: EVENT_NONE,
  started: EVENT_STARTED,
  completed: EVENT_COMPLETED,
  stopped: EVENT_STOPPED,
} as const;

interface Step {
  readonly content: number;
  readonly host: (typeof HOSTS)[number];
  readonly port: number;
  readonly event: keyof typeof EVENTS;
  readonly left: number;
  readonly way: 'udp' | 'http';
  readonly name: string | undefined;
}

const STEP: fc.Arbitrary<Step> = fc.record({
  content: fc.nat(CONTENTS - 1),
  host: fc.constantFrom(...HOSTS),
  port: fc.constantFrom(...PORTS),
  event: fc.constantFrom('none', 'none', 'started', 'completed', 'stopped'),
  left: fc.constantFrom(0, 5),
  way: fc.constantFrom('udp', 'http'),
  name: fc.option(fc.constantFrom('one', 'two'), { nil: undefined, freq: 8 }),
});

interface HastyStep {
  readonly step: Step;
  /** Pause before the next announce of the same host. */
  readonly pauseMs: number;
}

const HASTY_STEP: fc.Arbitrary<HastyStep> = fc.record({
  step: STEP.map((step) => ({ ...step, name: undefined })),
  pauseMs: fc.constantFrom(0, 0, 0, 1, 5),
});

/**
 * Lets each client finish once, with `completed`. Without that event, only a leecher whose announce is acknowledged counts as a
 * download, and in haste that depends on timing.
 */
function finishingOnce(steps: readonly HastyStep[]): HastyStep[] {
  const finished = new Set<string>();
  return steps.map(({ step, pauseMs }) => {
    const key = `${step.content} ${step.host} ${step.port}`;
    if (finished.has(key)) return { step: { ...step, left: 0 }, pauseMs };
    if (step.left !== 0) return { step, pauseMs };
    finished.add(key);
    return { step: { ...step, event: 'completed' }, pauseMs };
  });
}

/** A model of what the tracker must know about one content, as simple as possible. */
class ContentModel {
  readonly peers = new Map<string, PeerAddress & { left: number }>();
  name: string | null = null;
  /** A client counts once. */
  readonly #downloaders = new Set<string>();

  announce({ host, port, event, left, name }: Step): void {
    const key = `${host} ${port}`;
    const known = this.peers.get(key);
    const isDownload = left === 0 && (known ? known.left !== 0 : event === 'completed');
    if (isDownload) this.#downloaders.add(key);
    if (event === 'stopped') {
      this.peers.delete(key);
      return;
    }
    this.peers.set(key, { host, port, left });
    this.name ??= name ?? null;
  }

  get completed(): number {
    return this.#downloaders.size;
  }

  get seeders(): number {
    return [...this.peers.values()].filter(({ left }) => left === 0).length;
  }

  get leechers(): number {
    return this.peers.size - this.seeders;
  }

  /** The peers of the client's own IP version that the reply to this step must contain. */
  told({ host, port, event, left }: Step): string[] {
    if (event === 'stopped') return [];
    const others = [...this.peers.values()]
      .filter((peer) => isIpv6(peer.host) === isIpv6(host))
      .filter((peer) => peer.host !== host || peer.port !== port);
    const leechers = others.filter((peer) => peer.left !== 0);
    const isGivenAll = left !== 0 || event === 'started';
    return (isGivenAll ? others : leechers).map((peer) => `${peer.host} ${peer.port}`).sort();
  }
}

onBothWays((tracker) => {
  test('after any sequence of announces, the tracker agrees with a simple model', async () => {
    await using stack = new AsyncDisposableStack();
    const clients = await openClients(stack);
    await fc.assert(
      fc.asyncProperty(fc.array(STEP, { minLength: 1, maxLength: MOST_STEPS }), async (steps) => {
        const infoHashes = Array.from({ length: CONTENTS }, newInfoHash);
        const models = infoHashes.map(() => new ContentModel());
        for (const step of steps) {
          const model = models[step.content];
          const reply = await announce(step, infoHashes[step.content], clients.get(step.host)!);
          model.announce(step);
          assert.deepEqual(
            { ...reply, peers: reply.peers.map(({ host, port }) => `${host} ${port}`).sort() },
            { seeders: model.seeders, leechers: model.leechers, peers: model.told(step) },
          );
        }
        await compareScrapes(infoHashes, models, clients.get('127.0.0.1')!);
        await compareContents(infoHashes, models);
      }),
      { numRuns: RUNS },
    );
  });

  test('announces that do not wait for earlier replies take effect in order', async () => {
    await using stack = new AsyncDisposableStack();
    const clients = await openClients(stack);
    await fc.assert(
      fc.asyncProperty(fc.array(HASTY_STEP, { minLength: MOST_STEPS, maxLength: 2 * MOST_STEPS }), async (random) => {
        const steps = finishingOnce(random);
        const infoHashes = Array.from({ length: CONTENTS }, newInfoHash);
        const models = infoHashes.map(() => new ContentModel());
        for (const { step } of steps) models[step.content].announce(step);
        const ofHost = Map.groupBy(steps, ({ step }) => step.host);
        await Promise.all(Array.from(ofHost, ([host, own]) => announceInHaste(own, infoHashes, clients.get(host)!)));
        await compareScrapes(infoHashes, models, clients.get('127.0.0.1')!);
        await compareContents(infoHashes, models);
      }),
      { numRuns: RUNS },
    );
  });

  /** Opens one client for each of HOSTS. */
  async function openClients(stack: AsyncDisposableStack): Promise<Map<string, UdpClient>> {
    const clients = new Map<string, UdpClient>();
    for (const host of HOSTS) {
      const at = isIpv6(host) ? '::1' : '127.0.0.1';
      clients.set(host, stack.use(await UdpClient.open(at, tracker().clientPort, { localAddress: host })));
    }
    return clients;
  }

  /** Sends each announce once, then waits until all are acknowledged. */
  async function announceInHaste(steps: readonly HastyStep[], infoHashes: readonly Uint8Array[], client: UdpClient) {
    const connectionId = await client.connect();
    const transactions: number[] = [];
    for (const { step, pauseMs } of steps) {
      const { port, event, left } = step;
      const transaction = newTransactionId();
      transactions.push(transaction);
      const announce = {
        connectionId,
        infoHash: infoHashes[step.content],
        port,
        event: EVENTS[event],
        left: BigInt(left),
      };
      await client.send(client.encodeAnnounce(announce, transaction));
      if (pauseMs > 0) await sleep(pauseMs);
    }
    await waitFor('all acknowledgements', () => transactions.every((transaction) => client.replyTo(transaction)));
  }

  async function announce(step: Step, infoHash: Uint8Array, client: UdpClient) {
    const { host, port, event, left, way, name } = step;
    if (way === 'udp') {
      const urlData = name === undefined ? {} : { urlData: `/announce?name=${name}` };
      const reply = await client.announce({ infoHash, port, event: EVENTS[event], left: BigInt(left), ...urlData });
      return { seeders: reply.seeders, leechers: reply.leechers, peers: reply.peers };
    }
    const fields = { event: event === 'none' ? undefined : event, left, name, peer_id: client.peerId };
    const at = isIpv6(host) ? '::1' : '127.0.0.1';
    const options = { host: at, localAddress: host };
    const reply = await httpAnnounce(tracker().clientPort, announceQuery(infoHash, port, fields), options);
    return { seeders: reply.seeders, leechers: reply.leechers, peers: reply.peers };
  }

  async function compareScrapes(infoHashes: readonly Uint8Array[], models: readonly ContentModel[], client: UdpClient) {
    const expected = models.map(({ seeders, completed, leechers }) => ({ seeders, completed, leechers }));
    assert.deepEqual((await client.scrape(infoHashes)).entries, expected);
    const reply = await exchange(tracker().clientPort, httpGet(`/scrape?${scrapeQuery(infoHashes)}`));
    const files = bencodedBody(reply).get('files') as BencodeDictionary;
    const entries = infoHashes.map(
      (infoHash) => files.get(Buffer.from(infoHash).toString('latin1')) as BencodeDictionary,
    );
    assert.deepEqual(
      entries.map((entry) => ({
        seeders: entry.get('complete'),
        completed: entry.get('downloaded'),
        leechers: entry.get('incomplete'),
      })),
      expected,
    );
  }

  async function compareContents(infoHashes: readonly Uint8Array[], models: readonly ContentModel[]) {
    const api = new TrackerApi(tracker());
    for (const [i, model] of models.entries()) {
      const content = await api.content(infoHashes[i]);
      if (content === undefined) {
        assert.equal(model.peers.size + model.completed, 0);
        assert.equal(model.name, null);
        continue;
      }
      const { name, seeders, leechers, completed } = content;
      assert.deepEqual(
        { name, seeders, leechers, completed },
        { name: model.name, seeders: model.seeders, leechers: model.leechers, completed: model.completed },
      );
      const text = ({ host, port, left }: PeerAddress & { left: number }) => `${host} ${port} ${left}`;
      assert.deepEqual(content.peers.map(text).sort(), [...model.peers.values()].map(text).sort());
    }
  }
});

function isIpv6(host: string): boolean {
  return host.includes(':');
}
