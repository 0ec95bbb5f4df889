import { aligned, format } from '../table.ts';
import { diskLine, probeDisk } from './disk.ts';
import { describeMachine, machineLine } from './machine.ts';

/** A report warns when other programs used more than this share of one core. */
export const NOISY_SHARE = 0.05;

export interface Verdict {
  readonly target: string;
  readonly value: number;
  readonly bound: number;
  readonly met: boolean;
}

/**
 * The output of a benchmark. Lines and tables are printed immediately, so a run that fails later keeps them.
 * Verdicts and problems follow at the end. With `--json`, one object replaces all of that.
 */
export class Report {
  readonly #isJson: boolean;
  readonly #print: (text: string) => void;
  readonly #results: Record<string, unknown>;
  readonly #verdicts: Verdict[] = [];
  readonly #noise: string[] = [];
  readonly #problems: string[] = [];

  /** Prints the header. @param program describes what is measured */
  constructor(program: string, isJson: boolean, print: (text: string) => void = console.log) {
    const machine = describeMachine();
    this.#isJson = isJson;
    this.#print = print;
    this.#results = { machine, program };
    this.lines(machineLine(machine), `measured: ${program}`);
  }

  /** A missed target does not change it. */
  get exitCode(): number {
    return this.#problems.length > 0 ? 1 : 0;
  }

  lines(...lines: string[]): void {
    if (!this.#isJson) for (const line of lines) this.#print(line.trimEnd());
  }

  /** @param left the number of columns with text; the others are numbers */
  table(rows: readonly (readonly string[])[], left = 1): void {
    this.paragraph(aligned(rows, left));
  }

  paragraph(lines: readonly string[]): void {
    if (lines.length > 0) this.lines('', ...lines);
  }

  /** Adds fields to the object of `--json`. */
  results(fields: object): void {
    Object.assign(this.#results, fields);
  }

  /** Describes the disk below a folder. @throws DiskNotDurableError */
  disk(folder: string): void {
    const disk = probeDisk(folder);
    this.results({ disk });
    this.lines(diskLine(disk));
  }

  /** Compares a figure with its limit. Undefined and NaN mean that it was not measured, and get no verdict. */
  atMost(text: string, bound: number, value: number | undefined): void {
    if (isMeasured(value)) this.#verdicts.push({ target: `${text} <= ${bound}`, value, bound, met: value <= bound });
  }

  atLeast(text: string, bound: number, value: number | undefined): void {
    if (isMeasured(value)) this.#verdicts.push({ target: `${text} >= ${bound}`, value, bound, met: value >= bound });
  }

  noisy(text: string): void {
    this.#noise.push(`NOISY: ${text}`);
  }

  /** Makes the exit code 1. */
  wrong(text: string): void {
    this.#problems.push(text);
  }

  /** Runs one part of the benchmark, and names it on stderr. If it fails, that is WRONG, and the other parts still run. */
  async attempt(name: string, part: () => Promise<void>): Promise<void> {
    console.error(name);
    await part().catch((error) => this.wrong(`${name}: ${error instanceof Error ? error.message : error}`));
  }

  /** @param others the share of one core that other programs used during the run */
  end(others: number): void {
    if (this.#isJson) {
      const problems = this.#problems;
      this.#print(JSON.stringify({ ...this.#results, verdicts: this.#verdicts, problems, others }));
      return;
    }
    if (others >= NOISY_SHARE) {
      this.noisy(`others took ${format(others * 100, 0)} % of a core on average; repeat on a quiet machine`);
    }
    const verdicts = this.#verdicts.map(({ target, value, met }) => [met ? 'met' : 'MISSED', target, format(value, 2)]);
    const problems = this.#problems.map((text) => `WRONG: ${text}`);
    this.paragraph([...aligned(verdicts, 2), ...this.#noise, ...problems]);
  }
}

export function isMeasured(value: number | undefined): value is number {
  return value !== undefined && !Number.isNaN(value);
}
