export interface Closable {
  close(): void;
}

/** Why something could not be opened. It is plain data, so it can pass between threads. */
export interface OpenFailure {
  readonly key: string;
  /** The system's error code, e.g. EADDRINUSE. */
  readonly code: string;
}

/**
 * Sockets, or anything else that must be closed, for a set of keys that changes, usually the addresses of this machine.
 * Calls of `follow` must not overlap.
 */
export class SocketSet<T extends Closable> {
  /** The longer a key has been unwanted, the earlier it comes. */
  readonly #opened = new Map<string, T>();
  readonly #opening = new Map<string, Promise<T>>();
  readonly #open: (key: string) => T | Promise<T>;
  readonly #spare: number;
  readonly #most: number;
  #isClosed = false;

  /**
   * @param spare how many sockets stay open although their keys are no longer wanted. They work as soon as their addresses return
   * @param most `follow` opens no more than this many sockets
   */
  constructor(open: (key: string) => T | Promise<T>, { spare = 0, most = Number.POSITIVE_INFINITY } = {}) {
    this.#open = open;
    this.#spare = spare;
    this.#most = most;
  }

  get(key: string): T | undefined {
    return this.#opened.get(key);
  }

  values(): T[] {
    return [...this.#opened.values()];
  }

  /** Opens a socket for the key, unless there is one. Calls for one key share it. @throws the error of `open` */
  async add(key: string): Promise<T> {
    const known = this.#opened.get(key) ?? this.#opening.get(key);
    if (known !== undefined) return await known;
    const opening = this.#openNew(key);
    this.#opening.set(key, opening);
    return await opening.finally(() => this.#opening.delete(key));
  }

  /** Closes the sockets of all other keys, except for the spare ones. */
  keep(wanted: ReadonlySet<string>): void {
    const unwanted = [...this.#opened].filter(([key]) => !wanted.has(key));
    const kept = Math.max(0, Math.min(this.#spare, this.#most - wanted.size));
    for (const [key, socket] of unwanted.slice(0, Math.max(0, unwanted.length - kept))) {
      this.#opened.delete(key);
      socket.close();
    }
  }

  /** Opens the missing sockets and closes the unwanted ones. @returns the failures; the next call tries them again */
  async follow(keys: readonly string[]): Promise<OpenFailure[]> {
    const wanted = new Set(keys);
    this.keep(wanted);
    const failures: OpenFailure[] = [];
    for (const key of wanted) {
      if (this.#isClosed) break;
      const socket = this.#opened.get(key);
      if (socket !== undefined) {
        this.#opened.delete(key);
        this.#opened.set(key, socket);
      } else if (this.#opened.size >= this.#most) {
        failures.push({ key, code: TOO_MANY });
      } else {
        await this.add(key).catch(({ code = 'UNKNOWN' }: NodeJS.ErrnoException) => failures.push({ key, code }));
      }
    }
    return failures;
  }

  /** Can be called twice. */
  close(): void {
    this.#isClosed = true;
    for (const socket of this.#opened.values()) socket.close();
    this.#opened.clear();
  }

  async #openNew(key: string): Promise<T> {
    const socket = await this.#open(key);
    if (this.#isClosed) socket.close();
    else this.#opened.set(key, socket);
    return socket;
  }
}

/** The code of a failure if the set is full. */
export const TOO_MANY = 'TOO_MANY_ADDRESSES';

/** A good `spare` for listening sockets: enough for unplugged cables and for addresses that move between machines. */
export const SPARE_ADDRESSES = 16;
