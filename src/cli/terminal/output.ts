import { relative } from 'node:path';
import type { Writable } from 'node:stream';
import { escapeJson, visibleText } from '../../runtime/text/visible-text.ts';

// Commands print only through these functions, and log only through `Logger`, so that untrusted text cannot control the terminal.

/** Prints a JSON object on one line, for programs. */
export function printJson(value: object): void {
  process.stdout.write(`${escapeJson(JSON.stringify(value))}\n`);
}

/** Prints a single line for people, even if the text contains line breaks. */
export function printLine(line = '', to: Writable = process.stdout): void {
  to.write(`${visibleText(line)}\n`);
}

/** Prints an error or a warning on stderr. */
export function printError(line: string): void {
  printLine(line, process.stderr);
}

/**
 * Returns the lines to print for an error. Line breaks in a message may come from untrusted text, so errors with several lines
 * provide them as `lines`.
 */
export function errorLines(error: Error & { readonly lines?: readonly string[] }): readonly string[] {
  return error.lines ?? [error.message];
}

/** Prints trusted text with several lines, such as the help. */
export function printLines(text: string, to: Writable = process.stdout): void {
  for (const line of text.replace(/\n$/, '').split('\n')) printLine(line, to);
}

/** Returns stdout if it is a terminal. */
export function watchedTerminal(): typeof process.stdout | undefined {
  return process.stdout.isTTY ? process.stdout : undefined;
}

/** Returns a path for people: relative to the current folder if it is inside, otherwise as given. */
export function shownPath(path: string): string {
  const near = relative('', path);
  return near === '' || near.startsWith('..') ? path : near;
}
