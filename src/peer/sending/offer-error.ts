import { CodedError } from '../../runtime/coded-error.ts';

/** An offer cannot be accepted. */
export class OfferError extends CodedError<
  | 'SENDER_GONE'
  | 'NOT_CONFIRMED'
  | 'NOT_AS_OFFERED'
  | 'AMBIGUOUS_OFFER'
  | 'NOT_IN_BULK'
  | 'PRIVATE'
  | 'ELSEWHERE'
  | 'NAME_TAKEN'
  | 'SHARED'
  | 'OUTDATED'
  | 'PAUSED'
  | 'BUSY'
> {
  override readonly name = 'OfferError';
}
