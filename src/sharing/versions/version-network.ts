import { hash } from 'node:crypto';
import { hostname } from 'node:os';
import { formatInfoHash, parseInfoHash } from '../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import { versionSwarmOf } from '../../bittorrent/version-swarm.ts';
import { boundByDescriptors } from '../../net/descriptor-limit.ts';
import type { PeerLink, PeerLinkEvents } from '../../peer/base/transport/peer-transport.ts';
import { succession, type Version } from '../../peer/base/versions/version.ts';
import type { Directory } from '../../peer/discovery/directory.ts';
import type { Audience } from '../../peer/discovery/network/audience.ts';
import type { KnownPeer } from '../../peer/swarm/connecting/candidates.ts';
import type { Timer } from '../../runtime/clock.ts';
import { Emitter } from '../../runtime/emitter.ts';
import { RecentMap } from '../../runtime/recent-map.ts';
import type { Scope } from '../../runtime/scope.ts';
import { untilAborted } from '../../runtime/until-aborted.ts';
import { ID_BYTES } from '../machines/members/member-messages.ts';
import { MemberSearch, type MemberSources } from '../machines/members/member-search.ts';
import { type SwarmHost, swarmHost } from '../machines/members/members.ts';
import type { ForeignMember } from './foreign-members.ts';
import { KeySwarm, type KeySwarmEvents } from './key-swarm.ts';
import { MachineList, type MachineVersion } from './machine-list.ts';
import { hiddenOf, type Published, PublishedVersions } from './published-versions.ts';
import type { MachineState } from './swarm-messages.ts';
import { type WholeVersion, wholeVersions } from './whole-version.ts';

export type { MachineVersion };

/**
 * How long `newest` waits for the publisher. Through a tracker, a plain share notices the question after three seconds.
 */
export const NEWEST_WITHIN_MS = 6_000;
/** It waits this much longer, because the first one to answer may be an earlier `share` that is still running. */
export const SETTLE_MS = 200;
/** A publisher leaves a swarm in which it has been alone for this time. */
export const ALONE_MS = 30_000;
/** A former follower stays this long, in case it is needed again. */
export const LINGER_MS = 5_000;
const TICK_MS = 500;
/**
 * Connections that others have opened, for all keys together. Followers behind firewalls may reach nobody but the
 * publisher.
 */
const MAX_INCOMING = boundByDescriptors(500, 1 / 5);
/** Swarms that strangers can make this peer join, and lists of machines that it keeps. */
const MAX_JOINED_FOR_OTHERS = 200;
/** Paths for which the cluster is asked each time whether anybody follows them. They fit into one datagram. */
const OBSERVED_AT_ONCE = 64;

export interface VersionNetworkOptions
  extends Omit<SwarmHost, 'incoming' | 'admit' | 'audience' | 'isTrackerNamed'>,
    MemberSources {
  readonly scope: Scope;
  /** Distinguishes this peer from others on the same machine, and is the same in its next run. */
  readonly identity: string;
  /** The name under which publishers list this peer. Default: the host name. */
  readonly machine?: string | undefined;
  /** Returns the name that reports carry instead, if any. It does not change the machine's ID. */
  readonly chosenName?: (() => string | undefined) | undefined;
  /** Without it, `whole` finds nothing. */
  readonly directory?: Pick<Directory, 'seeded'> | undefined;
}

type AudienceOf = () => Audience | undefined;

export interface VersionNotice {
  readonly version: Version;
  /** Neighbours that know it, and have it or soon will. */
  readonly peers: readonly PeerEndpoint[];
}

export interface KeyFollowOptions {
  /** Returns the networks in which the follower may meet others. Default: all. */
  readonly audience?: AudienceOf | undefined;
  /** Addresses to try besides those that are found. */
  readonly peers?: readonly KnownPeer[] | undefined;
  /**
   * Gets genuine versions of the same key, each with a higher number than all before. Never called before `follow`
   * returns.
   */
  readonly onVersion: (notice: VersionNotice) => void;
  /** Is called each time that the publisher has become reachable. */
  readonly onPublisher?: (() => void) | undefined;
  /** Is called when `foreignPublisher` has changed. */
  readonly onForeignPublisher?: (() => void) | undefined;
  /** Is told if there are two different versions with one number. */
  readonly onProblem?: ((message: string) => void) | undefined;
}

