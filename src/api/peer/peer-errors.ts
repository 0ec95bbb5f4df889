import { NameTakenError, PeerError } from '../../sharing/base/peer-error.ts';
import { ApiError } from '../api-errors.ts';

/** The status for each code of a `PeerError`. */
const REFUSED: Readonly<Record<string, number>> = {
  BAD_REQUEST: 400,
  BAD_NAME: 400,
  BAD_LABEL: 400,
  BAD_PORT: 400,
  BAD_FOLDER: 400,
  INCOMPLETE: 400,
  NOT_ALLOWED: 403,
  NOT_FOUND: 404,
  ABORTED: 409,
  NOT_COMPLETE: 409,
  NOT_NOW: 409,
  KEY_CHANGED: 409,
  OVERRULED: 409,
  PRIVATE: 409,
  TOO_MANY: 429,
  CLOSED: 503,
  NO_ROOM: 507,
};

/** The same for the errors of the peer's parts. */
const FAILED: Readonly<Record<string, number>> = {
  NO_SUCH_CONTENT: 404,
  NO_SUCH_FILE: 404,
  NO_TRACKER: 503,
  UNREACHABLE: 503,
  NO_ANSWER: 503,
};

/** Gives a `PeerError` its status. Other errors stay as they are. */
export function withStatus<Other extends Error>(error: Other): Other | ApiError {
  if (!(error instanceof PeerError)) return error;
  const status = error instanceof NameTakenError ? 409 : (REFUSED[error.code] ?? 422);
  return new ApiError(status, error.code, error.message);
}

/** Throws an error with a code of ours as a reply, since the caller can fix it. Other errors are bugs and stay as they are. */
export function refuse(error: Error & { code?: string; meant?: string }): never {
  if (error instanceof PeerError || typeof error.code !== 'string' || error.code.startsWith('ERR_')) throw error;
  throw new ApiError(FAILED[error.code] ?? 422, error.code, error.message, error.meant);
}
