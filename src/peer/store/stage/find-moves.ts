import type { LocalVersion } from './local-version.ts';

type Describe = (version: LocalVersion, index: number) => string | number;

/** What tells equal files apart, the best first: a renamed file keeps its position, and one in a renamed folder keeps its name. */
const HINTS: readonly Describe[] = [
  ({ info }, index) => info.files[index].offset,
  ({ info }, index) => info.files[index].path.at(-1)!,
  () => '',
];

/**
 * Guesses which files the publisher has renamed: by their chunks if both versions have a manifest, and else by their lengths.
 * @returns the old path of each, by its index in the next version
 */
export function findMoves(old: LocalVersion, next: LocalVersion): Map<number, string> {
  const contentOf: Describe = old.manifest && next.manifest ? chunksOf : ({ info }, index) => info.files[index].length;
  const onlyIn = (one: LocalVersion, other: LocalVersion) =>
    [...one.places].filter((index) => {
      const namesake = other.placeOf(one.paths[index]);
      if (one.info.files[index].length === 0) return false;
      return namesake === undefined || contentOf(one, index) !== contentOf(other, namesake);
    });
  const [gone, come, moves] = [new Set(onlyIn(old, next)), onlyIn(next, old), new Map<number, string>()];
  for (const hintOf of HINTS) {
    const keyOf: Describe = (version, index) => `${contentOf(version, index)} ${hintOf(version, index)}`;
    const alike = Map.groupBy([...gone].reverse(), (index) => keyOf(old, index));
    for (const index of come.filter((each) => !moves.has(each))) {
      const from = alike.get(keyOf(next, index))?.pop();
      if (from !== undefined && gone.delete(from)) moves.set(index, old.paths[from]);
    }
  }
  return moves;
}

function chunksOf({ info, manifest }: LocalVersion, index: number): string {
  const { first, hashes } = manifest!.chunks;
  let sum = 0n;
  for (let chunk = first[index]; chunk < first[index + 1]; chunk++) sum += hashes[chunk];
  return `${info.files[index].length} ${sum}`;
}