export interface FollowerReport {
  /** The version that is whole in the folder; 0 for none. */
  readonly number: number;
  readonly state: Exclude<MachineState, 'left'>;
  readonly problem?: string | undefined;
  readonly reason?: string | undefined;
}

export interface Following {
  readonly swarm: Readonly<Pick<KeySwarm, 'newest' | 'hasPublisher' | 'foreignPublisher' | 'members'>>;
  /** Tells the publisher the state of the folder. Without a call, it does not learn of this follower. */
  report(report: FollowerReport): void;
  /** Can be called twice. */
  close(): void;
}

/** A swarm that this peer is a member of. */
interface Joined {
  readonly swarm: KeySwarm;
  readonly search: MemberSearch;
  /** Emits after anything has changed in the swarm. */
  readonly followers: Emitter;
  /** When it was last known to be of use. */
  usedMs: number;
  /** The audience of its last local publisher or follower, which still counts while the swarm lingers. */
  audience: AudienceOf | undefined;
}

/**
 * Carries the versions of public contents from their publishers to their followers, and reports back. See the README.
 */
export class VersionNetwork {
  readonly #options: VersionNetworkOptions;
  readonly #host: SwarmHost;
  readonly #published = new PublishedVersions();
  /** These three are by `versionSwarmOf`. */
  readonly #joined = new Map<string, Joined>();
  readonly #kept = new Map<string, number>();
  readonly #lists = new RecentMap<string, { readonly key: string; readonly list: MachineList }>(MAX_JOINED_FOR_OTHERS);
  readonly #machinesChanged = new Emitter<string>();
  readonly #run: string;
  readonly #scope: Scope;
  #serial = 0;
  #timer: Timer | undefined;

