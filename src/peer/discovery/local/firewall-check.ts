import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { isVersionSwarm } from '../../../bittorrent/version-swarm.ts';
import { isLoopback } from '../../../net/address.ts';
import type { MdnsMessage, MdnsSocket } from '../../../net/discovery/mdns-socket.ts';
import type { Timer } from '../../../runtime/clock.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { ConnectOptions, PeerLink, PeerListener, PeerTransport } from '../../base/transport/peer-transport.ts';
import { Allowance } from './allowance.ts';
import { type Blockage, blockageOf, type CheckedEnd } from './blockage.ts';
import { encodeNeighbourMessage, type NeighbourMessage, parseNeighbourMessage } from './neighbour-messages.ts';
import { mayTell, type OwnContent, type OwnContents } from './own-contents.ts';

const TOPIC = 'check';
/** A check begins this long after an attempt to connect that has not succeeded. */
export const CHECK_AFTER_MS = 4_000;
/**
 * The first datagram in each direction may only open a firewall, so the verdict comes from the last of several rounds.
 */
export const ROUNDS = 4;
export const ROUND_MS = 500;
/** Peers that are watched, or remembered for any other purpose. */
const MAX_REMEMBERED = 200;
/** Strangers can cause reports, and must not fill the screen or the network. */
const REPORTS = { burst: 5, perSecond: 1 / 60 };
const MESSAGES = { burst: 40, perSecond: 1 };

export interface FirewallCheckOptions {
  readonly transport: PeerTransport;
  /** Closing it ends the checks. Connecting still works. */
  readonly scope: Scope;
  readonly isOwnAddress: (host: string) => boolean;
  readonly mdns: MdnsSocket;
  readonly own: OwnContents;
  readonly machine: () => string;
  readonly report: (blockage: Blockage) => void;
  /** Is told the other address of each connection, in either direction. */
  readonly linked: (host: string) => void;
}

interface Watch {
  readonly host: string;
  timer: Timer;
  /** The other peer's latest answer. */
  answer?: NeighbourMessage;
  /** Its machine has refused TCP. Unless the peer answers the check, it has simply ended. */
  isRefused?: true;
}

/**
 * A transport that finds out why a peer in this network cannot be reached, if a download gets nothing meanwhile. Both
 * peers send each other datagrams, say by multicast DNS which have arrived, and tell their users.
 */
export class FirewallCheck implements PeerTransport {
  readonly #options: FirewallCheckOptions;
  /** The peers that are being checked, or will be. */
  readonly #watched = new Map<string, Watch>();
  /** When a datagram of each peer arrived last. */
  readonly #receivedAtMs = new RecentMap<string, number>(MAX_REMEMBERED);
  /** Peers that the user was told of, and has not been connected to since. */
  readonly #reported = new RecentMap<string, string>(MAX_REMEMBERED);
  readonly #reports: Allowance;
  readonly #messages: Allowance;
  readonly #scope: Scope;

