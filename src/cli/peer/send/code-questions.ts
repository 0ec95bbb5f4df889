import { createInterface, type Interface } from 'node:readline';
import type { CodeQuestion } from '../../../peer/control/local-peer.ts';
import { shownName } from '../../../runtime/text/visible-text.ts';
import { CommandError } from '../../command-error.ts';
import type { TransferView } from '../view/transfer-view.ts';
import { questionLine } from './offer-lines.ts';

/** Asks the user of `send --confirm` about one machine's code after another. */
export class CodeQuestions {
  /** Rejects if a question is open and no answer can come. */
  readonly unanswerable: Promise<never>;
  readonly #view: TransferView;
  readonly #lines: Interface;
  readonly #giveUp: (error: Error) => void;
  /** The first one is on the screen. */
  readonly #open: { readonly question: CodeQuestion; readonly answer: (isSame: boolean) => void }[] = [];
  #hasEnded = false;

  constructor(view: TransferView) {
    const { promise, reject } = Promise.withResolvers<never>();
    [this.unanswerable, this.#giveUp] = [promise, reject];
    promise.catch(() => {});
    this.#view = view;
    this.#lines = createInterface({ input: process.stdin });
    this.#lines.on('line', (line) => {
      if (/^(?:y|yes|n|no)$/i.test(line.trim())) this.#open.shift()?.answer(/y/i.test(line));
      this.#show();
    });
    this.#lines.on('close', () => {
      this.#hasEnded = true;
      this.#show();
    });
  }

  /** Resolves to whether the user says that the machine shows this code. */
  readonly ask = (question: CodeQuestion): Promise<boolean> =>
    new Promise((answer) => {
      if (this.#open.push({ question, answer }) === 1) this.#show();
    });

  close(): void {
    this.#open.length = 0;
    this.#lines.close();
  }

  #show(): void {
    if (this.#open.length === 0) return;
    const { question } = this.#open[0];
    if (this.#hasEnded) {
      this.#giveUp(
        new CommandError(
          'NOT_CONFIRMED',
          `the code of ${shownName(question.name)} was not confirmed; --confirm needs an input`,
        ),
      );
      return;
    }
    this.#view.say([questionLine(question)], { event: 'confirm', ...question });
  }
}