  constructor(options: VersionNetworkOptions) {
    this.#options = options;
    this.#scope = options.scope.child();
    this.#run = this.#scope.random.bytes(ID_BYTES).toString('hex');
    this.#host = swarmHost({ ...options, admit: (endpoint) => options.neighbours?.admit(endpoint) }, MAX_INCOMING);
    options.neighbours?.onUnknown((id) => void this.#joinAsPublisher(id));
    if (options.cluster) options.cluster.observed = () => this.#observed();
  }

  /**
   * Reports each newer version of the same key, until `close`.
   * @throws {RangeError} for the version of a private content
   */
  follow(
    have: Version,
    { audience, peers = [], onVersion, onPublisher, onForeignPublisher, onProblem }: KeyFollowOptions,
  ): Following {
    let notified = have;
    let notifiedRival = 0;
    let hadPublisher = false;
    let hadForeign = false;
    const { swarm, leave } = this.#subscribe(
      have,
      { peers, audience },
      ({ newest, rival, informed, hasPublisher, foreignPublisher }) => {
        const hasForeign = foreignPublisher !== undefined;
        if (hasForeign !== hadForeign) onForeignPublisher?.();
        hadForeign = hasForeign;
        if (hasPublisher && !hadPublisher) onPublisher?.();
        hadPublisher = hasPublisher;
        const isNewer = succession(notified, newest) === 'newer';
        if (isNewer) notified = newest;
        if (isNewer) onVersion({ version: newest, peers: informed });
        if (!rival || rival.number <= notifiedRival) return;
        notifiedRival = rival.number;
        onProblem?.(conflictOf(newest, rival));
      },
    );
    const { identity, chosenName, machine: hostName = hostname() } = this.#options;
    // With the key in it, publishers cannot match this ID with the machine's IDs for other folders.
    const machine = hash('sha256', JSON.stringify([have.key, hostName, identity])).slice(0, 2 * ID_BYTES);
    let reported = '';
    let isClosed = false;
    return {
      swarm,
      report: ({ number, state, problem, reason }) => {
        const name = chosenName?.() ?? hostName;
        const text = JSON.stringify([name, number, state, problem, reason]);
        if (isClosed || text === reported) return;
        reported = text;
        // `endReports` uses the number in between.
        this.#serial += 2;
        swarm.report({ machine, run: this.#run, serial: this.#serial, name, number, state, problem, reason, hops: 0 });
      },
      close: () => {
        if (!isClosed && reported) swarm.endReports();
        isClosed = true;
        leave();
      },
    };
  }

  /**
   * Returns the newest version of the same key, which may be `have`: soon if the publisher can be reached, and
   * otherwise the newest that others know after NEWEST_WITHIN_MS. Undefined if nobody answers.
   * @throws the signal's reason; as `follow`
   */
  async newest(
    have: Version,
    options: Pick<KeyFollowOptions, 'peers'> & { readonly signal?: AbortSignal | undefined } = {},
  ): Promise<VersionNotice | undefined> {
    const signal = AbortSignal.any([this.#scope.signal, ...(options.signal ? [options.signal] : [])]);
    signal.throwIfAborted();
    const { promise, resolve } = Promise.withResolvers<void>();
    let settling: Timer | undefined;
    const { swarm, leave } = this.#subscribe(have, options, ({ hasPublisher }) => {
      if (hasPublisher) settling ??= this.#scope.after(SETTLE_MS, resolve);
    });
    const timer = this.#scope.after(NEWEST_WITHIN_MS, resolve);
    try {
      await untilAborted(promise, signal);
    } finally {
      timer.cancel();
      settling?.cancel();
      leave();
    }
    const isAnswered = swarm.hasPublisher || swarm.members.count > 0 || swarm.newest.number > have.number;
    return isAnswered ? { version: swarm.newest, peers: swarm.informed } : undefined;
  }

  /**
   * Finds earlier versions of the same key that some peer has completely. See `wholeVersions`.
   * @param name of their torrents
   * @throws the signal's reason
   */
  async whole(name: string, newest: Version, above: number, signal: AbortSignal): Promise<WholeVersion[]> {
    return wholeVersions((await this.#options.directory?.seeded(name, signal)) ?? [], newest, above);
  }

  /** Makes this peer the publisher of a version, and tells its followers. Does nothing for a private one. */
  publish(published: Published): void {
    const { version, outdone } = published;
    if (version.isPrivate || !this.#published.set(published)) return;
    const id = versionSwarmOf(version.key);
    const isAwaited = outdone !== undefined && version.number > 1;
    const joined = this.#joined.get(id) ?? (isAwaited || this.#kept.has(id) ? this.#joinAsPublisher(id) : undefined);
    if (!joined) return;
    joined.audience = () => published.content.audience;
    joined.swarm.learn(version);
    this.#changed(id, joined);
    if (this.#kept.has(id)) joined.search.joinCluster();
    if (joined.search.isInCluster) return;
    // Without an answer, the next call of `#observed` asks again.
    const counted = this.#options.cluster?.count(this.#swarmOf(id), this.#scope.signal);
    counted?.then((counts) => this.#counted(id, counts)).catch(() => {});
  }

  /** Returns whether this is the last version that was given to `publish` for its key, and not withdrawn. */
  isPublishing(version: Version): boolean {
    return this.#published.get(versionSwarmOf(version.key))?.version.signature === version.signature;
  }

  /** Ends `publish`, unless another version has taken the place. */
  withdraw(version: Version): void {
    if (!this.isPublishing(version)) return;
    const id = versionSwarmOf(version.key);
    this.#published.delete(id);
    this.#joined.get(id)?.swarm.setPublisher(false);
  }

  /**
   * Stays in the key's swarm even while nobody follows, so that a new follower finds the publisher immediately.
   * @returns a function that ends this
   */
  keepPublishing(key: string): () => void {
    const id = versionSwarmOf(key);
    this.#kept.set(id, (this.#kept.get(id) ?? 0) + 1);
    this.#joinAsPublisher(id)?.search.joinCluster();
    let isKept = true;
    return () => {
      if (!isKept) return;
      isKept = false;
      const count = this.#kept.get(id)! - 1;
      if (count > 0) this.#kept.set(id, count);
      else this.#kept.delete(id);
    };
  }

  /** Returns the followers that have reported to this peer as the key's publisher, by name. */
  machines(key: string): MachineVersion[] {
    return this.#lists.get(versionSwarmOf(key))?.list.all ?? [];
  }

  /** Returns the members of a key's swarm that speak another protocol. */
  foreignMembers(key: string): ForeignMember[] {
    return this.#joined.get(versionSwarmOf(key))?.swarm.foreign.all ?? [];
  }

  /** Calls the listener when `machines` or `foreignMembers` may have changed for a key. @returns a function that removes it */
  onMachines(listener: (key: string) => void): () => void {
    return this.#machinesChanged.on(listener);
  }

  /** Returns what takes over an incoming link; undefined if this peer has nothing to do with that swarm. */
  accept(infoHash: Uint8Array, link: PeerLink): PeerLinkEvents | undefined {
    const members = this.#joinAsPublisher(formatInfoHash(infoHash))?.swarm.members;
    return members?.allowsLink(link.remote.host, true) ? members.accept(link) : undefined;
  }

  /** Returns the info-hash of a swarm of this peer, given its `hiddenInfoHash`. */
  findInfoHash(hidden: Uint8Array): Uint8Array | undefined {
    const wanted = formatInfoHash(hidden);
    const id = this.#published.swarmOfHidden(hidden) ?? this.#joined.keys().find((each) => hiddenOf(each) === wanted);
    return id === undefined ? undefined : parseInfoHash(id);
  }

  /** Call this when the machine has new addresses, or has woken up. */
  moved(): void {
    for (const { swarm, search } of this.#joined.values()) {
      search.changed();
      swarm.members.moved();
    }
  }

  /** Call this when the networks of the machine or of an item have changed. */
  audiencesChanged(): void {
    for (const { search } of this.#joined.values()) search.followAudience();
  }

  /** Can be called twice. */
  close(): void {
    // The last reports need the connections, which end with the scope.
    for (const id of this.#joined.keys()) this.#leave(id);
    void this.#scope.close(new DOMException('the peer was closed', 'AbortError'));
  }

  #subscribe(
    have: Version,
    { peers = [], audience }: Pick<KeyFollowOptions, 'peers' | 'audience'>,
    changed: (swarm: KeySwarm) => void,
  ) {
    if (have.isPrivate) throw new RangeError('the versions of a private content cannot be followed');
    this.#scope.signal.throwIfAborted();
    const id = versionSwarmOf(have.key);
    const joined = this.#joinAsPublisher(id) ?? this.#join(id, have, true, audience);
    if (audience) joined.audience = audience;
    const { swarm, search, followers } = joined;
    swarm.learn(have);
    search.setLeecher(true);
    search.joinCluster();
    swarm.members.add(peers);
    const subscription = this.#scope.child();
    subscription.signal.addEventListener(
      'abort',
      followers.on(() => changed(swarm)),
    );
    queueMicrotask(() => subscription.isClosed || changed(swarm));
    return { swarm, leave: () => void subscription.close() };
  }

  /**
   * Returns the swarm if this peer is a member already, or publishes its key. A publisher joins only while it watches
   * the path, or when a follower may be searching for it.
   */
  #joinAsPublisher(id: string): Joined | undefined {
    const joined = this.#joined.get(id);
    const published = this.#published.get(id);
    if (joined || !published || this.#scope.isClosed) return joined;
    const isWanted = published.content.state !== 'paused' && this.#joined.size < MAX_JOINED_FOR_OTHERS;
    if (!isWanted && !this.#kept.has(id)) return undefined;
    const entered = this.#join(id, published.version, false, () => published.content.audience);
    // A `share` that was left running must not pass for the publisher.
    this.#scope.spawn(async () => {
      const later = await published.later?.(published.version);
      if (later) entered.swarm.learn(later);
    });
    return entered;
  }

  #join(id: string, known: Version, isFollower: boolean, audience: AudienceOf | undefined): Joined {
    const events: KeySwarmEvents = {
      changed: () => this.#changed(id, joined),
      search: () => joined.search.more(),
      metForeign: () => {
        joined.followers.emit();
        this.#machinesChanged.emit(known.key);
      },
      reported: (reports) => {
        const entry = this.#lists.get(id) ?? { key: known.key, list: new MachineList(this.#scope.clock) };
        this.#lists.set(id, entry);
        for (const report of reports) entry.list.receive(report);
        this.#machinesChanged.emit(known.key);
      },
    };
    const limits = { audience };
    const host = { ...this.#host, audience: () => limits.audience?.(), isTrackerNamed: this.#options.cluster?.isNamed };
    const swarm = new KeySwarm(parseInfoHash(id), known, host, events, this.#scope);
    const search = new MemberSearch(swarm, host, this.#options, isFollower);
    const usedMs = this.#scope.clock.now();
    const joined: Joined = Object.assign(limits, { swarm, search, followers: new Emitter(), usedMs });
    this.#joined.set(id, joined);
    swarm.setPublisher(!isFollower);
    this.#timer ??= this.#scope.every(TICK_MS, () => this.#tick(this.#scope.clock.now())).unref();
    return joined;
  }

  #swarmOf(id: string) {
    return { infoHash: parseInfoHash(id), audience: this.#published.get(id)?.content.audience };
  }

  #changed(id: string, { swarm, followers }: Joined): void {
    const published = this.#published.get(id);
    const other =
      published && [swarm.newest, swarm.rival].find((each) => each && succession(published.version, each) !== 'same');
    swarm.setPublisher(published?.version.number === swarm.newest.number);
    if (other) this.#scope.spawn(async () => published.outdone?.(other));
    followers.emit();
  }

  #observed() {
    return this.#published
      .nextBatch(OBSERVED_AT_ONCE)
      .filter((id) => !this.#joined.get(id)?.search.isInCluster && this.#published.get(id)?.content.state !== 'paused')
      .map((id) => ({
        ...this.#swarmOf(id),
        counted: (counts: { leechers: number }) => this.#counted(id, counts),
      }));
  }

  #counted(id: string, counts: { readonly leechers: number } | undefined): void {
    if (counts?.leechers) this.#joinAsPublisher(id)?.search.joinCluster();
  }

  #tick(nowMs: number): void {
    for (const [id, joined] of this.#joined) {
      const { swarm, followers } = joined;
      const isPublished = this.#published.get(id) !== undefined;
      if (followers.hasListeners || this.#kept.has(id) || (isPublished && swarm.members.count > 0))
        joined.usedMs = nowMs;
      if (nowMs - joined.usedMs >= (isPublished ? ALONE_MS : LINGER_MS)) this.#leave(id);
      else swarm.tick(nowMs);
    }
    for (const [id, { key, list }] of this.#lists) {
      if (!list.expire(nowMs, this.#joined.get(id)?.swarm.reached)) continue;
      this.#machinesChanged.emit(key);
    }
    if (this.#joined.size > 0 || this.#lists.values().some(({ list }) => list.hasPresent)) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #leave(id: string): void {
    const { swarm, search } = this.#joined.get(id)!;
    this.#joined.delete(id);
    swarm.close();
    search.close();
  }
}

function conflictOf(one: Version, other: Version): string {
  const which = one.sha1 === other.sha1 ? `two manifests for ${one.sha1}` : `${one.sha1} and ${other.sha1}`;
  return `the publisher's key has signed two different versions with the number ${one.number} (${which}), as two copies of one machine would; the folder changes again with the next version`;
}
