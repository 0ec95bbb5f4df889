import { localMinute } from '../../../runtime/local-time.ts';
import { TrackerError } from '../trackers/tracker-error.ts';
import type { ListedContent } from './cluster-api.ts';

/** Maximum number of contents listed in an error. */
export const MAX_CANDIDATES = 10;

/** Several contents match the given name. */
export class AmbiguousNameError extends TrackerError {
  /** The first matches: those with seeders before others, then the newest first. */
  readonly candidates: readonly ListedContent[];
  /** Total number of matches. */
  readonly total: number;
  /** The message for a terminal, with one candidate per line. */
  readonly lines: readonly string[];

  constructor(problem: string, candidates: readonly ListedContent[], total: number) {
    const shown = candidates.map(describe);
    if (total > candidates.length) shown.push(`... and ${total - candidates.length} more`);
    super('AMBIGUOUS_NAME', `${problem}: ${shown.join('; ')}`);
    this.candidates = candidates;
    this.total = total;
    this.lines = [`${problem}:`, ...shown.map((line) => `  ${line}`)];
  }
}

/** `start` also takes a longer name, if nothing has the typed one. */
export type NameMatch = 'whole' | 'start';

export interface FoundContent extends ListedContent {
  /** How many other contents have exactly this name. */
  readonly namesakes: number;
}

/**
 * Finds the content with this name. If there is none, finds the only content whose name starts with it. If several have the name but
 * only one has seeders, that one is meant. The list leaves out older versions of a content, so the others come from other people.
 * @param pages the list of contents, in pages
 * @throws {AmbiguousNameError} {@link TrackerError} NO_SUCH_CONTENT; also any error from reading the pages
 */
export async function findContent(
  pages: AsyncIterable<readonly ListedContent[]> | Iterable<readonly ListedContent[]>,
  name: string,
  match: NameMatch = 'start',
): Promise<FoundContent> {
  // Unicode has several forms of the same name, and some systems store a different form than they are given.
  const wanted = name.normalize();
  const [exact, beginning] = [new Matches(), new Matches()];
  for await (const page of pages) {
    for (const content of page) {
      const has = content.name?.normalize();
      if (has === wanted) exact.add(content);
      else if (match === 'start' && wanted !== '' && has?.startsWith(wanted)) beginning.add(content);
    }
  }
  const found = exact.total > 0 ? exact : beginning;
  const only = found.total === 1 ? found.first[0] : exact.onlySeeded;
  if (only) return { ...only, namesakes: found.total - 1 };
  const shown = JSON.stringify(name);
  if (found.total === 0) {
    const noFile = name.toLowerCase().endsWith('.torrent') ? `there is no torrent file ${shown}, and ` : '';
    const rule = match === 'start' ? ' or starts with it' : ', and --update and --follow need the whole name';
    throw new TrackerError(
      'NO_SUCH_CONTENT',
      `${noFile}nothing shared is named ${shown}${rule}; \`swarmkeeper contents\` lists everything that is shared`,
    );
  }
  const what = found === exact ? `are named ${shown}` : `start with ${shown}`;
  throw new AmbiguousNameError(`${found.total} contents ${what}; give the sha1 of one`, found.first, found.total);
}

/** Counts all matches but keeps only the most promising. */
class Matches {
  readonly first: ListedContent[] = [];
  total = 0;
  readonly #seeded: ListedContent[] = [];

  /** The only match with seeders; undefined if there is none, or if there are several. */
  get onlySeeded(): ListedContent | undefined {
    return this.#seeded.length === 1 ? this.#seeded[0] : undefined;
  }

  add(content: ListedContent): void {
    this.total++;
    this.first.push(content);
    this.first.sort(bySeedersThenDate);
    if (this.first.length > MAX_CANDIDATES) this.first.pop();
    // Two are enough to know that there is no only one.
    if (content.seeders > 0 && this.#seeded.length < 2) this.#seeded.push(content);
  }
}

function bySeedersThenDate(a: ListedContent, b: ListedContent): number {
  const seeded = Number(b.seeders > 0) - Number(a.seeders > 0);
  return seeded || (b.sharedAt ?? 0) - (a.sharedAt ?? 0);
}

function describe({ sha1, name, size, seeders, sharedAt, origin }: ListedContent): string {
  const bytes = size === null ? 'size unknown' : `${size} bytes`;
  const date = sharedAt === null ? 'date unknown' : `shared ${localMinute(sharedAt)}`;
  return `${sha1}  ${JSON.stringify(name)}, ${bytes}, ${date}, ${seeders === 1 ? '1 seeder' : `${seeders} seeders`}${origin ? `, ${origin}` : ''}`;
}
