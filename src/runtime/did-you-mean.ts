import { nearestName } from './nearest-name.ts';

/** Returns the question that follows a mistyped name, or undefined if no name is close. */
export function didYouMean(typed: string, names: readonly string[]): string | undefined {
  const nearest = nearestName(typed, names);
  return nearest === undefined ? undefined : `did you mean ${JSON.stringify(nearest)}?`;
}
