import type { Agent } from 'node:http';
import { keepAliveAgent } from '../../../net/http/http-client.ts';
import { ConcurrencyLimit } from '../../../runtime/concurrency-limit.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { needsProofOfTracker, refusalToAsk, type TrackerRequest } from '../../base/named-by-strangers.ts';
import type { AnnounceAnswer, AnnounceFields, RetryPolicy } from '../announcement.ts';
import type { MachineNetwork } from '../network/machine-network.ts';
import type { AddressQueue } from './address-queue.ts';
import { announceByHttp, type HttpTrackerOptions, isHttpTracker } from './http-tracker.ts';
import { addressesOf, type HostAddress, type LookUp, type TrackerUrl } from './tracker-address.ts';
import { stopped, TrackerError } from './tracker-error.ts';
import { TrackerServer } from './tracker-server.ts';
import { UdpTrackers } from './udp-trackers.ts';

/** After this much silence, the next address of a tracker's name is asked too. */
export const NEXT_ADDRESS_MS = 2_000;
/** Connections to all HTTP trackers together. A silent address holds only `MAX_PROBES` of them. */
export const MAX_HTTP_REQUESTS = 500;
/** With this many announces under way, they share connections. A restart would otherwise use up the local ports. */
const BURST = 8;
const IDLE_CONNECTION_MS = 1_000;
/** Trackers whose working addresses are remembered. */
const MAX_SERVERS = 1_000;

/** A tracker of a content. */
export interface NamedTracker {
  readonly url: TrackerUrl;
  /** True if the user typed the URL, which may then point to any address. */
  readonly isTyped: boolean;
}

export interface AnswerFrom {
  readonly answer: AnnounceAnswer;
  /** The address that has answered. */
  readonly address: string;
}

/** How the announces of all contents reach their trackers, by UDP, HTTP and HTTPS. */
export class TrackerAccess {
  readonly #scope: Scope;
  readonly #machine: MachineNetwork;
  readonly #udp: UdpTrackers;
  readonly #connections = new ConcurrencyLimit(MAX_HTTP_REQUESTS, stopped);
  readonly #servers = new RecentMap<string, TrackerServer>(MAX_SERVERS);
  readonly #lookUps = new Map<string, ReturnType<LookUp>>();
  readonly #agents = new WeakMap<AddressQueue, Agent>();
  /** The announces that are in flight, or wait in a queue. */
  unanswered = 0;

  constructor(machine: MachineNetwork, scope: Scope) {
    this.#scope = scope;
    this.#machine = machine;
    this.#udp = new UdpTrackers(machine, scope);
  }

  /**
   * Returns the addresses of a tracker that may be asked, at least one.
   * @throws {TrackerError} NOT_ALLOWED if there are none; also like `addressesOf`
   */
  async locate({ url, isTyped }: NamedTracker, signal: AbortSignal): Promise<HostAddress[]> {
    const all = await this.#addressesOf(url.host, signal);
    if (isTyped) return all;
    const request = requestTo(url);
    return allowedOf(all, (address) => refusalToAsk(request, address), `the tracker ${url.host} is not asked`);
  }

  /**
   * Announces to the first of the addresses that answers.
   * @param addresses from `locate`, of one family
   * @throws {TrackerError}
   */
  announce(
    tracker: NamedTracker,
    addresses: readonly HostAddress[],
    fields: AnnounceFields,
    retries: RetryPolicy,
    signal: AbortSignal,
  ): Promise<AnswerFrom> {
    const { protocol, port, path } = tracker.url;
    const send = async (at: HostAddress, signal: AbortSignal, queue: AddressQueue) => {
      const { address, family } = at;
      const answer =
        protocol === 'udp'
          ? await this.#udp.announce({ endpoint: { host: address, port }, family, path }, fields, retries, signal)
          : await this.#connections.run(signal, () => this.#byHttp(tracker, at, queue, fields, signal));
      return { answer, address };
    };
    const silenceMs = Math.min(NEXT_ADDRESS_MS, retries.waitMs);
    this.unanswered++;
    return this.#serverOf(tracker.url)
      .ask({ addresses, silenceMs, signal, send })
      .finally(() => this.unanswered--);
  }

