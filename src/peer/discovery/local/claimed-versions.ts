import { parseVersion, type Version } from '../../base/versions/version.ts';

/** Signatures that are checked in one search. Equal versions count once. */
const MAX_CHECKS = 200;
/** Contents that are remembered. No others are left out. */
const MAX_CONTENTS = 200;

/** What one peer says about one content. */
export interface VersionStatement {
  readonly sha1: string;
  readonly name: string;
  readonly isComplete: boolean;
  /** True if the peer's user shares it, and has not downloaded it. */
  readonly isShared: boolean;
  readonly version?: Uint8Array | undefined;
}

interface Claimed {
  readonly names: Set<string>;
  /** The highest version for each key. */
  readonly byKey: Map<string, Version>;
  /** The same, of those that a publisher has named itself. */
  readonly sharedByKey: Map<string, Version>;
  hasSeeder: boolean;
  /** A peer has it without a version that counts here. */
  isUnsigned: boolean;
}

/**
 * The versions that peers name for the contents of one name. Anybody can sign any sha1 with a key of their own, and
 * then a "newer version". So a content counts as replaced only if that is true for everybody who has it.
 */
export class ClaimedVersions {
  readonly #bySha1 = new Map<string, Claimed>();
  readonly #checked = new Map<string, Version | undefined>();

  add({ sha1, name, isComplete, isShared, version: bytes }: VersionStatement): void {
    const known = this.#bySha1.get(sha1);
    if (!known && this.#bySha1.size >= MAX_CONTENTS) return;
    const claimed = known ?? {
      names: new Set(),
      byKey: new Map(),
      sharedByKey: new Map(),
      hasSeeder: false,
      isUnsigned: false,
    };
    this.#bySha1.set(sha1, claimed);
    claimed.names.add(name);
    const version = bytes && this.#check(bytes);
    if (version?.sha1 !== sha1 || version.isPrivate) {
      // A download learns its version a moment after it begins.
      claimed.isUnsigned ||= isComplete;
      return;
    }
    claimed.hasSeeder ||= isComplete;
    for (const byKey of isShared ? [claimed.byKey, claimed.sharedByKey] : [claimed.byKey]) {
      if (version.number > (byKey.get(version.key)?.number ?? 0)) byKey.set(version.key, version);
    }
  }

  /** Returns one version for each key that has signed the content. */
  of(sha1: string): Version[] {
    return [...(this.#bySha1.get(sha1)?.byKey.values() ?? [])];
  }

  /** Returns whether each of the content's keys has a later version of the same name that somebody seeds. */
  isReplaced({ sha1, name }: { readonly sha1: string; readonly name: string | null }): boolean {
    const claimed = this.#bySha1.get(sha1);
    const versions = this.of(sha1);
    if (!claimed || claimed.isUnsigned || versions.length === 0) return false;
    const seeded = [...this.#bySha1.values()].filter(({ hasSeeder, names }) => hasSeeder && names.has(name ?? ''));
    // Copies do not replace what the publisher still shares. It may have lost its counter, or have updated their
    // machines from another folder.
    const rivals = seeded.map((each) => (claimed.sharedByKey.size > 0 ? each.sharedByKey : each.byKey));
    return versions.every(({ key, number }) => rivals.some((byKey) => (byKey.get(key)?.number ?? 0) > number));
  }

  #check(bytes: Uint8Array): Version | undefined {
    const text = Buffer.from(bytes).toString('latin1');
    if (!this.#checked.has(text) && this.#checked.size < MAX_CHECKS) this.#checked.set(text, parseVersion(bytes));
    return this.#checked.get(text);
  }
}
