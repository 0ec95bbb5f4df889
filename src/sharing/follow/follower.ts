// A follower stays in the swarm of its publisher's key, and learns of each new version there. Each step compares the
// newest version with the one in the folder, and does what is missing. So it needs no memory of how it got there.

import { isDeepStrictEqual } from 'node:util';
import { parseInfoHash } from '../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import { fileFilter } from '../../peer/base/file-filter.ts';
import type { Version } from '../../peer/base/versions/version.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import type { Audience } from '../../peer/discovery/network/audience.ts';
import { DAMAGED } from '../../peer/swarm/damage-check.ts';
import { Backoff } from '../../runtime/backoff.ts';
import { Emitter } from '../../runtime/emitter.ts';
import type { Scope } from '../../runtime/scope.ts';
import { untilAborted } from '../../runtime/until-aborted.ts';
import { FILE_POLICIES } from '../base/file-policy.ts';
import type { PlacedEntry } from '../entries/entry.ts';
import { joinKept, keptList } from '../entries/kept-list.ts';
import {
  type FollowingState,
  NEEDS_THE_USER,
  numbersOf,
  problemOf,
  type SavedFollow,
  type SourceProblem,
  type VersionSource,
} from '../entries/version-source.ts';
import type { VersionedPath } from '../entries/versioned-path.ts';
import type { UpdateOptions } from '../update/update-job.ts';
import type { Following } from '../versions/version-network.ts';
import type { WholeVersion } from '../versions/whole-version.ts';
import { Fallback, type FallbackParts, isStarved } from './fallback.ts';
import { type FollowedContent, FollowedFiles, POLL_MS } from './followed-files.ts';
import {
  hasDeletions,
  problemOfContent,
  problemOfEdits,
  problemOfNewest,
  problemOfPublisher,
} from './follower-problems.ts';
import { Notifier } from './notifier.ts';

const RETRY = { firstMs: 1_000, longestMs: 30_000 };
/** How often to check whether an unmounted disk is back. The check is cheap. */
const MOUNT_POLL_MS = 2_000;

export interface FollowerParts extends FallbackParts {
  /** Returns the networks in which it may follow. @param sha1 of its present version */
  audienceOf(sha1: string): Audience;
  /** Returns the entry of a download; undefined if only its torrent can tell its place. */
  entryOf(content: PeerContent): PlacedEntry | undefined;
  /** See `Paths.updateIn`. */
  updateIn(folder: string, ...what: Parameters<VersionedPath['update']>): Promise<PeerContent>;
  /** Removes a first download that a newer version has overtaken. The newer version gets its entry. */
  discard(sha1: string, successor: string): Promise<void>;
  /**
   * Makes this follower the source of an entry, in place of the one that it has. That aborts the present step.
   * @param prepare runs in the loop of that entry, and returns false to change nothing
   */
  moveTo(entry: PlacedEntry, prepare: () => boolean, signal: AbortSignal): Promise<void>;
}

type Progress =
  | { readonly name: 'fetching' }
  /** The next step brings the files back to their version. */
  | { readonly name: 'repairing'; readonly command: 'resume' | 'get --follow' }
  /** `content` is undefined if the version arrived in an earlier run. */
  | { readonly name: 'whole'; readonly content: PeerContent | undefined };

/** The source of `--follow`: keeps a download at the newest version of its publisher. */
export class Follower implements VersionSource {
  readonly changed = new Emitter();
  readonly requests: string[] = [];
  readonly #parts: FollowerParts;
  readonly #now: () => number;
  readonly #notifier = new Notifier();
  readonly #files: FollowedFiles;
  readonly #fallback: Fallback;
  /**
   * Undefined until the torrent of a first download has supplied its name. `#saved.sha1` names the download until then.
   */
  #path: VersionedPath | undefined;
  #saved: SavedFollow;
  #progress: Progress;
  /** The membership in the swarm of the key. `hints` are the members that announced the newest version. */
  #swarm:
    | { readonly following: Following; hints: readonly PeerEndpoint[]; conflict?: SourceProblem | undefined }
    | undefined;
  /** `atMs` is on the monotonic clock, and undefined once the wait is over. `problem` stays until a step succeeds. */
  #retry: { atMs?: number | undefined; problem?: SourceProblem | undefined } = {};
  readonly #retryDelay = new Backoff(RETRY);
  /** Set once `#requireFolder` has passed, with the reason for which the content was paused then. */
  #checked: { readonly reason: string | undefined } | undefined;
  /** The content whose events wake the loop; undefined while the follower is stopped. */
  #subscription: { readonly content: PeerContent; readonly forget: () => void } | undefined;
  /** When to check that its disk is still mounted, on the monotonic clock. No event reports that reliably. */
  #mountCheckAtMs: number;