  async #byHttp(
    { url, isTyped }: NamedTracker,
    at: HostAddress,
    queue: AddressQueue,
    fields: AnnounceFields,
    signal: AbortSignal,
  ): Promise<AnnounceAnswer> {
    const options: HttpTrackerOptions = {
      httpGet: this.#machine.httpGet,
      scope: this.#scope,
      signal,
      at,
      agent: this.unanswered >= BURST ? this.#agentOf(queue, url) : undefined,
      follow: (to, redirectedBy, signal) => this.#follow(to, { ...at, address: redirectedBy }, signal),
    };
    if (!isTyped && needsProofOfTracker(requestTo(url), at.address)) {
      queue.isProvenTracker ||= await isHttpTracker(url.href, options);
      if (!queue.isProvenTracker) {
        const why = `${at.address} is on this machine or in a private network, and has no tracker at /announce`;
        throw new TrackerError('NOT_ALLOWED', `the tracker ${url.host} is not asked: ${why}`);
      }
    }
    return await announceByHttp(url.href, fields, options);
  }

  #agentOf(queue: AddressQueue, { href }: TrackerUrl): Agent {
    return this.#agents.getOrInsertComputed(queue, () =>
      keepAliveAgent(new URL(href), { timeout: IDLE_CONNECTION_MS }),
    );
  }

  /**
   * Resolves the target of a redirect in the same address family.
   * @throws {TrackerError} NOT_ALLOWED, UNREACHABLE, STOPPED
   */
  async #follow(to: URL, from: HostAddress, signal: AbortSignal): Promise<HostAddress[]> {
    const host = to.hostname.replace(/^\[|\]$/g, '');
    const found = (await this.#addressesOf(host, signal)).filter(({ family }) => family === from.family);
    if (found.length === 0) {
      throw new TrackerError('UNREACHABLE', `the tracker redirects to ${host}, which has no IPv${from.family} address`);
    }
    const refusalOf = (address: string) => refusalToAsk(webRequest(to), address, from.address);
    return allowedOf(found, refusalOf, `the tracker's redirect to ${host} is not followed`);
  }

  #addressesOf(host: string, signal: AbortSignal): Promise<HostAddress[]> {
    return addressesOf(host, signal, this.#lookUp, this.#scope.clock);
  }

  /** The system looks up only a few names at a time, so the contents of one tracker share one look-up. */
  readonly #lookUp: LookUp = (name) => {
    const found = this.#lookUps.get(name) ?? this.#machine.lookUp(name).finally(() => this.#lookUps.delete(name));
    this.#lookUps.set(name, found);
    return found;
  };

  #serverOf({ protocol, host, port }: TrackerUrl): TrackerServer {
    const key = `${protocol} ${host} ${port}`;
    const server = this.#servers.get(key) ?? new TrackerServer(this.#scope.clock);
    this.#servers.set(key, server);
    return server;
  }
}

/** @throws {TrackerError} NOT_ALLOWED if all addresses are refused */
function allowedOf(
  addresses: readonly HostAddress[],
  refusalOf: (address: string) => string | undefined,
  consequence: string,
): HostAddress[] {
  const allowed = addresses.filter(({ address }) => refusalOf(address) === undefined);
  if (allowed.length > 0) return allowed;
  throw new TrackerError('NOT_ALLOWED', `${consequence}: ${refusalOf(addresses[0].address)}`);
}

/** Describes the first request to the tracker. A UDP tracker never gets a user name. */
function requestTo({ protocol, path, href }: TrackerUrl): TrackerRequest {
  return protocol === 'udp' ? { protocol, path, namesUser: false } : webRequest(new URL(href));
}

function webRequest({ protocol, pathname, search, username, password }: URL): TrackerRequest {
  return {
    protocol: protocol === 'https:' ? 'https' : 'http',
    path: pathname + search,
    namesUser: username !== '' || password !== '',
  };
}
