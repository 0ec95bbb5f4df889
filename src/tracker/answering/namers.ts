import { formatIpv4, formatIpv6 } from '../../net/address.ts';
import { Audience } from '../base/audience.ts';
import type { Announce } from './announce.ts';

/** Decides whose announces may give a content its name, size and version. Otherwise a stranger could label the operator's releases. */
export class Namers {
  #audience = new Audience([]);
  /** The last verdict, because one peer often names thousands of contents in a row. */
  #last = { address: '', mayName: false, atMs: 0 };

  /** Replaces the addresses and networks that may name contents beside the local ones. */
  allow(networks: readonly string[]): void {
    this.#audience = new Audience(networks);
    this.#last.address = '';
  }

  has({ family, address: bytes }: Announce): boolean {
    const address = family === 4 ? formatIpv4(bytes) : formatIpv6(bytes);
    const atMs = performance.now();
    if (address !== this.#last.address || atMs - this.#last.atMs > VERDICT_MS) {
      const mayName = this.#audience.isLocal(address) || this.#audience.names(address);
      this.#last = { address, mayName, atMs };
    }
    return this.#last.mayName;
  }
}

/** The addresses of this machine and of its router can change. */
const VERDICT_MS = 1_000;
