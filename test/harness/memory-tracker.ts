import { Readable } from 'node:stream';
import { digestOf } from '../../src/api/access/tokens.ts';
import type { ClusterEvent, Happening } from '../../src/cluster/cluster-event.ts';
import type { ClusterStatus, MemberStatus } from '../../src/cluster/replicated-log.ts';
import { LATENCY_BUCKETS } from '../../src/runtime/latency.ts';
import {
  type AdmissionChange,
  type AdmissionList,
  type AdmissionMode,
  type AdmissionPage,
  type AdmissionQuery,
  type ImportPlan,
  modeAfterAdding,
} from '../../src/tracker/base/admission.ts';
import { DEFAULTS } from '../../src/tracker/base/configuration.ts';
import type { HandedConnection, TrackerHttpRequest } from '../../src/tracker/base/connections.ts';
import { contentNumbers } from '../../src/tracker/base/content.ts';
import type {
  ContentDetail,
  ContentPeer,
  ContentsPage,
  ContentsQuery,
  PeersQuery,
} from '../../src/tracker/base/content-queries.ts';
import { COUNTERS, type CounterName } from '../../src/tracker/base/counter-names.ts';
import { NEWEST_LEVEL } from '../../src/tracker/base/feature-levels.ts';
import { findDelay, findObstacle, type Obstacle } from '../../src/tracker/base/health.ts';
import type { DownloadCounts, Outcome } from '../../src/tracker/base/messages/forward-messages.ts';
import type { PackedHashes } from '../../src/tracker/base/packed-hashes.ts';
import { formatBackupHeader } from '../../src/tracker/db-manager/backup/backup-header.ts';
import type { Backup } from '../../src/tracker/db-manager/backup/backups.ts';
import { type DumpFormat, formatDump } from '../../src/tracker/db-manager/dumps/dump-formats.ts';
import { type Gzipped, gzipParts } from '../../src/tracker/db-manager/dumps/gzip-parts.ts';
import { ContentsIndex } from '../../src/tracker/db-manager/listing/contents-index.ts';
import { MemoryCatalogue } from '../../src/tracker/testing/memory-catalogue.ts';
import { MemoryUsers } from '../../src/tracker/testing/memory-users.ts';
import type { InstanceSettings, Tracker, TrackerMetrics } from '../../src/tracker/tracker.ts';

interface StoredContent {
  name: string | null;
  size: number | null;
  completed: number;
  sharedAt: number | null;
  peers: ContentPeer[];
}

/** The member ID of a `MemoryTracker`. */
export const MEMBER_ID = '00000000-0000-4000-8000-000000000001';

/** The admin token that a `MemoryTracker` has made. */
export const OPERATOR_TOKEN = 'operator-token-of-the-test';

/** Another member: by default a living slave that is up to date. */
export function otherMember(told: Partial<MemberStatus> = {}): MemberStatus {
  return {
    id: '00000000-0000-4000-8000-000000000002',
    name: 'two',
    address: '127.0.0.1',
    clientPort: 6970,
    role: 'slave',
    voter: true,
    alive: true,
    lastKeepaliveMs: 40,
    appliedIndex: 0n,
    lag: 0n,
    stateHash: '',
    rules: JSON.stringify({ operator: '', isPrivate: false }),
    ...told,
  };
}

/**
 * A tracker without threads, sockets or disk, for tests of code that uses the `Tracker` interface. Contents, admission lists and
 * counters are real but only in memory. `answer` makes the HTTP replies.
 */
