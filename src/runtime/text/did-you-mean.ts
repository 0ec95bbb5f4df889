import { nearestName } from './nearest-name.ts';

/** Returns the question that follows a mistyped name, or undefined if no name is close. */
export function didYouMean(typed: string, names: readonly string[]): string | undefined {
  const nearest = nearestName(typed, names);
  return nearest === undefined ? undefined : `did you mean ${JSON.stringify(nearest)}?`;
}

/**
 * Returns whether two names differ only in a number or a single letter that stands alone, as `pc-7` and `pc-8`, or `lab-a` and `lab-b`.
 * The user may well mean the missing one then.
 */
export function areSiblings(one: string, other: string): boolean {
  const [a, b] = [one, other].map((name) => name.normalize().toLowerCase());
  const stem = (name: string) => name.replace(/\p{N}+|(?<!\p{L})\p{L}(?!\p{L})/gu, '#');
  return a !== b && stem(a) === stem(b);
}
