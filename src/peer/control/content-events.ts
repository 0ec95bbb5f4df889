import { isDeepStrictEqual } from 'node:util';
import type { ContentStatus, FollowingStatus, PeerEvent } from './peer-control.ts';

type Listener = (event: PeerEvent) => void;

/** What the listeners know about a content. */
interface Told extends Pick<ContentStatus, 'state' | 'reason'> {
  /** `bytesDone` when it was last complete. */
  readonly completeBytes: number | undefined;
  readonly takenCount: number;
}

/**
 * Turns the statuses of contents into events, for both implementations of `PeerControl`. Listeners run in microtasks of their own, so
 * one that throws or calls the peer cannot interrupt a change.
 */
export class ContentEvents {
  readonly #told = new Map<string, Told>();
  /** What the listeners know about watched and followed paths, by their ID. */
  readonly #followings = new Map<string, FollowingStatus>();
  /** By the sha1 that they listen to; undefined for all contents. */
  readonly #listeners = new Map<string | undefined, Set<Listener>>();

  get hasListeners(): boolean {
    return this.#listeners.size > 0;
  }

  /** @param sha1 if given, the listener hears nothing about other contents */
  on(listener: Listener, sha1?: string): () => void {
    const listeners = this.#listeners.get(sha1) ?? new Set();
    // A function of its own, so that the same listener can be added twice.
    const added: Listener = (event) => listeners.has(added) && listener(event);
    this.#listeners.set(sha1, listeners.add(added));
    return () => {
      if (listeners.delete(added) && listeners.size === 0) this.#listeners.delete(sha1);
    };
  }

  /** Starts anew with these contents, without any event. */
  reset(contents: readonly ContentStatus[]): void {
    this.#told.clear();
    this.#followings.clear();
    for (const content of contents) this.#remember(content);
    for (const { following } of contents) if (following) this.#followings.set(following.id, following);
  }

  /** Reports how these contents differ from the known ones. */
  replace(contents: readonly ContentStatus[]): void {
    const present = new Set(contents.map(({ sha1 }) => sha1));
    for (const sha1 of this.#told.keys()) if (!present.has(sha1)) this.remove(sha1);
    for (const content of contents) this.update(content);
  }

  /** Reports a content if it is new or has another state. */
  update(content: ContentStatus): void {
    const { sha1, state, reason, bytesDone, downloaded, reused = 0, taken } = content;
    const before = this.#told.get(sha1);
    this.#remember(content);
    if (before?.state !== state || before.reason !== reason) this.#tell({ type: 'state', content }, [undefined, sha1]);
    const hasArrived = state === 'seeding' && downloaded + reused > 0 && bytesDone > (before?.completeBytes ?? -1);
    if (hasArrived) this.#tell({ type: 'done', content }, [undefined, sha1]);
    if (taken?.isNew && taken.count > (before?.takenCount ?? 0))
      this.#tell({ type: 'taken', content }, [undefined, sha1]);
    this.#updateFollowing(content);
  }

  #updateFollowing(content: ContentStatus): void {
    const { sha1, following } = content;
    if (following?.sha1 !== sha1) return;
    const before = this.#followings.get(following.id);
    if (isDeepStrictEqual(following, before)) return;
    this.#followings.set(following.id, following);
    this.#tell({ type: 'following', content }, [undefined, sha1]);
    const isNew = following.version !== null && following.version !== before?.version;
    if (isNew) this.#tell({ type: 'version', content }, [undefined, sha1]);
  }

  remove(sha1: string): void {
    this.#told.delete(sha1);
    this.#tell({ type: 'removed', sha1 }, [undefined, sha1]);
  }

  close(): void {
    this.#tell({ type: 'closed' }, [...this.#listeners.keys()]);
  }

  #remember({ sha1, state, reason, bytesDone, taken }: ContentStatus): void {
    const completeBytes = state === 'seeding' || taken ? bytesDone : this.#told.get(sha1)?.completeBytes;
    this.#told.set(sha1, { state, reason, completeBytes, takenCount: taken?.count ?? 0 });
  }

  #tell(event: PeerEvent, to: readonly (string | undefined)[]): void {
    for (const key of to) for (const listener of this.#listeners.get(key) ?? []) queueMicrotask(() => listener(event));
  }
}
