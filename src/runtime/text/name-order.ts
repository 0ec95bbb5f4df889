/** Creating it takes 10 ms, and most commands never compare two names. */
let collator: Intl.Collator | undefined;

/** Orders names as people expect: `pc-2` comes before `pc-10`. */
export function compareNames(a: string, b: string): number {
  collator ??= new Intl.Collator('en', { numeric: true });
  return collator.compare(a, b);
}
