import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { EVENT_COMPLETED, EVENT_STARTED } from '../../src/bittorrent/bep15.ts';
import { scaled } from '../../src/runtime/testing/variants.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { UdpClient } from '../harness/udp-client.ts';
import { aria2 } from './aria2.ts';
import type { ClientProgram, Transport } from './client.ts';
import { handOver, shown } from './hand-over.ts';
import { libtorrent } from './libtorrent.ts';
import { enterPrivateNetwork, TRACKER_HOST } from './private-network.ts';
import { slowly } from './slowly.ts';
import { Stage } from './stage.ts';
import { Torrent } from './torrent.ts';
import { transmission } from './transmission.ts';

const PROGRAMS: readonly ClientProgram[] = [aria2, transmission, libtorrent];
const TRANSPORTS: readonly Transport[] = [
  { protocol: 'udp', family: 4 },
  { protocol: 'http', family: 4 },
  { protocol: 'udp', family: 6 },
  { protocol: 'http', family: 6 },
];
/** Maximum number of tests at a time. They spend most of their time waiting for the clients' timers. */
const CONCURRENCY = 12;
/** Announce interval for the tests that wait for a second announce. */
const INTERVAL_MS = 4_000;

const skip = enterPrivateNetwork();

describe('real clients that find each other through the tracker', { skip, concurrency: CONCURRENCY }, () => {
  const stage = setStage();

  for (const transport of TRANSPORTS) {
    const able = PROGRAMS.filter((program) => !program.cannot(transport));
    for (const [i, from] of able.entries()) {
      // In a ring, each program uploads once and downloads once.
      const next = able[(i + 1) % able.length];
      for (const to of scaled({ usual: [next], soak: able })) {
        if (from.ignoresPeers(transport) && to.ignoresPeers(transport)) continue;
        const title = `${to.name} downloads a file from ${from.name}, both announcing by ${nameOf(transport)}`;
        test(title, { skip: from.missing() || to.missing() }, async (t) => {
          const seeder = await stage().client(t, from, 'seeder', transport);
          const leecher = await stage().client(t, to, 'leecher', transport);
          await handOver(stage(), new Torrent(), seeder, leecher, to.ignoresPeers(transport) ? 'leecher' : 'seeder');
        });
      }
    }
  }

  for (const family of [4, 6] as const) {
    const title = `a client that announces by HTTP downloads from one that announces by UDP, over IPv${family}`;
    test(title, { skip: libtorrent.missing() || aria2.missing() }, async (t) => {
      const seeder = await stage().client(t, libtorrent, 'seeder', { protocol: 'udp', family });
      const leecher = await stage().client(t, aria2, 'leecher', { protocol: 'http', family });
      await handOver(stage(), new Torrent(), seeder, leecher, 'seeder');
    });
  }
});

describe('a real client', { skip, concurrency: CONCURRENCY }, () => {
  const stage = setStage('--interval', String(INTERVAL_MS / 1_000));

  for (const transport of TRANSPORTS) {
    for (const program of PROGRAMS) {
      const title = `${program.name} appears as a leecher, announces again and leaves, by ${nameOf(transport)}`;
      test(title, { skip: whyNot(program, transport) }, async (t) => {
        const torrent = new Torrent();
        const leecher = await stage().client(t, program, 'leecher', transport);
        await leecher.fetch(torrent);
        const peers = [shown(leecher, torrent.content.length)];
        await stage().shows(torrent, { seeders: 0, leechers: 1, completed: 0, peers });

        const first = (await stage().lastSeen(torrent))!;
        const shownAt = performance.now();
        await waitFor('half an interval to pass', () => performance.now() - shownAt > INTERVAL_MS / 2);
        leecher.announceAgain();
        await waitFor(
          `${program.name} to announce again`,
          slowly(async () => {
            const lastSeen = await stage().lastSeen(torrent);
            return lastSeen !== undefined && lastSeen - first > INTERVAL_MS / 4;
          }),
        );

        await leecher.stop();
        await stage().shows(torrent, { seeders: 0, leechers: 0, completed: 0, peers: [] });
      });
    }
  }
});

describe('a scrape', { skip, concurrency: CONCURRENCY }, () => {
  const stage = setStage();

  for (const transport of TRANSPORTS) {
    for (const program of PROGRAMS) {
      if (!program.scrapes(transport)) continue;
      const title = `by ${program.name} returns seeders, leechers and completed downloads, by ${nameOf(transport)}`;
      test(title, { skip: program.missing() }, async (t) => {
        const torrent = new Torrent();
        await addSeeders(stage(), torrent, { completed: 2, others: 1 });
        const leecher = await stage().client(t, program, 'leecher', transport);
        await leecher.fetch(torrent);
        await stage().counts(torrent, { seeders: 3, leechers: 1, completed: 2 });
        assert.deepEqual(await leecher.scrape(), { seeders: 3, leechers: 1, completed: 2 });
      });
    }
  }
});

/** Adds peers to the swarm that only announce. */
async function addSeeders(
  stage: Stage,
  torrent: Torrent,
  seeders: { completed: number; others: number },
): Promise<void> {
  const { infoHash } = torrent;
  for (let i = 0; i < seeders.completed + seeders.others; i++) {
    await using client = await UdpClient.open(TRACKER_HOST[4], stage.tracker.clientPort);
    const hasDownloaded = i < seeders.completed;
    if (hasDownloaded) await client.announce({ infoHash, event: EVENT_STARTED });
    await client.announce({ infoHash, left: 0n, event: hasDownloaded ? EVENT_COMPLETED : EVENT_STARTED });
  }
}

function setStage(...args: string[]): () => Stage {
  let stage: Stage | undefined;
  before(async () => {
    stage = await Stage.set({ args });
  });
  after(async () => {
    await stage?.[Symbol.asyncDispose]();
  });
  return () => stage!;
}

function whyNot(program: ClientProgram, transport: Transport): string | false {
  return program.missing() || (program.cannot(transport) ?? false);
}

function nameOf({ protocol, family }: Transport): string {
  return `${protocol.toUpperCase()} over IPv${family}`;
}
