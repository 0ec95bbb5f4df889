import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { hiddenInfoHash } from '../base/encryption/mse-keys.ts';
import type { PeerContent } from './peer-content.ts';

/** Finds the contents whose status may have changed, without visiting the idle ones. */
export interface ContentWatch {
  /** Returns the sha1s of those that were added, removed or active since the last call. */
  take(): Set<string>;
  end(): void;
}

/** The only list of a peer's contents. No look-up and no regular work goes through all of them. */
export class ContentRegistry {
  readonly #bySha1 = new Map<string, PeerContent>();
  /** By `hiddenInfoHash`, which is all that an encrypted handshake tells. */
  readonly #byHidden = new Map<string, PeerContent>();
  /** The contents that the user shares, by their path. */
  readonly #shared = new Map<string, Set<PeerContent>>();
  readonly #active = new Set<PeerContent>();
  /** For each `ContentWatch`, the sha1s that have left `#active` since it last polled. */
  readonly #watches = new Set<Set<string>>();

  get all(): PeerContent[] {
    return [...this.#bySha1.values()];
  }

  /** The contents that are not idle. */
  get active(): ReadonlySet<PeerContent> {
    return this.#active;
  }

  get(sha1: string): PeerContent | undefined {
    return this.#bySha1.get(sha1);
  }

  getHidden(hidden: Uint8Array): PeerContent | undefined {
    return this.#byHidden.get(formatInfoHash(hidden));
  }

  sharedFrom(path: string): PeerContent[] {
    return [...(this.#shared.get(path) ?? [])];
  }

  add(content: PeerContent): void {
    this.#bySha1.set(content.sha1, content);
    this.#byHidden.set(formatInfoHash(hiddenInfoHash(content.infoHash)), content);
    this.#active.add(content);
  }

  delete(content: PeerContent): void {
    if (this.get(content.sha1) !== content) return;
    this.#bySha1.delete(content.sha1);
    this.#byHidden.delete(formatInfoHash(hiddenInfoHash(content.infoHash)));
    this.rest(content);
    const { sharedPath = '' } = content;
    const shared = this.#shared.get(sharedPath);
    if (shared?.delete(content) && shared.size === 0) this.#shared.delete(sharedPath);
  }

  /** @returns false if the content is no longer in the list */
  wake(content: PeerContent): boolean {
    if (this.get(content.sha1) !== content) return false;
    this.#active.add(content);
    // Its path is known only once its files are open, which also wakes it.
    const path = content.sharedPath;
    if (path !== undefined) this.#shared.set(path, (this.#shared.get(path) ?? new Set<PeerContent>()).add(content));
    return true;
  }

  rest(content: PeerContent): void {
    this.#active.delete(content);
    for (const rested of this.#watches) rested.add(content.sha1);
  }

  watch(): ContentWatch {
    const rested = new Set<string>();
    this.#watches.add(rested);
    const take = () => {
      const changed = new Set([...rested, ...this.#active.values().map(({ sha1 }) => sha1)]);
      rested.clear();
      return changed;
    };
    return { take, end: () => this.#watches.delete(rested) };
  }
}
