import assert from 'node:assert/strict';
import { chmod, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { freePorts } from '../../../../test/harness/free-ports.ts';
import { findProgram, missingPrograms } from '../../../../test/harness/programs.ts';
import { RunningProcess } from '../../../../test/harness/running-process.ts';
import { temporaryFolder } from '../../../../test/harness/start-swarmkeeper.ts';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { percentEncode } from '../../../bittorrent/percent-encoding.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { announceTo } from '../testing/announce-to.ts';
import { AnnouncedTestContent, COMPLETE } from '../testing/test-content.ts';
import { TrackerClient } from './tracker-client.ts';

describe('against opentracker', { skip: missingPrograms('opentracker') }, () => {
  for (const protocol of ['udp', 'http']) {
    for (const host of ['127.0.0.1', 'localhost']) {
      test(`peers find each other over ${protocol} at ${host}, except one that stopped`, async () => {
        const seeder = new AnnouncedTestContent(101, { current: COMPLETE });
        const leecher = new AnnouncedTestContent(102, { infoHash: seeder.infoHash });
        const later = new AnnouncedTestContent(103, { infoHash: seeder.infoHash });
        await using tracker = await startOpentracker([seeder.infoHash]);
        await using client = open();
        const tiers = [[`${protocol}://${host}:${tracker.port}/announce`]];
        announceTo(client, seeder, tiers, seeder);
        await waitFor('the reply to the seeder', () => seeder.answers.length > 0);
        const announcing = announceTo(client, leecher, tiers, leecher);
        await waitFor('the leecher to hear of the seeder', () => leecher.ports.has(101));
        assert.deepEqual(leecher.answers[0].source, { kind: 'tracker', url: tiers[0][0] });
        assert.equal(announcing.status.seeders, 1);
        leecher.current = COMPLETE;
        announcing.changed();
        await waitFor('another answer', () => announcing.status.seeders === 2);
        assert.equal(await announcing.stop(20_000), true);
        announceTo(client, later, tiers, later);
        await waitFor('the last leecher to find the seeder', () => later.ports.has(101));
        assert.equal(later.ports.has(102), false);
      });
    }
  }

  test('reports a refusal over UDP and HTTP for a content that it does not serve', async () => {
    await using tracker = await startOpentracker([new AnnouncedTestContent(1).infoHash]);
    for (const protocol of ['udp', 'http']) {
      await using client = open();
      const content = new AnnouncedTestContent(104);
      announceTo(client, content, [[`${protocol}://127.0.0.1:${tracker.port}/announce`]], content);
      await waitFor('the refusal', () => content.failures.length > 0);
      assert.equal(content.failures[0].code, 'REFUSED', protocol);
    }
  });
});

function open() {
  // Loopback loses no datagrams, but replies may be late on a busy machine.
  const client = new TrackerClient({ udpRetries: { waitMs: 500, copies: 6 } });
  return Object.assign(client, { [Symbol.asyncDispose]: () => client.close(200) });
}

/** Debian's opentracker, which serves IPv4 and only listed contents. `await using` ends it. */
interface TestOpentracker extends AsyncDisposable {
  readonly port: number;
}

async function startOpentracker(infoHashes: readonly Uint8Array[]): Promise<TestOpentracker> {
  const folder = await temporaryFolder();
  // If started as root, it switches to a user with few permissions, who must still read this folder.
  await chmod(folder.path, 0o755);
  const hashes = infoHashes.map((infoHash) => `${formatInfoHash(infoHash)}\n`).join('');
  await writeFile(join(folder.path, 'whitelist.txt'), hashes, { mode: 0o644 });
  // opentracker cannot choose a free port and report it.
  const [port] = freePorts(1);
  const where = ['-i', '127.0.0.1', '-p', `${port}`, '-P', `${port}`];
  const process = new RunningProcess(findProgram('opentracker')!, [
    ...where,
    ...['-d', folder.path, '-u', 'nobody', '-w', 'whitelist.txt'],
  ]);
  const dispose = async () => {
    await process[Symbol.asyncDispose]();
    await folder[Symbol.asyncDispose]();
  };
  try {
    // It reads the list only after it starts to listen.
    await process.until('opentracker serves', () => serves(port, infoHashes.at(-1)!));
    return { port, [Symbol.asyncDispose]: dispose };
  } catch (error) {
    await dispose();
    throw error;
  }
}

async function serves(port: number, infoHash: Uint8Array): Promise<boolean> {
  const query = `info_hash=${percentEncode(infoHash)}&peer_id=-SB0001-000000000000&port=1&left=1&event=stopped`;
  const reply = await fetch(`http://127.0.0.1:${port}/announce?${query}`);
  return (await reply.text()).includes('8:interval');
}
