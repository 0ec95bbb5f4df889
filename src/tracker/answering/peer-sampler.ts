/**
 * Chooses peers from a list for a reply.
 *
 * Neighbours in the list arrived together, so they often share a site and are switched off together. The sampler therefore divides the
 * list into as many parts as peers are wanted, and draws one peer from each part (stratified sampling). No peer is drawn twice, and a
 * group of neighbours as long as two parts is never missed. Each part needs its own draw: a fixed step would miss sites that arrive in turn.
 *
 * The first part starts at a random place, and the list wraps around. So every peer has the same chance, also of being the first.
 */
export class PeerSampler {
  /** Begins with the indexes that the last `choose` has chosen. */
  readonly chosen = new Int32Array(MOST_CHOSEN);
  #random = 0x2545f491;

  /**
   * Chooses up to `wanted` different indexes from `first` to `end - 1`.
   * @param except is never chosen; it may be outside the range
   * @returns how many it has chosen
   */
  choose(first: number, end: number, wanted: number, except: number): number {
    const skips = except >= first && except < end;
    const candidates = end - first - (skips ? 1 : 0);
    const parts = Math.min(wanted, candidates, MOST_CHOSEN);
    // A reader that sees half a change may pass any range, even NaN.
    if (!(parts > 0)) return 0;
    const shortLength = (candidates / parts) | 0;
    const longParts = candidates - parts * shortLength;
    const { chosen } = this;
    let random = nextRandom(this.#random);
    let partStart = below(candidates, random);
    for (let part = 0; part < parts; part++) {
      const length = part < longParts ? shortLength + 1 : shortLength;
      random = nextRandom(random);
      const drawn = partStart + below(length, random);
      const index = first + (drawn < candidates ? drawn : drawn - candidates);
      chosen[part] = skips && index >= except ? index + 1 : index;
      partStart += length;
    }
    this.#random = random;
    return parts;
  }
}

/** More than any reply holds. */
const MOST_CHOSEN = 256;

/** A linear congruential generator, since the numbers must be fast but not secret. Only its high bits are good. */
function nextRandom(last: number): number {
  return (Math.imul(last, 1_664_525) + 1_013_904_223) | 0;
}

/** Scales the high bits of a random number to an integer below `bound`. */
function below(bound: number, random: number): number {
  return ((random >>> 1) * 2 ** -31 * bound) | 0;
}
