// Keeps a download at the newest version of its publisher.

import { lstat } from 'node:fs/promises';
import { join } from 'node:path';
import { parseInfoHash } from '../../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { Version } from '../../base/versions/version.ts';
import type { PeerContent } from '../../content/peer-content.ts';
import type { Peer } from '../../control/peer.ts';
import { sharedError } from '../../disk/switch/update-error.ts';
import type { DownloadChoices } from '../../swarm/download.ts';
import { Doorbell } from './doorbell.ts';
import {
  type Following,
  type FollowingState,
  MAX_LISTED,
  NEEDS_THE_USER,
  numbersOf,
  type Problem,
  problemOf,
} from './following.ts';
import type { SavedFollow } from './following-file.ts';

/** After a failure. The time doubles with each further one. */
const FIRST_RETRY_MS = 1_000;
const LONGEST_RETRY_MS = 30_000;
/** Looking for a disk costs next to nothing. */
const LOOK_FOR_DISK_MS = 2_000;
/** Nothing else tells an idle follower that its disk has gone. */
const WATCH_DISK_MS = 10_000;

export interface FollowParts {
  readonly peer: Pick<Peer, 'content' | 'isKeyOf' | 'resume' | 'updates' | 'versions'>;
  readonly get: Peer['get'];
  remove(sha1: string): Promise<void>;
  fileFilter(patterns: readonly string[]): NonNullable<DownloadChoices['wants']>;
  onChange(): void;
}

export class FollowedFolder implements Following<SavedFollow> {
  readonly #parts: FollowParts;
  readonly #bell = new Doorbell();
  #saved: SavedFollow;
  /** The sha1 of the update under way. */
  #next: string | undefined;
  /** The version that `#content` is, or becomes. */
  #goal: Version | undefined;
  /** Those who told of the newest version. */
  #hints: readonly PeerEndpoint[] = [];
  #subscription: ReturnType<Peer['versions']['follow']> | undefined;
  #failure: Problem | undefined;
  #conflict: Problem | undefined;
  /** Set once `#requireFolder` has passed, with the reason for which the content was paused then. */
  #checked: { readonly reason: string | undefined } | undefined;
  #retryMs = FIRST_RETRY_MS;
  #retryAtMs: number | undefined;
  #heard: { readonly content: PeerContent; readonly forget: () => void } | undefined;
  /** The last content whose arrival was recorded. */
  #arrived: PeerContent | undefined;
  /** If this is true and the content is gone, the user has put another one in its place. */
  #hadContent = false;
  #beginning: Promise<unknown> | undefined;
  #run: { readonly stop: AbortController; readonly ended: Promise<void> } | undefined;

  constructor(saved: SavedFollow, parts: FollowParts) {
    this.#saved = saved;
    this.#parts = parts;
  }

  get path(): string | undefined {
    const { folder, savedAs } = this.#saved;
    return savedAs === undefined ? undefined : join(folder, savedAs);
  }

