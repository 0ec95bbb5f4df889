// The codes that a running peer's user has yet to confirm. The pages and the API show them, and bring the answers.

import { Emitter } from '../../../runtime/emitter.ts';
import type { Environment } from '../../../runtime/scope.ts';
import type { CodeQuestion } from '../../base/peer-control.ts';
import { PeerError } from '../../base/peer-error.ts';

/** A command asks its own user instead. */
export { Confirmations } from '../channel/confirmations.ts';

const ID_BYTES = 8;

export interface OpenQuestion extends Omit<CodeQuestion, 'signal'> {
  readonly id: string;
  /** Of the content that the machine would get. */
  readonly sha1: string;
}

export class OpenQuestions {
  /** Emits each new question. */
  readonly asked = new Emitter<OpenQuestion>();
  /** True once pages or an API show the questions. In a program's own peer, nobody would see them. */
  isShown = false;
  readonly #random: Environment['random'];
  readonly #open = new Map<string, { readonly question: OpenQuestion; readonly answer: (isSame: boolean) => void }>();

  constructor(random: Environment['random']) {
    this.#random = random;
  }

  /** The oldest first. */
  get all(): OpenQuestion[] {
    return Array.from(this.#open.values(), ({ question }) => question);
  }

  /** Resolves to the user's answer. The question ends with its signal. */
  ask(sha1: string, { signal, ...machine }: CodeQuestion): Promise<boolean> {
    const id = this.#random.bytes(ID_BYTES).toString('hex');
    const question = { id, sha1, ...machine };
    const { promise, resolve } = Promise.withResolvers<boolean>();
    this.#open.set(id, { question, answer: resolve });
    signal.addEventListener('abort', () => this.#open.delete(id));
    this.asked.emit(question);
    return promise;
  }

  /** @throws {PeerError} NOT_FOUND */
  answer(id: string, isSame: boolean): void {
    const open = this.#open.get(id);
    if (!open) throw new PeerError('NOT_FOUND', 'that code is no longer valid; compare the new one, or send again');
    this.#open.delete(id);
    open.answer(isSame);
  }
}
