import { parseInfoHash } from '../../bittorrent/info-hash.ts';
import { isLoopback } from '../../net/address.ts';
import { ConcurrencyLimit } from '../../runtime/concurrency-limit.ts';
import type { Scope } from '../../runtime/scope.ts';
import { untilAborted } from '../../runtime/until-aborted.ts';
import type { Version } from '../base/versions/version.ts';
import type { ContentsPage, ContentsQuery, ListedContent } from './cluster/cluster-api.ts';
import { type FoundContent, findContent } from './cluster/find-content.ts';
import type { NearbyList } from './local/lists.ts';
import type { NameSearch } from './local/names.ts';
import type { NearbyContent } from './local/nearby-contents.ts';
import type { Neighbourhood } from './local/neighbourhood.ts';
import { besideCluster, mergedPage } from './merged-list.ts';
import type { PeerInfoRequester } from './peer-info-requester.ts';
import { ignoreTrackerError, stopped, TrackerError } from './trackers/tracker-error.ts';
import { pause, withTimeout } from './trackers/with-timeout.ts';

/** Answers are collected at least this long, so that the quickest does not decide what a name means. */
export const COLLECT_MS = 200;
/** How long a name that the cluster does not know is looked for. */
export const UNLISTED_MS = 2_000;
/** After a choice, the user is still told of other contents of that name that turn up within this time. */
export const LATE_MS = 5_000;
/** This leaves time for one more question, in case a peer has missed the earlier ones. */
const ASKED_ON_MS = 400;
/** Together with COLLECT_MS, this keeps a `get` of many names within what peers answer (`NAME_ANSWERS`). */
const MAX_SEARCHES = 8;
/** The pages ask for the list at each key press, and the network only this often. */
export const LIST_KEPT_MS = 5_000;
/** A cluster that does not say in this time which contents it knows is taken to know none. */
const KNOWN_MS = 3_000;
/** How long the list waits for a cluster that has just stopped responding. */
const ELECTION_MS = 1_000;

/** Other contents have the name by which one was chosen. */
export interface LateNamesake {
  readonly type: 'namesake';
  /** The one that was chosen. */
  readonly sha1: string;
  /** For the user. */
  readonly message: string;
}

export interface NamedFind extends FoundContent {
  /** What the peers of this network say that it is: one version for each key. */
  readonly versions?: readonly Version[];
}

/** A content that some peer has completely. */
export interface SeededContent {
  readonly sha1: string;
  /** What the peers of this network say that it is: one genuine version for each key. */
  readonly versions: readonly Version[];
  /** The key that published it first, as the cluster says. */
  readonly listedKey: string | undefined;
}

export interface NearbyNames {
  /** Of all contents in this network, including those of this peer. */
  readonly names: string[];
  /** Whether any other peer has answered, even without contents. */
  readonly isAnswered: boolean;
}

interface KeptList {
  readonly nearby: Promise<NearbyList>;
  untilMs: number;
  unlisted?: Promise<readonly NearbyContent[]>;
}

/**
 * Knows which contents exist, from the cluster's list and from the peers of this network together. It waits for neither
 * if one has the answer.
 */
export class Directory {
  readonly #cluster: PeerInfoRequester;
  readonly #neighbours: Neighbourhood | undefined;
  readonly #warn: (event: LateNamesake) => void;
  readonly #searches = new ConcurrencyLimit(MAX_SEARCHES, stopped);
  readonly #scope: Scope;
  #list: KeptList | undefined;

  /** @param neighbours undefined if only the cluster counts */
  constructor(
    cluster: PeerInfoRequester,
    neighbours: Neighbourhood | undefined,
    warn: (event: LateNamesake) => void,
    scope: Scope,
  ) {
    this.#scope = scope.child();
    this.#cluster = cluster;
    this.#neighbours = neighbours;
    this.#warn = warn;
  }

