import { eastAsianWidth } from 'get-east-asian-width';
import { visibleText } from '../../runtime/text/visible-text.ts';

/** Returns how many terminal columns a printed text occupies: two for a wide character, none for a combining one. */
export function textWidth(text: string): number {
  let width = 0;
  for (const character of visibleText(text)) width += characterWidth(character);
  return width;
}

/** Fits a text into exactly `columns` columns: pads it with spaces, or cuts it and appends `…`. */
export function toWidth(text: string, columns: number): string {
  const shown = visibleText(text);
  const width = textWidth(shown);
  if (width <= columns) return shown + ' '.repeat(columns - width);
  let cut = '';
  let room = columns - 1;
  for (const character of shown) {
    room -= characterWidth(character);
    if (room < 0) break;
    cut += character;
  }
  // Remove a joiner whose second part was cut off.
  return toWidth(`${cut.replace(/[\u200c\u200d]$/, '')}…`, columns);
}

/** Like `toWidth`, but it adds no spaces. */
export function cutTo(text: string, columns: number): string {
  return textWidth(text) <= columns ? text : toWidth(text, Math.max(1, columns)).trimEnd();
}

/** Divides a text into lines of at most `columns` columns, at blanks where possible. */
export function wrapped(text: string, columns: number): string[] {
  const lines: string[] = [];
  let [line, width] = ['', 0];
  for (const character of visibleText(text)) {
    const more = characterWidth(character);
    while (width + more > columns && line !== '') {
      const blank = character === ' ' ? -1 : line.lastIndexOf(' ');
      const end = blank > 0 ? blank + 1 : line.length;
      lines.push(line.slice(0, end).trimEnd());
      line = line.slice(end);
      width = textWidth(line);
    }
    if (character === ' ' && line === '' && lines.length > 0) continue;
    line += character;
    width += more;
  }
  return line === '' ? lines : [...lines, line];
}

/** Returns whether a user can copy a name from one line of a table. */
export function canBeCopied(name: string, columns: number): boolean {
  return visibleText(name) === name && name.trim() === name && textWidth(name) <= columns;
}

function characterWidth(character: string): number {
  return ZERO_WIDTH.test(character) ? 0 : eastAsianWidth(character.codePointAt(0)!);
}

/** Combining marks, emoji joiners, and the second and third letters of a decomposed Korean syllable. */
const ZERO_WIDTH = /^[\p{Mn}\p{Me}\p{Default_Ignorable_Code_Point}\u1160-\u11ff]$/u;
