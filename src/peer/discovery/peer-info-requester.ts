import { MAX_SCRAPE_HASHES, type ScrapeEntry } from '../../bittorrent/bep15.ts';
import { type ContentQuery, MAX_CONTENT_NAME_BYTES } from '../../bittorrent/content-query.ts';
import { formatEndpoint, type PeerEndpoint } from '../../bittorrent/magnet.ts';
import { shortened } from '../../bittorrent/repaired-paths.ts';
import { Alarms } from '../../runtime/alarms.ts';
import { codeOf } from '../../runtime/coded-error.ts';
import type { Scope } from '../../runtime/scope.ts';
import { clusterMayTellOf } from '../base/named-by-strangers.ts';
import {
  type AnnounceAnswer,
  type AnnouncedContent,
  type AnnounceEvents,
  type AnnounceResult,
  type Announcing,
  resultOf,
} from './announcement.ts';
import { type AnnounceRound, Announcer } from './announcer.ts';
import { AwaitingCluster, type WaitingRoom } from './cluster/awaiting-cluster.ts';
import type { ContentsPage, ContentsQuery, InstanceFinder, ListedContent } from './cluster/cluster-api.ts';
import { IDENTITY_TIMEOUT_MS } from './cluster/cluster-identity.ts';
import { ClusterLink, type LinkEvent, type Swarm } from './cluster/cluster-link.ts';
import type { ClusterLookup } from './cluster/cluster-sockets.ts';
import { type ObservedSwarm, type WatchedContent, watchSwarms } from './cluster/swarm-watch.ts';
import { ContentReport } from './content-report.ts';
import type { Network } from './network/network.ts';
import { TrackerAccount } from './trackers/tracker-account.ts';
import { ignoreTrackerError, TrackerError } from './trackers/tracker-error.ts';
import { pause, withTimeout } from './trackers/with-timeout.ts';

/**
 * How long to look for a cluster while the user waits. An election takes a fraction of a second, a start a few seconds.
 */
export const LOCATE_TIMEOUT_MS = 5_000;
/**
 * A tracker of this network has answered the group or multicast DNS by then. A user who says where to look expects one,
 * and gives it longer.
 */
export const EXPECTED_MS = { nearby: 250, named: 1_000 };
/** Minimum time between a reply and the announce that `morePeers` requests. */
export const LEAST_GAP_MS = 5_000;
/**
 * First delay before asking again if no peer is known. It grows each time. On a LAN, the seeder may appear a moment
 * later.
 */
export const LONELY_MS = 1_000;
export const LONGEST_LONELY_MS = 30_000;
/** How often to refresh the list of instances if the cluster was given by address. */
const LEARN_EVERY_MS = 60_000;
const POLL_MS = 20;

export interface RequesterOptions extends ClusterLookup {
  /**
   * Called when trackers stop answering for more than a few seconds, when one answers again, and with events about
   * other clusters.
   */
  readonly onEvent?: (event: LinkEvent) => void;
}

/**
 * The Peer Info Requester: asks the cluster which contents exist and which peers have them. It finds the master by
 * multicast and keeps using it. If the master stops answering, it finds the next one, and callers notice only a short
 * delay.
 */
export class PeerInfoRequester {
  /** Is called every few seconds. The swarms that it returns are counted together with the announced contents. */
  observed: () => readonly ObservedSwarm[] = () => [];
  readonly #link: ClusterLink;
  readonly #lookup: ClusterLookup;
  readonly #scope: Scope;
  readonly #alarms: Alarms;
  readonly #announced = new Set<WatchedContent>();
  readonly #room: WaitingRoom = { waiting: new Set(), announce: (...values) => this.#announceNow(...values) };
  readonly #finder: InstanceFinder;
  readonly #openedAtMs: number;
  #isAwaitingCluster = false;
  #learnedAtMs = Number.NEGATIVE_INFINITY;

