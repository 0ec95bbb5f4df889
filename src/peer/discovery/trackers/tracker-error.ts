import { CodedError } from '../../../runtime/coded-error.ts';

export type TrackerErrorCode =
  /** The tracker did not reply in time, after all attempts. */
  | 'NO_ANSWER'
  /** The tracker refused the request. */
  | 'REFUSED'
  /** There is no route, no process listens at the address, or the host name is unknown. */
  | 'UNREACHABLE'
  /** The reply is not that of a tracker. */
  | 'MALFORMED_REPLY'
  /** The address is not a valid or supported tracker URL. */
  | 'INVALID_URL'
  /**
   * An untrusted source named an address on this machine or in a private network (`../../base/named-by-strangers.ts`).
   */
  | 'NOT_ALLOWED'
  /** No tracker of the content replied. */
  | 'NO_TRACKER'
  /** A private content is announced to its own trackers only (BEP 27). */
  | 'PRIVATE'
  /** The cluster was found by multicast, in a network where the content may not be announced. */
  | 'OTHER_NETWORK'
  /** Several contents match a name. */
  | 'AMBIGUOUS_NAME'
  | 'NO_SUCH_CONTENT'
  /** Requests cannot be sent from any address of this machine. */
  | 'BAD_INTERFACE'
  /** The caller cancelled the request or closed the client. */
  | 'STOPPED';

/** A tracker could not be reached, or its reply was an error or unusable. */
export class TrackerError extends CodedError<TrackerErrorCode> {
  override readonly name = 'TrackerError';
  /** When to ask the tracker again, if it says so. Infinity means never. */
  readonly retryAfterMs: number | undefined;

  constructor(
    code: TrackerErrorCode,
    message: string,
    options: ErrorOptions & { retryAfterMs?: number | undefined } = {},
  ) {
    super(code, message, options);
    this.retryAfterMs = options.retryAfterMs;
  }
}

/**
 * Returns the error that concerns the user: a tracker refused the content, or must not be asked. Others may pass by
 * themselves.
 */
export function refusalOf(error: TrackerError): TrackerError | undefined {
  const { code, cause } = error;
  if (code === 'REFUSED' || code === 'NOT_ALLOWED') return error;
  return code === 'NO_TRACKER' && cause instanceof TrackerError ? refusalOf(cause) : undefined;
}

export function isRefusal(error: unknown): error is TrackerError {
  return error instanceof TrackerError && error.code === 'REFUSED';
}

/** Returns the most informative of the errors of a tracker's addresses. */
export function likeliest(errors: readonly unknown[]): unknown {
  const rank = (error: unknown) => (error instanceof TrackerError ? LIKELIEST.indexOf(error.code) : -1);
  return errors.toSorted((a, b) => rank(a) - rank(b))[0];
}

/** Errors from the tracker itself say more than network errors of one address. Our own errors come before both. */
const LIKELIEST: readonly TrackerErrorCode[] = [
  'STOPPED',
  'REFUSED',
  'NOT_ALLOWED',
  'MALFORMED_REPLY',
  'NO_ANSWER',
  'UNREACHABLE',
];

/** For `catch`, where the caller can do without an answer. Any other error is a bug, and is thrown again. */
export function ignoreTrackerError(error: unknown): undefined {
  if (!(error instanceof TrackerError)) throw error;
}

/** Converts the reason of an aborted signal to a TrackerError. */
export function stopped(signal: AbortSignal): TrackerError {
  const { reason } = signal;
  return reason instanceof TrackerError ? reason : new TrackerError('STOPPED', 'the request was cancelled');
}
