import type { WriteStream } from 'node:tty';
import { clusterLines, clusterWarnings } from '../admin/cluster-lines.ts';
import type { ClusterView, MemberRow } from '../instance/cluster-watch.ts';
import { printLine } from './output.ts';
import { type Column, DEFAULT_COLUMNS } from './table.ts';
import { textWidth } from './text-width.ts';

const DEFAULT_ROWS = 24;

/** An instance that has ended, and the command line that restarts it. */
export interface DeadInstance {
  readonly name: string;
  readonly command: string;
}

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

/** Returns the lines that show the cluster. Rates are averages since the previous view. */
export function viewLines(
  before: ClusterView | undefined,
  now: ClusterView | undefined,
  dead: readonly DeadInstance[],
): string[] {
  const deadLines = dead.map(({ name, command }) => `${name} is not running. To restart it: ${command}`);
  if (now === undefined) return ['', 'No instance answers.', ...deadLines];
  const announces = before === undefined ? 0 : Math.max(0, now.announces - before.announces);
  const elapsedMs = before === undefined ? 0 : now.atMs - before.atMs;
  const perSecond = elapsedMs > 0 ? Math.round((announces * 1_000) / elapsedMs) : 0;
  return [
    '',
    ...clusterLines(now, [PID_COLUMN]),
    '',
    `contents ${now.contents}  peers ${now.peers} (${now.seeders} complete)  announces ${now.announces} (${perSecond} per second)`,
    ...clusterWarnings(now).map((warning) => `warning: ${warning}`),
    ...deadLines,
  ];
}

const PID_COLUMN: Column<MemberRow> = {
  title: 'PID',
  align: 'right',
  cell: ({ pid }) => (pid === undefined ? '-' : String(pid)),
};
