import { type AddressKind, addressKind } from '../address-kind.ts';
import { type ForwardingHeaders, type Hop, parseForwarded, parseForwardedFor } from './forwarding-headers.ts';
import { NetworkList } from './network-list.ts';

/** Finds out which client sent a request, if a proxy passed it on. Only proxies that the operator trusts may name clients. */
export class TrustedProxies {
  readonly #trusted: NetworkList;
  readonly #warn: (message: string) => void;
  /** The warnings given so far: at most one for each problem and kind of address. */
  readonly #warned = new Set<string>();

  /** @param networks addresses and networks of the proxies, as `isNetwork` accepts them */
  constructor(networks: readonly string[], warn: (message: string) => void = () => {}) {
    this.#trusted = new NetworkList(networks);
    this.#warn = warn;
  }

  /** Returns whether connections from this address may begin with a header of the PROXY protocol. */
  trusts(address: string): boolean {
    return this.#trusted.has(address);
  }

  /**
   * Returns the address of the client that sent a request.
   * @param sender the other end of the connection, or the client that the PROXY protocol named
   * @returns undefined if a trusted proxy sent the request but does not say, or not credibly, for whom
   */
  clientOf(sender: string, headers: ForwardingHeaders): string | undefined {
    if (!isForwarded(headers) || !this.trusts(sender)) return sender;
    const { forwarded, 'x-forwarded-for': forwardedFor } = headers;
    const chains = [
      ...(forwarded === undefined ? [] : [parseForwarded(forwarded)]),
      ...(forwardedFor === undefined ? [] : [parseForwardedFor(forwardedFor)]),
    ];
    const [client, ...others] = chains.map((chain) => this.#clientIn(chain, sender));
    return others.every((other) => other === client) ? client : undefined;
  }

  /**
   * Does the same for an announce, and warns the operator if peers would be listed with the address of a proxy.
   * @param httpVersion such as `1.1`. By default nginx adds no header, but uses 1.0, which BitTorrent clients no longer do
   */
  announcerOf(sender: string, headers: ForwardingHeaders, httpVersion: string): string | undefined {
    const isSilentProxy = !isForwarded(headers) && httpVersion === '1.0' && addressKind(sender) !== 'public';
    const client = isSilentProxy && this.trusts(sender) ? undefined : this.clientOf(sender, headers);
    if (client === undefined) {
      this.#warnOnce(
        'unnamed',
        sender,
        `announces through the proxy at ${sender} are refused, because it does not say clearly which client they come from; ` +
          'let it set X-Forwarded-For and remove Forwarded, or the other way round (see docs/operating/reverse-proxies.md)',
      );
    } else if ((isForwarded(headers) || isSilentProxy) && !this.trusts(sender)) {
      this.warnOfStranger(sender);
    }
    return client;
  }

  /** Warns of a proxy that is not trusted. */
  warnOfStranger(proxy: string): void {
    this.#warnOnce(
      'untrusted',
      proxy,
      `announces arrive through a proxy at ${proxy}, so the tracker lists its address instead of the peers' own; ` +
        `if this is your reverse proxy, add --trusted-proxy ${proxy}`,
    );
  }

  #clientIn(chain: readonly Hop[], sender: string): Hop {
    let client: Hop = sender;
    for (const hop of chain.toReversed()) {
      if (client === undefined || !this.trusts(client)) break;
      client = hop;
    }
    return client;
  }

  /** Strangers can cause a warning from a public address, but not hide the one about a proxy in the operator's own network. */
  #warnOnce(problem: string, address: string, message: string): void {
    const key: `${string} ${AddressKind}` = `${problem} ${addressKind(address)}`;
    if (this.#warned.has(key)) return;
    this.#warned.add(key);
    this.#warn(message);
  }
}

function isForwarded(headers: ForwardingHeaders): boolean {
  return (
    headers.forwarded !== undefined ||
    headers['x-forwarded-for'] !== undefined ||
    headers.via !== undefined ||
    headers['x-real-ip'] !== undefined
  );
}
