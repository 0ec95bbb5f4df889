// Commands and pages show the ratio alike. This file imports nothing, so that the pages can bundle it.

interface Seeded {
  readonly totals?: { readonly uploaded: number } | undefined;
  readonly bytesDone: number;
}

/** Returns the ratio with two decimals. It rounds down, so that a limit is never shown as reached before it is. */
export function shownRatio({ totals, bytesDone }: Seeded): string {
  const percent = totals && bytesDone > 0 ? Math.floor((100 * totals.uploaded) / bytesDone) : 0;
  return (percent / 100).toFixed(2);
}