  /**
   * Returns the content of exactly that name.
   * @param onAnswer is called as soon as a peer of this network has such a name. The search may then still wait for
   *   others
   * @throws {AmbiguousNameError} {@link TrackerError} NO_SUCH_CONTENT; NO_TRACKER if no cluster answers and no peer has
   *   the name
   */
  async find(name: string, onAnswer?: () => void): Promise<NamedFind> {
    const neighbours = this.#neighbours;
    if (!neighbours) return findContent(await this.#cluster.named(name), name);
    // Its failure matters only if the network has no answer either.
    const listed = this.#cluster.named(name).catch((error: Error) => error);
    const { clock, signal } = this.#scope;
    const answered = Promise.withResolvers<undefined>();
    void answered.promise.then(onAnswer);
    const search = await this.#searches.run(signal, async () => {
      const search = neighbours.names.search(name, () => answered.resolve(undefined));
      if (search.found.size > 0) answered.resolve(undefined);
      await search.asked;
      await pause(clock, COLLECT_MS, signal).catch((error) => {
        search.end();
        throw error;
      });
      return search;
    });
    // The cluster's list has only the newest version, however slow multicast is.
    let isListed = false;
    void listed.then((all) => {
      isListed = Array.isArray(all) && all.some((each) => each.seeders > 0);
    });
    try {
      const isProven = search.hasPublisher;
      if (search.found.size === 0) {
        const first = await withTimeout(
          clock,
          Number.POSITIVE_INFINITY,
          signal,
          Promise.race([listed, answered.promise]),
        );
        if (Array.isArray(first) && first.length === 0) await withTimeout(clock, UNLISTED_MS, signal, answered.promise);
        // A cluster that fails immediately must not cut the search short.
        if (first instanceof Error) await search.awaitAll(() => search.found.size > 0, signal);
        if (search.found.size > 0) await pause(clock, COLLECT_MS, signal);
      }
      // Without a prompt answer of the publisher, the network is slow or the publisher is away. Any peer may have a
      // later version then.
      if (!isProven && search.found.size > 0) await search.awaitAll(() => isListed, signal);
      // If several contents match, the cluster's list may tell which of them is current.
      const alone = await choose(name, [], search).catch(ignoreTrackerError);
      const found = alone && !(await this.#cluster.answersNow()) ? alone : await choose(name, await listed, search);
      this.#scope.spawn(() => this.#watchForLate(name, found, listed, search));
      const versions = search.found.versions.of(found.sha1);
      return versions.length > 0 ? { ...found, versions } : found;
    } catch (error) {
      search.end();
      throw error;
    }
  }

