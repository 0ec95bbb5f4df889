// The text of an ignore file. Git reads bytes and ends a line only at LF, so in a file that was saved in another way it silently ignores
// nothing. Here that would publish what the user has listed, so such a file is either understood or refused.

import { statSync } from 'node:fs';
import { fileProblem } from '../../../runtime/files/file-problem.ts';
import { readUserText, UNDECODABLE } from '../../../runtime/files/user-text.ts';
import { SourceError } from './source.ts';

/** macOS keeps the icon of a folder in a file whose name ends with CR. Newer lists write `Icon[\r]`. */
const ICON_LINE = /(?:^|[!/])Icon\r+$/;
/** Any CR but one in brackets. */
const LINE_END = /\r(?!\r*\])/;
/** Appending with `>>` on Windows mixes encodings. CR LF read as UTF-16 is U+0A0D. */
const MIXED = '\u0a0d';
/** Joining files leaves the byte-order mark of each at the start of a line, where it would disable a pattern. */
const MARKS = /^\ufeff+/gm;

/** Returns the patterns of an ignore file. @throws {SourceError} for any problem: sharing without them would expose what they hide */
export function readIgnoreFile(fullPath: string): string[] {
  try {
    if (!statSync(fullPath).isFile()) throw new Error('it is not a regular file; remove it');
    const { text } = readUserText(fullPath);
    if (text.includes(MIXED)) {
      throw new Error('it mixes encodings; check its last lines, and save it as UTF-8');
    }
    const patterns = patternsIn(text);
    if (patterns.some((pattern) => pattern.includes(UNDECODABLE))) {
      throw new Error('it is neither UTF-8 nor UTF-16; save it as UTF-8');
    }
    return patterns;
  } catch (cause) {
    const problem = fileProblem(cause as Error);
    throw new SourceError('NOT_READABLE', `the ignore file ${fullPath} cannot be read: ${problem}`, { cause });
  }
}

export function patternsIn(text: string): string[] {
  return linesOf(text.replace(MARKS, '')).filter((line) => line !== '' && !line.startsWith('#'));
}

function linesOf(text: string): string[] {
  const lines = text.split(/\r?\n|\r$/);
  // A file that was converted for Windows twice ends all lines with CR CR LF. Then `Icon` is a name like any other.
  const endsLinesWithReturn = lines.some(
    (line) => LINE_END.test(line) && !ICON_LINE.test(line) && !/^#[^\r]*\r+$|^\r+$/.test(line),
  );
  if (endsLinesWithReturn) return lines.flatMap((line) => line.split(LINE_END));
  return lines.map((line) => (ICON_LINE.test(line) ? line.replaceAll('\r', '[\r]') : line));
}
