import { localMinute } from '../../../runtime/text/local-time.ts';
import { TrackerError } from '../trackers/tracker-error.ts';
import type { ListedContent } from './cluster-api.ts';

/** Maximum number of contents listed in an error. */
export const MAX_CANDIDATES = 10;

/** Several contents have the given name. */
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

export interface FoundContent extends ListedContent {
  /** How many other contents have exactly this name. */
  readonly namesakes: number;
}

/**
 * Finds the content with exactly this name. If several have it but only one has seeders, that one is meant. The list
 * leaves out older versions of a content, so the others come from other people.
 * @throws {AmbiguousNameError} {@link TrackerError} NO_SUCH_CONTENT
 */
export function findContent(contents: readonly ListedContent[], name: string): FoundContent {
  // Unicode has several forms of the same name, and some systems store a different form than they are given.
  const found = contents.filter((each) => each.name?.normalize() === name.normalize());
  const meant = found.length === 1 ? found : found.filter(({ seeders }) => seeders > 0);
  if (meant.length === 1) return { ...meant[0], namesakes: found.length - 1 };
  const shown = JSON.stringify(name);
  if (found.length === 0) {
    const noFile = name.toLowerCase().endsWith('.torrent') ? `there is no torrent file ${shown}, and ` : '';
    throw new TrackerError(
      'NO_SUCH_CONTENT',
      `${noFile}nothing shared is named ${shown}; \`swarmkeeper contents\` lists everything that is shared`,
    );
  }
  const first = found.toSorted(bySeedersThenDate).slice(0, MAX_CANDIDATES);
  throw new AmbiguousNameError(
    `${found.length} contents are named ${shown}; give the sha1 of one`,
    first,
    found.length,
  );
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
