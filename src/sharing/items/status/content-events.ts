// Turns the statuses of contents into events, for both implementations of `PeerControl`. Listeners run in microtasks of
// their own, so one that throws or calls the peer cannot interrupt a change.

import { isDeepStrictEqual } from 'node:util';
import { Emitter } from '../../../runtime/emitter.ts';
import type { ContentStatus, FollowingStatus, PeerEvent } from '../../base/peer-control.ts';

type Listener = (event: PeerEvent) => void;

/** What the listeners know about a content. */
interface Reported extends Pick<ContentStatus, 'id' | 'folder' | 'state' | 'reason' | 'stall'> {
  /** `bytesDone` when it was last complete. */
  readonly completeBytes: number | undefined;
  readonly takenCount: number;
}

export class ContentEvents {
  readonly #reported = new Map<string, Reported>();
  /** What the listeners know about watched and followed paths, by their ID. */
  readonly #followings = new Map<string, FollowingStatus>();
  /** By the sha1 that they listen to; undefined for all contents. */
  readonly #listeners = new Map<string | undefined, Emitter<PeerEvent>>();

  get hasListeners(): boolean {
    return this.#listeners.size > 0;
  }

  /** Returns whether the listeners know a content. */
  has(sha1: string): boolean {
    return this.#reported.has(sha1);
  }

  /** @param sha1 if given, the listener gets no events of other contents */
  on(listener: Listener, sha1?: string): () => void {
    const emitter = this.#listeners.get(sha1) ?? new Emitter();
    this.#listeners.set(sha1, emitter);
    let isListening = true;
    const remove = emitter.on((event) => queueMicrotask(() => isListening && listener(event)));
    return () => {
      remove();
      if (isListening && !emitter.hasListeners) this.#listeners.delete(sha1);
      isListening = false;
    };
  }

  /** Starts anew with these contents, without any event. */
  reset(contents: readonly ContentStatus[]): void {
    this.#reported.clear();
    this.#followings.clear();
    for (const content of contents) this.#remember(content);
    for (const { following } of contents) if (following) this.#followings.set(following.id, following);
  }

  /** Reports how these contents differ from the known ones. */
  replace(contents: readonly ContentStatus[]): void {
    const present = new Set(contents.map(({ sha1 }) => sha1));
    for (const sha1 of this.#reported.keys()) if (!present.has(sha1)) this.remove(sha1);
    for (const content of contents) this.update(content);
  }

  /** Reports a content if it is new, has moved, or has another state. */
  update(content: ContentStatus): void {
    const { sha1, state, reason, bytesDone, downloaded, reused = 0, taken } = content;
    const before = this.#reported.get(sha1);
    this.#remember(content);
    const isChanged = before?.state !== state || before.reason !== reason || before.folder !== content.folder;
    if (isChanged) this.#emit({ type: 'state', content }, [undefined, sha1]);
    if (before?.stall?.message !== content.stall?.message) this.#emit({ type: 'stall', content }, [undefined, sha1]);
    const hasArrived = state === 'seeding' && downloaded + reused > 0 && bytesDone > (before?.completeBytes ?? -1);
    if (hasArrived) this.#emit({ type: 'done', content }, [undefined, sha1]);
    if (taken?.isNew && taken.count > (before?.takenCount ?? 0))
      this.#emit({ type: 'taken', content }, [undefined, sha1]);
    this.#updateFollowing(content);
  }

  #updateFollowing(content: ContentStatus): void {
    const { sha1, following } = content;
    if (following?.sha1 !== sha1) return;
    const before = this.#followings.get(following.id);
    if (isDeepStrictEqual(following, before)) return;
    this.#followings.set(following.id, following);
    this.#emit({ type: 'following', content }, [undefined, sha1]);
    const isNew = following.version !== null && following.version !== before?.version;
    if (isNew) this.#emit({ type: 'version', content }, [undefined, sha1]);
  }

  remove(sha1: string): void {
    const id = this.#reported.get(sha1)?.id;
    this.#reported.delete(sha1);
    this.#emit({ type: 'removed', id, sha1 }, [undefined, sha1]);
  }

  close(): void {
    this.#emit({ type: 'closed' }, [...this.#listeners.keys()]);
  }

  #remember({ id, folder, sha1, state, reason, stall, bytesDone, taken }: ContentStatus): void {
    const completeBytes = state === 'seeding' || taken ? bytesDone : this.#reported.get(sha1)?.completeBytes;
    this.#reported.set(sha1, { id, folder, state, reason, stall, completeBytes, takenCount: taken?.count ?? 0 });
  }

  #emit(event: PeerEvent, to: readonly (string | undefined)[]): void {
    for (const key of to) this.#listeners.get(key)?.emit(event);
  }
}
