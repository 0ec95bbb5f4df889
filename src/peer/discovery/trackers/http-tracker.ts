import {
  announceUrl,
  HttpTrackerError,
  MAX_TRACKER_REPLY_BYTES,
  parseAnnounceReply,
} from '../../../bittorrent/http-tracker-client.ts';
import type { AnnounceAnswer, AnnounceFields } from '../announcement.ts';
import type { HttpGetOptions, HttpReply, httpGet } from './http-get.ts';
import { TrackerError } from './tracker-error.ts';

/** Minimum retry time accepted from a tracker, so that a faulty one does not cause constant requests. */
const LEAST_RETRY_SECONDS = 1;

export interface HttpTrackerOptions extends Omit<HttpGetOptions, 'maxBytes'> {
  readonly httpGet: typeof httpGet;
}

/**
 * Sends an announce to an HTTP tracker (BEP 3, 7, 23, 24, 31).
 * @throws {TrackerError}
 */
export async function announceByHttp(
  url: string,
  fields: AnnounceFields,
  options: HttpTrackerOptions,
): Promise<AnnounceAnswer> {
  const { status, body } = await get(announceUrl(url, fields), options);
  try {
    return parseAnnounceReply(body);
  } catch (error) {
    throw asTrackerError(error, status);
  }
}

/**
 * Returns whether the server of this URL refuses an empty request for `/announce` in the words of a tracker.
 * @throws {TrackerError} as `httpGet`
 */
export async function isHttpTracker(url: string, options: HttpTrackerOptions): Promise<boolean> {
  const { body } = await get(new URL('/announce', url).href, { ...options, follow: refuseRedirect });
  try {
    parseAnnounceReply(body);
    return false;
  } catch (error) {
    if (error instanceof HttpTrackerError) return error.code === 'REFUSED';
    throw error;
  }
}

function get(url: string, { httpGet, ...options }: HttpTrackerOptions): Promise<HttpReply> {
  return httpGet(url, { ...options, maxBytes: MAX_TRACKER_REPLY_BYTES });
}

/** Another server cannot prove that this one is a tracker. */
async function refuseRedirect(): Promise<never> {
  throw new TrackerError('NOT_ALLOWED', 'the tracker is not asked: its server redirects requests for /announce');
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
