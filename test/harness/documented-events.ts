import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** An event of `--json`. */
export interface JsonEvent {
  readonly name: string;
  readonly fields: readonly string[];
}

/**
 * Returns the rows of the reference's tables of events. A row with "the same" also has the fields of the row above it.
 * @param root of this checkout, or of a release
 */
export function documentedEvents(root: string): JsonEvent[] {
  const page = readFileSync(join(root, 'docs/reference/events.md'), 'utf8');
  const codeIn = (cell: string) => cell.match(/(?<=`)[\w-]+(?=`)/g) ?? [];
  let fields: string[] = [];
  return [...page.matchAll(/^\| (`.*?) \| .* \| (.*) \|$/gm)].flatMap(([, names, cell]) => {
    fields = [...(cell.startsWith('the same') ? fields : []), ...codeIn(cell)];
    return codeIn(names).map((name) => ({ name, fields }));
  });
}
