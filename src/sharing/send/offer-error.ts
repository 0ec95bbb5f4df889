import { CodedError } from '../../runtime/coded-error.ts';

/** An offer cannot be accepted. */
export class OfferError extends CodedError<
  | 'SENDER_GONE'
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

/** The user is handing in the files that the offer would change. The offer stays accepted, and begins afterwards. */
export class HandingInError extends OfferError {
  readonly isOver: () => boolean;

  constructor(isOver: () => boolean) {
    super('SHARED', 'its user shares the earlier version until it is handed in, so the new one must wait');
    this.isOver = isOver;
  }
}