  constructor(options: FirewallCheckOptions) {
    this.#options = options;
    this.#scope = options.scope;
    this.#reports = new Allowance(REPORTS, options.scope.clock);
    this.#messages = new Allowance(MESSAGES, options.scope.clock);
    options.transport.onAdmitted?.((by) => this.#receivedAtMs.set(formatEndpoint(by), this.#scope.clock.now()));
    options.mdns.on(TOPIC, (received) => this.#receive(received));
  }

  async connect(endpoint: PeerEndpoint, options: ConnectOptions = {}): Promise<PeerLink> {
    const own = options.infoHash && this.#options.own.get(formatInfoHash(options.infoHash));
    // The members of a version swarm need not reach each other, and their downloads are checked.
    if (own && own.content.progress().left !== 0 && !isVersionSwarm(own.sha1)) this.#watch(endpoint, own);
    const onRefused = () => {
      const watch = this.#watched.get(formatEndpoint(endpoint));
      if (watch) watch.isRefused = true;
    };
    return this.#linked(await this.#options.transport.connect(endpoint, { ...options, onRefused }));
  }

  listen(host: string, port: number, onLink: (link: PeerLink) => void): Promise<PeerListener> {
    return this.#options.transport.listen(host, port, (link) => onLink(this.#linked(link)));
  }

  readonly admit = (endpoint: PeerEndpoint): void => this.#options.transport.admit?.(endpoint);

  readonly avoid: NonNullable<PeerTransport['avoid']> = (endpoint, name) =>
    this.#options.transport.avoid?.(endpoint, name);

  #linked(link: PeerLink): PeerLink {
    // An incoming link does not tell the port that its peer listens on.
    for (const [key, { host }] of this.#watched) if (host === link.remote.host) this.#unwatch(key);
    for (const [key, host] of this.#reported) if (host === link.remote.host) this.#reported.delete(key);
    this.#options.linked(link.remote.host);
    return link;
  }

  #watch(endpoint: PeerEndpoint, own: OwnContent): void {
    const key = formatEndpoint(endpoint);
    const { host } = endpoint;
    if (this.#watched.has(key) || this.#reported.has(key) || this.#watched.size >= MAX_REMEMBERED) return;
    if (!this.#options.mdns.reaches(host) || isLoopback(host) || this.#options.isOwnAddress(host)) return;
    const { downloaded } = own.content.progress();
    const round = (count: number) => {
      const now = own.content.progress();
      const isWanted = this.#options.own.get(own.sha1) === own && mayTell(own, endpoint);
      const isStuck = isWanted && now.downloaded === downloaded && now.left !== 0;
      if (!isStuck || count === ROUNDS || !this.#messages.take()) {
        this.#unwatch(key);
        if (isStuck && count === ROUNDS && (watch.answer || !watch.isRefused))
          this.#conclude(endpoint, own, watch.answer);
        return;
      }
      this.#options.transport.admit?.(endpoint);
      const { mdns } = this.#options;
      const message = this.#message(endpoint, own, count === ROUNDS - 1);
      for (const card of mdns.cards) if (mayTell(own, { host, card })) mdns.ask(TOPIC, message, card);
      watch.timer = this.#scope.after(ROUND_MS, () => round(count + 1)).unref();
    };
    const watch: Watch = { host, timer: this.#scope.after(CHECK_AFTER_MS, () => round(0)).unref() };
    this.#watched.set(key, watch);
  }

  #unwatch(key: string): void {
    this.#watched.get(key)?.timer.cancel();
    this.#watched.delete(key);
  }

  #receive({ kind, data, host, card, answer }: MdnsMessage): void {
    const message = parseNeighbourMessage(data);
    const own = this.#options.own.get(message?.wants?.[0] ?? '');
    if (message?.port === undefined || !own || message.to !== own.content.port) return;
    if (!mayTell(own, { host, card })) return;
    // Many machines may use the same port.
    if (message.at === undefined || !this.#options.isOwnAddress(message.at)) return;
    const endpoint = { host, port: message.port };
    if (kind === 'answer') {
      const watch = this.#watched.get(formatEndpoint(endpoint));
      if (watch) watch.answer = message;
    } else if (this.#messages.take()) {
      this.#options.transport.admit?.(endpoint);
      answer(this.#message(endpoint, own, false));
      if (message.isLast) this.#conclude(endpoint, own, message);
    }
  }

  #message(to: PeerEndpoint, own: OwnContent, isLast: boolean): Uint8Array {
    return encodeNeighbourMessage({ ...this.#here(to, own), wants: [own.sha1], at: to.host, to: to.port, isLast });
  }

  #here(other: PeerEndpoint, { content }: OwnContent): CheckedEnd {
    const receivedAtMs = this.#receivedAtMs.get(formatEndpoint(other)) ?? Number.NEGATIVE_INFINITY;
    return {
      machine: this.#options.machine(),
      port: content.port,
      hasUtp: this.#options.transport.admit !== undefined,
      hasReceived: this.#scope.clock.now() - receivedAtMs < 2 * ROUNDS * ROUND_MS,
    };
  }

  /** @param said the other peer's last message; undefined if it did not take part */
  #conclude(endpoint: PeerEndpoint, own: OwnContent, said: NeighbourMessage | undefined): void {
    const key = formatEndpoint(endpoint);
    const { machine = endpoint.host, hasUtp = false, hasReceived = false } = said ?? {};
    const there = said && { machine, port: endpoint.port, hasUtp, hasReceived };
    const blockage = blockageOf(own.sha1, endpoint, this.#here(endpoint, own), there);
    if (!blockage || this.#reported.has(key) || !this.#reports.take()) return;
    this.#reported.set(key, endpoint.host);
    this.#options.report(blockage);
  }
}
