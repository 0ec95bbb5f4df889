import { randomBytes } from 'node:crypto';
import { join, resolve } from 'node:path';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { Logger } from '../../../runtime/logger.ts';
import type { PeerContent } from '../../content/peer-content.ts';
import type { Peer } from '../../control/peer.ts';
import type { Source, SourceChoices } from '../../disk/tree/source.ts';
import { FollowedFolder, type FollowParts } from './followed-folder.ts';
import type { FollowingState } from './following.ts';
import type { FollowingFile, SavedFollow, SavedFollowing, SavedWatch } from './following-file.ts';
import { WatchedSource, type WatchParts } from './source/watched-source.ts';

const ID_BYTES = 8;
/** The sha1s of this many versions still name a path, besides the first one. A caller may act while the next version appears. */
const MAX_FORMER = 20;

export type AnyFollowing = WatchedSource | FollowedFolder;

export interface WatchOptions extends SourceChoices {
  readonly trackers?: readonly string[] | undefined;
  readonly onProgress?: ((done: number, total: number) => void) | undefined;
  readonly onSecrets?: ((paths: readonly string[]) => void) | undefined;
}

export interface FollowingsParts<Shared>
  extends Pick<WatchParts, 'pace' | 'watchFolder'>,
    Pick<FollowParts, 'fileFilter'> {
  readonly peer: Peer;
  /** Undefined if the peer forgets its contents when it closes. */
  readonly file: FollowingFile | undefined;
  readonly logger: Logger;
  /** Contents are added and removed through these, so that listeners hear of it. */
  share(path: string, options: WatchOptions & { source: Source; signal: AbortSignal }): Promise<Shared>;
  readonly get: Peer['get'];
  readonly own?: WatchParts['own'];
  remove(sha1: string, deletesFiles?: boolean): Promise<void>;
  /** The status of this content has changed. */
  onChange(content: PeerContent): void;
  onSaved?(saved: SavedFollowing): void;
}

/** The paths that a peer watches or follows. */
export class Followings<Shared extends { readonly sha1: string }> {
  readonly #parts: FollowingsParts<Shared>;
  /** Each with its sha1s so far, the oldest first. */
  readonly #all = new Map<AnyFollowing, Set<string>>();
  /** The calls of `watch` under way, by path. */
  readonly #starting = new Map<string, Promise<unknown>>();
  #isClosed = false;
  #hasWarned = false;

  /** @param saved by an earlier run */
  constructor(parts: FollowingsParts<Shared>, saved: readonly SavedFollowing[]) {
    this.#parts = parts;
    for (const each of saved) {
      const following = each.role === 'watch' ? this.#watcher(each, each) : this.#follower(each);
      // A release that knows nothing of following may have removed the content.
      const isThere = parts.peer.contents.some((content) => isAbout(following, content));
      // The first version of `--atomic` is not in the list while its disk is away.
      const isFirst = each.role === 'follow' && each.isAtomic && each.newest && !each.version;
      if (isThere || isFirst) this.#all.set(following, new Set([each.sha1]));
    }
  }