  get sha1s(): string[] {
    return [...new Set([this.#saved.sha1, this.#next ?? this.#saved.sha1])];
  }

  get saved(): SavedFollow {
    return this.#saved;
  }

  get state(): FollowingState {
    const { sha1, version, newest, isPaused, kept } = this.#saved;
    const problem = isPaused ? undefined : this.#problem;
    const state = isPaused ? 'paused' : problem ? 'waiting' : this.#isWhole ? 'current' : 'updating';
    return {
      sha1: this.#next ?? sha1,
      ...numbersOf(this.isReplaced ? undefined : version, newest),
      state,
      problem: problem ?? this.#conflict ?? null,
      kept,
      leftOut: [],
    };
  }

  /** Whether the user has changed files of the version in the folder. Only an update may replace these, because it keeps them. */
  get isEdited(): boolean {
    return this.#saved.version !== undefined && this.#next === undefined && this.#content?.reason !== undefined;
  }

  /** Whether an update or a restoration of the user has replaced the content. */
  get isReplaced(): boolean {
    const content = this.#content;
    if (!content) return this.#hadContent;
    // The previous version has the same sha1 if only modes or links differ.
    const [there, ours] = [content.version, this.#saved.version];
    const isOther = content.download && ours && (there?.key !== ours.key || there.number < ours.number);
    return this.#hadContent && this.#next === undefined && isOther === true;
  }

  /** Resolves when no update is about to enter the list. The path may have no content until then. */
  async begun(): Promise<void> {
    await Promise.allSettled([this.#beginning]);
  }

  /** Lets the next `start` bring an edited folder back to its version. */
  repair(): void {
    this.#goal = undefined;
    this.#next = this.#saved.sha1;
    this.#arrived = this.#content;
  }

  start(): void {
    this.#saved = { ...this.#saved, isPaused: false, ...(this.isReplaced && { version: undefined }) };
    this.#retryAtMs = undefined;
    this.#retryMs = FIRST_RETRY_MS;
    this.#hadContent = false;
    this.#bell.ring();
    if (this.#run) return;
    const stop = new AbortController();
    this.#run = { stop, ended: this.#loop(stop.signal) };
  }

  async pause(): Promise<void> {
    await this.#stop();
    this.#saved = { ...this.#saved, isPaused: true };
    this.#tell();
  }

  async close(): Promise<void> {
    await this.#stop();
    this.#subscription?.close();
    this.#subscription = undefined;
  }

  async #stop(): Promise<void> {
    this.#run?.stop.abort();
    await this.#run?.ended;
    this.#run = undefined;
    this.#heard?.forget();
    this.#heard = undefined;
  }

  async #loop(stop: AbortSignal): Promise<void> {
    const forget = this.#parts.peer.updates.on(this.#bell.ring);
    const timer = setInterval(() => this.#watchDisk().catch(this.#bell.ring), WATCH_DISK_MS).unref();
    while (!stop.aborted) {
      try {
        await this.#bell.wait(stop, this.#retryAtMs && Math.max(0, this.#retryAtMs - performance.now()));
        await this.#step();
      } catch (error) {
        if (stop.aborted) break;
        this.#failure = problemOf(error);
        if (this.#failure.code === 'UNMOUNTED') this.#retryMs = LOOK_FOR_DISK_MS;
        this.#retryLater();
      }
      this.#tell();
    }
    clearInterval(timer);
    forget();
  }

  async #watchDisk(): Promise<void> {
    const { folder, savedAs } = this.#saved;
    if (savedAs === undefined || (await this.#parts.peer.updates.at({ folder, savedAs }))?.away === undefined) return;
    this.#checked = undefined;
    this.#bell.ring();
  }

  /** Does what the present state asks for, whatever has led to it. */
  async #step(): Promise<void> {
    if (this.isReplaced) return;
    await this.#observe();
    const { newest } = this.#saved;
    const isWaiting = this.#retryAtMs !== undefined && performance.now() < this.#retryAtMs;
    if (isWaiting) return;
    const isRetry = this.#retryAtMs !== undefined;
    this.#retryAtMs = undefined;
    await this.#requireFolder();
    const content = this.#content;
    if (newest && (!content || this.#goal?.number !== newest.number)) {
      if (!content && this.#hadContent) return;
      this.#hadContent = false;
      this.#beginning = this.#begin(newest);
      await this.#beginning;
      this.#bell.ring();
    } else if (content?.reason !== undefined && !this.isEdited && !NEEDS_THE_USER.has(content.reasonCode ?? '')) {
      if (!isRetry) return this.#retryLater();
      await content.resume();
      this.#bell.ring();
    } else if (content?.isManifestMissing) {
      if (!isRetry) return this.#retryLater();
      content.retryManifest();
    }
    this.#failure = undefined;
  }

  /**
   * Refuses a path that no update could change, at the start and after a pause. So a missing disk is not taken for an edit. A folder
   * that is back gets an update, which checks it.
   */
  async #requireFolder(): Promise<void> {
    const { folder, savedAs, isAtomic } = this.#saved;
    const reason = this.#content?.reason;
    if (savedAs === undefined || (this.#checked && this.#checked.reason === reason && !this.#failure)) return;
    await this.#parts.peer.updates.require({ folder, savedAs }, isAtomic);
    const wasAway = this.#failure !== undefined || this.#content?.download === undefined;
    if (wasAway && this.isEdited) this.repair();
    this.#checked = { reason };
  }

  /** Learns the place, the publisher and the progress from the content. */
  async #observe(): Promise<void> {
    const content = this.#content;
    if (content) this.#hadContent = true;
    if (content && content !== this.#heard?.content) {
      this.#heard?.forget();
      this.#heard = { content, forget: content.on(this.#bell.ring) };
    }
    if (content?.savedAs !== undefined && join(content.folder, content.savedAs) !== this.path) {
      this.#saved = { ...this.#saved, folder: content.folder, savedAs: content.savedAs, version: undefined };
    }
    const isDisputed = content?.versionDispute !== undefined && this.#saved.version === undefined;
    if (isDisputed) this.#unpin();
    const version = isDisputed ? undefined : content?.version;
    const isRepairing = content !== undefined && content === this.#arrived && this.#next !== undefined;
    const { newest } = this.#saved;
    if (version && !version.isPrivate && version.key === (newest ?? version).key && !isRepairing) {
      this.#goal = version;
      if (version.number > (newest?.number ?? 0)) this.#saved = { ...this.#saved, newest: version };
    }
    this.#subscribe();
    if (content?.state === 'seeding' && this.#goal && !isRepairing) await this.#arrive(content, this.#goal);
  }

  /** The first peer of a download may have lied about its publisher. */
  #unpin(): void {
    this.#saved = { ...this.#saved, newest: undefined };
    this.#goal = undefined;
    this.#subscription?.close();
    this.#subscription = undefined;
  }

  #subscribe(): void {
    const { newest, peers } = this.#saved;
    if (!newest) return;
    this.#subscription ??= this.#parts.peer.versions.follow(newest, {
      peers: [...(this.#content?.versions.known.tellers ?? []), ...peers.map((each) => ({ ...each, isNamed: true }))],
      onVersion: ({ version, peers: hints }) => {
        if (version.number <= this.#saved.newest!.number) return;
        this.#saved = { ...this.#saved, newest: version };
        this.#hints = hints;
        this.#conflict = undefined;
        this.#retryAtMs = undefined;
        this.#bell.ring();
        if (!this.#run) this.#tell();
      },
      onProblem: (message) => {
        this.#conflict = { code: 'CONFLICT', message };
        this.#tell();
      },
    });
  }

  async #arrive(content: PeerContent, version: Version): Promise<void> {
    if (content === this.#arrived && version.number === this.#saved.version?.number) return;
    const all = [...this.#saved.kept, ...(content === this.#arrived ? [] : (content.update?.kept ?? []))];
    const last = all.slice(-MAX_LISTED);
    // The user has dealt with those that are gone.
    const found = await Promise.all(last.map(({ keptAs }) => lstat(keptAs).catch(() => undefined)));
    this.#saved = { ...this.#saved, sha1: content.sha1, version, kept: last.filter((_, at) => found[at]) };
    this.#arrived = content;
    this.#next = undefined;
    this.#retryMs = FIRST_RETRY_MS;
    this.#retryAtMs = undefined;
    this.#failure = undefined;
    // Tell of this version, even if the next one begins immediately.
    this.#tell();
  }

  async #begin(version: Version): Promise<void> {
    const { peer, get, remove } = this.#parts;
    const { sha1, folder, savedAs, peers, files, isAtomic } = this.#saved;
    const first = peer.content(sha1);
    const [name, trackers] = [first?.name ?? savedAs, first?.tiers.flat() ?? []];
    const wanted = { infoHash: parseInfoHash(version.sha1), name, trackers, peers: [], neighbours: this.#hints };
    const choices = { keepsEdits: true, ...(files && { wants: this.#parts.fileFilter(files) }) };
    const options = { folder, peers, version, choices, isAtomic };
    let content: PeerContent;
    if (savedAs !== undefined && (isAtomic || (await peer.updates.at({ folder, savedAs })) !== undefined)) {
      // Another process of the user publishes this path. An update would put aside what the user has saved since.
      const path = join(folder, savedAs);
      if (peer.isKeyOf(path, version.key)) throw sharedError(path);
      content = await peer.updates.start({ folder, savedAs }, wanted, options);
      this.#next = content.sha1;
    } else {
      // Nothing of the first version has arrived yet.
      if (first) await remove(sha1);
      const named = { ...wanted, saveAs: savedAs ?? first?.saveAs };
      content = await (isAtomic ? peer.updates.startIn(folder, named, options) : get(named, options));
      this.#saved = { ...this.#saved, sha1: content.sha1 };
    }
    // An earlier run may have begun this update, and paused it.
    if (content.isPausedByHand) await peer.resume(content.sha1);
    this.#goal = version;
    this.#arrived = undefined;
  }

  #retryLater(): void {
    this.#retryAtMs = performance.now() + this.#retryMs;
    this.#retryMs = Math.min(LONGEST_RETRY_MS, 2 * this.#retryMs);
  }

  #tell(): void {
    const { state, version, problem } = this.state;
    const told = state === 'waiting' ? 'failed' : state === 'changing' ? 'updating' : state;
    this.#subscription?.report({ number: version ?? 0, state: told, ...(problem && { problem: problem.code }) });
    this.#parts.onChange();
  }

  get #content(): PeerContent | undefined {
    return this.#parts.peer.content(this.#next ?? this.#saved.sha1);
  }

  get #isWhole(): boolean {
    const { version, newest } = this.#saved;
    const isNewest = version !== undefined && version.number === newest?.number;
    return isNewest && this.#next === undefined && this.#content?.version?.number === version.number;
  }

  get #problem(): Problem | undefined {
    const content = this.#content;
    if (this.isReplaced) {
      return {
        code: 'REPLACED',
        message: `${this.path} has another version by your choice; resume it to follow again`,
      };
    }
    if (this.#failure || !content) return this.#failure;
    const { name = content.sha1, reason, reasonCode = 'PAUSED', state, version, versionDispute } = content;
    if (reason !== undefined && reasonCode === 'OTHER_PUBLISHER') return { code: reasonCode, message: reason };
    if (reason !== undefined && this.isEdited) {
      if (reason !== this.#checked?.reason && this.#run) return undefined;
      const message = `files of ${this.path} were changed here, so it is not passed on to others. The next version keeps your edits under other names`;
      return { code: 'EDITED', message };
    }
    if (reason !== undefined) return { code: reasonCode, message: `${name} is incomplete: ${reason}` };
    if (this.#isWhole && content.download?.manifest.isMissing) {
      const message = `${this.path} has all its bytes, but no peer has sent its modes, times, links and empty folders yet`;
      return { code: 'NO_MANIFEST', message };
    }
    if (this.#saved.newest) return undefined;
    if (versionDispute !== undefined) return { code: 'DISPUTED', message: versionDispute };
    if (content.isPrivate) return { code: 'NO_VERSIONS', message: `${name} is private, so it cannot be followed` };
    if (state !== 'seeding' || version) return undefined;
    const why = 'none of its peers knows a version of it. Its publisher must share it with Swarmkeeper 0.3.0 or later';
    return { code: 'NO_VERSIONS', message: `${name} is complete, but cannot be followed: ${why}` };
  }
}
