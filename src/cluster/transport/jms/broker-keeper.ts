import { Backoff } from '../../../runtime/backoff.ts';
import { MAX_RECONNECT_MS, MAX_REPORT_MS, RECONNECT_MS, REPORT_MS, STABLE_MS } from './bounds.ts';
import type { BrokerAccess, BrokerAddress } from './broker-address.ts';
import { BrokerConnection, BrokerError } from './broker-connection.ts';

export interface BrokerKeeperOptions {
  readonly brokers: readonly BrokerAddress[];
  readonly access: BrokerAccess;
  /** Prepares a new connection. If this fails, another one is opened. */
  readonly onOpened: (connection: BrokerConnection) => Promise<void>;
  /** The connection has ended, perhaps before it was prepared. */
  readonly onLost: () => void;
  readonly warn: (message: string) => void;
}

/** Keeps a connection to one of the brokers, for as long as one of them can be used. */
export class BrokerKeeper {
  readonly #options: BrokerKeeperOptions;
  #connection: BrokerConnection | undefined;
  /** Position in the list of brokers. */
  #at = 0;
  /** Attempts in a row that did not lead to a lasting connection. */
  #failures = 0;
  /** The last failure of each broker, by URL, since one worked. */
  readonly #reasons = new Map<string, string>();
  /** The URLs of the brokers whose flaw was reported. */
  readonly #flawed = new Set<string>();
  #reported = '';
  #reportAt = 0;
  readonly #reportPause = new Backoff({ firstMs: REPORT_MS, longestMs: MAX_REPORT_MS });
  /** Set while the connection ends because of `moveOn`. */
  #moving = false;
  #blameless = false;
  #closed = false;
  #wake: (() => void) | undefined;

  constructor(options: BrokerKeeperOptions) {
    this.#options = options;
  }

  /** True if the current broker is the first of the list. */
  get atFirst(): boolean {
    return this.#at === 0;
  }

  async run(): Promise<void> {
    while (!this.#closed) {
      const broker = this.#options.brokers[this.#at];
      const since = performance.now();
      const reason = await this.#use(broker);
      if (this.#closed) return;
      const lasted = performance.now() - since >= STABLE_MS;
      this.#failures = lasted ? 0 : this.#failures + 1;
      if (reason !== undefined) {
        this.#reasons.set(broker.url, reason);
        this.#report();
      }
      // A broker that had worked is the most likely to work again.
      if (!lasted || this.#moving) this.#at = (this.#at + 1) % this.#options.brokers.length;
      this.#moving = false;
      await this.#pause();
    }
  }

  /**
   * Gives up the current connection and turns to the next broker.
   * @param reason undefined if the broker is not to blame
   */
  moveOn(reason?: string): void {
    if (this.#connection === undefined) return;
    this.#moving = true;
    this.#blameless = reason === undefined;
    this.#connection.abandon(reason ?? '');
  }

  /** Stops after everything published has reached the broker. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#wake?.();
    await this.#connection?.close();
  }

  /** Uses a broker until it fails, and returns why. */
  async #use(broker: BrokerAddress): Promise<string | undefined> {
    const { access, onOpened, onLost } = this.#options;
    try {
      const connection = new BrokerConnection(broker, access);
      this.#connection = connection;
      await connection.opened();
      await onOpened(connection);
      this.#works(broker, connection.flaw);
      const { message } = await connection.lost;
      return this.#blameless ? undefined : message;
    } catch (error) {
      if (!(error instanceof BrokerError)) throw error;
      return error.message;
    } finally {
      if (!this.#closed) {
        this.#connection = undefined;
        onLost();
      }
      this.#blameless = false;
    }
  }

  #works({ url }: BrokerAddress, flaw: string | undefined): void {
    if (flaw !== undefined && !this.#flawed.has(url)) {
      this.#flawed.add(url);
      this.#options.warn(`the broker ${url} ${flaw}`);
    }
    this.#reasons.clear();
    if (this.#reported !== '') this.#options.warn(`the broker ${url} works again`);
    this.#reported = '';
  }

  /** Reports when no broker works, and from time to time while that lasts; less often if the reasons stay the same. */
  #report(): void {
    if (this.#reasons.size < this.#options.brokers.length) return;
    const text = [...this.#reasons].map(([url, reason]) => `the broker ${url} ${reason}`).join('; ');
    const now = performance.now();
    if (now < this.#reportAt) return;
    if (text !== this.#reported) this.#reportPause.reset();
    this.#reported = text;
    this.#reportAt = now + this.#reportPause.next();
    this.#options.warn(`${text}. Without a broker this instance cannot reach the others; it keeps trying`);
  }

  /**
   * Waits between attempts, longer after every round through the list. Random, so that the instances do not all return
   * together.
   */
  async #pause(): Promise<void> {
    const rounds = Math.floor((this.#failures - 1) / this.#options.brokers.length);
    if (rounds < 0) return;
    const longest = Math.min(RECONNECT_MS * 2 ** Math.min(rounds, 16), MAX_RECONNECT_MS);
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, (longest * (1 + Math.random())) / 2);
      this.#wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }
}
