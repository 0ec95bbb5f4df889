// Without a key, a name proves nothing. The sender's user compares a code with each machine, once per command.

import { KeyedQueue } from '../../../runtime/queue.ts';
import { untilAborted } from '../../../runtime/until-aborted.ts';

/** See `CodeQuestion` of `PeerControl`. */
interface Question {
  readonly name: string;
  readonly host: string;
  readonly code: string;
  readonly signal: AbortSignal;
}

type Confirm = (question: Question) => boolean | Promise<boolean>;

/**
 * The user's answers during one command. A recipient signs each channel, so an answer also holds for the other paths of
 * the command, for its later tries, and after a broken connection.
 */
export class Confirmations {
  readonly #confirm: Confirm;
  /** By the recipient's public key. Each needs a pairing, and those are limited. */
  readonly #answers = new Map<string, boolean>();
  readonly #questions = new KeyedQueue<string>();

  constructor(confirm: Confirm) {
    this.#confirm = confirm;
  }

  answerFor(recipientKey: string): boolean | undefined {
    return this.#answers.get(recipientKey);
  }

  /**
   * Asks the user, unless another channel of this recipient has got an answer first.
   * @param onAsk called when this question reaches the user
   * @throws the reason of the question's signal; as the user's function
   */
  ask(recipientKey: string, question: Question, onAsk: () => void): Promise<boolean> {
    return this.#questions.run(recipientKey, async () => {
      const earlier = this.#answers.get(recipientKey);
      if (earlier !== undefined) return earlier;
      question.signal.throwIfAborted();
      onAsk();
      const answer = await untilAborted(Promise.resolve(this.#confirm(question)), question.signal);
      this.#answers.set(recipientKey, answer === true);
      return answer === true;
    });
  }
}
