import { createInterface, type Interface } from 'node:readline';
import { shownName } from '../../../runtime/text/visible-text.ts';
import type { CodeQuestion } from '../../../sharing/base/peer-control.ts';
import { HOW_TO_MAKE_A_KEY } from '../../../sharing/send/deliveries/needs-key.ts';
import { CommandError } from '../../command-error.ts';
import type { TransferView } from '../view/transfer-view.ts';
import { questionLine } from './offer-lines.ts';

const ANSWER = /^\s*(?:y|yes|n|no)\s*$/i;

interface OpenQuestion {
  readonly question: CodeQuestion;
  readonly answer: (isSame: boolean) => void;
}

/** Asks the user of `send` about one machine's code after another. */
export class CodeQuestions {
  /** Rejects if a question is open and no answer can come. */
  readonly unanswerable: Promise<never>;
  readonly #view: Pick<TransferView, 'say' | 'warn'>;
  readonly #lines: Interface;
  readonly #giveUp: (error: Error) => void;
  /** The first one is on the screen. */
  #open: OpenQuestion[] = [];
  /** Answers from a pipe or a file that came before their question. */
  readonly #ahead: string[] = [];
  #hasEnded = false;

  constructor(
    view: Pick<TransferView, 'say' | 'warn'>,
    input: NodeJS.ReadableStream & { isTTY?: boolean } = process.stdin,
  ) {
    const { promise, reject } = Promise.withResolvers<never>();
    this.unanswerable = promise;
    this.#giveUp = reject;
    promise.catch(() => {});
    this.#view = view;
    this.#lines = createInterface({ input });
    this.#lines.on('line', (line) => {
      if (this.#open.length > 0) return this.#take(line);
      // What a person has typed before seeing a code cannot be about that code.
      if (input.isTTY || !ANSWER.test(line)) return;
      this.#ahead.push(line);
      // The output of `yes` never ends.
      if (!this.#hasEnded) this.#lines.pause();
    });
    this.#lines.on('close', () => {
      this.#hasEnded = true;
      if (this.#open.length > 0) this.#awaitLine();
    });
  }

  /** Resolves to whether the user says that the machine shows this code. */
  readonly ask = (question: CodeQuestion): Promise<boolean> =>
    new Promise((answer) => {
      const open = { question, answer };
      question.signal.addEventListener('abort', () => this.#withdraw(open));
      if (this.#open.push(open) === 1) this.#show();
    });

  close(): void {
    this.#open = [];
    this.#lines.close();
  }

  #withdraw(gone: OpenQuestion): void {
    const wasShown = this.#open[0] === gone;
    this.#open = this.#open.filter((each) => each !== gone);
    if (!wasShown) return;
    this.#view.warn(`the code ${gone.question.code} is no longer valid`);
    this.#show();
  }

  #take(line: string): void {
    if (ANSWER.test(line)) this.#open.shift()!.answer(/y/i.test(line));
    this.#show();
  }

  #show(): void {
    if (this.#open.length === 0) return;
    const { name, host, code } = this.#open[0].question;
    this.#view.say([questionLine({ name, host, code })], { event: 'confirm', name, host, code });
    this.#awaitLine();
  }

  #awaitLine(): void {
    const line = this.#ahead.shift();
    if (line !== undefined) this.#take(line);
    else if (this.#hasEnded) this.#giveUp(notConfirmed(this.#open[0].question));
    else this.#lines.resume();
  }
}

function notConfirmed({ name }: CodeQuestion): CommandError {
  return new CommandError(
    'NOT_CONFIRMED',
    `nothing was sent to ${shownName(name)}, because the input ended before you confirmed its code. To send unattended, you need a key: ${HOW_TO_MAKE_A_KEY}`,
  );
}
