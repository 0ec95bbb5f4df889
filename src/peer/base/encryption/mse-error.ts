import { CodedError } from '../../../runtime/coded-error.ts';

export type MseErrorCode =
  /** The peer did not encrypt, and encryption is required. */
  | 'NOT_ENCRYPTED'
  /** What arrived is no encrypted handshake. */
  | 'NOT_MSE'
  | 'BAD_KEY'
  /** The handshake is for a content that we do not share. */
  | 'UNKNOWN_CONTENT'
  /** The two sides allow no common method. */
  | 'NO_COMMON_METHOD'
  /** Too many strangers want to exchange keys. */
  | 'TOO_MANY_EXCHANGES';

/** The encrypted handshake failed. Close the connection. */
export class MseError extends CodedError<MseErrorCode> {
  override readonly name = 'MseError';
}
