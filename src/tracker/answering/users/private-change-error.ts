import { CodedError } from '../../../runtime/coded-error.ts';

/** A change was refused as a whole. */
export class PrivateChangeError extends CodedError<
  'PASSKEY_TAKEN' | 'HASH_TAKEN' | 'NO_USER' | 'TOO_MANY_USERS' | 'OVERLOADED'
> {
  override readonly name = 'PrivateChangeError';
}
