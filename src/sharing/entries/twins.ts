// Equal files that are shared from two paths have one sha1, so that their peers meet in one swarm. Only one path serves
// it. The other one is its twin: that entry keeps its torrent, and takes over when the first changes or leaves. It then
// opens like a share after a restart, so it publishes nothing that the user has not shared.

import type { PeerContent, PeerContentOptions } from '../../peer/content/peer-content.ts';
import { stateTable } from '../../peer/disk/state-table.ts';
import { readMetainfo } from '../../peer/store/base/local-metainfo.ts';
import { KeyedQueue } from '../../runtime/queue.ts';
import { untilAborted } from '../../runtime/until-aborted.ts';
import { mayExist } from '../base/may-exist.ts';
import type { Entries } from './entries.ts';
import { type Entry, PlacedEntry } from './entry.ts';
import { type StoredTwin, withValue } from './entry-record.ts';
import type { PathParts } from './path-parts.ts';
import { isMovedAway, isStaleShare } from './same-bytes.ts';

interface Share extends Pick<PeerContentOptions, 'manifest' | 'version' | 'follows'> {
  readonly metainfo: Uint8Array;
  readonly sharedMs: number;
  readonly isPaused?: boolean;
  readonly hasChanged?: boolean | undefined;
}

/** Methods throw `StoreError`. */
export class Twins {
  /** The layer that has the deliveries sets this. */
  isDelivered: (sha1: string) => boolean = () => false;
  readonly #entries: Entries;
  readonly #parts: PathParts;
  readonly #bySha1 = new Map<string, readonly PlacedEntry[]>();
  readonly #reserved = new WeakSet<PeerContent>();
  readonly #locks = new KeyedQueue<string>();
  /** The sha1s that have left the list, while an update still needs their rows. */
  readonly #leaving = new Set<string>();

