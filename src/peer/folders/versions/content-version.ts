import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { encodeVersion, parseVersion, succession, uncheckedVersion, VERSION_BYTES, type Version } from './version.ts';

/** Peers that are remembered as a way into the swarm of the version's key. */
const MAX_TELLERS = 4;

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
  tellers: readonly PeerEndpoint[] = NOBODY;
  readonly #sha1: string;
  /** A second key that has signed this sha1. Undefined while the key is pinned. */
  #rivalKey: string | undefined;
  #pinnedKey: string | undefined;
  #listedKey: string | undefined;

  constructor(sha1: string, { version, publisher, listedKey, claimed = [] }: VersionOptions) {
    this.#sha1 = sha1;
    this.#pinnedKey = publisher;
    this.#listedKey = listedKey;
    if (version) this.expect(version);
    for (const each of claimed) this.#claim(each);
  }

  /** For the user: why the content's publisher is not known, although it has a version. */
  get dispute(): string | undefined {
    if (!this.current || !this.#rivalKey) return undefined;
    return `two publishers have signed this content, ${this.current.key} and ${this.#rivalKey}; ask yours which key is theirs, and give it with --publisher`;
  }

  /** For `peer.db`: the version, and then the rival's key if there is one. */
  get stored(): Uint8Array | undefined {
    return this.current && Buffer.concat([encodeVersion(this.current), Buffer.from(this.#rivalKey ?? '', 'hex')]);
  }

  /** Takes a version that the caller trusts, unless a later one of its key is known. */
  expect(version: Version): void {
    if (version.sha1 !== this.#sha1) throw new RangeError(`version ${version.number} is not ${this.#sha1}`);
    this.pin(version.key);
    if (!this.current || succession(this.current, version) !== 'older') this.current = version;
  }

  /** Lets only this key count from now on. */
  pin(key: string): void {
    this.#pinnedKey = key;
    this.#rivalKey = undefined;
    if (this.current?.key !== key) this.current = undefined;
  }

  /**
   * Adds what an earlier run has stored.
   * @param isComplete if so, no claim of a stranger counts against it
   */
  recall(stored: Uint8Array | undefined, isComplete: boolean): void {
    const version = stored && uncheckedVersion(stored.subarray(0, VERSION_BYTES));
    if (!stored || version?.sha1 !== this.#sha1) return;
    if (this.#pinnedKey !== undefined) {
      this.#claim(version);
      return;
    }
    const [claimed, claimedRival] = isComplete ? [] : [this.current, this.#rivalKey];
    if (isComplete) this.#listedKey = undefined;
    this.current = version;
    this.#rivalKey = Buffer.from(stored.subarray(VERSION_BYTES)).toString('hex') || undefined;
    if (claimed) this.#claim(claimed);
    if (this.#listedKey === undefined && claimedRival !== version.key) this.#rivalKey ??= claimedRival;
  }

  /** Takes what a peer of the unfinished download says. Anything but a genuine version of this content changes nothing. */
  hear(bytes: Uint8Array, isPrivate: boolean, teller: PeerEndpoint | undefined): void {
    const isKnown = this.current && Buffer.compare(bytes, encodeVersion(this.current)) === 0;
    const version = isKnown ? this.current : parseVersion(bytes);
    if (version?.isPrivate !== isPrivate) return;
    this.#claim(version);
    const isNewTeller = teller && !this.tellers.some(({ host, port }) => host === teller.host && port === teller.port);
    if (isNewTeller && version.key === this.current?.key && this.tellers.length < MAX_TELLERS) {
      this.tellers = [...this.tellers, teller];
    }
  }

  #claim(version: Version): void {
    if (version.sha1 !== this.#sha1 || version.key !== (this.#pinnedKey ?? version.key)) return;
    if (version.key === this.#listedKey && this.current?.key !== version.key) this.current = undefined;
    const verdict = this.current ? succession(this.current, version) : 'newer';
    if (verdict === 'newer') this.current = version;
    if (this.#pinnedKey !== undefined) return;
    if (this.#listedKey === undefined) this.#rivalKey ??= verdict === 'foreign' ? version.key : undefined;
    else this.#rivalKey = this.current?.key === this.#listedKey ? undefined : this.#listedKey;
  }
}

const NOBODY: readonly PeerEndpoint[] = [];
