import { emitKeypressEvents, type Key } from 'node:readline';
import { report } from '../output.ts';

export type Action = 'kill' | 'add' | 'restart' | 'help';

export const KEYS = 'k kill the master   a add an instance   r restart a dead one   h help   q quit';

const ACTIONS: Readonly<Record<string, Action | undefined>> = {
  k: 'kill',
  a: 'add',
  r: 'restart',
  h: 'help',
  '?': 'help',
  '\r': 'help',
};
const CTRL_C = '\x03';
const CTRL_D = '\x04';
const QUIT_KEYS = ['q', CTRL_C, CTRL_D];
/** A key that is held down must not keep the demo busy for minutes. */
const MAX_WAITING_KEYS = 3;

/** Reads single keys from the terminal, and queues their actions. Disposing of it restores the terminal. */
export class Keyboard implements Disposable {
  readonly #waiting: Action[] = [];
  readonly #quit: () => void;
  /** Whether a key was dropped since the queue was last empty. */
  #hasDropped = false;

  /** @param quit is called immediately, even if other keys wait, and also when the terminal closes */
  constructor(quit: () => void) {
    this.#quit = quit;
    // This keeps the letters in the sequences of arrow keys from counting as keys.
    emitKeypressEvents(process.stdin);
    process.stdin.on('error', quit);
    process.stdin.on('end', quit);
    process.stdin.setRawMode(true);
    process.stdin.on('keypress', (_text: unknown, { sequence = '' }: Key) => this.#press(sequence.toLowerCase()));
  }

  /** Takes the oldest action from the queue. */
  next(): Action | undefined {
    if (this.#waiting.length === 0) this.#hasDropped = false;
    return this.#waiting.shift();
  }

  [Symbol.dispose](): void {
    process.stdin.setRawMode(false);
    process.stdin.pause();
  }

  #press(key: string): void {
    if (QUIT_KEYS.includes(key)) this.#quit();
    const action = ACTIONS[key];
    if (action === undefined) return;
    if (this.#waiting.length < MAX_WAITING_KEYS) {
      this.#waiting.push(action);
    } else if (!this.#hasDropped) {
      this.#hasDropped = true;
      report(`${MAX_WAITING_KEYS} keys are waiting already, so the demo ignores further ones for now`);
    }
  }
}
