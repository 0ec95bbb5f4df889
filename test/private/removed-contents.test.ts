import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { FactorsPageSchema } from '../../src/api/private-schemas.ts';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { announceQuery, scrapeQuery } from '../harness/http-tracker.ts';
import { startCluster } from '../harness/start-cluster.ts';
import { runSwarmkeeper, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, UdpClient } from '../harness/udp-client.ts';
import { LAST_RELEASE, programOf } from '../upgrades/releases.ts';
import { commandsAt } from './commands.ts';
import { type Instance, Site } from './site.ts';

const [REMOVED, FREE] = [newInfoHash(), newInfoHash()];
const [removed, free] = [REMOVED, FREE].map((infoHash) => formatInfoHash(infoHash));
const site = new Site();

/** Announces and scrapes by HTTP and UDP. Returns the four failure reasons, with `served` in place of each answer. */
async function outcomes(instance: Instance, infoHash: Uint8Array): Promise<string[]> {
  await using udp = await UdpClient.open('127.0.0.1', instance.clientPort);
  const byHttp = async (target: string) => {
    const { body } = await new TrackerApi(instance).request('GET', target);
    return /^d14:failure reason\d+:(.*)e$/.exec(body.toString())?.[1] ?? 'served';
  };
  const byUdp = (reply: Promise<unknown>) =>
    reply.then(
      () => 'served',
      ({ message }: Error) => message.replace('the tracker replied: ', ''),
    );
  return [
    await byHttp(`/announce?${announceQuery(infoHash, 7)}`),
    await byHttp(`/scrape?${scrapeQuery([infoHash])}`),
    await byUdp(udp.announce({ infoHash })),
    await byUdp(udp.scrape([infoHash])),
  ];
}

const always = (outcome: string) => Array(4).fill(outcome);

async function contentAt(instance: Instance, sha1: string) {
  const { contents } = await site.ask(instance, 'site/contents', FactorsPageSchema);
  return contents.find((content) => content.sha1 === sha1);
}

async function stateHashOf(instance: Instance): Promise<string> {
  const { self, members } = await new TrackerApi(instance).settled();
  return members.find(({ id }) => id === self)!.stateHash;
}

test('a removal and a factor last through failovers, restarts and restores', async (t) => {
  const refused = always('unregistered torrent: Takedown');
  await using folder = await temporaryFolder();
  await using cluster = await startCluster({ args: ['--serve-threads', '2'] });
  const first = await cluster.master();
  const [slave] = await cluster.slaves();
  const { succeed } = commandsAt(slave);
  assert.deepEqual(await outcomes(first, REMOVED), always('served'));
  await succeed('site', '--content', free, '--download-factor', '0');
  assert.match(await succeed('site', '--remove-content', removed, '--reason', 'Takedown'), /removed: Takedown/);

  await t.test('every protocol is refused in every mode, even if the allow-list has the content', async () => {
    await site.change(first, 'admission/allow', { sha1s: [removed] });
    for (const mode of ['allow', 'deny', 'open']) {
      await succeed('admission', 'mode', mode);
      for (const instance of [first, slave]) assert.deepEqual(await outcomes(instance, REMOVED), refused, mode);
      assert.deepEqual(await outcomes(first, FREE), always('served'), mode);
    }
  });

  await t.test('the next master refuses it', async () => {
    await first.stop();
    assert.deepEqual(await outcomes(await cluster.master(), REMOVED), refused);
    await cluster.restart(cluster.instances.indexOf(first));
    await cluster.agree();
  });

  await t.test('a restored instance refuses it, and keeps the factor, also after a restart', async () => {
    const backup = join(folder.path, 'backup');
    const dataDir = join(folder.path, 'restored');
    await succeed('backup', backup);
    assert.equal((await runSwarmkeeper(['restore', backup, '--data', dataDir])).code, 0);
    const network = testNetwork();
    for (const uploadFactor of [2, 3]) {
      await using restored = await startSwarmkeeper({ dataDir, network });
      await site.change(restored, 'site/contents', { contents: [{ sha1: free, uploadFactor }] });
      assert.partialDeepStrictEqual(await contentAt(restored, free), { uploadFactor, downloadFactor: 0 });
      assert.deepEqual(await outcomes(restored, REMOVED), refused);
      await restored.stop();
    }
  });

  await t.test('registering it undoes the removal', async () => {
    assert.doesNotMatch(await succeed('site', '--content', removed), /removed/);
    assert.deepEqual(await outcomes(slave, REMOVED), always('served'));
  });
});

test('an upgraded slave gives a master of the last release only changes that all instances can apply', async () => {
  const network = testNetwork();
  await using old = await startSwarmkeeper({ network, program: await programOf(LAST_RELEASE) });
  await site.change(old, 'site', { uploadFactor: 1 });
  await using upgraded = await startSwarmkeeper({ network, args: ['--expect', '3'] });
  await site.change(old, 'site/contents', { contents: [{ sha1: free, downloadFactor: 0 }] });
  await new TrackerApi(upgraded).ready();
  await assert.rejects(site.changeOnce(upgraded, 'site/contents', { remove: [removed] }), { code: 'OLD_MEMBERS' });
  await new TrackerApi(upgraded).setAdmissionMode('allow');
  await site.change(upgraded, 'site/contents', { contents: [{ sha1: free, uploadFactor: 2 }], remove: [removed] });

  for (const instance of [old, upgraded]) {
    assert.partialDeepStrictEqual(await contentAt(instance, free), { uploadFactor: 2, downloadFactor: 0 });
  }
  assert.partialDeepStrictEqual(await contentAt(upgraded, removed), { removalReason: '' });
  await waitFor('equal states', async () => {
    const [one, other] = await Promise.all([old, upgraded].map((each) => stateHashOf(each)));
    return one === other;
  });
});
