// At a start, the switches that the last run has begun are finished first, before any content opens its files. A peer
// that remembers then resumes its updates. If one cannot start, its folder keeps its version.

import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import type { WantedContent } from '../../peer/content/wanted-content.ts';
import { codeOf } from '../../runtime/coded-error.ts';
import type { Entries } from '../entries/entries.ts';
import { type EntryParts, PlacedEntry } from '../entries/entry.ts';
import { UpdateError } from '../update/switch/update-error.ts';
import { type PendingUpdate, resumed, type UpdateJob, type UpdateOptions } from '../update/update-job.ts';

/** See `Paths`. */
interface UpdatedPaths {
  readonly entries: Entries;
  updateIn(folder: string, wanted: WantedContent, options: UpdateOptions): Promise<unknown>;
}

interface Resumed {
  readonly wanted: WantedContent;
  readonly options: UpdateOptions;
}

/** Call its methods in their order. None rejects. */
export class ResumedUpdates {
  readonly #paths: UpdatedPaths;
  readonly #parts: EntryParts;
  /** The entries whose work folders were locked. */
  #interrupted: readonly PlacedEntry[] = [];
  /** The updates that a fault has stopped, such as a full disk. */
  readonly #failed = new Map<PlacedEntry, Resumed>();
  #paused: ReadonlySet<string> = new Set();

  constructor(paths: UpdatedPaths, parts: EntryParts) {
    this.#paths = paths;
    this.#parts = parts;
  }

  /** @param willResume true if `resumeAll` will follow */
  async finishSwitches(willResume: boolean): Promise<void> {
    const { logger } = this.#parts.scope;
    const placed = this.#paths.entries.all.filter((entry) => entry instanceof PlacedEntry);
    this.#interrupted = placed.filter(({ saved }) => saved?.update);
    for (const { saved, versions, path } of this.#interrupted) {
      const recovered = versions.recover(willResume && saved?.update?.magnet ? saved.update : undefined);
      // Another process may be at work there, or the disk may still be full. The next update of the path says so.
      await recovered.catch((error) => logger.debug(`path ${path}: not recovered: ${error.message}`));
    }
  }

  /** Call this once the contents are open. */
  async resumeAll(): Promise<void> {
    const jobs = this.#paths.entries.contentJobs();
    this.#paused = new Set(jobs.keys().filter((sha1) => jobs.get(sha1)!.isPaused));
    for (const entry of this.#interrupted) await this.#resume(entry);
    for (const { update } of jobs.values()) {
      if (!update) continue;
      const { folder, saveAs, ...job } = update as PendingUpdate;
      await this.#list(folder, saveAs, this.#resumed(job));
    }
  }

  /** Call this once the sources are restored, because a follower tries again by itself. */
  async listFailed(): Promise<void> {
    for (const [{ source, place }, update] of this.#failed) {
      if (!source) await this.#list(place.folder, place.savedAs, update);
    }
    this.#failed.clear();
  }

  async #resume(entry: PlacedEntry): Promise<void> {
    entry.versions.showUnreported();
    const update = this.#resumed(entry.saved?.update ?? {});
    if (!update) return;
    try {
      await entry.update(update.wanted, update.options);
    } catch (error) {
      this.#warn(entry.place.folder, error);
      // The update of a disk that is away waits for the next start.
      if (codeOf(error) === 'UNMOUNTED') return;
      await entry.save({ update: {} }).catch((error) => this.#warn(entry.place.folder, error));
      if (!(error instanceof UpdateError)) this.#failed.set(entry, update);
    }
  }

  #resumed(job: UpdateJob): Resumed | undefined {
    const update = resumed(job);
    if (!update) return undefined;
    const start = this.#paused.has(formatInfoHash(update.wanted.infoHash)) ? 'paused' : 'run';
    return { ...update, options: { ...update.options, start } };
  }

  /** If the update fails, it stays in the list with the reason, and the user can resume it. */
  async #list(folder: string, saveAs: string | undefined, update: Resumed | undefined): Promise<void> {
    if (!update) return;
    const listed = this.#paths.updateIn(
      folder,
      { ...update.wanted, saveAs },
      { ...update.options, onFailure: 'pause' },
    );
    await listed.catch((error) => this.#warn(folder, error));
  }

  #warn(folder: string, error: unknown): void {
    this.#parts.scope.logger.warn(`cannot resume an update in ${folder}: ${(error as Error).message}`);
  }
}
