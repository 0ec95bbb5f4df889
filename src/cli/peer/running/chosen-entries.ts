// A command that changes entries never guesses. If a text names none or several, the error helps the user to choose.

import { basename } from 'node:path';
import { didYouMean } from '../../../runtime/text/did-you-mean.ts';
import { shownSource } from '../../../sharing/base/feed-source.ts';
import { entriesNamed, type ListedEntry, onlyContent, pathOf } from '../../../sharing/base/listed-entries.ts';
import type { ContentStatus } from '../../../sharing/base/peer-control.ts';
import { CommandError } from '../../command-error.ts';
import { shownPath } from '../../terminal/output.ts';
import { shortSha1 } from '../short-sha1.ts';

const MAX_CANDIDATES = 10;

type Named = Pick<ContentStatus, 'name'>;

/**
 * Returns the entries that the user means, each once.
 * @param texts as for `entriesNamed`
 * @param others what else the user may have meant
 * @throws {CommandError} NO_SUCH_CONTENT, AMBIGUOUS_NAME
 */
export function chosenEntries(
  all: readonly ContentStatus[],
  texts: readonly string[],
  others: readonly Named[] = [],
): ListedEntry[] {
  const chosen = new Map(texts.map((text) => chosenEntry(all, text, others)).map((entry) => [entry.id, entry]));
  // The user may have named an entry, and one of its contents too.
  const isCovered = ({ id, contents: [content] }: ListedEntry) => id !== content.id && chosen.has(content.id);
  return [...chosen.values()].filter((entry) => !isCovered(entry));
}

function chosenEntry(all: readonly ContentStatus[], text: string, others: readonly Named[]): ListedEntry {
  const found = entriesNamed(all, text);
  if (found.length === 1) return found[0];
  // Equal files from several paths are one share, and their name means all of it.
  const contents = found.flatMap((entry) => entry.contents);
  if (new Set(contents.map(({ sha1 }) => sha1)).size === 1) return onlyContent(contents[0]);
  const shown = JSON.stringify(shownSource(text));
  if (found.length === 0) {
    const names = [...all.map(({ savedAs, name }) => savedAs ?? name), ...others.map(({ name }) => name)];
    const guess = didYouMean(
      basename(text),
      names.filter((name) => name !== null),
    );
    const advice = guess ?? '`swarmkeeper list` shows what it has';
    throw new CommandError('NO_SUCH_CONTENT', `the peer has no item ${shown}; ${advice}`);
  }
  const more = found.length > MAX_CANDIDATES ? [`... and ${found.length - MAX_CANDIDATES} more`] : [];
  const first = found.slice(0, MAX_CANDIDATES).map(({ contents }) => contents[0]);
  // Programs get everything in full. People get lines that fit a terminal.
  const candidates = [...first.map((each) => `${each.sha1} ${pathOf(each)}`), ...more];
  const short = [...first.map((each) => `${shortSha1(each.sha1)}  ${shownPath(pathOf(each))}`), ...more];
  const problem = `${found.length} items match ${shown}; give the info hash or the path of one`;
  throw Object.assign(new CommandError('AMBIGUOUS_NAME', `${problem}: ${candidates.join('; ')}`), {
    lines: [`${problem}:`, ...short.map((line) => `  ${line}`)],
  });
}
