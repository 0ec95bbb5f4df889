import { createInterface, type Interface } from 'node:readline';
import type { CodeQuestion } from '../../../peer/control/local-peer.ts';
import { CommandError } from '../../command-error.ts';
import type { TransferView } from '../view/transfer-view.ts';

/** Asks the user of `send --confirm` about one machine's code after another. */
export class CodeQuestions {
  /** Rejects if a question is open and no answer can come. */
  readonly unanswerable: Promise<never>;
  readonly #view: TransferView;
  readonly #lines: Interface;
  readonly #giveUp: (error: Error) => void;
  /** The first one is on the screen. */
  readonly #open: { readonly question: CodeQuestion; readonly confirm: () => void }[] = [];
  #hasEnded = false;

  constructor(view: TransferView) {
    const { promise, reject } = Promise.withResolvers<never>();
    [this.unanswerable, this.#giveUp] = [promise, reject];
    promise.catch(() => {});
    this.#view = view;
    this.#lines = createInterface({ input: process.stdin });
    this.#lines.on('line', (line) => {
      if (/^y(?:es)?$/i.test(line.trim())) this.#open.shift()?.confirm();
      this.#show();
    });
    this.#lines.on('close', () => {
      this.#hasEnded = true;
      this.#show();
    });
  }

  /** Resolves if the user says that the machine shows this code. */
  readonly ask = (question: CodeQuestion): Promise<void> =>
    new Promise((confirm) => {
      if (this.#open.push({ question, confirm }) === 1) this.#show();
    });

  close(): void {
    this.#open.length = 0;
    this.#lines.close();
  }

  #show(): void {
    if (this.#open.length === 0) return;
    const { question } = this.#open[0];
    const { name, host, code } = question;
    if (this.#hasEnded) {
      this.#giveUp(
        new CommandError('NOT_CONFIRMED', `the code of ${name} was not confirmed; --confirm needs an input`),
      );
      return;
    }
    const text = `Does ${name} (${host}) show the code ${code}? If so, type y and Enter. If not, press Ctrl-C.`;
    this.#view.say([text], { event: 'confirm', ...question });
  }
}