  /** Continues the paths of the earlier run. */
  start(): void {
    for (const following of this.#all.keys()) if (!following.saved.isPaused) following.start();
  }

  /** Returns the path that a content belongs to, or that had this sha1 not long ago. */
  find(sha1: string): AnyFollowing | undefined {
    const content = this.#parts.peer.content(sha1);
    const all = [...this.#all.keys()];
    if (!content) return all.findLast((each) => this.#all.get(each)!.has(sha1));
    return all.findLast((each) => isAbout(each, content));
  }

  /** Returns the content that stands for a path now. */
  async contentOf(following: AnyFollowing): Promise<PeerContent | undefined> {
    const { peer } = this.#parts;
    if (following instanceof FollowedFolder) await following.begun();
    return peer.content(following.state.sha1) ?? peer.contents.find((each) => isAbout(following, each));
  }

  at(path: string): AnyFollowing | undefined {
    return this.#all.keys().find((each) => each.path === path);
  }

  statusOf({ sha1 }: PeerContent): (FollowingState & Pick<SavedFollowing, 'id' | 'role'>) | undefined {
    const following = this.#all.size === 0 ? undefined : this.find(sha1);
    return following && { id: following.saved.id, role: following.saved.role, ...following.state };
  }

  /** Shares a path, and then each change of it. A path that is watched already starts anew. @throws as `WatchedSource.publishFirst` */
  watch(typed: string, options: WatchOptions, signal: AbortSignal): Promise<Shared> {
    const path = resolve(typed);
    const started = Promise.allSettled([this.#starting.get(path)])
      .then(() => this.#watch(path, options, signal))
      .finally(() => this.#starting.get(path) === started && this.#starting.delete(path));
    this.#starting.set(path, started);
    return started;
  }

  /** Follows a download, complete or not. @throws the system's error if this cannot be saved */
  async follow(
    download: PeerContent,
    peers: readonly PeerEndpoint[],
    files?: readonly string[],
    isAtomic?: boolean,
  ): Promise<FollowedFolder> {
    const { sha1, folder, savedAs, isPausedByHand: isPaused } = download;
    const named = peers.map(({ host, port }) => ({ host, port }));
    const following = this.#follower({
      role: 'follow',
      id: newId(),
      sha1,
      folder,
      savedAs,
      isPaused,
      peers: named,
      files,
      ...(isAtomic && { isAtomic }),
      kept: [],
    });
    await this.#add(following);
    return following;
  }

  async pause(following: AnyFollowing): Promise<void> {
    await following.pause();
    for (const sha1 of following.sha1s) await this.#parts.peer.pause(sha1);
    await this.#save();
  }

  /** @param resume resumes one content, perhaps in another place */
  async resume(following: AnyFollowing, resume: (sha1: string) => Promise<void>): Promise<void> {
    await following.close();
    try {
      if (following instanceof FollowedFolder && following.isEdited) following.repair();
      else for (const sha1 of following.sha1s) if (this.#parts.peer.content(sha1)) await resume(sha1);
    } finally {
      if (this.#all.has(following) && !this.#isClosed) following.start();
    }
    this.#changed(following);
    await this.#save();
  }

  /** Ends the watching or following, and an update under way. Returns the sha1 of the content that stays. */
  async end(following: AnyFollowing): Promise<string> {
    const { peer, onChange } = this.#parts;
    await following.close();
    const { saved } = following;
    let { sha1 } = saved;
    if (saved.role === 'follow' && saved.savedAs !== undefined) {
      const place = { folder: saved.folder, savedAs: saved.savedAs };
      await peer.updates.cancel(place);
      sha1 = (await peer.updates.at(place))?.sha1 ?? sha1;
    }
    this.#all.delete(following);
    const content = peer.content(sha1);
    if (content) onChange(content);
    await this.#save();
    return sha1;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled(this.#starting.values());
    await Promise.all(this.#all.keys().map((each) => each.close()));
    await this.#save().catch((error) => this.#warn(error));
  }

  async #watch(path: string, options: WatchOptions, signal: AbortSignal): Promise<Shared> {
    const { exclude, followLinks, trackers, onProgress, onSecrets } = options;
    const former = this.at(path);
    if (former instanceof FollowedFolder) {
      throw refusal(
        'FOLLOWED',
        `${path} follows another publisher; remove it from the peer before you publish it yourself`,
      );
    }
    await former?.close();
    const nothingYet = { sha1: '', mounts: [], isDirect: false, isPaused: false };
    const saved = { ...nothingYet, id: former?.saved.id ?? newId(), path, exclude, followLinks, trackers };
    let shared: Shared | undefined;
    const first = { exclude, followLinks, trackers, onProgress, onSecrets };
    const following = this.#watcher({ ...saved, role: 'watch' }, first, (result) => {
      shared = result;
    });
    try {
      await following.publishFirst(signal);
    } catch (error) {
      await following.close();
      if (former && !former.saved.isPaused && !this.#isClosed) former.start();
      throw error;
    }
    first.onProgress = undefined;
    if (former) this.#all.delete(former);
    await this.#add(following);
    return shared!;
  }

  async #add(following: AnyFollowing): Promise<void> {
    this.#all.set(following, new Set(following.sha1s));
    if (this.#isClosed) await following.close();
    else if (!following.saved.isPaused) following.start();
    this.#changed(following);
    await this.#save();
  }

  #watcher(saved: SavedWatch, options: WatchOptions, onShared?: (shared: Shared) => void): WatchedSource {
    const { peer, share, own, pace, watchFolder } = this.#parts;
    const { path, exclude, followLinks, trackers } = saved;
    const following: WatchedSource = new WatchedSource(saved, {
      content: (sha1) => peer.content(sha1),
      publish: async (source, signal) => {
        const { onProgress, onSecrets } = options;
        const shared = await share(path, { exclude, followLinks, trackers, onProgress, onSecrets, source, signal });
        const content = peer.content(shared.sha1);
        if (content?.download && content.sharedPath !== path) {
          const other = join(content.folder, content.download.savedAs);
          const how = content.sharedPath
            ? `shares the same files from ${other}`
            : `has downloaded the same files to ${other}`;
          throw refusal(
            'ELSEWHERE',
            `${path} cannot be published, because the peer ${how}; remove ${shared.sha1} first`,
          );
        }
        onShared?.(shared);
        return shared.sha1;
      },
      keepPublishing: (key) => peer.versions.keepPublishing(key),
      onChange: () => this.#changed(following),
      own,
      pace,
      watchFolder,
    });
    return following;
  }

  #follower(saved: SavedFollow): FollowedFolder {
    const { peer, get, remove, fileFilter } = this.#parts;
    const parts = { peer, get, remove, fileFilter, onChange: () => this.#changed(following) };
    const following: FollowedFolder = new FollowedFolder(saved, parts);
    return following;
  }

  #changed(following: AnyFollowing): void {
    const sha1s = this.#all.get(following);
    if (!sha1s) return;
    const { path, state } = following;
    let isEarlier = true;
    for (const other of this.#all.keys()) {
      if (other === following) isEarlier = false;
      else if (other instanceof FollowedFolder && path !== undefined && other.path === path) {
        // The user follows another publisher there now. The next version of the former one would undo that.
        if (!other.isReplaced && !(isEarlier && state.key !== null)) continue;
        this.#all.delete(other);
        void other.close();
      }
    }
    this.#parts.onSaved?.(following.saved);
    for (const sha1 of following.sha1s) {
      sha1s.add(sha1);
      const content = this.#parts.peer.content(sha1);
      if (content) this.#parts.onChange(content);
    }
    for (const sha1 of [...sha1s].slice(1, -MAX_FORMER)) sha1s.delete(sha1);
    this.#save().catch((error) => this.#warn(error));
  }

  async #save(): Promise<void> {
    await this.#parts.file?.save([...this.#all.keys()].map(({ saved }) => saved));
    this.#hasWarned = false;
  }

  /** The next run finds the newer state by itself, from the contents and the disk. */
  #warn({ message }: Error): void {
    if (!this.#hasWarned) this.#parts.logger.warn(`cannot save the state of watched and followed folders: ${message}`);
    this.#hasWarned = true;
  }
}

/** A new version is in the list before its `Following` knows its sha1, so the path counts too. */
function isAbout(following: AnyFollowing, content: PeerContent): boolean {
  if (following.sha1s.includes(content.sha1)) return true;
  const name = content.savedAs ?? (following instanceof WatchedSource && !content.saveAs ? content.name : undefined);
  return name !== undefined && !content.isPrivate && join(content.folder, name) === following.path;
}

function newId(): string {
  return randomBytes(ID_BYTES).toString('hex');
}

function refusal(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}
