import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import {
  encodeVersion,
  parseVersion,
  succession,
  uncheckedVersion,
  VERSION_BYTES,
  type Version,
} from '../../base/versions/version.ts';

/** The length of `ContentVersion.sources`. */
const MAX_SOURCES = 4;
/**
 * How often peers may send a higher version number for a key that is neither pinned nor listed: from one address, and
 * in total. Each new version restarts the wait for the manifest, and a stranger can sign any number of them.
 */
export const MAX_INCREASES_PER_HOST = 4;
const MAX_INCREASES = 16;
const NO_SOURCES: readonly PeerEndpoint[] = [];

/** What the caller of a download knows about its version. All versions here have valid signatures. */
export interface VersionOptions {
  /** A version of this sha1 that the caller trusts. Its key is pinned, and only its manifest is accepted. */
  readonly version?: Version | undefined;
  /** The key to pin, 64 hex digits. Versions with other keys are ignored. */
  readonly publisher?: string | undefined;
  /** The key that the cluster lists as the first publisher. Its version takes precedence over those of other keys. */
  readonly listedKey?: string | undefined;
  /** Versions of this sha1 that came from untrusted peers. */
  readonly claimed?: readonly Version[] | undefined;
}

/**
 * Decides which `Version` belongs to one content. A torrent does not say who published it, and anybody can sign a
 * version for it. So the key is chosen in this order:
 *
 * 1. The pinned key, which the caller trusts. All other keys are ignored.
 * 2. The key that the cluster lists. Until a version with that key arrives, any other version is disputed.
 * 3. The first key that a peer sends. If a second key arrives before the download is complete, it is disputed.
 *
 * Among the versions of one key, the highest number wins.
 */
export class ContentVersion {
  current: Version | undefined;
  /** The first peers that sent a version with the current key. The caller can ask them for later versions. */
  sources: readonly PeerEndpoint[] = NO_SOURCES;
  readonly #sha1: string;
  /** What disputes `current`: a version with another key, or just the listed key. Undefined while a key is pinned. */
  #rival: Version | { readonly key: string } | undefined;
  #pinnedKey: string | undefined;
  #listedKey: string | undefined;
  /** The sender's address for each increase that counts against `MAX_INCREASES`. */
  #increaseHosts: readonly string[] | undefined;

  constructor(sha1: string, { version, publisher, listedKey, claimed = [] }: VersionOptions) {
    this.#sha1 = sha1;
    this.#pinnedKey = publisher;
    this.#listedKey = listedKey;
    if (version) this.expect(version);
    for (const each of claimed) this.#consider(each);
  }

  /** A message for the user if two keys claim the content. The key of `current` must not be trusted then. */
  get dispute(): string | undefined {
    if (!this.current || !this.#rival) return undefined;
    return `two publishers have signed this content, ${this.current.key} and ${this.#rival.key}; ask yours which key is theirs, and give it with --publisher`;
  }

  get pinnedKey(): string | undefined {
    return this.#pinnedKey;
  }

  /** The bytes for `peer.db`: the current version, followed by the rival version or key if there is one. */
  get stored(): Uint8Array | undefined {
    const rival = this.#rival;
    const rest = rival && 'signature' in rival ? encodeVersion(rival) : Buffer.from(rival?.key ?? '', 'hex');
    // A short `Buffer` is a view of a pool of 64 KiB, all of which would be copied to the writing thread.
    return this.current && new Uint8Array(Buffer.concat([encodeVersion(this.current), rest]));
  }

  /** The current version and the rival version, if they exist. */
  get all(): Version[] {
    return [this.current, this.#rival].filter((each): each is Version => each !== undefined && 'signature' in each);
  }

  /** Pins the key of a trusted version, and makes that version current unless the key has a later one. */
  expect(version: Version): void {
    if (version.sha1 !== this.#sha1) throw new RangeError(`version ${version.number} is not ${this.#sha1}`);
    this.pin(version.key);
    if (!this.current || succession(this.current, version) !== 'older') this.current = version;
  }

  /** Ignores all other keys from now on. */
  pin(key: string): void {
    this.current = this.all.find((each) => each.key === key);
    this.#pinnedKey = key;
    this.#rival = undefined;
  }

  /**
   * Merges the `stored` bytes of an earlier run with what this run has learned.
   * @param isComplete if true and no key is pinned, the stored version replaces those of this run
   */
  restore(stored: Uint8Array | undefined, isComplete: boolean): void {
    const version = stored && uncheckedVersion(stored.subarray(0, VERSION_BYTES));
    if (!stored || version?.sha1 !== this.#sha1) return;
    const rest = stored.subarray(VERSION_BYTES);
    const rival = uncheckedVersion(rest);
    if (this.#pinnedKey !== undefined) {
      for (const each of [version, rival]) if (each) this.#consider(each);
      return;
    }
    const fromThisRun = isComplete ? [] : this.all;
    this.current = version;
    this.#rival = rival ?? (rest.length === 0 ? undefined : { key: Buffer.from(rest).toString('hex') });
    // A cluster that has forgotten the content may list a stranger's key by now.
    if (this.#listedKey !== version.key && this.#listedKey !== this.#rival?.key) this.#listedKey = undefined;
    for (const each of fromThisRun) this.#consider(each);
  }

  /** Handles a version from a peer. It is ignored unless its signature is valid and it is for this content. */
  receive(bytes: Uint8Array, isPrivate: boolean, sender: PeerEndpoint | undefined): void {
    // Most peers send the current version, whose signature needs no second check.
    const isCurrent = this.current && Buffer.compare(bytes, encodeVersion(this.current)) === 0;
    const version = isCurrent ? this.current : parseVersion(bytes);
    if (version?.isPrivate !== isPrivate || !this.#passesIncreaseLimit(version, sender?.host)) return;
    this.#consider(version);
    if (sender && version.key === this.current?.key) this.#addSource(sender);
  }

  #addSource(sender: PeerEndpoint): void {
    const isKnown = this.sources.some(({ host, port }) => host === sender.host && port === sender.port);
    if (!isKnown && this.sources.length < MAX_SOURCES) this.sources = [...this.sources, sender];
  }

  /** Counts the version if it increases the number of an untrusted key. @returns false if that exceeds a limit */
  #passesIncreaseLimit(version: Version, host = ''): boolean {
    const isIncrease = this.current && version.sha1 === this.#sha1 && succession(this.current, version) === 'newer';
    if (!isIncrease || version.key === (this.#pinnedKey ?? this.#listedKey)) return true;
    const hosts = this.#increaseHosts ?? [];
    const fromHost = hosts.filter((each) => each === host);
    if (hosts.length >= MAX_INCREASES || fromHost.length >= MAX_INCREASES_PER_HOST) return false;
    this.#increaseHosts = [...hosts, host];
    return true;
  }

  /** Applies the rules in the comment of this class to one untrusted version. */
  #consider(version: Version): void {
    if (version.sha1 !== this.#sha1) return;
    if (this.#pinnedKey !== undefined && version.key !== this.#pinnedKey) return;
    const listedKey = this.#listedKey;
    // The listed key displaces any other.
    if (version.key === listedKey && this.current?.key !== listedKey) this.current = undefined;
    const order = this.current ? succession(this.current, version) : 'newer';
    if (order === 'newer') this.current = version;
    if (this.#pinnedKey !== undefined) return;
    if (listedKey !== undefined) this.#rival = this.current?.key === listedKey ? undefined : { key: listedKey };
    else if (order === 'foreign') this.#rival ??= version;
  }
}
