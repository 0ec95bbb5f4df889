// The wait of one received offer for the answer to its `KeyQuestion`.

import type { Scope } from '../../runtime/scope.ts';
import { untilAborted } from '../../runtime/until-aborted.ts';
import { KeyQuestion, type ProvenKey } from './key-question.ts';
import { OfferError } from './offer-error.ts';

/** Other offers of the same name wait meanwhile. */
const ANSWER_MS = 5_000;

export class KeyInquiry {
  readonly #scope: Scope;
  readonly #report: () => void;
  #open: { readonly question: KeyQuestion; readonly resolve: (keys: ProvenKey[]) => void } | undefined;

  /** @param report sends a report with `question` */
  constructor(scope: Scope, report: () => void) {
    this.#scope = scope;
    this.#report = report;
  }

  get question(): Uint8Array | undefined {
    return this.#open?.question.bytes;
  }

  /** Calls must not overlap. @throws {OfferError} SENDER_GONE */
  async ask(keys: readonly string[], offeredKey: string): Promise<ProvenKey[]> {
    const { promise, resolve, reject } = Promise.withResolvers<ProvenKey[]>();
    const giveUp = () => reject(new OfferError('SENDER_GONE', 'the sender is gone; it must send again'));
    const timer = this.#scope.after(ANSWER_MS, giveUp);
    this.#open = { question: new KeyQuestion(keys, offeredKey, this.#scope.random), resolve };
    try {
      this.#report();
      return await untilAborted(promise, this.#scope.signal);
    } finally {
      timer.cancel();
      this.#open = undefined;
    }
  }

  receive(answer: Uint8Array): void {
    const proven = this.#open?.question.provenBy(answer);
    if (!proven) return;
    this.#open!.resolve(proven);
    this.#open = undefined;
  }
}
