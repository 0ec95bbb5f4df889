import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The texts on the left are replaced. */
export type Replacements = Readonly<Record<string, string | number>>;

/**
 * Returns the first code block of a page that contains `marker`.
 * @param page relative to docs/
 * @throws Error if there is none, or if it lacks a text to replace
 */
export function docExample(page: string, marker: string, replacements: Replacements = {}): string {
  const markdown = readFileSync(join(import.meta.dirname, '../../docs', page), 'utf8');
  let text = markdown.matchAll(/^```\w*\n(.*?)^```/gms).find(([, block]) => block.includes(marker))?.[1];
  if (text === undefined) throw new Error(`docs/${page} has no example with ${marker}`);
  for (const [from, to] of Object.entries(replacements)) {
    if (!text.includes(from)) throw new Error(`the example with ${marker} does not contain ${from}`);
    text = text.replaceAll(from, String(to));
  }
  return text;
}
