import { formatInfoHash, parseInfoHash } from '../../bittorrent/info-hash.ts';
import { versionSwarmOf } from '../../bittorrent/version-swarm.ts';
import { hiddenInfoHash } from '../../peer/base/encryption/mse-keys.ts';
import type { Version } from '../../peer/base/versions/version.ts';
import type { Audience } from '../../peer/discovery/network/audience.ts';

/** The version that this peer shares at one of its paths. */
export interface Published {
  readonly version: Version;
  /** The version is announced only within the content's audience, and not while the content is paused. */
  readonly content: { readonly state: string; readonly audience?: Audience | undefined };
  /** Returns a later version that another process of the user has published at the same path. Never rejects. */
  readonly later?: ((version: Version) => Promise<Version | undefined>) | undefined;
  /**
   * Is called with a genuine version of this key that is at least as high as this one, and differs. Missing for a
   * content of an earlier run: if the whole machine was restored from a backup, its old files must not replace the
   * followers' newer ones unasked.
   */
  readonly outdone?: ((by: Version) => void | Promise<void>) | undefined;
}

/** The versions that this peer publishes. While nobody follows a path, it costs only two map entries. */
export class PublishedVersions {
  readonly #bySwarm = new Map<string, Published>();
  /** The swarms by `hiddenInfoHash`, which is all that an encrypted handshake tells. */
  readonly #byHidden = new Map<string, string>();
  #cursor: Iterator<string> | undefined;

  /** @param swarm from `versionSwarmOf` */
  get(swarm: string): Published | undefined {
    return this.#bySwarm.get(swarm);
  }

  swarmOfHidden(hidden: Uint8Array): string | undefined {
    return this.#byHidden.get(formatInfoHash(hidden));
  }

  /** @returns false if the path has a later version */
  set(published: Published): boolean {
    const { key, number } = published.version;
    const swarm = versionSwarmOf(key);
    if ((this.#bySwarm.get(swarm)?.version.number ?? 0) > number) return false;
    this.#bySwarm.set(swarm, published);
    this.#byHidden.set(hiddenOf(swarm), swarm);
    return true;
  }

  delete(swarm: string): void {
    this.#bySwarm.delete(swarm);
    this.#byHidden.delete(hiddenOf(swarm));
  }

  /** Returns the next swarms, so that repeated calls go through all of them. */
  nextBatch(count: number): string[] {
    const some: string[] = [];
    while (some.length < Math.min(count, this.#bySwarm.size)) {
      this.#cursor ??= this.#bySwarm.keys();
      const { done, value } = this.#cursor.next();
      if (done) this.#cursor = undefined;
      else some.push(value);
    }
    return some;
  }
}

export function hiddenOf(swarm: string): string {
  return formatInfoHash(hiddenInfoHash(parseInfoHash(swarm)));
}
