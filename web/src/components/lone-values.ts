/** Returns the indexes of the values that have no neighbour. A line needs two values, so a chart must draw these as dots. */
export function loneIndexes(values: ArrayLike<number | null | undefined>): number[] {
  const has = (index: number): boolean => typeof values[index] === 'number';
  const indexes = Array.from(values, (_, index) => index);
  return indexes.filter((index) => has(index) && !has(index - 1) && !has(index + 1));
}
