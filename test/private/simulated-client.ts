import { setTimeout as pause } from 'node:timers/promises';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import type { Random } from '../../src/runtime/testing/random.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { ANNOUNCE_LIFETIME_MS, type ClientReport, sendReport } from './send-report.ts';

export interface TrueTotals {
  uploaded: number;
  downloaded: number;
  completions: number;
}

export interface Content {
  readonly infoHash: Uint8Array;
  /** Of a hybrid torrent that the site has registered. */
  readonly secondHash?: Uint8Array | undefined;
}

/** What the clients share. */
export interface World {
  /** The IPv4 and the IPv6 address of each instance, and its port. */
  readonly instances: readonly { readonly hosts: readonly [string, string]; readonly port: number }[];
  /** The IPv4 and the IPv6 address of all clients. */
  readonly hosts: readonly [string, string];
  readonly intervalSeconds: number;
  readonly contents: readonly Content[];
  /** What the tracker has acknowledged, by `USER SHA1`. */
  readonly truth: Map<string, TrueTotals>;
  readonly counts: Counts;
  /** A line for each acknowledged announce, to explain a wrong total. It begins with `USER SHA1`. */
  readonly history: string[];
  /** Returns true if the site's copy has a client. @param peerId hexadecimal */
  isListed(peerId: string): boolean;
  /** Until then, an unanswered announce may still take effect. In milliseconds of `performance.now`. */
  copiesExpireAt: number;
  /** When this is set, the clients finish their runs, and no longer abandon announces early. */
  isOver: boolean;
  /** Makes them give up an announce. */
  readonly signal: AbortSignal;
}

/** How often each kind of event has happened. */
export class Counts extends Map<string, number> {
  add(what: string, more = 1): void {
    this.set(what, this.of(what) + more);
  }

  of(what: string): number {
    return this.get(what) ?? 0;
  }
}

const TIMEOUT_MS = 1_000;
/** The cluster itself may have repeated an announce whose reply took longer. */
const PROMPT_MS = 250;
const MOST_PAUSE_MS = 300;
/** Each client moves among this many ports. */
export const PORTS = 100;
/** The tracker pairs the hashes of libtorrent by their peer ID, and those of others only by the site's word. */
const PROGRAMS = ['-LT2', '-TR4'];

/**
 * A client that knows what it has transferred. It announces by UDP and HTTP, by IPv4 and IPv6, and under both hashes of
 * a hybrid torrent. It repeats and reorders announces, moves, changes its `key`, stops announcing, crashes, and resumes
 * with a late `started`. If an instance does not answer, it sends the same announce to another one, so the first copy
 * may arrive at any later time.
 *
 * It avoids the sequences that have two meanings (src/tracker/state/users/README.md).
 */
export class SimulatedClient {
  readonly #world: World;
  readonly #user: { readonly id: string; readonly passkey: string };
  readonly #firstPort: number;
  readonly #random: Random;
  #content!: Content;
  /** The last report with new counters. */
  #last!: ClientReport;
  /** Whether a copy of any announce of this run, or of its `started`, may still be on its way. */
  #hasStrays = false;
  #hasStrayStart = false;

  constructor(world: World, user: { id: string; passkey: string }, firstPort: number, random: Random) {
    this.#world = world;
    this.#user = user;
    this.#firstPort = firstPort;
    this.#random = random;
  }

