// A publisher may leave before anybody has all of its newest version. A follower then first takes the newest version
// that some peer has completely. That download reuses what was fetched of the newest version. The rest is dropped, and
// fetched again later.

import type { Version } from '../../peer/base/versions/version.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import type { StallCode } from '../../peer/content/stall-reason.ts';
import { Backoff } from '../../runtime/backoff.ts';
import type { PathParts } from '../entries/path-parts.ts';
import type { VersionedPath } from '../entries/versioned-path.ts';
import type { WholeVersion } from '../versions/whole-version.ts';

const SEARCH = { firstMs: 5_000, longestMs: 60_000 };
/** These stalls have a local cause, so another version would stall too. */
const LOCAL_STALLS: ReadonlySet<StallCode> = new Set([
  'NO_ADDRESS',
  'OTHER_NETWORK',
  'DISK',
  'FILE_OPEN',
  'PREPARING',
  'FINISHING',
]);

export type FallbackParts = Pick<PathParts, 'scope' | 'manager' | 'contents' | 'versions'>;

/** Returns whether a download stands still because no peer sends what it lacks. */
export function isStarved({ stall, reasonCode }: PeerContent): boolean {
  return reasonCode === 'NO_MANIFEST' || (stall !== undefined && !LOCAL_STALLS.has(stall.code));
}

/** Chooses the earlier version that a follower takes while the newest is starved. A restart forgets the choice. */
export class Fallback {
  readonly #parts: FallbackParts;
  /** The sha1s that were chosen since the last `reset`, in their order. */
  #tried: string[] = [];
  readonly #overtaken = new WeakSet<PeerContent>();
  /** On the monotonic clock. */
  #searchAtMs = 0;
  readonly #searchDelay = new Backoff(SEARCH);

  constructor(parts: FallbackParts) {
    this.#parts = parts;
  }

  get isDue(): boolean {
    return this.#parts.scope.clock.now() >= this.#searchAtMs;
  }

  isChosen({ sha1 }: PeerContent): boolean {
    return sha1 === this.#tried.at(-1);
  }

  /** Call this when the follower leaves a download for another version. */
  overtake(content: PeerContent): void {
    this.#overtaken.add(content);
  }

  /** Call this when a version has arrived, or a newer one is known. */
  reset(): void {
    this.#tried = [];
    this.#searchAtMs = 0;
    this.#searchDelay.reset();
  }

  /**
   * Asks the network for a whole version that is newer than the one in the folder. The folder's own version is the last
   * choice, if it was never reported as arrived.
   * @param had the last version that the follower has seen arrive
   * @throws the signal's reason; {@link StoreError}
   */
  async choose(
    { name, newest, had }: { readonly name: string; readonly newest: Version; readonly had: Version | undefined },
    path: VersionedPath | undefined,
    signal: AbortSignal,
  ): Promise<WholeVersion | undefined> {
    const { versions, scope } = this.#parts;
    const above = Math.max(had?.number ?? 0, await this.#numberAt(path, newest.key));
    const newer = above + 1 < newest.number ? await versions.whole(name, newest, above, signal) : [];
    const found = had ? newer : [...newer, ...this.#overtakenAt(path, newest.key)];
    this.#searchAtMs = scope.clock.now() + this.#searchDelay.next();
    // A peer that claims a version and does not send it must not hide the others.
    const chosen = found.find(({ sha1 }) => !this.#tried.includes(sha1));
    this.#tried = chosen ? [...this.#tried, chosen.sha1] : [];
    return chosen;
  }

  /**
   * Returns the first download if it got its last piece just as a newer version replaced it. Its arrival was then never
   * reported, and its files may still have temporary names.
   */
  #overtakenAt(path: VersionedPath | undefined, key: string): WholeVersion[] {
    const content = this.#parts.contents.get(path?.present ?? '');
    if (!content?.download?.picker.isDone || !this.#overtaken.has(content)) return [];
    const { sha1, version } = content;
    return version?.key === key ? [{ sha1, version }] : [];
  }

  /** Returns the number that the folder has, perhaps from before the following; 0 if it has no whole one of this key. */
  async #numberAt(path: VersionedPath | undefined, key: string): Promise<number> {
    const { contents, manager } = this.#parts;
    const record = await path?.record();
    if (!record) return 0;
    const lacksPieces = contents.get(record.sha1)?.download?.picker.isDone === false;
    if (lacksPieces && (await manager.storage.isUnfinished(record.sha1))) return 0;
    const { version } = await contents.versionOf(record.sha1);
    // An unsigned download may be any version.
    if (!version) return Number.POSITIVE_INFINITY;
    return version.key === key ? version.number : 0;
  }
}
