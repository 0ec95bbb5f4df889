const STEPS = 20;
const LONGEST_SILENCE_MS = 60_000;

/** Prints whole lines, so that a pipe or a log shows the progress too. After a long silence, it names the running files. */
export class Progress implements Disposable {
  readonly #total: number;
  readonly #startMs = performance.now();
  readonly #reminder: NodeJS.Timeout;
  #ended = 0;

  /** @param total the number of files @param running returns the files that are running */
  constructor(total: number, running: () => readonly string[]) {
    this.#total = total;
    const remind = (): void => console.log(`${this.#line()}; still running: ${running().join(', ')}`);
    this.#reminder = setInterval(remind, LONGEST_SILENCE_MS).unref();
  }

  /** Counts files that have ended. */
  add(files: number): void {
    const before = this.#step();
    this.#ended += files;
    if (this.#step() === before) return;
    console.log(this.#line());
    this.#reminder.refresh();
  }

  [Symbol.dispose](): void {
    clearInterval(this.#reminder);
  }

  #step(): number {
    return Math.floor((STEPS * this.#ended) / this.#total);
  }

  #line(): string {
    const seconds = Math.round((performance.now() - this.#startMs) / 1_000);
    return `${String(seconds).padStart(5)} s  ${this.#ended} of ${this.#total} files`;
  }
}
