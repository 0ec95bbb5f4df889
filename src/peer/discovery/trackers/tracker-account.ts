import { UNKNOWN_LEFT } from '../../../bittorrent/http-query.ts';
import type { AnnounceAnswer, AnnounceFields, AskTracker, Leave, RetryPolicy } from '../announcement.ts';
import type { ContentReport } from '../content-report.ts';
import { TrackerError } from './tracker-error.ts';

/**
 * Tracks which events of one content a tracker has acknowledged. Each event is repeated until then: `started` first,
 * `completed` once, and `stopped` at the end if the tracker may know of us.
 */
export class TrackerAccount<Answer = AnnounceAnswer> {
  readonly #report: ContentReport;
  readonly #ask: AskTracker<Answer>;
  #toldStarted = false;
  #toldSize = false;
  #toldCompleted = false;
  /** True if the tracker acknowledged an announce, or may have received one without acknowledging it. */
  #mayKnowUs = false;

  constructor(report: ContentReport, ask: AskTracker<Answer>) {
    this.#report = report;
    this.#ask = ask;
  }

  /** @throws {TrackerError} */
  announce(retries: RetryPolicy, signal: AbortSignal): Promise<Answer> {
    const { fields, isCompleted, isSizeKnown } = this.#report.take();
    // No announce may say `left = 0` before `completed`, because trackers count a download at that change.
    if (isCompleted && !this.#toldCompleted) return this.#tell('completed', fields, retries, signal);
    // A tracker need not store what an announce without an event says, so the first real `left` comes as `started`.
    const isStart = !this.#toldStarted || (isSizeKnown && !this.#toldSize && !isCompleted);
    return this.#tell(isStart ? 'started' : undefined, fields, retries, signal);
  }

  /**
   * Sends `stopped` if the tracker may know of us, after a `completed` that it has not acknowledged. If that one fails
   * or takes too long, `stopped` is sent anyway: a download that is not counted does less harm than a peer that stays
   * listed.
   * @returns false if there was nothing to send
   * @throws {TrackerError}
   */
  async stop(retries: RetryPolicy, { signal, lastCall }: Leave): Promise<boolean> {
    const { fields, isCompleted } = this.#report.take();
    if (!this.#mayKnowUs) return false;
    if (isCompleted && !this.#toldCompleted) {
      await this.#tell('completed', { ...fields, numWant: 0 }, retries, lastCall).catch((error: unknown) => {
        if (!(error instanceof TrackerError)) throw error;
      });
    }
    await this.#tell('stopped', { ...fields, numWant: 0 }, retries, signal);
    return true;
  }

  /** Counts the events that the tracker has acknowledged in another account of the same peer. */
  follow(other: TrackerAccount<Answer>): void {
    this.#toldStarted = other.#toldStarted;
    this.#toldSize = other.#toldSize;
    this.#toldCompleted = other.#toldCompleted;
  }

  async #tell(
    event: 'started' | 'completed' | 'stopped' | undefined,
    fields: AnnounceFields,
    retries: RetryPolicy,
    signal: AbortSignal,
  ): Promise<Answer> {
    this.#mayKnowUs = true;
    try {
      const answer = await this.#ask(event === undefined ? fields : { ...fields, event }, retries, signal);
      this.#toldStarted = event !== 'stopped';
      this.#mayKnowUs = this.#toldStarted;
      this.#toldSize = fields.left !== UNKNOWN_LEFT;
      if (event === 'completed') this.#toldCompleted = true;
      return answer;
    } catch (error) {
      // A cancelled request may still arrive; a failed one did not.
      if ((error as TrackerError).code !== 'STOPPED') this.#mayKnowUs = this.#toldStarted;
      throw error;
    }
  }
}
