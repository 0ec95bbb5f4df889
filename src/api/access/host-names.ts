import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { isLoopback, unmapped } from '../../net/address.ts';
import { ApiError } from '../api-errors.ts';

/**
 * The host names under which browsers may use this server. Another site can point its own name at this machine (DNS rebinding),
 * and the browser then treats this server as part of that site. Only the Host header reveals this.
 */
export class HostNames {
  readonly #addresses: () => readonly string[];
  readonly #own: ReadonlySet<string>;
  #allowed: ReadonlySet<string>;

  /**
   * @param addresses returns those on which the server listens now
   * @param names that the operator allows in addition to those of this machine
   */
  constructor(addresses: () => readonly string[], names: readonly string[] = []) {
    const machine = hostname().toLowerCase();
    const [label] = machine.split('.');
    this.#addresses = addresses;
    this.#own = new Set([machine, `${label}.local`]);
    this.#allowed = lowerCase(names);
  }

  /** Replaces the names that the operator allows. */
  allow(names: readonly string[] = []): void {
    this.#allowed = lowerCase(names);
  }

  /**
   * Returns whether a request with this Host header may be answered. IP addresses are safe, since only names can be rebound.
   * Requests without the header are not from a browser.
   */
  isKnown(header: string | undefined): boolean {
    if (header === undefined) return true;
    return isIP(parseHost(header)?.name ?? '') !== 0 || this.isThisMachine(header);
  }

  /** Returns whether the header has a name of this machine, or one that the operator allows. */
  isThisMachine(header: string | undefined): boolean {
    return this.isOwn(header) || this.#allowed.has(parseHost(header)?.name ?? '');
  }

  /** Does the same without the names that the operator allows, which may be those of a proxy. */
  isOwn(header: string | undefined): boolean {
    const name = parseHost(header)?.name ?? '';
    return (
      name === 'localhost' ||
      name.endsWith('.localhost') ||
      isLoopback(name) ||
      this.#own.has(name) ||
      this.#addresses().some((address) => unmapped(address) === name)
    );
  }
}

function lowerCase(names: readonly string[]): ReadonlySet<string> {
  return new Set(names.map((name) => name.toLowerCase()));
}

/** Returns the error for a request with an unknown host name. */
export function unknownHost(header: string | undefined): ApiError {
  const name = parseHost(header)?.name;
  return new ApiError(
    403,
    'UNKNOWN_HOST',
    name === undefined
      ? 'the Host header is invalid; use the address of this server'
      : `this server does not accept the host name ${name}; use its IP address, or start it with --allow-host ${name}`,
  );
}

/** Parses a Host header. Returns the name without brackets and port, and the normalised header; undefined if it is invalid. */
export function parseHost(header: string | undefined): { name: string; authority: string } | undefined {
  if (header === undefined || /[/@?#\\]/.test(header) || !URL.canParse(`http://${header}`)) return undefined;
  const { host, hostname: name } = new URL(`http://${header}`);
  return { name: name.replace(/^\[(.*)\]$/, '$1').replace(/\.$/, ''), authority: host };
}
