import type { WebErrorCode } from './web-error.ts';
import type { WebSeed, WebSeedProblem } from './web-seed.ts';

/** Different problems that the user is told of in one run of a download: of web seeds in use, and of probes. */
export const MAX_PROBLEMS_TOLD = 20;
export const MAX_PROBES_TOLD = 3;

const FAILURES: Readonly<Record<WebErrorCode, string>> = {
  NO_FILE: 'with a missing or different file',
  UNREACHABLE: 'unreachable',
  FAILED: 'busy or faulty',
  NOT_ALLOWED: 'at a forbidden address',
};

/** Tells the user of each problem once, and of only a few, so that a long list of mirrors cannot flood the terminal. */
export class WebProblems {
  readonly #tell: (problem: WebSeedProblem) => void;
  /** By message. */
  readonly #ofSessions = new Map<string, WebSeedProblem>();
  readonly #ofProbes = new Map<string, WebSeedProblem>();
  #summary: WebSeedProblem | undefined;

  constructor(tell: (problem: WebSeedProblem) => void) {
    this.#tell = tell;
  }

  /** All that was told since the last `clear`. */
  get told(): WebSeedProblem[] {
    return [...this.#ofProbes.values(), ...(this.#summary ? [this.#summary] : []), ...this.#ofSessions.values()];
  }

  sessionFailed(problem: WebSeedProblem): void {
    const more = 'There are more problems with web seeds, which are not listed';
    this.#add(this.#ofSessions, MAX_PROBLEMS_TOLD, problem, more);
  }

  probeFailed(problem: WebSeedProblem): void {
    this.#add(this.#ofProbes, MAX_PROBES_TOLD, problem, 'Further web seeds that fail are only counted');
  }

  /** Call this when all mirrors were probed. If failures were only counted, it tells their numbers once. */
  sumUp(summary: () => string | undefined): void {
    if (this.#summary || this.#ofProbes.size <= MAX_PROBES_TOLD) return;
    const message = summary();
    if (message === undefined) return;
    const [{ url }] = this.#ofProbes.values();
    this.#summary = { url, message, files: [] };
    this.#tell(this.#summary);
  }

  clear(): void {
    this.#ofSessions.clear();
    this.#ofProbes.clear();
    this.#summary = undefined;
  }

  /** @param more is added to the last message that is told */
  #add(list: Map<string, WebSeedProblem>, limit: number, problem: WebSeedProblem, more: string): void {
    if (list.has(problem.message) || list.size > limit) return;
    const told = list.size < limit ? problem : { ...problem, message: `${problem.message}. ${more}` };
    list.set(problem.message, told);
    this.#tell(told);
  }
}

/**
 * Counts the failed web seeds by cause; undefined unless several have failed.
 * @param total includes those that were not tried
 */
export function failureSummary(seeds: Iterable<WebSeed>, total: number): string | undefined {
  const codes = [...seeds].flatMap(({ failure }) => failure ?? []);
  if (codes.length < 2) return undefined;
  const causes = Object.entries(FAILURES).flatMap(([code, words]) => {
    const count = codes.filter((each) => each === code).length;
    return count > 0 ? `${count} ${words}` : [];
  });
  return `${codes.length} of ${total} web seeds have failed: ${causes.join(', ')}`;
}