export class MemoryTracker implements Tracker {
  readonly clientPort: number;
  readonly clientHosts: readonly string[];
  readonly memberPort = 7969;
  readonly settings: InstanceSettings = {
    ...DEFAULTS,
    member: {
      ...DEFAULTS.member,
      cluster: 'test',
      name: 'one',
      folder: '/data',
      expect: 3,
      rules: JSON.stringify({ operator: digestOf(OPERATOR_TOKEN), isPrivate: false }),
      network: { transport: 'lan', host: '127.0.0.1', port: 0 },
    },
    listening: {
      ...DEFAULTS.listening,
      hosts: ['127.0.0.1'],
      port: 6969,
      group: { host: '239.255.77.69', port: 6969 },
    },
    hasKey: false,
  };
  readonly stopped: Promise<Error | undefined>;
  mayAnswer = true;
  isPrivate = false;
  readonly users = new MemoryUsers();
  readonly catalogue = new MemoryCatalogue();
  readonly counters = Object.fromEntries(Object.keys(COUNTERS).map((name) => [name, 0])) as Record<CounterName, number>;
  readonly asked: TrackerHttpRequest[] = [];
  readonly #contents = new Map<string, StoredContent>();
  readonly #lists: Record<AdmissionList, Set<string>> = { allow: new Set(), deny: new Set() };
  /** The other members of the cluster. */
  others: MemberStatus[] = [];
  masterSince: number | null = Date.now();
  /** What the API has passed to `shareRules` and `allowNames`. */
  rules = this.settings.member.rules;
  namers: readonly string[] = [];
  memberMessagesRefused = 0;
  readonly answerLatency = new Float64Array(LATENCY_BUCKETS);
  readonly commitLatency = new Float64Array(LATENCY_BUCKETS);
  readonly httpLatency = new Float64Array(LATENCY_BUCKETS);
  readonly diskLatency = new Float64Array(LATENCY_BUCKETS);
  stepDowns = 0;
  #networks = new Set<string>();
  #mode: AdmissionMode = 'open';
  #index = 0n;
  readonly #statusListeners = new Set<(status: ClusterStatus) => void>();
  readonly #events: ClusterEvent[] = [];
  readonly #eventListeners = new Set<(event: ClusterEvent) => void>();
  #listener: ((connection: HandedConnection) => void) | undefined;
  #stop!: (reason: Error | undefined) => void;
  /** If set, every change fails with this error, as it would if the log could not accept it. */
  failChangesWith: Error | undefined;
  answer: (request: TrackerHttpRequest) => Outcome | Promise<Outcome> = () => ({
    status: 200,
    body: Buffer.from('d8:intervali1800ee'),
  });

  constructor(options: { clientPort?: number; clientHosts?: readonly string[] } = {}) {
    this.clientPort = options.clientPort ?? 6969;
    this.clientHosts = options.clientHosts ?? ['127.0.0.1', '::1'];
    this.stopped = new Promise((resolve) => {
      this.#stop = resolve;
    });
  }

  /** Adds a content with its peers. @param sha1 in lower case */
  add(sha1: string, content: Partial<StoredContent> = {}): void {
    this.#index++;
    this.#contents.set(sha1, { name: null, size: null, completed: 0, sharedAt: null, peers: [], ...content });
  }

