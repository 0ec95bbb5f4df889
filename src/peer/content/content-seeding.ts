import type { Timer } from '../../runtime/clock.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { SeedingLimits, SeedingRecord, Totals } from '../base/seeding.ts';
import type { Download } from '../swarm/download.ts';

const MS = 1_000;
/** A timer overflows after 24 days. */
const LONGEST_TIMER_MS = 24 * 3_600 * MS;
const NO_LIMITS: SeedingLimits = {};

export interface SeedingContent {
  readonly scope: Scope;
  readonly download: Download | undefined;
  /** The peer's limits; undefined if they do not apply to this content. */
  readonly defaultLimits: SeedingLimits | undefined;
  /** True if it must seed whatever its limits say. */
  readonly isDriven: boolean;
  /** Is called when a limit may have been reached or lifted. */
  checkLimits(): void;
}

/** The totals of one content, and the limits at which it stops seeding. */
export class ContentSeeding {
  readonly #content: SeedingContent;
  #own: SeedingLimits;
  /** The bytes of earlier runs. */
  #uploaded = 0;
  #downloaded = 0;
  /** Without the time since `#sinceMs`. */
  #seedingMs = 0;
  /** Defined while it seeds. */
  #sinceMs: number | undefined;
  /** Defined while it seeds with a time limit. */
  #timer: Timer | undefined;
  /** What `takeUnsaved` has returned last. */
  #savedBytes = 0;
  #savedMs = 0;

  constructor(content: SeedingContent, own = NO_LIMITS) {
    this.#content = content;
    this.#own = own;
  }

  get totals(): Totals {
    const connections = this.#content.download?.transfer?.connections;
    const nowMs = this.#content.scope.clock.now();
    return {
      uploaded: this.#uploaded + (connections?.upMeter.total ?? 0),
      downloaded: this.#downloaded + (connections?.downMeter.total ?? 0),
      seedingMs: this.#seedingMs + Math.round(nowMs - (this.#sinceMs ?? nowMs)),
    };
  }

  /** The limits that the user has set for this content. */
  get ownLimits(): SeedingLimits {
    return this.#own;
  }

  /** The limits in force. */
  get limits(): { readonly ratio: number; readonly seconds: number } {
    const defaults = this.#content.defaultLimits;
    const ratio = this.#own.ratio ?? defaults?.ratio ?? 0;
    const seconds = this.#own.seconds ?? defaults?.seconds ?? 0;
    return ratio + seconds > 0 && !this.#content.isDriven ? { ratio, seconds } : { ratio: 0, seconds: 0 };
  }

  /** Returns the limits among those in force that it has reached. */
  get reached(): (keyof SeedingLimits)[] {
    const { ratio, seconds } = this.limits;
    const { download } = this.#content;
    if (!download || ratio + seconds === 0) return [];
    const { uploaded, seedingMs } = this.totals;
    const hasRatio = ratio > 0 && uploaded >= ratio * download.bytesDone;
    const hasTime = seconds > 0 && seedingMs >= seconds * MS;
    return [...(hasRatio ? (['ratio'] as const) : []), ...(hasTime ? (['seconds'] as const) : [])];
  }

  get record(): SeedingRecord {
    return { ...this.totals, ...this.#own };
  }

  /** Takes what earlier runs have stored. Limits that were set since then win. */
  restore(stored: SeedingRecord): void {
    this.#uploaded = stored.uploaded;
    this.#downloaded = stored.downloaded;
    this.#seedingMs = stored.seedingMs;
    this.#savedBytes = stored.uploaded + stored.downloaded;
    this.#savedMs = stored.seedingMs;
    this.#own = merged(stored, this.#own);
  }

  /** Omitted limits stay as they are. */
  setLimits(limits: SeedingLimits): void {
    this.#own = merged(this.#own, limits);
  }

  /** Starts or stops the clock. Call it also when the limits have changed. */
  follow(isSeeding: boolean): void {
    const { scope } = this.#content;
    this.#seedingMs = this.totals.seedingMs;
    this.#sinceMs = isSeeding ? scope.clock.now() : undefined;
    this.#timer?.cancel();
    this.#timer = undefined;
    const leftMs = isSeeding ? this.limits.seconds * MS - this.#seedingMs : 0;
    if (leftMs <= 0) return;
    this.#timer = scope.after(Math.min(leftMs, LONGEST_TIMER_MS), () => this.#content.checkLimits());
  }

  /**
   * Returns undefined if nothing has changed since the last call.
   * @param countsTime false if more time alone is no reason to write
   */
  takeUnsaved(countsTime: boolean): SeedingRecord | undefined {
    if (!this.#content.download) return undefined;
    const { record } = this;
    const bytes = record.uploaded + record.downloaded;
    // The time at which it has stopped may be the reason why it has.
    const hasNewTime = record.seedingMs !== this.#savedMs && (countsTime || this.#sinceMs === undefined);
    if (bytes === this.#savedBytes && !hasNewTime) return undefined;
    this.#savedBytes = bytes;
    this.#savedMs = record.seedingMs;
    return record;
  }
}

function merged(earlier: SeedingLimits, later: SeedingLimits): SeedingLimits {
  const ratio = later.ratio ?? earlier.ratio;
  const seconds = later.seconds ?? earlier.seconds;
  return ratio === undefined && seconds === undefined ? NO_LIMITS : { ratio, seconds };
}
