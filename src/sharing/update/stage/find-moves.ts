import { earlierIndex, type FileRun, reversedRuns } from '../../../bittorrent/files/file-runs.ts';
import type { Delta } from './delta.ts';
import type { LocalVersion } from './local-version.ts';

type Describe = (version: LocalVersion, index: number) => string | number;

/** What tells equal files apart, the best first: a renamed file keeps its position, and one in a renamed folder keeps its name. */
const HINTS: readonly Describe[] = [
  ({ info }, index) => info.files.offsetOf(index),
  ({ info }, index) => info.files.nameOf(index),
  () => '',
];

/**
 * Guesses which files the publisher has renamed: by their chunks if both versions have a manifest, and else by their lengths.
 * @returns the old path of each, by its index in the next version
 */
export function findMoves(old: LocalVersion, next: LocalVersion, delta: Delta): Map<number, string> {
  const sumOf = old.manifest && next.manifest ? chunkSum : () => 0n;
  const contentOf: Describe = (version, index) => `${version.info.files.lengthOf(index)} ${sumOf(version, index)}`;
  const onlyIn = (one: LocalVersion, indexes: readonly number[], other: LocalVersion, runs: readonly FileRun[]) =>
    indexes.filter((index) => {
      const length = one.info.files.lengthOf(index);
      const namesake = earlierIndex(runs, index);
      if (namesake === undefined || other.info.files.lengthOf(namesake) !== length) return length > 0;
      return sumOf(one, index) !== sumOf(other, namesake);
    });
  const come = onlyIn(next, delta.indexes, old, delta.runs);
  const moves = new Map<number, string>();
  const gone = new Set(come.length > 0 ? onlyIn(old, delta.oldIndexes, next, reversedRuns(delta.runs)) : []);
  for (const hintOf of HINTS) {
    const keyOf: Describe = (version, index) => `${contentOf(version, index)} ${hintOf(version, index)}`;
    const alike = Map.groupBy([...gone].reverse(), (index) => keyOf(old, index));
    for (const index of come.filter((each) => !moves.has(each))) {
      const from = alike.get(keyOf(next, index))?.pop();
      if (from !== undefined && gone.delete(from)) moves.set(index, old.pathOf(from));
    }
  }
  return moves;
}

function chunkSum({ manifest }: LocalVersion, index: number): bigint {
  const { first, hashes } = manifest!.chunks;
  let sum = 0n;
  for (let chunk = first[index]; chunk < first[index + 1]; chunk++) sum += hashes[chunk];
  return sum;
}
