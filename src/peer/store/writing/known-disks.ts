import { existsSync, realpathSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { isMountPoint, unmountedError } from '../../disk/mount-points.ts';

/** The mount points that the listed contents depend on. They keep a new download out of an empty mount point. */
export class KnownDisks {
  readonly #sha1sByMount = new Map<string, Set<string>>();

  note(sha1: string, mounts: readonly string[]): void {
    for (const mount of mounts) this.#sha1sByMount.getOrInsertComputed(mount, () => new Set()).add(sha1);
  }

  forget(sha1: string): void {
    for (const [mount, sha1s] of this.#sha1sByMount) {
      if (sha1s.delete(sha1) && sha1s.size === 0) this.#sha1sByMount.delete(mount);
    }
  }

  /** @throws {FileError} UNMOUNTED if the disk of a content belongs at or above this folder, and is away */
  require(folder: string): void {
    if (this.#sha1sByMount.size === 0) return;
    let existing = folder;
    while (!existsSync(existing) && existing !== dirname(existing)) existing = dirname(existing);
    const path = join(realpathSync(existing), relative(existing, folder), sep);
    const away = this.#sha1sByMount.keys().find((mount) => path.startsWith(mount + sep) && !isMountPoint(mount));
    if (away !== undefined) throw unmountedError(away, folder);
  }
}
