// Links are copied only in one form: some `..`, but no more than lead to the content's folder, and then only names. The `..` of such
// a link climb through real folders, and its names descend. So any set of these links stays inside, whatever the other links are, in
// whichever order they appear, and whichever names the disk takes for the same. A `..` after a name would break this: the name may
// be a link to a higher folder, now or in a later version.

/** A target that first climbs and then descends. */
export interface PlainTarget {
  /** The number of folders that it climbs. */
  readonly ups: number;
  readonly names: readonly string[];
}

/**
 * Parses the target of a link.
 * @param depth the number of folders between the content's folder and the link
 * @returns undefined if it is absolute, climbs too far, or climbs after a name
 */
export function plainTarget(target: string, depth: number): PlainTarget | undefined {
  if (target === '' || target.startsWith('/')) return undefined;
  const steps = target.split('/').filter((step) => step !== '' && step !== '.');
  const ups = steps.lastIndexOf('..') + 1;
  if (ups > depth || steps.slice(0, ups).some((step) => step !== '..')) return undefined;
  return { ups, names: steps.slice(ups) };
}

/** Returns the shortest target that leads from a folder to a path. Both are names inside the content's folder. */
export function targetBetween(folder: readonly string[], path: readonly string[]): string {
  let common = 0;
  while (common < folder.length && folder[common] === path[common]) common++;
  return [...folder.slice(common).map(() => '..'), ...path.slice(common)].join('/') || '.';
}
