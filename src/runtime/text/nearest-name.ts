/** A shorter beginning fits too many names by chance. */
const SHORTEST_BEGINNING = 3;
const CHARACTERS_PER_MISTAKE = 3;
const MOST_MISTAKES = 3;

/**
 * Returns the name that someone who typed `typed` probably meant, or undefined if none is close. Case does not count. A name is close
 * if it differs in at most a third of the characters, or else if it begins with `typed`. Of equally close names, the first one wins.
 */
export function nearestName(typed: string, names: readonly string[]): string | undefined {
  const wanted = comparable(typed);
  let nearest: string | undefined;
  let fewest = MOST_MISTAKES + 1;
  for (const name of names) {
    const other = comparable(name);
    if (Math.abs(wanted.length - other.length) >= fewest) continue;
    const mistakes = editDistance(wanted, other);
    if (mistakes < fewest && mistakes * CHARACTERS_PER_MISTAKE <= Math.max(wanted.length, other.length)) {
      [nearest, fewest] = [name, mistakes];
    }
  }
  if (nearest !== undefined || wanted.length < SHORTEST_BEGINNING) return nearest;
  return names.find((name) => comparable(name).startsWith(wanted));
}

function comparable(name: string): string {
  return name.normalize().toLowerCase();
}

/** Counts the characters that must be added, removed, replaced or swapped with their neighbour to turn `a` into `b`. */
function editDistance(a: string, b: string): number {
  const rows = [Array.from({ length: b.length + 1 }, (_, j) => j)];
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      row[j] = Math.min(rows[i - 1][j] + 1, row[j - 1] + 1, rows[i - 1][j - 1] + (a[i - 1] === b[j - 1] ? 0 : 1));
      const isSwapped = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      if (isSwapped) row[j] = Math.min(row[j], rows[i - 2][j - 2] + 1);
    }
    rows.push(row);
  }
  return rows[a.length][b.length];
}
