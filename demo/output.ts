/** The width of the time that begins an observation. */
const MARGIN = ' '.repeat(9);

export function heading(text: string): void {
  console.log(`\n${text}`);
}

/** Prints an observation, with the seconds since the start. */
export function report(...lines: string[]): void {
  console.log(`${process.uptime().toFixed(1).padStart(5)} s  ${lines.join(`\n${MARGIN}`)}`);
}
