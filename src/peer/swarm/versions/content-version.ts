import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import {
  encodeVersion,
  parseVersion,
  succession,
  uncheckedVersion,
  VERSION_BYTES,
  type Version,
} from '../../base/versions/version.ts';

/** Peers that are remembered as a way into the swarm of the version's key. */
const MAX_SOURCES = 4;
/**
 * How often one address, and all together, may raise the number of a key that nobody vouches for. Each version makes the download wait for
 * its manifest anew, and a stranger can sign any number of them.
 */
export const MAX_RAISES_OF_HOST = 4;
const MAX_RAISES = 16;
const NOBODY: readonly PeerEndpoint[] = [];

/** What the caller of a download knows about its version. */
export interface VersionOptions {
  /** A genuine version of this sha1 that the caller trusts. Its key is pinned, and only its manifest is taken. */
  readonly version?: Version | undefined;
  /** The only key that counts, 64 digits. */
  readonly publisher?: string | undefined;
  /** The key that published it first, as the cluster says. Its version counts before that of any other key. */
  readonly listedKey?: string | undefined;
  /** Genuine versions of this sha1 that strangers have named. */
  readonly claimed?: readonly Version[] | undefined;
}

/**
 * Which version one content is. A torrent does not say who published it, so a download takes the first version that a peer names, unless
 * the key is pinned. If peers name two keys before it is complete, it has no publisher that an update could trust.
 */
export class ContentVersion {
  current: Version | undefined;
  /** The first peers that have named it. */
  sources: readonly PeerEndpoint[] = NOBODY;
  readonly #sha1: string;
  /** A version of this sha1 with another key, or only the key that the cluster lists. Undefined while the key is pinned. */
  #rival: Version | { readonly key: string } | undefined;
  #pinnedKey: string | undefined;
  #listedKey: string | undefined;
  /** The address of the peer for each raise that counts against `MAX_RAISES`. */
  #raisers: readonly string[] | undefined;

  constructor(sha1: string, { version, publisher, listedKey, claimed = [] }: VersionOptions) {
    this.#sha1 = sha1;
    this.#pinnedKey = publisher;
    this.#listedKey = listedKey;
    if (version) this.expect(version);
    for (const each of claimed) this.#claim(each);
  }

  /** For the user: why the content's publisher is not known, although it has a version. */
  get dispute(): string | undefined {
    if (!this.current || !this.#rival) return undefined;
    return `two publishers have signed this content, ${this.current.key} and ${this.#rival.key}; ask yours which key is theirs, and give it with --publisher`;
  }

  /** The only key that counts, if there is one. */
  get pinnedKey(): string | undefined {
    return this.#pinnedKey;
  }

  /** For `peer.db`: the version, and then the rival version or key if there is one. */
  get stored(): Uint8Array | undefined {
    const rival = this.#rival;
    const rest = rival && 'signature' in rival ? encodeVersion(rival) : Buffer.from(rival?.key ?? '', 'hex');
    // A short `Buffer` is a view of a pool of 64 KiB, all of which would be copied to the writing thread.
    return this.current && new Uint8Array(Buffer.concat([encodeVersion(this.current), rest]));
  }

  /** The current version and its rival, as far as they are known. */
  get all(): Version[] {
    return [this.current, this.#rival].filter((each): each is Version => each !== undefined && 'signature' in each);
  }

  /** Takes a version that the caller trusts, unless a later one of its key is known. */
  expect(version: Version): void {
    if (version.sha1 !== this.#sha1) throw new RangeError(`version ${version.number} is not ${this.#sha1}`);
    this.pin(version.key);
    if (!this.current || succession(this.current, version) !== 'older') this.current = version;
  }

  /** Lets only this key count from now on. */
  pin(key: string): void {
    this.current = this.all.find((each) => each.key === key);
    this.#pinnedKey = key;
    this.#rival = undefined;
  }

  /**
   * Adds what an earlier run has stored.
   * @param isComplete if so, no claim of a stranger counts against it
   */
  recall(stored: Uint8Array | undefined, isComplete: boolean): void {
    const version = stored && uncheckedVersion(stored.subarray(0, VERSION_BYTES));
    if (!stored || version?.sha1 !== this.#sha1) return;
    const rest = stored.subarray(VERSION_BYTES);
    const rival = uncheckedVersion(rest);
    if (this.#pinnedKey !== undefined) {
      for (const each of [version, rival]) if (each) this.#claim(each);
      return;
    }
    const claims = isComplete ? [] : this.all;
    this.current = version;
    this.#rival = rival ?? (rest.length === 0 ? undefined : { key: Buffer.from(rest).toString('hex') });
    // A cluster that has forgotten the content may list a stranger's key by now.
    if (this.#listedKey !== version.key && this.#listedKey !== this.#rival?.key) this.#listedKey = undefined;
    for (const each of claims) this.#claim(each);
  }

  /** Takes what a peer of the unfinished download says. Anything but a genuine version of this content changes nothing. */
  hear(bytes: Uint8Array, isPrivate: boolean, sender: PeerEndpoint | undefined): void {
    const isKnown = this.current && Buffer.compare(bytes, encodeVersion(this.current)) === 0;
    const version = isKnown ? this.current : parseVersion(bytes);
    if (version?.isPrivate !== isPrivate || !this.#admits(version, sender?.host)) return;
    this.#claim(version);
    const isNewSender = sender && !this.sources.some(({ host, port }) => host === sender.host && port === sender.port);
    if (isNewSender && version.key === this.current?.key && this.sources.length < MAX_SOURCES) {
      this.sources = [...this.sources, sender];
    }
  }

  /** Counts a raise of the number. @returns false if it is one too many */
  #admits(version: Version, host = ''): boolean {
    const isRaise = this.current && version.sha1 === this.#sha1 && succession(this.current, version) === 'newer';
    if (!isRaise || version.key === (this.#pinnedKey ?? this.#listedKey)) return true;
    const raisers = this.#raisers ?? [];
    const ofHost = raisers.filter((each) => each === host);
    if (raisers.length >= MAX_RAISES || ofHost.length >= MAX_RAISES_OF_HOST) return false;
    this.#raisers = [...raisers, host];
    return true;
  }

  #claim(version: Version): void {
    if (version.sha1 !== this.#sha1 || version.key !== (this.#pinnedKey ?? version.key)) return;
    if (version.key === this.#listedKey && this.current?.key !== version.key) this.current = undefined;
    const verdict = this.current ? succession(this.current, version) : 'newer';
    if (verdict === 'newer') this.current = version;
    if (this.#pinnedKey !== undefined) return;
    const key = this.#listedKey;
    if (key !== undefined) this.#rival = this.current?.key === key ? undefined : { key };
    else if (verdict === 'foreign') this.#rival ??= version;
  }
}
