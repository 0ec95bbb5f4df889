/** An offer cannot be accepted. */
export class OfferError extends Error {
  override readonly name = 'OfferError';
  readonly code:
    | 'SENDER_GONE'
    | 'NOT_CONFIRMED'
    | 'NOT_AS_OFFERED'
    | 'AMBIGUOUS_OFFER'
    | 'NOT_IN_BULK'
    | 'PRIVATE'
    | 'ELSEWHERE';

  constructor(code: OfferError['code'], message: string) {
    super(message);
    this.code = code;
  }
}