  constructor(saved: SavedFollow, path: VersionedPath | undefined, parts: FollowerParts) {
    this.#saved = saved;
    this.#path = path;
    this.#parts = parts;
    this.#now = parts.scope.clock.now;
    this.#files = new FollowedFiles(parts.scope.clock, this.wake);
    this.#fallback = new Fallback(parts);
    this.#mountCheckAtMs = this.#now() + POLL_MS;
    this.#progress = saved.version ? { name: 'whole', content: undefined } : { name: 'fetching' };
  }

  get sha1s(): string[] {
    return [...new Set([this.#present, this.#next?.sha1 ?? this.#present])];
  }

  get saved(): SavedFollow {
    return { ...this.#saved, ...this.#path?.place, sha1: this.#present };
  }

  get state(): FollowingState {
    const { version, newest, kept } = this.#saved;
    const problem = this.#problem;
    const state = problem ? 'waiting' : this.#isWhole ? 'current' : 'updating';
    return {
      sha1: this.#next?.sha1 ?? this.#present,
      ...numbersOf(this.isReplaced ? undefined : version, newest),
      state,
      problem: problem ?? this.lastingProblem ?? this.#awaited ?? this.#files.problem ?? null,
      kept,
      leftOut: [],
    };
  }

  /** A problem that the user should know of, but that blocks no update. */
  get lastingProblem(): SourceProblem | undefined {
    const foreign = this.#swarm?.following.swarm.foreignPublisher;
    if (foreign) return problemOfPublisher(this.#path?.path ?? this.#content?.name ?? this.#present, foreign);
    return this.#swarm?.conflict ?? (this.#isThere && this.#content ? problemOfEdits(this.#content) : undefined);
  }

  /** Whether the user has brought back an earlier version, or has put another content there. */
  get isReplaced(): boolean {
    const there = this.#parts.contents.get(this.#present);
    const ours = this.#saved.version;
    if (!there?.download || !ours) return false;
    return there.version?.key !== ours.key || there.version.number < ours.number;
  }

  readonly wake = this.#notifier.notify;

  recheck(): void {
    this.wake();
  }

  async restore(signal: AbortSignal, keepsEdits = false): Promise<boolean> {
    await this.#checkFiles(signal, true);
    const hasEdits = this.#isThere && this.#content?.download?.userModified.length;
    if (!this.#isStopped && (keepsEdits || !hasEdits)) return false;
    this.#progress = { name: 'repairing', command: 'resume' };
    return true;
  }

  start(): void {
    if (this.isReplaced) {
      this.#saved = { ...this.#saved, version: undefined };
      this.#progress = { name: 'fetching' };
    }
    this.#retry.atMs = undefined;
    this.#retryDelay.reset();
    this.wake();
  }

  async step(scope: Scope): Promise<void> {
    try {
      const wakeAtMs = Math.min(this.#retry.atMs ?? this.#checkAtMs, this.#checkAtMs);
      const before = this.state;
      const wasWoken = await this.#notifier.wait(scope, wakeAtMs - this.#now());
      if (this.#now() >= this.#checkAtMs) await this.#checkFiles(scope.signal);
      await this.#act(scope.signal);
      // For an idle follower, notifying the listeners would cost more than the check did.
      if (!wasWoken && before.state === 'current' && isDeepStrictEqual(before, this.state)) return;
    } catch (error) {
      if (scope.isClosed) return;
      this.#retry.problem = problemOf(error);
      this.#retryLater(this.#retry.problem.code === 'UNMOUNTED' ? MOUNT_POLL_MS : undefined);
    }
    this.changed.emit();
  }

  /** It stays in the swarm, so that the publisher sees a pause, and the user sees new versions. */
  stop(): void {
    this.#subscription?.forget();
    this.#subscription = undefined;
    this.#files.close();
  }

  close(): void {
    this.stop();
    this.#leaveSwarm();
  }

  report({ state, version, problem }: FollowingState): void {
    const reported = state === 'waiting' ? 'failed' : state === 'changing' ? 'updating' : state;
    // Strangers can read reports, and the messages of other problems contain local paths.
    const reason = problem?.code === 'FILE_OPEN' ? problem.message : undefined;
    this.#swarm?.following.report({ number: version ?? 0, state: reported, problem: problem?.code, reason });
  }

  /** Finds edits, deletions and a disk that has gone. Never rejects. */
  async #checkFiles(signal: AbortSignal, isUrgent = false): Promise<void> {
    try {
      const isAway = (await this.#path?.record())?.away !== undefined;
      if (isAway) this.#checked = undefined;
      if (isAway) this.#files.close();
      else if (this.#seeded && (isUrgent || this.#now() >= this.#files.dueAtMs))
        await this.#files.check(this.#seeded, signal);
    } catch (error) {
      this.#files.close();
      // A content that cannot be verified stops, and has the reason itself.
      if (error !== signal.reason && !this.#isStopped) this.#retry.problem = problemOf(error);
    }
    this.#mountCheckAtMs = this.#now() + POLL_MS;
  }

  /** Returns whether events have reported all edits, so that an update may skip the unchanged files. */
  async #trustsRecords(signal: AbortSignal): Promise<boolean> {
    const files = this.#files;
    if (this.#progress.name === 'repairing' || this.#saved.isAtomic || !files.areEventsReliable) return false;
    if (this.#seeded && !files.covers(this.#seeded)) await this.#checkFiles(signal, true);
    const present = this.#parts.contents.get(this.#present);
    return isSeeding(present) && files.covers(present) && !hasDeletions(present);
  }

  /** Chooses the next action from the present state alone. */
  async #act(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    if (!this.isReplaced) await this.#observe(signal);
    const isRetry = this.#retry.atMs !== undefined;
    if (isRetry && this.#now() < this.#retry.atMs!) return;
    this.#retry.atMs = undefined;
    await this.#requireFolder();
    signal.throwIfAborted();
    if (this.isReplaced) return;
    const content = this.#content;
    const { newest } = this.#saved;
    const isBehind = content?.version?.key !== newest?.key || (content?.version?.number ?? 0) < (newest?.number ?? 0);
    if (newest && (this.#progress.name === 'repairing' || (isBehind && !this.#finishesFirst))) {
      await this.#fetch(newest, signal);
    } else if (await this.#fallBack(signal)) {
      // The newest version follows when this one has arrived, or is starved too.
    } else if (content?.isBeingReplaced) {
      // The user has begun another update, whose end wakes the loop.
    } else if (content?.isPausedByHand) {
      // An earlier run has ended in the middle of a pause or a resume.
      await untilAborted(this.#parts.contents.resume(content.sha1), signal);
    } else if (content?.reason !== undefined && !this.#isStopped && !NEEDS_THE_USER.has(content.reasonCode ?? '')) {
      if (!isRetry) return this.#retryLater();
      await untilAborted(content.resume(), signal);
      this.wake();
    } else if (newest && this.#hasDeletions) {
      // A program may be about to write the file again.
      if (!isRetry) return this.#retryLater();
      await this.#fetch(newest, signal);
    } else if (content?.isManifestMissing) {
      if (!isRetry) return this.#retryLater();
      content.retryManifest();
    }
    this.#retry.problem = undefined;
  }

  /** Begins an earlier version if the newest is starved. @returns whether it has found one */
  async #fallBack(signal: AbortSignal): Promise<boolean> {
    const content = this.#starved;
    const { newest, version: had } = this.#saved;
    if (!newest || content?.name === undefined || !this.#fallback.isDue) return false;
    const whole = await this.#fallback.choose({ name: content.name, newest, had }, this.#path, signal);
    // The search takes a moment.
    if (!whole || this.#starved !== content) return false;
    await this.#fetch(whole, signal);
    return true;
  }

  /**
   * Refuses a path that no update could change, at the start and after a pause. This keeps a missing disk from being
   * mistaken for an edit. A folder that is back gets an update, which checks it.
   */
  async #requireFolder(): Promise<void> {
    const reason = this.#content?.reason;
    const { problem } = this.#retry;
    if (!this.#path || (this.#checked && this.#checked.reason === reason && !problem)) return;
    await this.#path.requireUpdatable(this.#saved.isAtomic);
    const wasAway = problem !== undefined || this.#content?.download === undefined;
    if (wasAway && this.#isStopped) this.#progress = { name: 'repairing', command: 'get --follow' };
    this.#checked = { reason };
  }

  /** Learns the publisher, the path and the progress from the content. */
  async #observe(signal: AbortSignal): Promise<void> {
    const content = this.#content;
    if (content && content !== this.#subscription?.content) {
      this.#subscription?.forget();
      this.#subscription = { content, forget: content.on(this.wake) };
    }
    // The first peer of a download may have lied about its publisher.
    const isDisputed = content?.versionDispute !== undefined && this.#saved.version === undefined;
    if (isDisputed) this.#saved = { ...this.#saved, newest: undefined };
    if (isDisputed) this.#leaveSwarm();
    const version = content?.version;
    const { newest } = this.#saved;
    const isOurs = version && !isDisputed && !version.isPrivate && version.key === (newest ?? version).key;
    if (isOurs && version.number > (newest?.number ?? 0)) this.#saved = { ...this.#saved, newest: version };
    const entry = content && this.#parts.entryOf(content);
    if (entry && this.#mayTakeOver(entry))
      await this.#parts.moveTo(entry, () => this.#takeOver(entry, content), signal);
    signal.throwIfAborted();
    this.#joinSwarm();
    if (isOurs && content?.state === 'seeding' && this.#progress.name !== 'repairing')
      await this.#arrive(content, version);
  }

  /** A path has one follower. A new one takes over when it knows its key, and until then the former one continues. */
  #mayTakeOver({ versions, source: former }: PlacedEntry): boolean {
    if (versions === this.#path) return false;
    return !former || (former instanceof Follower && (former.isReplaced || this.#saved.newest !== undefined));
  }

  #takeOver(entry: PlacedEntry, content: PeerContent): boolean {
    if (!this.#mayTakeOver(entry)) return false;
    const { versions: path, source: former } = entry;
    // A former follower that is paused may not have seen the last switch.
    const lastSwitch = path.updateOf(this.#parts.contents.get(path.present ?? ''));
    const kept = former ? joinKept(former.state.kept, lastSwitch?.kept ?? []) : this.#saved.kept;
    if (entry.contents.includes(content)) path.adopt(content.sha1);
    this.#path = path;
    this.#saved = { ...this.#saved, version: undefined, kept };
    return true;
  }

  #joinSwarm(): void {
    const { newest, peers } = this.#saved;
    if (!newest || this.#swarm) return;
    const following = this.#parts.versions.follow(newest, {
      audience: () => this.#parts.audienceOf(this.#present),
      peers: [...(this.#content?.versions.known.sources ?? []), ...peers.map((each) => ({ ...each, isNamed: true }))],
      onVersion: ({ version, peers: hints }) => {
        if (version.number <= this.#saved.newest!.number) return;
        this.#saved = { ...this.#saved, newest: version };
        this.#swarm = { following, hints };
        this.#retry.atMs = undefined;
        this.#fallback.reset();
        this.wake();
        if (!this.#subscription) this.changed.emit();
      },
      onPublisher: this.wake,
      onForeignPublisher: () => this.changed.emit(),
      onProblem: (message) => {
        this.#swarm!.conflict = { code: 'CONFLICT', message };
        this.changed.emit();
      },
    });
    this.#swarm = { following, hints: [] };
  }

  #leaveSwarm(): void {
    this.#swarm?.following.close();
    this.#swarm = undefined;
  }

  async #arrive(content: PeerContent, version: Version): Promise<void> {
    if (this.#hasArrived(content) && version.number === this.#saved.version?.number) return;
    const kept = await keptList(this.#saved.kept, this.#path?.updateOf(content)?.kept ?? []);
    this.#saved = { ...this.#saved, version, kept };
    this.#progress = { name: 'whole', content };
    this.#retry = {};
    this.#fallback.reset();
    this.#retryDelay.reset();
    // Report this version, even if the next one begins immediately.
    this.changed.emit();
  }

  #hasArrived(content: PeerContent): boolean {
    return this.#progress.name === 'whole' && this.#progress.content === content;
  }

  /** Once the path is asked for the version, this runs to its end, so that nothing of a switch is lost. */
  async #fetch(target: Version | WholeVersion, signal: AbortSignal): Promise<void> {
    const version = 'key' in target ? target : target.version;
    const { key } = this.#saved.newest!;
    const { contents, updateIn, discard } = this.#parts;
    const trustsRecords = await this.#trustsRecords(signal);
    const path = this.#path;
    const { sha1, folder, savedAs, peers, files, isAtomic } = this.saved;
    const first = contents.get(sha1);
    const overtaken = this.#content;
    const name = first?.name ?? savedAs;
    const trackers = first?.tiers.flat() ?? [];
    const neighbours = this.#swarm?.hints ?? [];
    const wanted = { infoHash: parseInfoHash(target.sha1), name, trackers, peers: [], neighbours };
    const choices = { wants: files && fileFilter(files) };
    const policy = FILE_POLICIES[this.#progress.name === 'repairing' ? this.#progress.command : 'get --follow'];
    const publisher = version ? undefined : key;
    const options: UpdateOptions = { peers, version, publisher, choices, isAtomic, ...policy };
    const isUpdate = path && (isAtomic || (await path.record()));
    signal.throwIfAborted();
    if (isUpdate) {
      path.requireForeign(key);
      await path.update(wanted, { ...options, trustsRecords });
      if (overtaken) this.#fallback.overtake(overtaken);
      // Its switch may have ended meanwhile. It will never count as arrived, but the user must learn which files it has
      // renamed.
      const renamed = path.updateOf(overtaken)?.kept ?? [];
      if (renamed.length > 0 && !this.#hasArrived(overtaken!)) {
        const kept = await keptList(this.#saved.kept, renamed);
        this.#saved = { ...this.#saved, kept };
      }
    } else {
      // Nothing of the first version has arrived yet.
      await contents.replacing(sha1, async () => {
        await discard(sha1, target.sha1);
        const named = { ...wanted, saveAs: savedAs ?? first?.saveAs };
        const again = await (path ? path.download(named, options) : updateIn(folder, named, options));
        this.#saved = { ...this.#saved, sha1: again.sha1 };
        path?.adopt(again.sha1);
      });
    }
    this.#progress = { name: 'fetching' };
    this.wake();
  }

  #retryLater(delayMs = this.#retryDelay.next()): void {
    this.#retry.atMs = this.#now() + delayMs;
  }

  /** The first version of `--atomic` is an update that replaces nothing. */
  get #present(): string {
    return this.#path?.present ?? this.#path?.next ?? this.#saved.sha1;
  }

  /** The update under way, unless the user has begun it for another publisher or an earlier version. */
  get #next(): PeerContent | undefined {
    const next = this.#parts.contents.get(this.#path?.next ?? '');
    const { newest, version } = this.#saved;
    if (!next || !newest) return next;
    // A fallback from the cluster's list has no version until a peer proves the key.
    const key = next.version?.key ?? next.versions.awaitedKey;
    return key === newest.key && (next.version?.number ?? 0) >= (version?.number ?? 0) ? next : undefined;
  }

  /** The download of the newest version, if no peer sends the rest of it. */
  get #starved(): PeerContent | undefined {
    const content = this.#content;
    return content && content.sha1 === this.#saved.newest?.sha1 && isStarved(content) ? content : undefined;
  }

  /**
   * Whether the download of an earlier version continues while it makes progress. A fallback does. So does a first
   * download while the publisher is away, because nobody may have all of the newest version.
   */
  get #finishesFirst(): boolean {
    const content = this.#content;
    if (!content || content.state === 'paused' || isStarved(content)) return false;
    if (this.#fallback.isChosen(content)) return true;
    const { version, newest } = this.#saved;
    return !version && content.version?.key === newest?.key && this.#swarm?.following.swarm.hasPublisher === false;
  }

  /** Says which version the follower waits for. */
  get #awaited(): SourceProblem | undefined {
    const content = this.#starved;
    const { version, newest } = this.#saved;
    if (!content || !newest || version?.number === newest.number) return undefined;
    return problemOfNewest(this.#path?.path ?? content.name ?? content.sha1, newest.number, version?.number);
  }

  get #content(): PeerContent | undefined {
    return this.#next ?? this.#parts.contents.get(this.#present);
  }

  /** Whether a version has arrived, and no update is under way. */
  get #isThere(): boolean {
    return this.#progress.name === 'whole' && !this.#next;
  }

  /** The version in the folder, while its files can be verified. The renames of a switch would count as edits. */
  get #seeded(): FollowedContent | undefined {
    const content = this.#content;
    const isChanging = this.#parts.contents.get(this.#path?.next ?? '')?.isSwitching;
    return this.#isThere && !isChanging && isSeeding(content) ? content : undefined;
  }

  get #checkAtMs(): number {
    return Math.min(this.#mountCheckAtMs, this.#seeded ? this.#files.dueAtMs : Number.POSITIVE_INFINITY);
  }

  /**
   * Whether a problem with its files has paused the version in the folder. Only an update may replace these files,
   * because an update keeps a copy of each edit.
   */
  get #isStopped(): boolean {
    // Damage is not a user's edit, so a resume may repair it.
    return this.#isThere && this.#content?.reason !== undefined && this.#content.reasonCode !== DAMAGED;
  }

  get #hasDeletions(): boolean {
    return this.#content !== undefined && hasDeletions(this.#content);
  }

  get #isWhole(): boolean {
    const { version, newest } = this.#saved;
    const isNewest = version !== undefined && version.number === newest?.number;
    return isNewest && this.#isThere && !this.#hasDeletions && this.#content?.version?.number === version.number;
  }

  get #problem(): SourceProblem | undefined {
    const content = this.#content;
    const path = this.#path?.path;
    if (this.isReplaced)
      return { code: 'REPLACED', message: `${path} has another version by your choice; resume it to follow again` };
    if (this.#retry.problem || !content) return this.#retry.problem;
    // The next step gives up a fallback that has stopped.
    if (this.#fallback.isChosen(content) && content.sha1 !== this.#saved.newest?.sha1) return undefined;
    if (this.#isStopped && content.reasonCode !== 'OTHER_PUBLISHER') {
      if (content.reason !== this.#checked?.reason) return undefined;
      const message = `files of ${path} were changed here, so it is not passed on to others until its next version: ${content.reason}`;
      return { code: 'EDITED', message };
    }
    if (this.#isWhole && content.reason === undefined && content.download?.manifest.isMissing) {
      const message = `${path} has all its bytes, but no peer has sent its modes, times, links and empty folders yet`;
      return { code: 'NO_MANIFEST', message };
    }
    return problemOfContent(content, this.#saved.newest !== undefined);
  }
}

function isSeeding(content: PeerContent | undefined): content is PeerContent & FollowedContent {
  return content?.state === 'seeding';
}
