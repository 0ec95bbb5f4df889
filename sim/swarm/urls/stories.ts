// What happens to the machines of a site. Each story ends when those that still run have the file.

import { scaled } from '../../../src/runtime/testing/variants.ts';
import { Firewall } from '../world/firewall.ts';
import { Violation } from '../world/world.ts';
import type { Site, SiteOptions } from './site.ts';

export interface UrlStory extends SiteOptions {
  /** Limits for the copies that cross the uplink, and for the time of the whole story. */
  readonly mostCopies: number;
  readonly mostSeconds: number;
  play(site: Site): Promise<void>;
}

/** Without the fetcher, two are left to elect the next one. */
const FEW = scaled({ usual: 3, soak: 5 });
/** More than a machine takes as neighbours, so that claims must be passed on. */
const MANY = scaled({ usual: 10, soak: 25 });

async function together(site: Site): Promise<void> {
  await site.get();
  await site.complete();
}

/** Starts all machines, and returns the fetcher when it has half of the file. */
async function halfway(site: Site) {
  await site.get();
  return await site.reaches('fetching', 0.5);
}

export const URL_STORIES = {
  'many machines start at the same moment': {
    machines: MANY,
    mostCopies: 1,
    mostSeconds: 20,
    async play(site) {
      await together(site);
      if (site.server.requests > 1) throw new Violation('requests', `the server got ${site.server.requests} requests`);
    },
  },
  'the server admits only one of the machines': {
    machines: 6,
    mostCopies: 1,
    mostSeconds: 25,
    play(site) {
      for (const { machine } of site.programs.slice(1)) site.server.forbidden.add(machine);
      return together(site);
    },
  },
  'the server admits none of the machines': {
    machines: MANY,
    mostCopies: 0,
    mostSeconds: 12,
    async play(site) {
      for (const { machine } of site.programs) site.server.forbidden.add(machine);
      const codes = await Promise.all(site.programs.map((each) => site.get([each]).catch((error) => error.code)));
      if (codes.some((code) => code !== 'CANNOT_FETCH')) throw new Violation('refusal', `they end with ${codes}`);
    },
  },
  'machines start one after another, and the last one an hour later': {
    machines: FEW,
    mostCopies: 1.1,
    mostSeconds: 3_630,
    async play(site) {
      const [late, ...early] = site.programs;
      for (const program of early) {
        await site.get([program]);
        await site.world.sleep(site.world.anyMs(200, 4_000));
      }
      await site.complete(early);
      await Promise.all(early.slice(1).map((program) => program.stop()));
      await site.world.sleep(3_600_000);
      await site.get([late]);
      await site.complete([late]);
    },
  },
  'the fetcher is killed': {
    machines: FEW,
    mostCopies: 1.6,
    mostSeconds: 25,
    async play(site) {
      const fetcher = await halfway(site);
      fetcher.kill('is killed');
      await site.complete(site.except(fetcher));
    },
  },
  'the fetcher is killed, and returns with its part': {
    machines: FEW,
    mostCopies: 1.5,
    mostSeconds: 25,
    async play(site) {
      const fetcher = await halfway(site);
      fetcher.kill('is killed');
      await site.reaches('fetching', 0.01);
      await fetcher.start();
      await site.complete();
    },
  },
  'the disk of the fetcher freezes': {
    machines: FEW,
    mostCopies: 1.6,
    mostSeconds: 70,
    async play(site) {
      const fetcher = await halfway(site);
      fetcher.machine.frozenUntilMs = site.world.now + 60_000;
      await site.complete(site.except(fetcher));
      if (site.world.now > 30_000) throw new Violation('slow', 'the others have waited for the frozen fetcher');
      await site.complete();
    },
  },
  'the fetcher is cut off': {
    machines: FEW,
    mostCopies: 1.6,
    mostSeconds: 25,
    async play(site) {
      const fetcher = await halfway(site);
      fetcher.machine.hasPower = false;
      site.server.stalled.add(fetcher.machine);
      await site.complete(site.except(fetcher));
    },
  },
  "the fetcher's connection to the server stalls": {
    machines: FEW,
    mostCopies: 1.6,
    mostSeconds: 25,
    async play(site) {
      site.server.stalled.add((await halfway(site)).machine);
      await site.complete();
    },
  },
  'the holder dies during the copy': {
    machines: FEW,
    mostCopies: 2.1,
    mostSeconds: 35,
    async play(site) {
      const fetcher = await halfway(site);
      await site.reaches('copying', 0.05);
      fetcher.kill('is killed');
      await site.complete(site.except(fetcher));
    },
  },
  'the holder claims the file, but its disk delivers nothing': {
    machines: 4,
    mostCopies: 2.1,
    mostSeconds: 50,
    async play(site) {
      const [holder, ...others] = site.programs;
      await site.get([holder]);
      await site.complete([holder]);
      holder.machine.frozenUntilMs = 3_600_000;
      await site.get(others);
      await site.complete(others);
      holder.kill('is killed');
    },
  },
  'the holder restarts before a newcomer asks': {
    machines: 2,
    mostCopies: 1,
    mostSeconds: 20,
    async play(site) {
      const [holder, newcomer] = site.programs;
      await site.get([holder]);
      await site.complete([holder]);
      await holder.stop();
      await holder.start();
      await site.get([newcomer]);
      await site.complete();
    },
  },
  'a partition heals': {
    machines: 6,
    mostCopies: 1.7,
    mostSeconds: 20,
    async play(site) {
      const { programs, network } = site;
      const halves = [programs.slice(0, 3), programs.slice(3)];
      const left = new Set(halves[0].map(({ machine }) => machine));
      network.isCut = (from, to) => left.has(from) !== left.has(to);
      await site.get();
      for (const half of halves) await site.reaches('fetching', 0.1, half);
      network.isCut = () => false;
      await site.complete();
    },
  },
  'the uplink has 100 kB/s': {
    machines: scaled({ usual: 6, soak: 12 }),
    uplink: 100e3,
    mostCopies: 1.5,
    mostSeconds: 75,
    play: together,
  },
  'the server is down for 90 s, and says so': {
    machines: scaled({ usual: 4, soak: 8 }),
    mostCopies: 1.3,
    mostSeconds: 110,
    async play(site) {
      await halfway(site);
      site.server.downUntilMs = site.world.now + 90_000;
      await site.complete();
      if (site.server.earlyRequests > 0) throw new Violation('impatient', 'a machine has ignored Retry-After');
    },
  },
  'packets get lost': {
    machines: 6,
    mostCopies: 1.2,
    mostSeconds: 30,
    play(site) {
      site.network.loss = 0.03;
      return together(site);
    },
  },
  'all machines have default firewalls': {
    machines: FEW,
    transport: 'both',
    mostCopies: 1.2,
    mostSeconds: 25,
    play(site) {
      for (const { machine } of site.programs) machine.firewall = new Firewall();
      return together(site);
    },
  },
  'the server states no length': {
    machines: 4,
    mostCopies: 1.1,
    mostSeconds: 15,
    play(site) {
      site.server.statesLength = false;
      return together(site);
    },
  },
  'the fetcher wants to exit, and the machine that waits takes nothing': {
    machines: 2,
    mostCopies: 1.1,
    mostSeconds: 130,
    async play(site) {
      const { world } = site;
      const fetcher = await halfway(site);
      site.except(fetcher)[0].machine.frozenUntilMs = world.now + 120_000;
      await site.complete([fetcher]);
      const startMs = world.now;
      await fetcher.call((peer) => peer.serveWaiting(() => {}, new AbortController().signal));
      const stayedMs = world.now - startMs;
      if (stayedMs < 5_000 || stayedMs > 35_000) throw new Violation('stay', `it has stayed ${stayedMs} ms`);
      await site.complete();
    },
  },
  'the holders are idle for two minutes': {
    machines: 4,
    mostCopies: 1.1,
    mostSeconds: 140,
    async play(site) {
      await together(site);
      await site.world.sleep(120_000);
      const busy = site.programs.flatMap(({ handles }) => handles).filter((what) => /connection|of 100 ms/.test(what));
      if (busy.length > 0) throw new Violation('left-running', `idle holders have ${busy}`);
    },
  },
} satisfies Record<string, UrlStory>;

export type UrlStoryName = keyof typeof URL_STORIES;
