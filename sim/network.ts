import type { Random } from '../src/runtime/testing/random.ts';
import type { Scenario } from './faults.ts';
import type { Timeline } from './timeline.ts';

/** Delivers messages between slots. It can lose, delay, duplicate and reorder them. Cut links deliver nothing. */
export class Network {
  private readonly timeline: Timeline;
  private readonly random: Random;
  private readonly settings: Scenario['network'];
  /** Cut links by direction: from * SLOTS + to. */
  private readonly cut = new Set<number>();
  /** In ordered networks: when the last message of a link arrives. */
  private readonly arrival = new Map<number, number>();
  /** The network is healed: no more losses, duplicates or late messages. */
  private calm = false;

  constructor(timeline: Timeline, random: Random, settings: Scenario['network']) {
    this.timeline = timeline;
    this.random = random;
    this.settings = settings;
  }

  /** Returns how long a message takes at least. */
  distanceMs(from: number, to: number): number {
    // Each machine is at one of three sites. The first two are half as far apart as the others.
    const [a, b] = [from % SITES, to % SITES];
    if (a === b) return 0;
    return a + b === 1 ? this.settings.distanceMs / 2 : this.settings.distanceMs;
  }

  deliver(from: number, to: number, run: () => void): void {
    const { random, settings, calm } = this;
    const link = from * SLOTS + to;
    if (this.cut.has(link)) return;
    // Where a round trip takes long, reordered messages would leave no time to catch up.
    if (settings.ordered || (calm && settings.distanceMs > 0)) {
      const at = Math.max(
        this.timeline.now + random.exponential(settings.delayMs) + this.distanceMs(from, to),
        this.arrival.get(link) ?? 0,
      );
      this.arrival.set(link, at);
      this.arrive(link, at - this.timeline.now, run);
      return;
    }
    if (!calm && random.chance(settings.loss)) return;
    const copies = !calm && random.chance(settings.duplicates) ? 2 : 1;
    for (let i = 0; i < copies; i++) {
      const stray = !calm && random.chance(settings.strays);
      this.arrive(
        link,
        (stray ? random.between(0, settings.strayMs) : random.exponential(settings.delayMs)) +
          this.distanceMs(from, to),
        run,
      );
    }
  }

  cutLink(from: number, to: number): void {
    this.cut.add(from * SLOTS + to);
  }

  isCut(from: number, to: number): boolean {
    return this.cut.has(from * SLOTS + to);
  }

  /** All links work again. */
  mend(): void {
    this.cut.clear();
  }

  becalm(): void {
    this.mend();
    this.calm = true;
  }

  private arrive(link: number, delay: number, run: () => void): void {
    this.timeline.after(delay, () => {
      if (!this.cut.has(link)) run();
    });
  }
}

/** More slots than any cluster has. */
const SLOTS = 64;
const SITES = 3;