  /** Call `open` next. */
  constructor(network: Network, options: RequesterOptions) {
    this.#lookup = options;
    this.#link = new ClusterLink(network, options, options.onEvent);
    const scope = network.scope.child();
    this.#scope = scope;
    this.#alarms = new Alarms(scope);
    this.#openedAtMs = scope.clock.now();
    this.#finder = {
      scope,
      signal: scope.signal,
      httpGet: network.machine.httpGet,
      locate: () => this.locate(),
      ownHosts: () => network.machine.lanAddresses?.() ?? [],
      forget: (instance) => this.#link.forget(instance),
    };
    scope.spawn(() => watchSwarms(this.#link, this.#announced, scope, () => this.observed()));
  }

  /**
   * Opens the sockets for requests to the cluster. The cluster need not be running yet. Call `close` even if this
   * fails.
   * @throws {TrackerError} BAD_INTERFACE or UNREACHABLE if no network interface can be used
   */
  open(): Promise<void> {
    return this.#link.open();
  }

  /** True if the user has named its instances. Such a cluster may know all contents, in every network. */
  get isNamed(): boolean {
    return this.#link.isNamed;
  }

  /** The instance that answered last; undefined during the search for one. */
  get tracker(): PeerEndpoint | undefined {
    return this.#link.master;
  }

  /**
   * Tells the user that this peer uses another cluster than its own, or why it ignores one; undefined if neither is so.
   */
  get notice(): string | undefined {
    return this.#link.notice;
  }

  /** Milliseconds since the start, if no tracker has ever answered; otherwise 0. */
  get aloneMs(): number {
    return this.#isAlone ? this.#scope.clock.now() - this.#openedAtMs : 0;
  }

  /**
   * How much longer a peer that leaves should wait for a first tracker, so that its download is counted. Nothing else
   * is at stake, because no announce is sent before a tracker answers. Undefined once one has answered.
   */
  get expectedForMs(): number | undefined {
    if (!this.#isAlone) return undefined;
    const { instances, name, isChosen } = this.#lookup;
    const isNamed = instances !== undefined || name !== undefined || isChosen;
    return Math.max(0, EXPECTED_MS[isNamed ? 'named' : 'nearby'] - this.aloneMs);
  }

  /** Whether a tracker has answered the search, and is being checked. */
  get isPromising(): boolean {
    return this.#link.isPromising;
  }

  /**
   * Returns whether there is a cluster, for callers that can do without. Beyond `timeoutMs`, it waits only for a
   * tracker that has answered already and is being checked.
   */
  async answersNow(timeoutMs = 0): Promise<boolean> {
    await this.locate(Math.max(0, timeoutMs)).catch(ignoreTrackerError);
    for (let ms = 0; ms <= IDENTITY_TIMEOUT_MS && !this.tracker && this.#link.isPromising; ms += POLL_MS) {
      await pause(this.#scope.clock, POLL_MS, this.#scope.signal);
    }
    return this.tracker !== undefined;
  }

  /**
   * Finds an instance that answers.
   * @throws {TrackerError} NO_TRACKER if no instance answers in time; STOPPED
   */
  async locate(timeoutMs = LOCATE_TIMEOUT_MS): Promise<PeerEndpoint> {
    const searching = this.#scope.child();
    const { clock, signal } = searching;
    try {
      const found = await withTimeout(clock, timeoutMs, signal, this.#link.locate(signal));
      if (found) return found;
    } finally {
      void searching.close();
    }
    const { unidentified } = this.#link;
    const pending = unidentified && `the tracker at ${formatEndpoint(unidentified)} answers by UDP, but not by HTTP`;
    const reason = this.notice ?? pending;
    const ignored = reason === undefined ? '' : ` (${reason})`;
    throw new TrackerError(
      'NO_TRACKER',
      `no tracker answers ${this.#whereAsked}${ignored}: start one with \`swarmkeeper up --lan\`, or name an instance with --tracker HOST:PORT`,
    );
  }

  /**
   * Announces the content from now on, and reports the peers that the cluster returns as events.
   * @throws {TrackerError} PRIVATE
   */
  announce(content: AnnouncedContent, events: AnnounceEvents): Announcing {
    if (content.isPrivate) {
      throw new TrackerError('PRIVATE', 'a private torrent may be announced only to its own trackers (BEP 27)');
    }
    if (this.#link.hasFoundAny || content.progress().left !== 0) return this.#announceNow(content, events);
    this.#awaitCluster();
    return new AwaitingCluster(content, events, this.#room);
  }

  /** Searches for the first cluster, and then announces the contents that have waited for it. */
  #awaitCluster(): void {
    if (this.#isAwaitingCluster) return;
    this.#isAwaitingCluster = true;
    this.#scope.spawn(async (signal) => {
      await this.#link.locate(signal);
      for (const each of this.#room.waiting) each.begin();
    });
  }

  #announceNow(content: AnnouncedContent, events: AnnounceEvents): Announcing {
    const announcer = new Announcer(this.#round(content, events), {
      scope: this.#scope,
      alarms: this.#alarms,
      gapMs: LEAST_GAP_MS,
      lonelyMs: LONELY_MS,
      longestLonelyMs: LONGEST_LONELY_MS,
      isIncomplete: () => content.progress().left !== 0,
      events,
      stopped: () => this.#announced.delete(watched),
    });
    const watched = { content, announcer };
    this.#announced.add(watched);
    return announcer;
  }

  /** Returns how many peers a swarm has, without joining it. @throws {TrackerError} NO_ANSWER, REFUSED, STOPPED */
  async count(swarm: Swarm, signal: AbortSignal): Promise<{ readonly leechers: number } | undefined> {
    return (await this.#link.scrape([swarm], signal))[0];
  }

  /**
   * Returns one page of the contents that match a search, in the requested order.
   * @throws {TrackerError} as `findContents`
   */
  async search(query: ContentsQuery): Promise<ContentsPage> {
    return await (await clusterApi()).findContents(this.#finder, query);
  }

  /**
   * Returns the contents of that name.
   * @throws {TrackerError} as `listNamed`
   */
  async named(name: string): Promise<ListedContent[]> {
    // Without a cluster, the rest is never loaded.
    await this.locate();
    return await (await clusterApi()).listNamed(this.#finder, name);
  }

  /** Returns how many peers each content has in the cluster. @throws {TrackerError} as `ClusterLink.scrape` */
  async countAll(infoHashes: readonly Uint8Array[], signal: AbortSignal): Promise<ScrapeEntry[]> {
    const counts: ScrapeEntry[] = [];
    for (let at = 0; at < infoHashes.length; at += MAX_SCRAPE_HASHES) {
      const swarms = infoHashes.slice(at, at + MAX_SCRAPE_HASHES).map((infoHash) => ({ infoHash }));
      counts.push(...(await this.#link.scrape(swarms, signal)));
    }
    return counts;
  }

  /** Tells the cluster that this peer has left, for all contents, within this time. May be called more than once. */
  async close(withinMs?: number): Promise<void> {
    this.#room.waiting.clear();
    await Promise.all([...this.#announced].map(({ announcer }) => announcer.stop(withinMs)));
    void this.#scope.close(new TrackerError('STOPPED', 'the requester was closed'));
    this.#link.close();
  }

  get #isAlone(): boolean {
    return !this.#link.hasFoundAny && !this.#link.isPromising;
  }

  /** `in group 239.255.77.69:6969, by broadcast or by multicast DNS, or at 10.0.0.1:6969, where one was before` */
  get #whereAsked(): string {
    const { group, interfaces, instances, memory } = this.#lookup;
    const list = (all: readonly PeerEndpoint[]) => all.map((each) => formatEndpoint(each)).join(', ');
    if (instances) return `at ${list(instances)}`;
    const earlier = interfaces ? [] : (memory?.trackers ?? []);
    const on = interfaces ? ` on ${interfaces.join(', ')}` : '';
    const before = earlier.length > 0 ? `, or at ${list(earlier)}, where one was before` : '';
    return `in group ${formatEndpoint(group)}${on}, by broadcast or by multicast DNS${before}`;
  }

  #round(content: AnnouncedContent, events: AnnounceEvents): AnnounceRound {
    let tracker: PeerEndpoint | undefined;
    let result: AnnounceResult | undefined;
    const report = new ContentReport(content, this.#scope.random);
    const account = new TrackerAccount(report, async (fields, _retries, signal) => {
      const described = content.isUnlisted && !this.isNamed ? { warnings: true } : description(content);
      const { answer, from } = await this.#link.announce({ ...fields, content: described }, signal, content);
      const publication = fields.event === 'started' && content.fallbackPublication;
      if (publication) {
        const { event: _, ...again } = fields;
        await this.#link.announce({ ...again, numWant: 0, content: { ...described, publication } }, signal, content);
      }
      tracker = from;
      this.#learnInstances();
      return answer;
    });
    return {
      announce: async (signal): Promise<AnnounceAnswer> => {
        const { clock } = this.#scope;
        const answer = await account.announce(UNLIMITED, signal).catch((error: Error) => {
          result = { unixMs: clock.unixMs(), failure: error.message };
          // That is no problem of the tracker, and the content announces again when its audience changes or is settled.
          if (codeOf(error) !== 'OTHER_NETWORK') throw error;
        });
        if (!answer) return { ...NOT_ASKED, intervalSeconds: content.audience?.isSettled ? 0 : 1 };
        result = resultOf(answer, clock.unixMs());
        if (tracker) {
          const { host } = tracker;
          const allowed = answer.peers.filter((peer) => clusterMayTellOf(peer, host));
          events.peers(allowed, { kind: 'cluster', tracker });
        }
        return answer;
      },
      reports: (next) => {
        // A network need not have a cluster.
        const instance = tracker ?? this.tracker;
        if (!instance) return [];
        const url = `udp://${formatEndpoint(instance)}`;
        // An announce to the cluster never times out, so its result would not show an outage.
        const shown = result && !this.tracker ? { unixMs: result.unixMs, failure: 'no instance answers' } : result;
        return [{ url, isCluster: true, isAsking: next === undefined, result: shown, nextUnixMs: next?.unixMs }];
      },
      stop: async (leave) => {
        if (this.#link.hasFoundAny) await account.stop(UNLIMITED, leave);
      },
    };
  }

  /** Learns the other instances of a cluster that was given by one address, so that they can replace it. */
  #learnInstances(): void {
    const now = this.#scope.clock.now();
    if (!this.#link.isByAddress || now - this.#learnedAtMs < LEARN_EVERY_MS) return;
    this.#learnedAtMs = now;
    const learn = async () => this.#link.learn(await (await clusterApi()).listInstances(this.#finder));
    // If this fails, a later announce tries again. The given address stays known.
    const log = (error: Error) => this.#scope.logger.debug(`cannot list the instances: ${error.message}`);
    this.#scope.spawn(() => learn().catch(log));
  }
}

/** Loaded on first use, because it takes a while and announces do not need it. */
const clusterApi = () => import('./cluster/cluster-api.ts');

const NOT_ASKED = {
  minIntervalSeconds: undefined,
  peers: [],
  seeders: undefined,
  leechers: undefined,
  warning: undefined,
  externalHost: undefined,
};

/** Repeat requests until the cluster replies. */
const UNLIMITED = { waitMs: Number.POSITIVE_INFINITY, copies: Number.POSITIVE_INFINITY };

/** Returns what the cluster may know. The name is shortened to what its list can hold. */
function description({ name, size, publication }: AnnouncedContent): ContentQuery {
  const shown = shortened(name?.toWellFormed() ?? '', MAX_CONTENT_NAME_BYTES);
  return {
    ...(shown === '' ? {} : { name: shown }),
    ...(size !== undefined && { size }),
    ...(publication && { publication }),
    warnings: true,
  };
}