  /** Passes a connection to the listener, as the serve thread would. */
  hand(connection: HandedConnection): void {
    if (this.#listener === undefined) throw new Error('there is no listener for connections; call onConnection first');
    this.#listener(connection);
  }

  acceptWebSocket({ socket }: Parameters<Tracker['acceptWebSocket']>[0]): void {
    socket.destroy();
  }

  async limitSources(): Promise<void> {}

  shareRules(rules: string): void {
    this.rules = rules;
  }

  allowNames(networks: readonly string[]): void {
    this.namers = networks;
  }

  async dump(format: DumpFormat): Promise<Gzipped> {
    const { contents } = await this.contents({ limit: this.#contents.size + 1 });
    return gzipParts(formatDump(format, [contents]));
  }

  async raiseDownloadCounts(counts: DownloadCounts): Promise<void> {
    if (this.failChangesWith) throw this.failChangesWith;
    for (const [sha1, downloads] of counts) {
      const known = this.#contents.get(sha1);
      this.add(sha1, { ...known, completed: Math.max(known?.completed ?? 0, downloads) });
    }
  }

  /** There is no database to copy, so this only has the form of a backup. */
  async backup(): Promise<Backup> {
    if (this.failChangesWith) throw this.failChangesWith;
    const header = {
      format: 'swarmkeeper-backup',
      version: 1,
      cluster: 'test',
      createdAt: new Date().toISOString(),
      program: '0.0.0',
      appliedIndex: 0,
      complete: true,
    } as const;
    return { header, content: Readable.from([formatBackupHeader(header)]) };
  }

  async stepDown(): Promise<void> {
    if (this.failChangesWith) throw this.failChangesWith;
    this.stepDowns++;
  }

  async removeMember(member: string): Promise<void> {
    if (this.failChangesWith) throw this.failChangesWith;
    this.others = this.others.filter(({ id }) => id !== member);
  }

  fail(reason: Error): void {
    this.#stop(reason);
  }

  status(): ClusterStatus {
    const self = MEMBER_ID;
    return {
      cluster: 'test',
      term: 1n,
      role: 'master',
      master: self,
      self,
      commitIndex: this.#index,
      featureLevel: NEWEST_LEVEL,
      quorum: 1,
      members: [
        {
          id: self,
          name: 'one',
          address: '127.0.0.1',
          clientPort: this.clientPort,
          role: 'master',
          voter: true,
          alive: true,
          lastKeepaliveMs: 0,
          appliedIndex: this.#index,
          lag: 0n,
          stateHash: '',
          rules: this.rules,
        },
        ...this.others,
      ],
    };
  }

  onStatus(listener: (status: ClusterStatus) => void): () => void {
    this.#statusListeners.add(listener);
    return () => this.#statusListeners.delete(listener);
  }

  /** Sends the current status to all listeners. */
  tellStatus(): void {
    for (const listener of this.#statusListeners) listener(this.status());
  }

  obstacle(): Obstacle | undefined {
    return findObstacle(this.status(), this.mayAnswer);
  }

  delay(): Obstacle | undefined {
    return findDelay(this.status(), this.mayAnswer);
  }

  onEvent(listener: (event: ClusterEvent) => void): () => void {
    for (const event of this.#events) listener(event);
    this.#eventListeners.add(listener);
    return () => this.#eventListeners.delete(listener);
  }

  /** Records an event and sends it to all listeners. */
  tellEvent(happening: Happening): void {
    const event = { ...happening, id: this.#events.length + 1, at: Date.now(), term: 1 };
    this.#events.push(event);
    for (const listener of this.#eventListeners) listener(event);
  }

  // It has neither other instances to ask nor a file. test/cluster/inspection.test.ts tests these three with real ones.

  async activity() {
    return [];
  }

  async agreement() {
    return [];
  }

  async rows() {
    return { columns: [], rows: [], next: null, total: 0, appliedIndex: 0n, ageMs: 0 };
  }

  metrics(): TrackerMetrics {
    const peers = Array.from(this.#contents.values(), (content) => content.peers).flat();
    return {
      counters: { ...this.counters },
      swarms: this.#contents.size,
      contentsWithPeers: this.#contents.size,
      peers: peers.length,
      seeders: peers.filter((peer) => peer.left === 0).length,
      publishedTorrents: 0,
      unseededTorrents: 0,
      websockets: 0,
      websocketPeers: 0,
      answerLatency: this.answerLatency.slice(),
      commitLatency: this.commitLatency.slice(),
      httpLatency: this.httpLatency.slice(),
      diskLatency: this.diskLatency.slice(),
      serveCpuSeconds: 1.5,
      clusterTimeMs: 1_500,
      commitIndex: this.#index,
      tablesLag: 0n,
      logEntries: 0,
      memberMessagesRefused: this.memberMessagesRefused,
    };
  }

  async contents({ after, limit, search, sort, order = 'asc' }: ContentsQuery): Promise<ContentsPage> {
    const appliedIndex = this.#index;
    const sha1s = [...this.#contents.keys()].sort();
    if (search === undefined && sort === undefined) {
      const { items, next } = page(sha1s, after, limit);
      return { contents: items.map((sha1) => this.#summary(sha1)), next, total: null, appliedIndex };
    }
    const index = new ContentsIndex();
    for (const sha1 of sha1s) {
      const content = this.#summary(sha1);
      index.add([sha1, content.name, ...contentNumbers.map((name) => content[name])]);
    }
    const found = index.query({ search: search ?? '', sort: sort ?? 'sha1', order, after, limit });
    const { next, total } = found;
    return { contents: found.sha1s.map((sha1) => this.#summary(sha1)), next, total, appliedIndex };
  }

  async content(sha1: string, { after, limit }: PeersQuery): Promise<ContentDetail | undefined> {
    const content = this.#contents.get(sha1);
    if (content === undefined) return undefined;
    const start = after === undefined ? 0 : Number(after);
    const end = start + limit;
    return {
      ...this.#summary(sha1),
      peers: content.peers.slice(start, end),
      next: end < content.peers.length ? String(end) : null,
      appliedIndex: this.#index,
    };
  }

  async admission({ list, after, limit }: AdmissionQuery): Promise<AdmissionPage> {
    const { items, next } = page([...this.#lists[list]], after, limit);
    return { mode: this.#mode, sha1s: items, names: {}, next };
  }

  async readBarrier(): Promise<void> {
    if (this.failChangesWith !== undefined) throw this.failChangesWith;
  }

  async changeAdmission(change: AdmissionChange): Promise<void> {
    if (this.failChangesWith !== undefined) throw this.failChangesWith;
    this.#index++;
    if ('mode' in change) this.#mode = change.mode;
    if ('blockNetworks' in change) this.#networks = this.#networks.union(new Set(change.blockNetworks));
    if ('unblockNetworks' in change) this.#networks = this.#networks.difference(new Set(change.unblockNetworks));
    if (!('list' in change)) return;
    for (const sha1 of change.add ?? []) this.#lists[change.list].add(sha1);
    for (const sha1 of change.remove ?? []) this.#lists[change.list].delete(sha1);
    if (change.add?.length) this.#mode = modeAfterAdding(change.list, this.#mode);
  }

  async importList({ list, action, setsMode }: ImportPlan, hashes: PackedHashes) {
    const given = new Set(Buffer.from(hashes).toString('hex').match(/.{40}/g));
    const listed = this.#lists[list];
    const add = action === 'remove' ? [] : [...given.difference(listed)];
    const remove = { add: [], remove: [...listed.intersection(given)], replace: [...listed.difference(given)] }[action];
    await this.changeAdmission({ list, add, remove });
    if (setsMode) this.#mode = list;
    return { added: add.length, removed: remove.length, size: listed.size, mode: this.#mode };
  }

  async admissionSummary() {
    const sizes = { allow: this.#lists.allow.size, deny: this.#lists.deny.size };
    return { mode: this.#mode, sizes, blockedNetworks: [...this.#networks] };
  }

  async impactOf() {
    return { contents: 0, peers: 0 };
  }

  async busiestNetworks() {
    return [];
  }

  async answerHttp(request: TrackerHttpRequest): Promise<Outcome> {
    this.asked.push(request);
    return this.answer(request);
  }

  useCertificate(): void {}

  onConnection(listener: (connection: HandedConnection) => void): void {
    this.#listener = listener;
  }

  async close(): Promise<void> {
    this.#stop(undefined);
  }

  #summary(sha1: string) {
    const { name, size, completed, sharedAt, peers } = this.#contents.get(sha1)!;
    const seeders = peers.filter((peer) => peer.left === 0).length;
    return { sha1, name, size, seeders, leechers: peers.length - seeders, completed, sharedAt };
  }
}

function page(sha1s: string[], after: string | undefined, limit: number): { items: string[]; next: string | null } {
  const rest = sha1s.sort().filter((sha1) => after === undefined || sha1 > after);
  const items = rest.slice(0, limit);
  return { items, next: rest.length > limit ? items[items.length - 1] : null };
}
