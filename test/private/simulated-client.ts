import { setTimeout as pause } from 'node:timers/promises';
import type { Random } from '../../sim/random.ts';
import { type ClientReport, sendReport } from './send-report.ts';

export interface TrueTotals {
  uploaded: number;
  downloaded: number;
  completions: number;
}

/** What the clients share. */
export interface World {
  /** The IPv4 and the IPv6 address of each instance, and its port. */
  readonly instances: readonly { readonly hosts: readonly [string, string]; readonly port: number }[];
  readonly contents: readonly Uint8Array[];
  /** What the tracker has acknowledged, by `USER SHA1`. */
  readonly truth: Map<string, TrueTotals>;
  readonly counts: Record<'acknowledged' | 'unanswered' | 'copies' | 'restarts', number>;
  /** The clients finish their runs when this is set. */
  isOver: boolean;
  /** Makes them give up an announce. */
  readonly signal: AbortSignal;
}

const TIMEOUT_MS = 1_000;
/** The cluster itself may have repeated an announce whose reply took longer. */
const PROMPT_MS = 250;
const MOST_PAUSE_MS = 300;

/**
 * A client that knows what it has transferred. It announces by UDP and HTTP, by IPv4 and IPv6, repeats and reorders announces, crashes,
 * and pauses. If an instance does not answer, it sends the same announce to another one, so the first copy may arrive at any later time.
 *
 * It avoids the sequences that have two meanings (src/tracker/users/README.md).
 */
export class SimulatedClient {
  readonly #world: World;
  readonly #user: string;
  readonly #random: Random;
  /** The last report with new counters. */
  #last: ClientReport;
  /** Whether a copy of any announce of this run, or of its `started`, may still be on its way. */
  #hasStrays = false;
  #hasStrayStart = false;

  constructor(world: World, user: { id: string; passkey: string }, port: number, random: Random) {
    this.#world = world;
    this.#user = user.id;
    this.#random = random;
    this.#last = { passkey: user.passkey, port } as ClientReport;
  }

  /** Announces until the world is over, and its last announce is acknowledged. */
  async run(): Promise<void> {
    const random = this.#random;
    for (let resumes = false; !this.#world.isOver; ) {
      const former = this.#last;
      const identity = {
        infoHash: random.pick(this.#world.contents),
        peerId: Uint8Array.from({ length: 20 }, () => random.integer(0, 255)),
        key: random.integer(0, 2 ** 31),
      };
      const counters = { uploaded: 0, downloaded: 0, left: random.integer(0, 1) };
      const started = { ...former, ...(!resumes && identity), ...counters, event: 'started' } as const;
      this.#last = started;
      this.#hasStrays = false;
      this.#hasStrayStart = false;
      await this.#send(started);
      if (resumes && !this.#hasStrays && random.chance(0.5)) await this.#copy(former);
      await this.#transfer(started);
      const crashes = !this.#hasStrayStart && random.chance(0.3);
      if (!crashes) await this.#grow('stopped');
      resumes = !crashes && !this.#hasStrays && random.chance(0.6);
      this.#world.counts.restarts++;
    }
  }

  async #transfer(started: ClientReport): Promise<void> {
    const random = this.#random;
    const sent: ClientReport[] = [];
    for (let left = random.integer(1, 8); left > 0 && !this.#hasStrayStart && !this.#world.isOver; left--) {
      await this.#grow(this.#last.left > 0 && random.chance(0.2) ? 'completed' : undefined);
      sent.push(this.#last);
      if (random.chance(0.4)) await this.#copy(random.pick(sent));
      if (!this.#hasStrays && random.chance(0.15)) await this.#copy(started);
    }
  }

  /** Transfers an even number of bytes, and reports them. */
  async #grow(event: ClientReport['event']): Promise<void> {
    const random = this.#random;
    const last = this.#last;
    await pause(random.integer(0, MOST_PAUSE_MS));
    const uploaded = 2 * random.integer(1, 2 ** 31);
    const downloaded = last.left > 0 ? 2 * random.integer(1, 2 ** 31) : 0;
    this.#last = {
      ...last,
      event,
      uploaded: last.uploaded + uploaded,
      downloaded: last.downloaded + downloaded,
      left: event === 'completed' ? 0 : last.left,
    };
    await this.#send(this.#last);
    const key = `${this.#user} ${Buffer.from(last.infoHash).toString('hex')}`;
    const totals = this.#world.truth.get(key) ?? { uploaded: 0, downloaded: 0, completions: 0 };
    this.#world.truth.set(key, {
      uploaded: totals.uploaded + uploaded,
      downloaded: totals.downloaded + downloaded,
      completions: totals.completions + Number(event === 'completed'),
    });
  }

  async #copy(report: ClientReport): Promise<void> {
    await this.#send(report);
    this.#world.counts.copies++;
  }

  async #send(report: ClientReport): Promise<void> {
    const random = this.#random;
    const { instances, counts } = this.#world;
    const beganAt = performance.now();
    let attempts = 1;
    for (; ; attempts++) {
      const { hosts, port } = random.pick(instances);
      const protocol = random.pick(['http', 'udp'] as const);
      const way = { protocol, host: random.pick(hosts), port, shape: random.integer(0, 2) };
      if (await sendReport(report, way, TIMEOUT_MS)) break;
      counts.unanswered++;
      await pause(50, undefined, { signal: this.#world.signal });
    }
    counts.acknowledged++;
    if (attempts === 1 && performance.now() - beganAt < PROMPT_MS) return;
    this.#hasStrays = true;
    if (report.event === 'started') this.#hasStrayStart = true;
  }
}
