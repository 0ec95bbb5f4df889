import { basename, resolve } from 'node:path';
import { pathOf, presentVersions } from '../../../peer/control/completion.ts';
import type { ContentStatus } from '../../../peer/control/peer-control.ts';
import { didYouMean } from '../../../runtime/text/did-you-mean.ts';
import { CommandError } from '../../command-error.ts';
import { shownPath } from '../../terminal/output.ts';
import { isStartOfSha1, shortSha1 } from '../short-sha1.ts';

const MAX_CANDIDATES = 10;

type Named = Pick<ContentStatus, 'name'>;

/**
 * Returns the contents that the user means, each once. The beginning of a name is not enough, because files may be deleted.
 * @param texts each a name, the path of a content, or a sha1 or its beginning
 * @param others what else the user may have meant
 * @throws {CommandError} NO_SUCH_CONTENT, AMBIGUOUS_NAME
 */
export function chosenContents(
  all: readonly ContentStatus[],
  texts: readonly string[],
  others: readonly Named[] = [],
): ContentStatus[] {
  return [...new Set(texts.map((text) => chosenContent(presentVersions(all), text, others)))];
}

/** Returns the error for a content that a problem keeps paused. */
export function stillPaused({ sha1, name, reason, reasonCode, isShared }: ContentStatus): CommandError {
  const problem = `${name ?? sha1} is paused: ${reason}`;
  // Overwriting would undo the user's own changes.
  if (isShared && reasonCode === 'FILE_EXISTS') return new CommandError('PAUSED', problem);
  if (isShared && reasonCode === 'CHANGED')
    return new CommandError('PAUSED', `${problem} and resume it, or share or send the new version`);
  if (reasonCode === 'WRONG_DIGEST') return new CommandError('PAUSED', `${problem}; then get it again`);
  const command = `swarmkeeper resume ${sha1}`;
  const again = reason?.endsWith('then resume') ? ` with \`${command}\`` : `; then run \`${command}\``;
  const advice = reasonCode === 'FILE_EXISTS' ? `, or replace it with \`${command} --overwrite\`` : again;
  return new CommandError('PAUSED', `${problem}${advice}`);
}

/** Returns whether a text is the name, the path or the beginning of the sha1 of a content. */
export function isMeant(content: ContentStatus, text: string): boolean {
  const wanted = text.normalize();
  return (
    content.name?.normalize() === wanted ||
    content.savedAs?.normalize() === wanted ||
    pathOf(content) === resolve(text) ||
    isStartOfSha1(text, content.sha1)
  );
}

function chosenContent(all: readonly ContentStatus[], text: string, others: readonly Named[]): ContentStatus {
  const found = all.filter((content) => isMeant(content, text));
  if (found.length === 1) return found[0];
  const shown = JSON.stringify(text);
  if (found.length === 0) {
    const names = [...all.map(({ savedAs, name }) => savedAs ?? name), ...others.map(({ name }) => name)];
    const guess = didYouMean(
      basename(text),
      names.filter((name) => name !== null),
    );
    const advice = guess ?? '`swarmkeeper list` shows what it has';
    throw new CommandError('NO_SUCH_CONTENT', `the peer has no content ${shown}; ${advice}`);
  }
  const more = found.length > MAX_CANDIDATES ? [`... and ${found.length - MAX_CANDIDATES} more`] : [];
  const first = found.slice(0, MAX_CANDIDATES);
  // Programs get everything in full. People get lines that fit a terminal.
  const candidates = [...first.map((each) => `${each.sha1} ${pathOf(each)}`), ...more];
  const short = [...first.map((each) => `${shortSha1(each.sha1)}  ${shownPath(pathOf(each))}`), ...more];
  const problem = `${found.length} contents match ${shown}; give the sha1 or the path of one`;
  throw Object.assign(new CommandError('AMBIGUOUS_NAME', `${problem}: ${candidates.join('; ')}`), {
    lines: [`${problem}:`, ...short.map((line) => `  ${line}`)],
  });
}
