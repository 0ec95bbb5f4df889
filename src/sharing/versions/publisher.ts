import type { Version } from '../../peer/base/versions/version.ts';
import type { SigningKey } from '../../runtime/ed25519.ts';
import type { Audience, PathKeys } from './signing/path-keys.ts';
import type { VersionNetwork } from './version-network.ts';

/** Two running copies of one machine would raise their numbers above each other forever. */
export const MAX_RENUMBERINGS = 3;

/** A shared content, as the publisher sees it. */
export interface PublishedContent {
  readonly state: string;
  readonly version: Version | undefined;
  readonly sharedPath: string | undefined;
  expectVersion(version: Version): void;
}

/** Warns that the followers of a content get another machine's versions. */
export interface PublisherWarning {
  readonly type: 'outdone';
  readonly sha1: string;
  /** For the user. */
  readonly message: string;
}

/** A path that was just hashed. */
export interface HashedPath {
  readonly path: string;
  readonly audience: Audience;
  /** See `HandOut`. */
  readonly series?: string | undefined;
}

/** Numbers what the user shares, and keeps its number above all that the followers know. */
export class Publisher {
  readonly #pathKeys: PathKeys;
  readonly #network: VersionNetwork;
  readonly #warn: (warning: PublisherWarning) => void;

  constructor(pathKeys: PathKeys, network: VersionNetwork, warn: (warning: PublisherWarning) => void) {
    this.#pathKeys = pathKeys;
    this.#network = network;
    this.#warn = warn;
  }

  /** Returns the version of a path's present content. @param earlier what this peer shares from the same path */
  async number(
    hashed: HashedPath,
    sha1: string,
    manifest: string,
    earlier: readonly PublishedContent[],
  ): Promise<Version> {
    const signer = this.#signer(hashed);
    const key = Buffer.from(signer.publicKey).toString('hex');
    const [known] = earlier
      .flatMap(({ version }) => (version?.key === key ? version : []))
      .sort((a, b) => b.number - a.number);
    return await this.#pathKeys.versionToPublish(
      signer,
      { sha1, manifest, isPrivate: hashed.audience !== 'public' },
      known,
    );
  }

  /** Tells the followers of a version from `number`. */
  publish(hashed: HashedPath, version: Version, content: PublishedContent, renumberings = 0): void {
    // The peer may have the same data already, as a download or from another path.
    if (content.sharedPath === hashed.path) content.expectVersion(version);
    let isOutdone = false;
    const outdone = async (by: Version) => {
      if (isOutdone) return;
      isOutdone = true;
      await this.#renumber(hashed, version, content, by, renumberings);
    };
    this.#network.publish({ version, content, outdone, later: this.#later });
  }

  /** Answers the followers of a content from an earlier run, if it is a shared one. */
  restore(content: PublishedContent): void {
    const { sharedPath, version } = content;
    if (sharedPath && version) this.#network.publish({ version, content, later: this.#later });
  }

  readonly #later = (version: Version) => this.#pathKeys.counter.later(version);

  /**
   * Signs the content again, above a number that a follower knows. This is needed if the counter was lost or restored
   * from a backup, but not if another peer of the user has shared the path since.
   */
  async #renumber(
    hashed: HashedPath,
    own: Version,
    content: PublishedContent,
    by: Version,
    count: number,
  ): Promise<void> {
    if (await this.#pathKeys.counter.later(own)) return;
    if (count >= MAX_RENUMBERINGS) {
      const message = `another machine publishes ${hashed.path} with the same key, and its followers have that one's version ${by.number}; if this machine is a copy of the other, delete its places.key and share again`;
      return this.#warn({ type: 'outdone', sha1: own.sha1, message });
    }
    const { sha1, manifest, isPrivate } = own;
    const version = await this.#pathKeys.versionToPublish(this.#signer(hashed), { sha1, manifest, isPrivate }, by);
    if (this.#network.isPublishing(own)) this.publish(hashed, version, content, count + 1);
  }

  #signer({ path, audience, series }: HashedPath): SigningKey {
    return this.#pathKeys.keyOf(path, audience, series);
  }
}