  constructor(entries: Entries, parts: PathParts) {
    this.#entries = entries;
    this.#parts = parts;
    parts.contents.on((sha1) => {
      for (const each of [sha1, ...this.#leaving])
        if (this.#bySha1.has(each)) parts.scope.spawn(() => this.#review(each));
    });
  }

  /** Call this once the contents of earlier runs are open. */
  async restore(): Promise<void> {
    for (const entry of this.#entries.all.filter((each) => each instanceof PlacedEntry)) {
      for (const sha1 of entry.twinSha1s) this.#bySha1.set(sha1, [...this.of(sha1), entry]);
    }
    for (const sha1 of [...this.#bySha1.keys()]) await this.#review(sha1);
  }

  of(sha1: string): readonly PlacedEntry[] {
    return this.#bySha1.get(sha1) ?? [];
  }

  /** Returns whether followers or a coming offer depend on which path serves a content. */
  readonly hasAudience = (content: PeerContent): boolean => {
    const isWatched = this.#entries.of(content)?.source?.saved.role === 'watch' && !content.isPrivate;
    return isWatched || this.#reserved.has(content);
  };

  /** Takes note that a content is about to be delivered. */
  reserve(content: PeerContent): void {
    this.#reserved.add(content);
  }

  /** Call this once the delivery has recorded which path it is for. */
  endReservation(content: PeerContent): void {
    this.#reserved.delete(content);
  }

  /** Runs a task that decides which path serves a sha1. It must wait neither for a loop nor for another such task. */
  locked<Result>(sha1: string, task: () => Promise<Result>): Promise<Result> {
    return this.#locks.run(sha1, task);
  }

  /** Call this, `addOpen` and `drop` only within `locked`. */
  async add(path: string, sha1: string, share: Share): Promise<void> {
    const { version, follows, sharedMs, hasChanged, isPaused = false } = share;
    const metainfo = Buffer.from(share.metainfo).toString('base64');
    const manifest = share.manifest && Buffer.from(share.manifest).toString('base64');
    await this.#save(this.#entries.atPath(path), sha1, {
      metainfo,
      manifest,
      version,
      follows,
      sharedMs,
      hasChanged,
      isPaused,
    });
  }

  /** Makes a twin of an open share that is about to leave the list. */
  async addOpen(content: PeerContent): Promise<void> {
    const { sha1, sharedPath, sharedAt, version, place, wanted, isPausedByHand } = content;
    const { storage } = this.#parts.manager;
    await this.add(sharedPath!, sha1, {
      metainfo: wanted.metainfo!,
      manifest: await storage.of(sha1).manifestBytes(),
      version,
      follows: (await storage.recordAt(place!))?.follows,
      sharedMs: sharedAt!,
      hasChanged: isStaleShare(content) || undefined,
      isPaused: isPausedByHand,
    });
    // The user may have removed it meanwhile.
    if (this.#parts.contents.get(sha1) !== content) await this.drop(this.#entries.atPath(sharedPath!), sha1);
  }

  async drop(entry: PlacedEntry, sha1: string): Promise<void> {
    if (entry.saved?.twins?.[sha1]) await this.#save(entry, sha1, undefined);
  }

  /** Ends the twins of a sha1 for the user. @param only by default, all of them */
  async remove(sha1: string, only?: Entry): Promise<void> {
    await this.locked(sha1, async () => {
      for (const entry of this.of(sha1).filter((each) => each === (only ?? each))) {
        await this.drop(entry, sha1);
        this.#entries.endIfEmpty(entry);
      }
    });
  }

  /** Removes a content. If a twin takes over, the sha1 never leaves the list, and its link stays. */
  async release(content: PeerContent, deletesFiles: boolean): Promise<void> {
    const { sha1 } = content;
    const { contents } = this.#parts;
    if (!this.#bySha1.has(sha1)) return await contents.remove(sha1, deletesFiles);
    const entry = this.#entries.of(content);
    await this.locked(sha1, async () => {
      // Another path may have taken its place meanwhile.
      if (entry instanceof PlacedEntry) await this.drop(entry, sha1);
      const listed = contents.get(sha1);
      if (listed && this.#entries.of(listed) === entry) await this.#handOver(listed, deletesFiles);
    });
    // A script may use the link as soon as its command has ended. The list shows a failure.
    const successor = contents.get(sha1);
    if (successor) await Promise.allSettled([untilAborted(successor.settled(), this.#parts.scope.signal)]);
  }

  async #save(entry: PlacedEntry, sha1: string, twin: StoredTwin | undefined): Promise<void> {
    await entry.save({ twins: withValue(entry.saved?.twins, sha1, twin) });
    const all = [...this.of(sha1).filter((each) => each !== entry), ...(twin ? [entry] : [])];
    if (all.length > 0) this.#bySha1.set(sha1, all);
    else this.#bySha1.delete(sha1);
    this.#parts.contents.tell(sha1);
  }

  /** Lets a twin take over if that is due. Never rejects: the next change or start tries again. */
  async #review(sha1: string): Promise<void> {
    const { contents, manager, scope } = this.#parts;
    const review = async () => {
      this.#leaving.delete(sha1);
      const listed = await contents.settled(sha1);
      const entry = this.#entries.withSha1(sha1);
      // A kill or a failure has come between two steps.
      if (listed && entry instanceof PlacedEntry) await this.drop(entry, sha1);
      if (!this.#bySha1.has(sha1) || scope.isClosed) return;
      if (listed) return await this.#replaceIfLost(listed);
      this.#leaving.add(sha1);
      if (await manager.storage.storedVersion(sha1)) return;
      this.#leaving.delete(sha1);
      await this.#takeOver(sha1, false);
    };
    await this.locked(sha1, review).catch((error) =>
      scope.logger.warn(`cannot serve ${sha1} from another path: ${error.message}`),
    );
  }

  async #replaceIfLost(listed: PeerContent): Promise<void> {
    const { contents, manager, versions, scope } = this.#parts;
    const { sha1, state, download, reason, place, version } = listed;
    const entry = this.#entries.of(listed)!;
    const cannotOpen = !download && reason !== undefined && place && (await manager.storage.recordAt(place))?.isShared;
    const isLost = cannotOpen || isStaleShare(listed) || (await isMovedAway(listed));
    if (!isLost || entry.source || entry.next !== undefined) return;
    const intact = this.of(sha1).filter((each) => !hasChanged(each, sha1));
    if (!(await Promise.all(intact.map(({ path }) => mayExist(path)))).includes(true)) return;
    // The user may have resumed it meanwhile.
    if (listed.state !== state) return;
    scope.logger.warn(`${entry.path} has changed or is gone, so its copy is served instead`);
    if (version) versions.withdraw(version);
    if (listed.sharedPath === undefined) return await this.#handOver(listed, false);
    await this.addOpen(listed);
    if (contents.get(sha1) !== listed) return;
    await contents.handingOver(sha1, async () => {
      await contents.retire(listed, true);
      await this.#takeOver(sha1, listed.isPausedByHand);
    });
  }

  #handOver({ sha1, isPausedByHand }: PeerContent, deletesFiles: boolean): Promise<void> {
    const { contents } = this.#parts;
    return contents.handingOver(sha1, async () => {
      await contents.remove(sha1, deletesFiles);
      await this.#takeOver(sha1, isPausedByHand);
    });
  }

  /** If the files of that twin have changed too, the next review passes the sha1 on, or the list shows the problem. */
  async #takeOver(sha1: string, wasPaused: boolean): Promise<void> {
    const { contents, publisher, scope } = this.#parts;
    const intactFirst = this.of(sha1).toSorted((a, b) => Number(hasChanged(a, sha1)) - Number(hasChanged(b, sha1)));
    for (const entry of intactFirst) {
      const isThere = await mayExist(entry.path);
      if (contents.get(sha1)) return;
      if (isThere) {
        const twin = entry.saved!.twins![sha1];
        const content = await contents.add(
          optionsOf(entry, twin),
          twin.isPaused || wasPaused ? 'paused' : 'run',
          'pause',
        );
        publisher?.restore(content);
      } else scope.logger.warn(`${entry.path} is gone, so it is no longer shared`);
      await this.drop(entry, sha1);
    }
  }
}

function hasChanged({ saved }: Entry, sha1: string): boolean {
  return saved?.twins?.[sha1]?.hasChanged === true;
}

export function torrentOf({ metainfo, manifest }: StoredTwin): Pick<Share, 'metainfo' | 'manifest'> {
  const bytesOf = (text: string) => new Uint8Array(Buffer.from(text, 'base64'));
  return { metainfo: bytesOf(metainfo), manifest: manifest === undefined ? undefined : bytesOf(manifest) };
}

/** Even an upload now counts as the user's own files, because edits went unnoticed while it waited. */
function optionsOf({ place }: PlacedEntry, twin: StoredTwin): PeerContentOptions {
  const { version, follows, sharedMs } = twin;
  const torrent = torrentOf(twin);
  const { infoHash, files } = readMetainfo(torrent.metainfo).info;
  // No state is known, so the store hashes every file.
  const hashedStates = stateTable(files.length);
  return {
    ...torrent,
    infoHash,
    folder: place.folder,
    hashedStates,
    version,
    follows,
    sharedMs,
    areTrackersTyped: true,
  };
}
