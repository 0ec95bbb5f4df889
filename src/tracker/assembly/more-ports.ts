import { authority, isWildcard } from '../../net/address.ts';
import type { TrustedProxies } from '../../net/proxies/trusted-proxies.ts';
import { type OpenFailure, SocketSet, TOO_MANY } from '../../net/udp/socket-set.ts';
import { expandWildcards, FOLLOW_MS, isAbsent } from '../../net/wildcard-hosts.ts';
import { CodedError } from '../../runtime/coded-error.ts';
import type { Logger } from '../../runtime/logger.ts';
import type { ListenSettings } from '../base/configuration.ts';
import type { HandedConnection } from '../base/connections.ts';
import { addressOfKey, keyOfAddress } from '../base/listen-address.ts';
import { listenForClients, type TcpListener } from '../front-ends/http/tcp-listener.ts';
import { tryTcp, tryUdp } from './check-client-ports.ts';

export interface MorePortsOptions extends ListenSettings {
  /** Makes the serve thread listen at these addresses. Calls never overlap. */
  readonly listen: (keys: readonly string[]) => Promise<readonly OpenFailure[]>;
  /** Given if the serve thread cannot accept TCP connections on this system. */
  readonly proxies: TrustedProxies | undefined;
  readonly logger: Pick<Logger, 'warn'>;
}

/** An instance cannot listen at one of its additional addresses. */
export class ListenError extends CodedError {
  override readonly name = 'ListenError';
  constructor({ key, code }: OpenFailure) {
    const { protocol, host, port } = addressOfKey(key);
    super(code, `cannot listen on ${protocol}://${authority(host, port)}: ${REASONS[code] ?? code}`);
  }
}

/** Does for the additional addresses what `checkClientPorts` does for the client port. @throws {ListenError} */
export async function checkMorePorts(addresses: ListenSettings): Promise<void> {
  for (const key of keysOf(addresses)) {
    const { protocol, host, port } = addressOfKey(key);
    await (protocol === 'udp' ? tryUdp : tryTcp)(host, port).catch(({ code = 'UNKNOWN' }: NodeJS.ErrnoException) => {
      if (isProblem(addresses, { key, code })) throw new ListenError({ key, code });
    });
  }
}

/**
 * Keeps an instance listening at other addresses than its client port, also on addresses that the machine gets later.
 */
export class MorePorts {
  readonly #options: MorePortsOptions;
  readonly #servers = new SocketSet((key) => this.#openServer(key));
  #onConnection: ((connection: HandedConnection) => void) | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;
  /** The keys when all of them were last open. */
  #settled = '';
  #problems: readonly string[] = [];

  /** @throws {ListenError} */
  static async open(options: MorePortsOptions): Promise<MorePorts> {
    const ports = new MorePorts(options);
    const [problem] = await ports.#follow();
    if (problem !== undefined) {
      ports.close();
      throw problem;
    }
    if (options.moreAddresses.some(({ host }) => isWildcard(host))) ports.#lookLater();
    return ports;
  }

  private constructor(options: MorePortsOptions) {
    this.#options = options;
  }

  onConnection(listener: (connection: HandedConnection) => void): void {
    this.#onConnection = listener;
    for (const server of this.#servers.values()) server.onConnection(listener);
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#servers.close();
  }

  #lookLater(): void {
    const look = async () => {
      // The process may have no descriptor left, or the serve thread has stopped and reports that itself. The next look
      // tries again.
      const problems = (await this.#follow().catch(() => [])).map(({ message }) => message);
      for (const problem of problems) if (!this.#problems.includes(problem)) this.#options.logger.warn(problem);
      this.#problems = problems;
      if (!this.#isClosed) this.#lookLater();
    };
    this.#timer = setTimeout(() => void look(), FOLLOW_MS).unref();
  }

  async #follow(): Promise<ListenError[]> {
    const { listen, proxies } = this.#options;
    const keys = keysOf(this.#options);
    if (keys.join() === this.#settled) return [];
    const here = proxies === undefined ? [] : keys.filter((key) => addressOfKey(key).protocol === 'tcp');
    const there = keys.filter((key) => !here.includes(key));
    const failures = [...(await listen(there)), ...(await this.#servers.follow(here))];
    this.#settled = failures.length === 0 ? keys.join() : 'failed';
    return failures.filter((failure) => isProblem(this.#options, failure)).map((failure) => new ListenError(failure));
  }

  async #openServer(key: string): Promise<TcpListener> {
    const { host, port } = addressOfKey(key);
    const server = await listenForClients([host], port, this.#options.proxies!);
    if (this.#onConnection) server.onConnection(this.#onConnection);
    return server;
  }
}

/** Returns a key for each socket that is needed now, beside those of the client port. */
function keysOf({ hosts, port, moreAddresses }: ListenSettings): string[] {
  if (moreAddresses.length === 0) return [];
  const own = expandWildcards(hosts);
  const all = moreAddresses.flatMap((address) => expandWildcards([address.host]).map((host) => ({ ...address, host })));
  return [...new Set(all.filter((address) => address.port !== port || !own.includes(address.host)).map(keyOfAddress))];
}

/** An address for which a wildcard stands may not be usable yet. */
function isProblem({ moreAddresses }: ListenSettings, { key, code }: OpenFailure): boolean {
  return !isAbsent(code) || moreAddresses.some((address) => keyOfAddress(address) === key);
}

const REASONS: Readonly<Record<string, string>> = {
  EADDRINUSE: 'another program uses that port; stop it first',
  EADDRNOTAVAIL: 'this machine does not have that address',
  EACCES: 'ports below 1024 need the capability CAP_NET_BIND_SERVICE; see docs/operating/service.md',
  [TOO_MANY]: 'these are too many addresses and ports; name the addresses to use',
};
