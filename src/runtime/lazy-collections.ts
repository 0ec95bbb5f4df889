// An empty Set takes 150 bytes and an empty Map 180. Each content of a peer has dozens that stay empty while it is idle.
// These take 32 bytes until their first entry. Unlike with the built-in ones, an iterator that was made while they were empty,
// or before `clear`, does not see later entries.

const NO_ITEMS: ReadonlySet<never> = new Set();
const NO_ENTRIES: ReadonlyMap<never, never> = new Map<never, never>();

/** A set that is usually empty. */
export class LazySet<Item> {
  #items: Set<Item> | undefined;

  get size(): number {
    return this.#items?.size ?? 0;
  }

  has(item: Item): boolean {
    return this.#items?.has(item) ?? false;
  }

  add(item: Item): void {
    this.#items ??= new Set();
    this.#items.add(item);
  }

  delete(item: Item): boolean {
    return this.#items?.delete(item) ?? false;
  }

  clear(): void {
    this.#items?.clear();
    this.#items = undefined;
  }

  values(): SetIterator<Item> {
    return (this.#items ?? NO_ITEMS).values();
  }

  [Symbol.iterator](): SetIterator<Item> {
    return this.values();
  }
}

/** A map that is usually empty. */
export class LazyMap<Key, Value> {
  #entries: Map<Key, Value> | undefined;

  get size(): number {
    return this.#entries?.size ?? 0;
  }

  has(key: Key): boolean {
    return this.#entries?.has(key) ?? false;
  }

  get(key: Key): Value | undefined {
    return this.#entries?.get(key);
  }

  set(key: Key, value: Value): void {
    this.#entries ??= new Map();
    this.#entries.set(key, value);
  }

  delete(key: Key): boolean {
    return this.#entries?.delete(key) ?? false;
  }

  clear(): void {
    this.#entries = undefined;
  }

  keys(): MapIterator<Key> {
    return (this.#entries ?? NO_ENTRIES).keys();
  }

  values(): MapIterator<Value> {
    return (this.#entries ?? NO_ENTRIES).values();
  }

  [Symbol.iterator](): MapIterator<[Key, Value]> {
    return (this.#entries ?? NO_ENTRIES).entries();
  }
}
