import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { encodeVersion, type Version } from '../../base/versions/version.ts';
import { ContentVersion, type VersionOptions } from './content-version.ts';

/** What `VersionKeeper` needs from its content. */
export interface VersionOwner {
  readonly sha1: string;
  readonly isPrivate: boolean;
  readonly isSwitching: boolean;
  /** Undefined until the metadata is known. */
  readonly download:
    | { readonly isShared: boolean; readonly state: string; readonly hasWantedPieces: boolean }
    | undefined;
  /** Saves `stored` in the database, and notifies peers and listeners. */
  versionChanged(before: Version | undefined, stored: Uint8Array | undefined): void;
  awaitedKeyChanged(): void;
}

/** What the sessions of a download use. */
export interface SessionVersion {
  /** The version to tell peers. */
  readonly encoded: Uint8Array | undefined;
  /** The key that the user has named, as long as no version with it is known. See `PublisherCheck`. */
  readonly awaitedKey: string | undefined;
  /** @param sender where the peer accepts connections, if known */
  receive(bytes: Uint8Array, sender: PeerEndpoint | undefined): void;
}

/** Connects a content's `ContentVersion` with its peers and its storage. */
export class VersionKeeper implements SessionVersion {
  readonly known: ContentVersion;
  readonly #owner: VersionOwner;
  #namedKey: string | undefined;

  constructor(owner: VersionOwner, options: VersionOptions) {
    this.#owner = owner;
    this.#namedKey = options.publisher;
    this.known = new ContentVersion(owner.sha1, options);
  }

  /** The pinned key, if the user has named it. */
  get namedKey(): string | undefined {
    return this.#namedKey === this.known.pinnedKey && !this.#owner.download?.isShared ? this.#namedKey : undefined;
  }

  get awaitedKey(): string | undefined {
    return this.known.current ? undefined : this.namedKey;
  }

  get encoded(): Uint8Array | undefined {
    return this.known.current && encodeVersion(this.known.current);
  }

  receive(bytes: Uint8Array, sender: PeerEndpoint | undefined): void {
    const { download, isPrivate, isSwitching } = this.#owner;
    // A complete content keeps its key. While the files are being put in place, the manifest must not change.
    if (download?.isShared || download?.state === 'seeding' || isSwitching) return;
    this.#change(() => this.known.receive(bytes, isPrivate, sender));
  }

  /** Returns whether a version with this key is known, even a disputed one. */
  has(key: string | undefined): boolean {
    return this.known.all.some((each) => each.key === key);
  }

  /** Adds what a later caller knows. Strangers' claims count only if there is no version yet. */
  learn({ version, publisher, claimed = [] }: VersionOptions): void {
    this.#change(() => {
      // A mistyped key must not cost a complete download its version.
      const isComplete = this.#owner.download?.hasWantedPieces && this.awaitedKey === undefined;
      const isOpen = !(isComplete || this.#owner.download?.isShared) || this.has(publisher);
      if (publisher !== undefined && isOpen) {
        this.#namedKey = publisher;
        this.known.pin(publisher);
      }
      if (version) this.known.expect(version);
      if (this.known.current || this.#owner.download?.isShared) return;
      for (const each of claimed) this.known.receive(encodeVersion(each), this.#owner.isPrivate, undefined);
    });
  }

  /** Call this when the files are open. @param stored what `peer.db` has */
  opened(stored: Uint8Array | undefined, isComplete: boolean): void {
    this.known.restore(stored, isComplete);
    const now = this.known.stored;
    if (now && !isSame(stored, now)) this.#owner.versionChanged(undefined, now);
  }

  #change(act: () => void): void {
    const { current, stored } = this.known;
    const { awaitedKey } = this;
    act();
    const now = this.known.stored;
    if (now && !isSame(stored, now)) this.#owner.versionChanged(current, now);
    if (awaitedKey !== this.awaitedKey) this.#owner.awaitedKeyChanged();
  }
}

function isSame(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  return a && b ? Buffer.compare(a, b) === 0 : a === b;
}