  /** Announces until the world is over, and its last announce is acknowledged. The last run may end in any way. */
  async run(): Promise<void> {
    const random = this.#random;
    for (let resumes = false; !this.#world.isOver;) {
      await (resumes ? this.#resume() : this.begin());
      await this.#transfer();
      const crashes = !this.#hasStrayStart && random.chance(0.3);
      if (!crashes) await this.#grow('stopped');
      resumes = !crashes && !this.#hasStrays && random.chance(0.8);
      this.#world.counts.add(crashes ? 'crashes' : 'stops');
    }
  }

  /** Starts a content as a program that the tracker has never seen. It keeps its port. */
  async begin(): Promise<void> {
    const random = this.#random;
    this.#content = random.pick(this.#world.contents);
    await this.#start({
      passkey: this.#user.passkey,
      infoHash: this.#content.infoHash,
      peerId: this.#newPeerId(Buffer.from(random.pick(PROGRAMS))),
      key: this.#newKey(),
      port: this.#last?.port ?? this.#firstPort,
      event: 'started',
      uploaded: 0,
      downloaded: 0,
      left: random.pick([0, 4, 64]) * this.#someBytes(),
    });
  }

  /** Repeats its counters by both IP versions, unless it has stopped. @returns what the tracker must list for it */
  async stay() {
    const { peerId, port, event, left, uploaded, downloaded } = this.#last;
    if (event === 'stopped') return [];
    for (const family of [0, 1]) await this.#send({ ...this.#last, event: undefined }, family);
    const addresses = this.#world.hosts.map((host) => ({ host, port }));
    const sha1 = formatInfoHash(this.#content.infoHash);
    return [{ user: this.#user.id, sha1, peerId: hexOf(peerId), addresses, left, uploaded, downloaded }];
  }

  /** Continues the content after `stopped`. Its first announce may be late, and then has bytes. */
  async #resume(): Promise<void> {
    const random = this.#random;
    const former = this.#last;
    const hasNewId = random.chance(0.3);
    const peerId = hasNewId ? this.#newPeerId(former.peerId.slice(0, 8)) : former.peerId;
    const key = random.chance(0.5) ? this.#newKey() : former.key;
    const zero = { ...former, peerId, key, event: 'started', uploaded: 0, downloaded: 0 } as const;
    const late = this.#grown(zero, 'started');
    // Only a download shows that a new peer ID is no newcomer. And a seeder with about the same counter may have
    // continued it.
    const isClear = former.left > 0 ? late.left > 0 : !hasNewId && !isAbout(late.uploaded, former.uploaded);
    const isLate = isClear && random.chance(0.7);
    await this.#start(isLate ? late : zero);
    if (isLate) this.#world.counts.add('late starts');
    if (!this.#hasStrays && random.chance(0.5)) await this.#copy(former);
  }

  async #start(started: ClientReport): Promise<void> {
    this.#last = { ...started, uploaded: 0, downloaded: 0 };
    this.#hasStrays = false;
    this.#hasStrayStart = false;
    await this.#report(started);
  }

  async #transfer(): Promise<void> {
    const random = this.#random;
    const started = this.#last;
    const sent: ClientReport[] = [];
    for (let left = random.integer(1, 8); left > 0 && !this.#hasStrayStart && !this.#world.isOver; left--) {
      if (random.chance(0.15)) this.#change('moves', { port: this.#firstPort + random.integer(0, PORTS - 1) });
      if (random.chance(0.15)) this.#change('new keys', { key: this.#newKey() });
      if (random.chance(0.015)) await this.#fallSilent();
      await this.#grow(undefined);
      sent.push(this.#last);
      if (random.chance(0.4)) await this.#copy(random.pick(sent));
      if (!this.#hasStrays && random.chance(0.15)) await this.#copy(started);
    }
  }

  #change(what: string, fields: Partial<ClientReport>): void {
    this.#last = { ...this.#last, ...fields };
    this.#world.counts.add(what);
  }

  async #fallSilent(): Promise<void> {
    const world = this.#world;
    const peerId = hexOf(this.#last.peerId);
    const end = performance.now() + 2_000 * world.intervalSeconds;
    const hasDeparted = () => performance.now() > end && !world.isListed(peerId);
    await waitFor(`the departure of ${peerId}`, () => world.isOver || hasDeparted());
    if (!world.isOver) world.counts.add('returns');
  }

  async #grow(event: ClientReport['event']): Promise<void> {
    await pause(this.#random.integer(0, MOST_PAUSE_MS));
    await this.#report(this.#grown(this.#last, event));
  }

  #grown(last: ClientReport, event: ClientReport['event']): ClientReport {
    const downloaded = Math.min(last.left, this.#someBytes());
    return {
      ...last,
      event: event ?? (downloaded > 0 && downloaded === last.left ? 'completed' : undefined),
      uploaded: last.uploaded + this.#someBytes(),
      downloaded: last.downloaded + downloaded,
      left: last.left - downloaded,
    };
  }

  /** Sends new counters, and adds their growth to the truth. */
  async #report(report: ClientReport): Promise<void> {
    const last = this.#last;
    this.#last = report;
    await this.#send(report);
    if (report.uploaded === 0) return;
    const totals = this.#world.truth.get(this.#pair) ?? { uploaded: 0, downloaded: 0, completions: 0 };
    this.#world.truth.set(this.#pair, {
      uploaded: totals.uploaded + report.uploaded - last.uploaded,
      downloaded: totals.downloaded + report.downloaded - last.downloaded,
      completions: totals.completions + Number(last.left > 0 && report.left === 0),
    });
  }

  async #copy(report: ClientReport): Promise<void> {
    await this.#send(report);
    this.#world.counts.add('copies');
  }

  /** @param family 0 for IPv4 and 1 for IPv6; by default either */
  async #send(report: ClientReport, family?: number): Promise<void> {
    const { infoHash, secondHash } = this.#content;
    const hashes = secondHash === undefined ? [infoHash] : [infoHash, secondHash];
    if (this.#random.chance(0.5)) hashes.reverse();
    await Promise.all(hashes.map((hash) => this.#sendUntilAnswered({ ...report, infoHash: hash }, family)));
  }

  async #sendUntilAnswered(report: ClientReport, family: number | undefined): Promise<void> {
    const random = this.#random;
    const { instances, counts, history } = this.#world;
    const beganAt = performance.now();
    let attempts = 1;
    for (; ; attempts++) {
      const { hosts, port } = random.pick(instances);
      const protocol = random.pick(['http', 'https', 'udp'] as const);
      const way = { protocol, host: hosts[family ?? random.integer(0, 1)], port, shape: random.integer(0, 2) };
      const sentAt = performance.now();
      if (await sendReport(report, way, this.#world.isOver ? ANNOUNCE_LIFETIME_MS : TIMEOUT_MS)) break;
      this.#world.copiesExpireAt = Math.max(this.#world.copiesExpireAt, sentAt + ANNOUNCE_LIFETIME_MS);
      counts.add('unanswered');
      await pause(50, undefined, { signal: this.#world.signal });
    }
    counts.add('acknowledged');
    const ms = Math.round(performance.now() - beganAt);
    const { peerId, key, event = 'regular', uploaded, downloaded, left } = report;
    const announce = [hexOf(peerId).slice(-6), key, event, uploaded, downloaded, left].join(' ');
    history.push(`${this.#pair} at ${Math.round(beganAt)}: ${announce}, ${attempts} attempts in ${ms} ms`);
    if (attempts === 1 && ms < PROMPT_MS) return;
    this.#hasStrays = true;
    if (report.event === 'started') this.#hasStrayStart = true;
  }

  get #pair(): string {
    return `${this.#user.id} ${formatInfoHash(this.#content.infoHash)}`;
  }

  /** An even number, so that half of it is whole. */
  #someBytes(): number {
    return 2 * this.#random.integer(1, 2 ** 31);
  }

  #newKey(): number {
    return this.#random.integer(1, 2 ** 31);
  }

  #newPeerId(prefix: Uint8Array): Uint8Array {
    return Uint8Array.from({ length: 20 }, (_, at) => prefix[at] ?? this.#random.integer(0, 255));
  }
}

const hexOf = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex');
const isAbout = (one: number, other: number) => Math.abs(one - other) < other / 4;
