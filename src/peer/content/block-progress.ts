// On a slow link, one piece takes minutes, so unverified bytes count as progress too. But they count only if the
// download keeps them. Otherwise any peer could keep a download waiting for ever.

import type { BlockSource } from '../swarm/block-source.ts';
import type { Download } from '../swarm/download.ts';

interface Counters {
  readonly receivedBytes: number;
  readonly usefulBytes: number;
}

const NOTHING: Counters = { receivedBytes: 0, usefulBytes: 0 };

/** Tells whether the arriving blocks bring a download closer to its end. */
export class BlockProgress {
  /** As they were at the last check. */
  readonly #counters = new WeakMap<BlockSource, Counters>();
  #pieces = 0;
  /** The peak since the last whole block. A block that breaks off counts again only once it gets further. */
  #mostUnfinishedBytes = 0;
  /** True if bytes of blocks have arrived since the last progress. */
  #isWasting = false;

  /** Returns whether there was progress since the last call. */
  check({ connections, judge, have }: Download): boolean {
    let hasSource = false;
    // The sender of a piece may have left since, or have nothing more for us.
    let hasNewBlock = have.count > this.#pieces;
    this.#pieces = have.count;
    let unfinishedBytes = 0;
    for (const source of connections.sources.values()) {
      const before = this.#counters.get(source) ?? NOTHING;
      const now = { receivedBytes: source.downMeter.total, usefulBytes: source.usefulBytes };
      this.#counters.set(source, now);
      if (now.receivedBytes > before.receivedBytes) this.#isWasting = true;
      if (!source.requests.amInterested || judge.isBanned(source)) continue;
      hasSource = true;
      if (now.usefulBytes > before.usefulBytes) hasNewBlock = true;
      unfinishedBytes += source.unfinishedBytes ?? 0;
    }
    if (hasNewBlock || unfinishedBytes > this.#mostUnfinishedBytes) {
      this.#mostUnfinishedBytes = unfinishedBytes;
      this.#isWasting = false;
      return true;
    }
    // A low download limit reads nothing for a long time after each burst.
    return hasSource && connections.brake.isHolding && !this.#isWasting;
  }
}
