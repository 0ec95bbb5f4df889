import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { codeOf } from '../../runtime/coded-error.ts';
import type { WantedContent } from '../content/wanted-content.ts';
import { UpdateError } from '../disk/switch/update-error.ts';
import type { Place } from '../disk/work-folders/place.ts';
import type { PathParts } from './path-parts.ts';
import { resumed, type UpdateJob, type UpdateOptions } from './update/update-job.ts';
import type { VersionedPath } from './versioned-path.ts';

/** See `Paths`. */
interface UpdatedPaths {
  at(place: Place): VersionedPath;
  updateIn(folder: string, wanted: WantedContent, options: UpdateOptions): Promise<unknown>;
}

interface FailedUpdate {
  readonly path: VersionedPath;
  readonly wanted: WantedContent;
  readonly options: UpdateOptions;
}

/** Resumes the updates of the last run. If one cannot start, its folder keeps its version. No method rejects. */
export class ResumedUpdates {
  readonly #paths: UpdatedPaths;
  readonly #parts: PathParts;
  /** Those that a fault has stopped, such as a full disk. */
  readonly #failed: FailedUpdate[] = [];

  constructor(paths: UpdatedPaths, parts: PathParts) {
    this.#paths = paths;
    this.#parts = parts;
  }

  async resume(job: UpdateJob, isPaused: (sha1: string) => boolean): Promise<void> {
    const { folder, savedAs } = job;
    const saved = resumed(job);
    if (!saved) return;
    const { wanted } = saved;
    const options: UpdateOptions = {
      ...saved.options,
      start: isPaused(formatInfoHash(wanted.infoHash)) ? 'paused' : 'run',
    };
    if (savedAs === undefined) return await this.#list(folder, wanted, options);
    const path = this.#paths.at({ folder, savedAs });
    try {
      await path.update(wanted, options);
    } catch (error) {
      this.#warn(folder, error);
      // The job of a disk that is away waits for the next start.
      if (codeOf(error) === 'UNMOUNTED') return;
      await this.#parts.updates.save(path.path, path.place).catch((error) => this.#warn(folder, error));
      if (!(error instanceof UpdateError)) this.#failed.push({ path, wanted, options });
    }
  }

  /** Call this once the policies are restored, because a follower tries again by itself. */
  async listFailed(): Promise<void> {
    for (const { path, wanted, options } of this.#failed) {
      const { folder, savedAs: saveAs } = path.place;
      if (!path.policy) await this.#list(folder, { ...wanted, saveAs }, options);
    }
  }

  /** If the update fails, it stays in the list with the reason, and the user can resume it. */
  async #list(folder: string, wanted: WantedContent, options: UpdateOptions): Promise<void> {
    const listed = this.#paths.updateIn(folder, wanted, { ...options, onFailure: 'pause' });
    await listed.catch((error) => this.#warn(folder, error));
  }

  #warn(folder: string, error: unknown): void {
    this.#parts.scope.logger.warn(`cannot resume an update in ${folder}: ${(error as Error).message}`);
  }
}
