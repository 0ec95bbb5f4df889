import {
  announceUrl,
  HttpTrackerError,
  MAX_TRACKER_REPLY_BYTES,
  parseAnnounceReply,
} from '../../../bittorrent/http-tracker-client.ts';
import type { AnnounceAnswer, AnnounceFields } from '../announcement.ts';
import type { HttpGetOptions, httpGet } from './http-get.ts';
import { TrackerError } from './tracker-error.ts';

/** Minimum retry time accepted from a tracker (BEP 31), so that a faulty one does not cause constant requests. */
const LEAST_RETRY_SECONDS = 1;

export interface HttpTrackerOptions extends Pick<HttpGetOptions, 'scope' | 'ca' | 'timeoutMs' | 'follow'> {
  readonly httpGet: typeof httpGet;
}

/** Announces one content to one address of an HTTP tracker (BEP 3, 7, 23, 24, 31). */
export class HttpTracker {
  readonly #url: string;
  readonly #at: HttpGetOptions['at'];
  readonly #options: HttpTrackerOptions;
  /** The tracker ID, which the tracker wants back in later announces. */
  #trackerId: Uint8Array | undefined;

  /** @param at the address of the tracker's host */
  constructor(url: string, at: HttpGetOptions['at'], options: HttpTrackerOptions) {
    this.#url = url;
    this.#at = at;
    this.#options = options;
  }

  /** @throws {TrackerError} */
  async announce(fields: AnnounceFields, signal: AbortSignal): Promise<AnnounceAnswer> {
    const url = announceUrl(this.#url, {
      ...fields,
      ...(this.#trackerId === undefined ? {} : { trackerId: this.#trackerId }),
    });
    const { httpGet, ...options } = this.#options;
    const { status, body } = await httpGet(url, {
      ...options,
      signal,
      at: this.#at,
      maxBytes: MAX_TRACKER_REPLY_BYTES,
    });
    try {
      const { trackerId, ...answer } = parseAnnounceReply(body);
      if (trackerId !== undefined) this.#trackerId = trackerId;
      return answer;
    } catch (error) {
      throw asTrackerError(error, status);
    }
  }
}

function asTrackerError(error: unknown, status: number): unknown {
  if (!(error instanceof HttpTrackerError)) return error;
  const { code, message, retryAfterSeconds } = error;
  if (code !== 'REFUSED') {
    const why = status === 200 ? message : `the tracker answered with HTTP status ${status}`;
    return new TrackerError('MALFORMED_REPLY', why, { cause: error });
  }
  if (retryAfterSeconds === undefined) return new TrackerError('REFUSED', message, { cause: error });
  const seconds = retryAfterSeconds === 'never' ? Number.POSITIVE_INFINITY : retryAfterSeconds;
  const retryAfterMs = Math.max(LEAST_RETRY_SECONDS, seconds) * 1_000;
  return new TrackerError('REFUSED', message, { cause: error, retryAfterMs });
}
