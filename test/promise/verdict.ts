import type { Difference } from './differences.ts';

export type FailedTest = Pick<Difference, 'file' | 'name'>;

/**
 * Compares the failures with the accepted differences. A difference that no longer occurs is an error too, because it
 * would hide the next failure of that test.
 */
export function verdict(
  failed: readonly FailedTest[],
  differences: readonly Difference[],
): { lines: string[]; isKept: boolean } {
  const keyOf = ({ file, name }: FailedTest) => `${file}: ${name}`;
  const failures = new Set(failed.map(keyOf));
  const accepted = new Set(differences.map(keyOf));
  const corrected = differences.filter((each) => failures.has(keyOf(each)));
  const problems = [
    ...Array.from(failures.difference(accepted), (key) => `BROKEN    ${key}`),
    ...Array.from(accepted.difference(failures), (key) => `OUTDATED  ${key}; remove it from differences.ts`),
  ];
  const lines = corrected.map((each) => `accepted  ${keyOf(each)}\n          ${each.wrongResult}`);
  return { lines: [...lines, ...problems], isKept: problems.length === 0 };
}
