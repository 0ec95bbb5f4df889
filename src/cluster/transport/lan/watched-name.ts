import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { unmapped } from '../../../net/address.ts';
import { RECHECK_MS, RESOLVE_MS } from './bounds.ts';

/** Returns all IP addresses of a name. Fails if there are none. */
export type Resolve = (name: string) => Promise<readonly string[]>;

export interface WatchedNameOptions {
  /** A host name, or an IP address, which is never looked up. */
  readonly host: string;
  /** The option that gave the name, such as `--member`. */
  readonly option: string;
  readonly warn: (message: string) => void;
  readonly resolve?: Resolve | undefined;
}

/** Follows the addresses of a name in an option, and tells the operator when its lookups begin to fail and when they work again. */
export class WatchedName {
  /** From the last lookup that succeeded: machines do not move just because the name server is down. Each lookup makes a new array. */
  addresses: readonly string[];
  /** Whether the last lookup failed. */
  fails = false;
  readonly isAddress: boolean;
  /** The name with its option, for the log. */
  readonly label: string;
  readonly #options: WatchedNameOptions;
  #lookedUpAt = Number.NEGATIVE_INFINITY;
  #isLookingUp = false;

  constructor(options: WatchedNameOptions) {
    const { host, option } = options;
    this.#options = options;
    this.isAddress = isIP(host) !== 0;
    this.addresses = this.isAddress ? [host] : [];
    this.label = `the name ${host} (${option})`;
  }

  /** Starts a lookup if one is due. @param isDoubted whether the addresses may be outdated, because somebody is missing */
  tick(now: number, isDoubted: boolean): void {
    const pauseMs = isDoubted || this.fails ? RESOLVE_MS : RECHECK_MS;
    if (this.#isLookingUp || now < this.#lookedUpAt + pauseMs) return;
    this.#lookedUpAt = now;
    void this.lookUp();
  }

  /** Never rejects. */
  async lookUp(): Promise<void> {
    if (this.isAddress) return;
    const { host, warn, resolve = addressesOf } = this.#options;
    this.#isLookingUp = true;
    try {
      this.addresses = await resolve(host);
      if (this.fails) warn(`${this.label} works now: it means ${this.addresses.join(', ')}`);
      this.fails = false;
    } catch (error) {
      const { code = 'UNKNOWN' } = error as NodeJS.ErrnoException;
      if (!this.fails) warn(`${this.label} cannot be looked up (${code}); check it and the name server. Trying again`);
      this.fails = true;
    }
    this.#isLookingUp = false;
  }
}

async function addressesOf(name: string): Promise<readonly string[]> {
  return (await lookup(name, { all: true })).map(({ address }) => unmapped(address));
}
