/** Returns an indented line for each row, with the explanations in one column. */
export function alignedLines(rows: readonly (readonly [term: string, explanation: string])[]): string[] {
  const width = Math.max(...rows.map(([term]) => term.length));
  return rows.map(([term, explanation]) => `  ${term.padEnd(width)}  ${explanation}`);
}
