/**
 * A bounded queue in which sources take turns. A source with many items delays the others by one item for each round, and it is the first
 * to lose an item when the queue is full.
 */
export class FairQueue<Item> {
  readonly #limit: number;
  /** The items of each source, oldest first. No list is empty. The first source is the next to be served. */
  readonly #bySource = new Map<string, Item[]>();
  #size = 0;

  constructor(limit: number) {
    this.#limit = limit;
  }

  get size(): number {
    return this.#size;
  }

  /** @returns the item that lost its place if the queue was full: the oldest one of the source that has the most */
  add(source: string, item: Item): Item | undefined {
    const items = this.#bySource.get(source) ?? [];
    items.push(item);
    this.#bySource.set(source, items);
    this.#size++;
    return this.#size > this.#limit ? this.#removeOldest(this.#largestSource()) : undefined;
  }

  /** Removes the oldest item of the source whose turn it is. */
  take(): Item | undefined {
    const [next] = this.#bySource;
    if (next === undefined) return undefined;
    const [source, items] = next;
    const item = this.#removeOldest(source);
    if (this.#bySource.delete(source)) this.#bySource.set(source, items);
    return item;
  }

  #removeOldest(source: string): Item {
    const items = this.#bySource.get(source)!;
    if (items.length === 1) this.#bySource.delete(source);
    this.#size--;
    return items.shift()!;
  }

  #largestSource(): string {
    let largest = '';
    let most = 0;
    for (const [source, { length }] of this.#bySource) {
      if (length <= most) continue;
      largest = source;
      most = length;
    }
    return largest;
  }
}
