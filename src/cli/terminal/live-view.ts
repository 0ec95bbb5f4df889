import type { WriteStream } from 'node:tty';
import { printLine } from './output.ts';
import { DEFAULT_COLUMNS } from './table.ts';
import { textWidth } from './text-width.ts';

const DEFAULT_ROWS = 24;

/** Shows lines at the bottom of the terminal, below the printed output, and redraws them in place. */
export class LiveView {
  readonly #terminal: WriteStream;
  #lines: readonly string[] = [];
  #drawnRows = 0;

  constructor(terminal: WriteStream) {
    this.#terminal = terminal;
  }

  show(lines: readonly string[]): void {
    this.#lines = lines;
    this.#atOnce(() => {
      this.#erase();
      this.#draw();
    });
  }

  /** Prints a permanent line above the view. */
  print(line: string): void {
    this.#atOnce(() => {
      this.#erase();
      printLine(line, this.#terminal);
      this.#draw();
    });
  }

  /** Erases and draws in a single write, which avoids flicker. */
  #atOnce(write: () => void): void {
    this.#terminal.cork();
    write();
    this.#terminal.uncork();
  }

  #erase(): void {
    this.#terminal.moveCursor(0, -this.#drawnRows);
    this.#terminal.cursorTo(0);
    this.#terminal.clearScreenDown();
  }

  #draw(): void {
    // Some terminals do not report their size.
    const columns = this.#terminal.columns || DEFAULT_COLUMNS;
    let rowsLeft = (this.#terminal.rows || DEFAULT_ROWS) - 1;
    this.#drawnRows = 0;
    for (const line of this.#lines) {
      // Long lines are left for the terminal to wrap, so that commands can be copied. Lines that have scrolled off the screen
      // cannot be erased, so stop at the bottom.
      const rows = Math.max(1, Math.ceil(textWidth(line) / columns));
      if (rows > rowsLeft) break;
      printLine(line, this.#terminal);
      rowsLeft -= rows;
      this.#drawnRows += rows;
    }
  }
}