  /**
   * Returns all contents of exactly this name that have seeders, whoever has published them. One may occur twice.
   * @throws the signal's reason
   */
  async seeded(name: string, signal: AbortSignal): Promise<SeededContent[]> {
    const listing = async () => ((await this.#cluster.answersNow()) ? await this.#cluster.named(name) : []);
    const both = Promise.all([listing().catch(ignoreTrackerError), this.#awaitAll(name, signal)]);
    const [listed = [], nearby] = await untilAborted(both, signal);
    return [...listed, ...(nearby?.all ?? [])]
      .filter((each) => each.seeders > 0)
      .map(({ sha1, publisher }) => ({ sha1, versions: nearby?.versions.of(sha1) ?? [], listedKey: publisher }));
  }

  /** Returns one page of the contents that match a search. @throws {TrackerError} as `PeerInfoRequester.search` */
  async search(query: ContentsQuery): Promise<ContentsPage> {
    const neighbours = this.#neighbours;
    if (!neighbours) return await this.#cluster.search(query);
    const list = await this.#listOf(neighbours);
    const nearby = (await list.nearby).found.all;
    // During an election, the cluster's part of the list must not vanish.
    const hasCluster = await this.#cluster.answersNow(ELECTION_MS - this.#cluster.aloneMs);
    if (!hasCluster) return await mergedPage(query, nearby, nearby, undefined);
    list.unlisted ??= this.#unknownToCluster(nearby);
    try {
      return await mergedPage(query, nearby, await list.unlisted, (part) => this.#cluster.search(part));
    } catch (error) {
      // A tracker that hides its list from this machine must not hide the neighbours too.
      if ((error as TrackerError).code !== 'REFUSED' || nearby.length === 0) throw error;
      return await mergedPage(query, nearby, nearby, undefined);
    }
  }

  /** Returns undefined if only the cluster counts. @throws {TrackerError} STOPPED */
  async nearbyNames(): Promise<NearbyNames | undefined> {
    if (!this.#neighbours) return undefined;
    const { found, isAnswered } = await (await this.#listOf(this.#neighbours)).nearby;
    return { names: [...new Set(found.all.flatMap(({ name }) => name ?? []))], isAnswered };
  }

  close(): void {
    void this.#scope.close(new TrackerError('STOPPED', 'the peer was closed'));
  }

  async #awaitAll(name: string, signal: AbortSignal): Promise<NameSearch['found'] | undefined> {
    const search = this.#neighbours?.names.search(name, () => {});
    if (!search) return undefined;
    try {
      await search.asked;
      await pause(this.#scope.clock, COLLECT_MS, signal);
      await search.awaitAll(() => false, signal);
      return search.found;
    } finally {
      search.end();
    }
  }

  async #listOf(neighbours: Neighbourhood): Promise<KeptList> {
    if (!this.#list || this.#scope.clock.now() > this.#list.untilMs) {
      const nearby = neighbours.list(this.#scope.signal, () => servesNetwork(this.#cluster));
      this.#list = { nearby, untilMs: Number.POSITIVE_INFINITY };
    }
    const list = this.#list;
    await list.nearby;
    list.untilMs = Math.min(list.untilMs, this.#scope.clock.now() + LIST_KEPT_MS);
    return list;
  }

  /** The cluster's list decides about every content that has peers there. It leaves out older versions on purpose. */
  async #unknownToCluster(nearby: readonly NearbyContent[]): Promise<readonly NearbyContent[]> {
    const asking = this.#scope.child();
    asking.after(KNOWN_MS, () => void asking.close());
    const hashes = nearby.map(({ sha1 }) => parseInfoHash(sha1));
    const counted = this.#cluster.countAll(hashes, asking.signal).finally(() => asking.close());
    const counts = (await counted.catch(ignoreTrackerError)) ?? [];
    return nearby.filter((_, i) => !counts[i] || counts[i].seeders + counts[i].leechers === 0);
  }

  async #watchForLate(name: string, chosen: FoundContent, listed: Promise<Listed>, search: NameSearch): Promise<void> {
    let all: readonly ListedContent[] = [];
    void listed.then((late) => {
      if (Array.isArray(late)) all = late;
    });
    try {
      for (let waitedMs = 0; waitedMs < LATE_MS; waitedMs += COLLECT_MS) {
        await this.#scope.sleep(COLLECT_MS);
        if (waitedMs >= ASKED_ON_MS) search.quiet();
        const other = together(all, search).find((each) => each.sha1 !== chosen.sha1 && each.seeders > 0);
        if (!other) continue;
        const which = (each: ListedContent) => `${each.sha1}${each.origin ? `, ${each.origin}` : ''}`;
        const message = `another content is named ${JSON.stringify(name)} too: ${which(other)}. This download is ${which(chosen)}. To get the other one, give its sha1`;
        return this.#warn({ type: 'namesake', sha1: chosen.sha1, message });
      }
    } finally {
      search.end();
    }
  }
}

/** Returns whether a tracker answers that the other peers of this network use too. */
export function servesNetwork({ tracker }: PeerInfoRequester): boolean {
  return tracker !== undefined && !isLoopback(tracker.host);
}

type Listed = ListedContent[] | Error;

function together(listed: readonly ListedContent[], { found }: NameSearch): ListedContent[] {
  const { annotated, rest } = besideCluster(found.all);
  // What the cluster lists stays: its real peers may be in another network, where they cannot object.
  return [...listed.map(annotated), ...rest().filter((each) => !found.versions.isReplaced(each))];
}

async function choose(name: string, listed: Listed, search: NameSearch): Promise<FoundContent> {
  if (listed instanceof Error && search.found.size === 0) {
    throw (listed as TrackerError).code === 'NO_TRACKER' ? nobodyHas(JSON.stringify(name), listed) : listed;
  }
  return findContent(together(listed instanceof Error ? [] : listed, search), name);
}

/** Returns the error for a content that no peer of this network has, while there is no cluster to ask. */
export function nobodyHas(what: string, noTracker: Error): TrackerError {
  return new TrackerError('NO_TRACKER', `no machine in this network shares ${what}`, { cause: noTracker });
}
