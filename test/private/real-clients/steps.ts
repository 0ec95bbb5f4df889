import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Community } from './community.ts';
import type { Member } from './member.ts';

/**
 * Disturbs all members, and lets each transfer `pieces` pieces, at most twice. Before and after a step, every client runs and has reported
 * all its bytes.
 */
type Step = (community: Community, pieces: number) => Promise<void>;

const ROUTERS = ['10.69.0.3', '10.69.0.4'];

/** Longer than any reordering of announces that the tracker expects. */
const LONG_OUTAGE_MS = 12_000;

export const STEPS = {
  start: (community, pieces) =>
    community.each(async (member) => {
      await member.start();
      await member.settle();
      await transferAndReport(member, pieces);
    }),

  'pause and resume': (community, pieces) =>
    community.each(async (member) => {
      await member.transfer(1);
      await member.pause();
      await checkHasLeft(community, member);
      await member.resume();
      await transferAndReport(member, pieces);
    }),

  'restart at another address': (community, pieces) =>
    community.each(async (member) => {
      await member.transfer(1);
      await member.quit();
      await checkHasLeft(community, member);
      member.moveHouse();
      await member.start();
      await transferAndReport(member, pieces);
    }),

  'get another address from their router': (community, pieces) =>
    community.each(async (member) => {
      const { recorder } = member.options;
      recorder.router = ROUTERS.find((host) => host !== recorder.router);
      await transferAndReport(member, pieces);
    }),

  'listen at another address and port': (community, pieces) =>
    community.each(async (member) => {
      await member.transfer(1);
      await member.listenElsewhere();
      await transferAndReport(member, pieces);
    }),

  async 'resume while the tracker is dead'(community, pieces) {
    await community.each(async (member) => {
      await member.pause();
      await checkHasLeft(community, member);
    });
    await community.whileKilled(async (member) => {
      await member.resume();
      await member.transfer(pieces);
    });
    await community.each((member) => member.reportAfterFailures());
  },

  async 'pause and resume while the tracker is dead'(community, pieces) {
    // A seeder whose new run has overtaken the old one sends the same announce as one that has only opened its port again.
    await community.each((member) => transferAndReport(member, pieces));
    await community.whileKilled(async (member) => {
      await member.pause();
      await member.resume();
      await member.transfer(pieces);
    });
    await community.each((member) => member.reportAfterFailures());
  },

  async 'pause and resume in a long outage, and are told to announce'(community, pieces) {
    await community.each((member) => transferAndReport(member, pieces));
    await community.whileKilled(async (member) => {
      await member.pause();
      await member.resume();
      await member.transfer(pieces);
      await sleep(LONG_OUTAGE_MS);
    });
    await community.each(async (member) => {
      await member.insist();
      await member.reportAfterFailures();
    });
  },

  async 'crash and return while the tracker is dead'(community, pieces) {
    await community.whileKilled(async (member) => {
      await member.crash();
      await member.start();
      await member.transfer(pieces);
    });
    await community.each((member) => member.reportAfterFailures());
  },

  async 'announce to a frozen tracker'(community, pieces) {
    await community.whileFrozen(async (member) => {
      await member.transfer(pieces);
      await member.announceInVain();
    });
    await community.each((member) => member.report());
  },

  async 'give up an announce to a frozen tracker'(community, pieces) {
    await community.whileFrozen(async (member) => {
      await member.transfer(pieces);
      await member.announceInVain();
      await member.giveUp();
    });
    await community.each((member) => member.reportAfterFailures());
  },

  async 'pause and resume while the tracker is frozen'(community, pieces) {
    await community.whileFrozen(async (member) => {
      await member.pauseInVain();
      await member.resume();
    });
    await community.each(async (member) => {
      await member.report();
      await transferAndReport(member, pieces);
    });
  },

  'crash and return': (community, pieces) =>
    community.each(async (member) => {
      await member.crash();
      await member.start();
      await transferAndReport(member, pieces);
    }),
} satisfies Record<string, Step>;

/** Checks the totals after a step, and that each client is in its swarms once, at its current place. */
export function check(community: Community): Promise<void> {
  return community.each(async (member) => {
    await community.checkTotals(member);
    await community.checkPlaces(member, [member.place]);
  });
}

/** Transfers the rest of the contents, and ends the clients. */
export function finish(community: Community): Promise<void> {
  return community.each(async (member) => {
    await member.transferRest();
    await member.report();
    await member.quit();
    await checkHasLeft(community, member);
    await community.checkTotals(member);
    const { partner, options } = member;
    assert.ok(await member.hasContent());
    assert.equal(partner.uploaded + partner.downloaded - partner.sentAgain, options.content.bytes.length);
    assert.equal((await community.totalsOf(member)).completions, options.role === 'downloads' ? 1 : 0);
  });
}

async function transferAndReport(member: Member, pieces: number): Promise<void> {
  await member.transfer(pieces);
  await member.report();
}

async function checkHasLeft(community: Community, member: Member): Promise<void> {
  await member.settle();
  await community.checkPlaces(member, []);
}
