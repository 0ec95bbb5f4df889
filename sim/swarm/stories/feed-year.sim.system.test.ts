// A seeder follows the catalogue of a tracker for a year. It always has the same number of releases, so nothing may grow.

import assert from 'node:assert/strict';
import type { TestCatalogue } from '../../../src/sharing/feeds/testing/feed-site.ts';
import type { Web } from '../../../src/sharing/urls/web.ts';
import type { Program } from '../scenario/program.ts';
import { reachableBytes } from './heap.ts';
import type { Lab } from './lab.ts';
import { simulate } from './simulate.ts';

const feedSite = await import('../../../src/sharing/feeds/testing/feed-site.ts');
// Loading takes real time, which must not pass during a run.
await import('../../../src/sharing/feeds/feeds.ts');
await import('../../../src/sharing/base/feed-source.ts');
await import('../../../src/sharing/feeds/sources/parse-feed.ts');
await import('../../../src/sharing/items/removal.ts');

const WEEK_MS = 7 * 24 * 3_600_000;
const MINUTE_MS = 60_000;
const WEEKS = 52;
const RELEASES_PER_WEEK = 4;
const KEPT_RELEASES = 20;
/** No reboot follows this week, so that a leak has half a year to show. */
const LAST_REBOOT_WEEK = 22;
/** By then, the last run has filled its caches. */
const MEASURED_WEEK = 28;
/** Less than one entry of a map with a sha1. */
const MOST_BYTES_PER_RETIRED = 64;
const FEED = 'http://tracker.example/torrents/feed.xml';
const QUIET = { logging: { level: 'warn', format: 'json' } } as const;
const DATABASES = ['/data/peer/peer.db', '/data/peer/feeds.db'];

/** A publisher, and the catalogue of its releases. */
class Site {
  readonly publisher: Program;
  /** The oldest is first. */
  readonly releases: { sha1: string }[] = [];
  readonly #lab: Lab;
  readonly #catalogue: TestCatalogue = new feedSite.TestCatalogue();
  #published = 0;

  constructor(lab: Lab) {
    this.#lab = lab;
    this.publisher = lab.install('site', QUIET);
  }

  readonly web: Web = async ({ url }) => {
    const body = this.#catalogue.bodyOf(new URL(url));
    async function* chunks() {
      yield Buffer.from(body ?? '');
    }
    return { status: body ? 200 : 404, headers: {}, redirects: [], body: chunks() };
  };

  /** Publishes a file or a folder, and retires the oldest release if there are too many. */
  async release(): Promise<void> {
    const { random } = this.#lab.world;
    const path = `/home/release-${String(this.#published++).padStart(3, '0')}`;
    const files = this.#published % 2 === 0 ? [path] : [`${path}/image`, `${path}/notes`];
    for (const file of files) this.#lab.write(this.publisher, file, random.integer(1_000, 15_000));
    const { sha1 } = await this.publisher.call((peer) => peer.share(path));
    this.#catalogue.publish({ sha1, torrent: await this.publisher.call((peer) => peer.torrent(sha1)) });
    this.releases.push({ sha1 });
    if (this.releases.length <= KEPT_RELEASES) return;
    const oldest = this.releases.shift()!;
    this.#catalogue.retire(oldest);
    await this.publisher.call((peer) => peer.remove(oldest.sha1));
  }
}

/** Returns the rows of each table, and the bytes of each database. */
function storedBy({ machine }: Program) {
  const rows: Record<string, number> = {};
  const bytes = DATABASES.map((path) => {
    const db = machine.disk.find(path)!.database!.connection;
    const number = (sql: string) => Number(Object.values(db.prepare(sql).get()!)[0]);
    for (const { name } of db.prepare("SELECT name FROM sqlite_schema WHERE type = 'table'").all()) {
      rows[`${path} ${name}`] = number(`SELECT count(*) FROM ${name}`);
    }
    return number('PRAGMA page_count') * number('PRAGMA page_size');
  });
  return { rows, bytes };
}

async function measure(lab: Lab, seeder: Program) {
  // Connections and idle threads end.
  await lab.sleep(3 * MINUTE_MS);
  return { ...storedBy(seeder), memory: seeder.peek((peer) => reachableBytes(peer))! };
}

async function reboot(lab: Lab, site: Site, seeder: Program, week: number): Promise<void> {
  const { world } = lab;
  // The seeder reads the catalogue every three seconds, so this often hits its work.
  await lab.sleep(world.anyMs(500, 4_000));
  if (world.random.chance(0.5)) await seeder.stop();
  else {
    seeder.kill('loses power');
    seeder.machine.disk.root.cutPower(world.random);
  }
  await site.publisher.stop();
  await lab.sleep(week * WEEK_MS - world.now);
  await lab.start(site.publisher, seeder);
}

const sum = (numbers: Iterable<number>) => [...numbers].reduce((total, each) => total + each, 0);

simulate('a year of following a feed keeps memory and databases in proportion to the items', async (lab, t) => {
  const site = new Site(lab);
  const seeder = lab.install('seed', { ...QUIET, web: site.web });
  // These checks read all rows after each commit, and remember every torrent.
  for (const { chunks } of [seeder, site.publisher]) chunks.check = () => {};
  await lab.start(site.publisher, seeder);
  await seeder.call((peer) => peer.followFeed(FEED, { removeRetired: true }));
  const listOf = (all: readonly { sha1: string }[]) => String(all.map(({ sha1 }) => sha1).sort());
  const isCurrent = () => {
    const { contents } = seeder;
    return contents.every(({ state }) => state === 'seeding') && listOf(contents) === listOf(site.releases);
  };
  const passWeeks = async (first: number, last: number) => {
    for (let week = first; week <= last; week++) {
      for (let i = 0; i < RELEASES_PER_WEEK; i++) await site.release();
      const reboots = week === LAST_REBOOT_WEEK || (week < LAST_REBOOT_WEEK && lab.world.random.chance(0.5));
      if (reboots) await reboot(lab, site, seeder, week);
      await lab.until(`the releases of week ${week}`, isCurrent);
    }
  };
  await passWeeks(1, MEASURED_WEEK);
  const early = await measure(lab, seeder);
  await passWeeks(MEASURED_WEEK + 1, WEEKS);
  const late = await measure(lab, seeder);
  await reboot(lab, site, seeder, WEEKS);
  await lab.until('the last releases after a reboot', isCurrent);

  const retired = (WEEKS - MEASURED_WEEK) * RELEASES_PER_WEEK;
  const growth = sum(late.memory.values()) - sum(early.memory.values());
  const grown = [...late.memory].filter(([kind, bytes]) => bytes > (early.memory.get(kind) ?? 0) + retired);
  const details = grown.map(([kind, bytes]) => `${kind}: ${early.memory.get(kind) ?? 0} -> ${bytes}`).join('\n');
  t.diagnostic(`memory ${sum(early.memory.values())} + ${growth} bytes; databases ${early.bytes} -> ${late.bytes}`);
  assert.deepEqual(late.rows, early.rows);
  assert.ok(sum(late.bytes) <= 1.1 * sum(early.bytes), `the databases grew from ${early.bytes} to ${late.bytes} bytes`);
  assert.ok(growth <= MOST_BYTES_PER_RETIRED * retired, `${retired} retired releases left ${growth} bytes\n${details}`);
  const names = Array.from(seeder.machine.disk.find('/downloads')!.walk(), ([path]) => /release-\d+/.exec(path)?.[0]);
  assert.equal(new Set(names.filter(Boolean)).size, KEPT_RELEASES);
});
