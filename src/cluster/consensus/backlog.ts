/** The entries that a disk, or a majority of disks, still has to store, and since when. Times are in milliseconds. */
export class Backlog {
  /** Oldest first, at most MAX_PARTS. `last` increases. */
  private readonly parts: { last: number; readonly dueAt: number }[] = [];

  /** When the oldest missing entry became due; null if none is missing. */
  get since(): number | null {
    return this.parts[0]?.dueAt ?? null;
  }

  /**
   * @param stored the last entry that is stored
   * @param due the last entry that should be stored
   * @returns when the oldest of the newly stored entries became due; null if there are none
   */
  update(stored: number, due: number, now: number): number | null {
    const { parts } = this;
    const storedSince = parts.length > 0 && parts[0].last <= stored ? parts[0].dueAt : null;
    while (parts.length > 0 && parts[0].last <= stored) parts.shift();
    const newest = parts.at(-1);
    if (due <= (newest?.last ?? stored)) return storedSince;
    if (newest !== undefined && parts.length >= EXACT_PARTS && now - newest.dueAt < PART_MS) newest.last = due;
    else parts.push({ last: due, dueAt: now });
    // The entries of the second part then count as older than they are, but they are seconds old anyway.
    if (parts.length > MAX_PARTS) parts[0].last = parts.splice(1, 1)[0].last;
    return storedSince;
  }
}

/** Beyond EXACT_PARTS, entries that become due within PART_MS share a part. */
const EXACT_PARTS = 8;
const PART_MS = 10;
const MAX_PARTS = 512;
