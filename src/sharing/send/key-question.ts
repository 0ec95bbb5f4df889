// Each source folder has a key of its own, so a machine cannot see that two folders come from one sender. Before an
// update replaces the delivery of another folder, the machine asks which keys of that name are the sender's. The sender
// answers by signing with them.
//
//   question: nonce 8 | tag 8, ...                   a tag is a hash of the nonce and a key
//   answer:   nonce 8 | flag 1, signature 64, ...
//
// Random tags fill the question up. So a sender learns nothing about the deliveries of others.

import { hash } from 'node:crypto';
import { isSignedBy, type SigningKey } from '../../runtime/ed25519.ts';
import type { Scope } from '../../runtime/scope.ts';
import { untilAborted } from '../../runtime/until-aborted.ts';
import { OfferError } from './offer-error.ts';

const NONCE_BYTES = 8;
const TAG_BYTES = 8;
const MAX_TAGS = 16;
const PROOF_BYTES = 65;
/** An answer must fit into the message of an offer. */
const MAX_PROOFS = 4;
export const QUESTION_BYTES = NONCE_BYTES + MAX_TAGS * TAG_BYTES;
/** The same keys sign versions and channels. */
const CONTEXT = Buffer.from('swarmkeeper replaces\0');
/** Other offers of the same name wait meanwhile. */
const ANSWER_MS = 5_000;

export interface ProvenKey {
  /** 64 digits. */
  readonly key: string;
  /** True if the machine has that key for the item that this delivery continues. See `Lineage`. */
  readonly isContinued: boolean;
}

/** The side of the machine. */
export class KeyQuestion {
  readonly bytes: Uint8Array;
  readonly #keys: readonly string[];
  readonly #offeredKey: string;

  /** @param keys the likeliest first @param offeredKey that of the offered version */
  constructor(keys: readonly string[], offeredKey: string, random: Scope['random']) {
    const nonce = random.bytes(NONCE_BYTES);
    this.#keys = keys.slice(0, MAX_TAGS);
    this.#offeredKey = offeredKey;
    const tags = this.#keys.map((key) => tagOf(nonce, key));
    while (tags.length < MAX_TAGS) tags.push(random.bytes(TAG_BYTES));
    this.bytes = Buffer.concat([nonce, ...tags.sort(Buffer.compare)]);
  }

  /** Returns undefined if the answer belongs to another question. */
  provenBy(answer: Uint8Array): ProvenKey[] | undefined {
    if (Buffer.compare(nonceOf(answer), nonceOf(this.bytes)) !== 0) return undefined;
    const proofs = partsOf(answer, PROOF_BYTES).slice(0, MAX_PROOFS);
    return proofs.flatMap((proof) => {
      const isContinued = proof[0] === 1;
      const text = signedText(this.bytes, this.#offeredKey, isContinued);
      const key = this.#keys.find((each) => isSignedBy(Buffer.from(each, 'hex'), text, proof.subarray(1)));
      return key === undefined ? [] : { key, isContinued };
    });
  }
}

/** The wait of one received offer for the answer to its question. */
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

/** Returns those of the sender's keys that a question is about. */
export function askedKeys(question: Uint8Array, keys: readonly string[]): string[] {
  const tags = partsOf(question, TAG_BYTES);
  const isAsked = (own: Buffer) => tags.some((tag) => own.equals(tag));
  return keys.filter((key) => isAsked(tagOf(nonceOf(question), key))).slice(0, MAX_PROOFS);
}

export function answerTo(
  question: Uint8Array,
  offeredKey: string,
  owned: readonly { readonly signer: SigningKey; readonly isContinued: boolean }[],
): Uint8Array {
  const proofs = owned.flatMap(({ signer, isContinued }) => [
    Uint8Array.of(Number(isContinued)),
    signer.sign(signedText(question, offeredKey, isContinued)),
  ]);
  return Buffer.concat([nonceOf(question), ...proofs]);
}

/** It names the offered key, so that a recipient cannot use the answer for an offer of its own. */
function signedText(question: Uint8Array, offeredKey: string, isContinued: boolean): Buffer {
  return Buffer.concat([CONTEXT, question, Buffer.from(offeredKey, 'hex'), Uint8Array.of(Number(isContinued))]);
}

function tagOf(nonce: Uint8Array, key: string): Buffer {
  return hash('sha256', Buffer.concat([nonce, Buffer.from(key, 'hex')]), 'buffer').subarray(0, TAG_BYTES);
}

function nonceOf(message: Uint8Array): Uint8Array {
  return message.subarray(0, NONCE_BYTES);
}

function partsOf(message: Uint8Array, bytes: number): Uint8Array[] {
  const rest = message.subarray(NONCE_BYTES);
  const length = Math.floor(rest.length / bytes);
  return Array.from({ length }, (_, index) => rest.subarray(index * bytes, (index + 1) * bytes));
}
