import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BencodeDictionary } from '../../src/bittorrent/bencode.ts';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { onBothWays } from '../harness/both-ways.ts';
import {
  announceQuery,
  bencodedBody,
  failureReason,
  httpAnnounce,
  httpGet,
  scrapeQuery,
} from '../harness/http-tracker.ts';
import { exchange } from '../harness/raw-connection.ts';
import { type SwarmkeeperInstance, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, UdpClient } from '../harness/udp-client.ts';

const REFUSAL = /this tracker does not serve that content/;

async function isServed(tracker: SwarmkeeperInstance, infoHash: Uint8Array): Promise<void> {
  await using client = await UdpClient.open('127.0.0.1', tracker.clientPort);
  await client.announce({ infoHash });
  await httpAnnounce(tracker.clientPort, announceQuery(infoHash, 1));
}

async function isRefused(tracker: SwarmkeeperInstance, infoHash: Uint8Array): Promise<void> {
  await using client = await UdpClient.open('127.0.0.1', tracker.clientPort);
  await assert.rejects(client.announce({ infoHash }), REFUSAL);
  const reply = await exchange(tracker.clientPort, httpGet(`/announce?${announceQuery(infoHash, 1)}`));
  assert.equal(reply.status, 200);
  assert.match(failureReason(reply) ?? 'none', REFUSAL);
}

onBothWays((tracker) => {
  test('the mode selects the list that applies, and changes take effect immediately', async () => {
    const api = new TrackerApi(tracker());
    const [listed, denied, other] = [newInfoHash(), newInfoHash(), newInfoHash()];
    await api.addToList('allow', listed);
    await api.addToList('deny', denied);
    for (const infoHash of [listed, other]) await isServed(tracker(), infoHash);
    await isRefused(tracker(), denied);

    await api.setAdmissionMode('allow');
    await isServed(tracker(), listed);
    await api.addToList('allow', denied);
    for (const infoHash of [denied, other]) await isRefused(tracker(), infoHash);

    await api.setAdmissionMode('deny');
    for (const infoHash of [listed, other]) await isServed(tracker(), infoHash);
    await isRefused(tracker(), denied);

    await api.removeFromList('deny', denied);
    await isServed(tracker(), denied);
    await api.addToList('deny', listed, other);
    for (const infoHash of [listed, other]) await isRefused(tracker(), infoHash);

    await api.setAdmissionMode('open');
    for (const infoHash of [listed, denied, other]) await isServed(tracker(), infoHash);
  });

  test('nobody gets the known peers of a denied content, until it is allowed again', async () => {
    const api = new TrackerApi(tracker());
    const infoHash = newInfoHash();
    await httpAnnounce(tracker().clientPort, announceQuery(infoHash, 1, { left: 0 }));
    const sha1 = formatInfoHash(infoHash);
    await using client = await UdpClient.open('127.0.0.1', tracker().clientPort);
    const shown = async () => {
      const scrape = await exchange(tracker().clientPort, httpGet(`/scrape?${scrapeQuery([infoHash])}`));
      const files = bencodedBody(scrape).get('files') as BencodeDictionary;
      return {
        udp: (await client.scrape([infoHash])).entries[0].seeders,
        http: (files.get(Buffer.from(infoHash).toString('latin1')) as BencodeDictionary).get('complete'),
        content: (await api.content(infoHash))?.peers.length,
        listed: (await api.contents()).some((content) => content.sha1 === sha1),
        found: (await api.request('GET', `/api/v1/contents?search=${sha1}`)).body.includes(sha1),
      };
    };
    const before = await shown();
    assert.deepEqual(before, { udp: 1, http: 1, content: 1, listed: true, found: true });
    await api.addToList('deny', infoHash);
    await api.setAdmissionMode('deny');
    assert.deepEqual(await shown(), { udp: 0, http: 0, content: undefined, listed: false, found: false });
    await api.setAdmissionMode('open');
    assert.deepEqual(await shown(), before);
  });

  test('a refused announce is counted but not stored', async () => {
    const api = new TrackerApi(tracker());
    const infoHash = newInfoHash();
    await api.addToList('deny', infoHash);
    await api.setAdmissionMode('deny');
    const before = await api.metric('refused_by_admission_total');
    await isRefused(tracker(), infoHash);
    assert.equal(await api.content(infoHash), undefined);
    await using client = await UdpClient.open('127.0.0.1', tracker().clientPort);
    assert.deepEqual((await client.scrape([infoHash])).entries, [{ seeders: 0, completed: 0, leechers: 0 }]);
    assert.ok((await api.metric('refused_by_admission_total')) >= before + 2);
    await api.setAdmissionMode('open');
  });

  test('adding a content twice, or removing one that is not listed, is no error', async () => {
    const api = new TrackerApi(tracker());
    const infoHash = newInfoHash();
    for (let repeat = 0; repeat < 2; repeat++) await api.addToList('allow', infoHash, infoHash);
    assert.equal((await api.admission('allow')).sha1s.filter((sha1) => sha1 === formatInfoHash(infoHash)).length, 1);
    for (let repeat = 0; repeat < 2; repeat++) await api.removeFromList('allow', infoHash);
    assert.ok(!(await api.admission('allow')).sha1s.includes(formatInfoHash(infoHash)));
  });

  test('an invalid change is refused and has no effect', async () => {
    const api = new TrackerApi(tracker());
    const before = await api.admission('allow');
    const changes: [method: string, path: string, body: unknown][] = [
      ['PUT', 'mode', { mode: 'closed' }],
      ['PUT', 'mode', {}],
      ['POST', 'allow', { sha1s: [] }],
      ['POST', 'allow', { sha1s: ['xyz'] }],
      ['POST', 'allow', { sha1s: [formatInfoHash(newInfoHash()), 'xyz'] }],
      ['POST', 'allow', { sha1s: Array.from({ length: 1_001 }, () => formatInfoHash(newInfoHash())) }],
      ['POST', 'other', { sha1s: [formatInfoHash(newInfoHash())] }],
    ];
    for (const [method, path, body] of changes) {
      const { status } = await api.request(method, `/api/v1/admission/${path}`, body);
      assert.ok(status === 400 || status === 404, `${method} ${path}: ${status}`);
    }
    assert.deepEqual(await api.admission('allow'), before);
  });
});

test('mode and lists survive a restart, after a clean stop and after a kill', async () => {
  await using folder = await temporaryFolder();
  const [listed, other, late] = [newInfoHash(), newInfoHash(), newInfoHash()];
  for (const [signal, expected] of [
    ['SIGTERM', [listed]],
    ['SIGKILL', [listed, late]],
    ['SIGTERM', [listed, late]],
  ] as const) {
    await using tracker = await startSwarmkeeper({ dataDir: folder.path });
    const api = new TrackerApi(tracker);
    if (signal === 'SIGTERM' && expected.length === 1) {
      await api.setAdmissionMode('allow');
      await api.addToList('allow', listed);
    } else if (signal === 'SIGKILL') {
      await api.addToList('allow', late);
    }
    const { mode, sha1s } = await api.admission('allow');
    assert.deepEqual([mode, sha1s], ['allow', expected.map((hash) => formatInfoHash(hash)).sort()]);
    for (const infoHash of expected) await isServed(tracker, infoHash);
    await isRefused(tracker, other);
    await tracker.stop(signal);
  }
});
