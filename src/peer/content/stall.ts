import { BlockProgress } from './block-progress.ts';
import { OTHER_NETWORK, type StalledContent, type StallReason, stallReason } from './stall-reason.ts';

/** After this long without progress, a transfer says why. */
export const STALL_MS = 10_000;
/** Opening and checking the files shows no progress. It may take a further second for each of these in the torrent. */
const OPENED_BYTES_PER_SECOND = 2 * 1024 * 1024;

/** Why a transfer makes no progress. */
export interface ContentStall extends StallReason {
  /** The last progress, Unix time in milliseconds. */
  readonly since: number;
}

interface Progress {
  /** See `markOf`. */
  readonly mark: string;
  readonly atMs: number;
  readonly unixMs: number;
}

/** Notices that a content makes no progress. It only compares counters, so it adds no work to the path of a block. */
export class StallWatch {
  readonly #content: StalledContent;
  readonly #changed: () => void;
  /** Undefined while the content is paused or complete. */
  #progress: Progress | undefined;
  #blocks: BlockProgress | undefined;
  #current: ContentStall | undefined;

  /** @param changed is called when a tick has changed `current` */
  constructor(content: StalledContent, changed: () => void) {
    this.#content = content;
    this.#changed = changed;
  }

  get current(): ContentStall | undefined {
    const { isAway, audience } = this.#content;
    // Only the user can end that wait, and a complete content has it too.
    return isAway ? { ...OTHER_NETWORK, since: audience!.sinceUnixMs } : this.#current;
  }

  /** Call this at each change of state. */
  restart(): void {
    this.#current = undefined;
    this.#progress = undefined;
    this.#blocks = undefined;
    this.#lastProgress();
  }

  /** Call this every second. */
  tick(): void {
    const before = this.#current;
    const { isOpening, state, torrentBytes, openFile } = this.#content;
    const openingMs =
      isOpening || state === 'checking' ? 1_000 * Math.floor(torrentBytes / OPENED_BYTES_PER_SECOND) : 0;
    // Only the user can end that wait, so the reason is not held back.
    const stall = this.after(openFile ? 0 : STALL_MS + openingMs);
    this.#current = stall;
    if (stall?.message === before?.message) return;
    const { scope, sha1 } = this.#content;
    scope.logger.debug(stall ? `${sha1} is stalled: ${stall.message}` : `${sha1} is no longer stalled`);
    this.#changed();
  }

  /** Returns the reason if there has been no progress for this long. */
  after(ms: number): ContentStall | undefined {
    const progress = this.#lastProgress();
    if (!progress || this.#content.scope.clock.now() - progress.atMs < ms) return undefined;
    return { ...stallReason(this.#content), since: progress.unixMs };
  }

  #lastProgress(): Progress | undefined {
    const { state, download, scope } = this.#content;
    if (state === 'paused' || state === 'seeding') return undefined;
    const mark = markOf(this.#content);
    this.#blocks ??= new BlockProgress();
    const isReceiving = download?.transfer && this.#blocks.check(download);
    if (isReceiving || mark !== this.#progress?.mark) {
      this.#progress = { mark, atMs: scope.clock.now(), unixMs: scope.clock.unixMs() };
    }
    return this.#progress;
  }
}

/** Returns a text that changes with each step towards the complete content. */
function markOf({ search, download }: StalledContent): string {
  if (!download) return `${search?.receivedBytes ?? 0}`;
  const { have, unverified, manifest } = download;
  return `${have.count} ${unverified.meter.total} ${manifest.receivedBytes}`;
}
