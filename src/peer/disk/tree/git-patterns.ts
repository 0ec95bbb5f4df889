// Patterns in the syntax of `.gitignore`. The package `ignore` matches them, and this file adds what git does differently. Where a pattern
// has two readings, a path is ignored if either ignores it: a missing file is named and can be added, a published one cannot be recalled.
// Names and patterns are compared in Unicode's composed form, as git does on macOS.

import ignore, { type Ignore } from 'ignore';

/** As git does by default on these systems. */
const IGNORES_CASE = process.platform === 'win32' || process.platform === 'darwin';
/** For these, `?` is one character to the user and several bytes to git. The package's `**` also stops at line ends. */
const UNUSUAL = /[^ -~]/;
/** The first of 256 private characters, which have no case and end no line. */
const BYTE_ZERO = 0xf000;
/** Plain text, then `**` at the end of its name: the text, the slash and what follows it. */
const TEXT_AND_STARS = /^\/?([^*?[\\]*[^*?[\\/])\*{2,}(?:\/\*{2,}(?=\/| *$))*(?:(\/)(.*?))?(?<!\\) *$/s;

/** The patterns of `--exclude`, or those of one ignore file. Paths have slashes, and that of a folder ends with one. */
export class GitPatterns {
  readonly #characters: Ignore;
  readonly #bytes: Ignore;

  static of(patterns: readonly string[]): GitPatterns {
    const all = patterns.flatMap((pattern) => withOldMeaning(withPlainSlashes(pattern.normalize('NFC'))));
    return new GitPatterns(all, all.map(asBytes));
  }

  private constructor(characters: readonly (string | Ignore)[], bytes: readonly (string | Ignore)[]) {
    const options = { ignoreCase: IGNORES_CASE, allowRelativePaths: true };
    this.#characters = ignore(options).add(characters);
    this.#bytes = ignore(options).add(bytes);
  }

  /** Returns true if the path is ignored, false if a pattern with `!` brings it back, and undefined if none decides. */
  ignores(path: string): boolean | undefined {
    const text = path.normalize('NFC');
    const results = [this.#characters.test(text)];
    if (UNUSUAL.test(text)) results.push(this.#bytes.test(asBytes(text)));
    if (results.some(({ ignored }) => ignored)) return true;
    return results.every(({ unignored }) => unignored) ? false : undefined;
  }

  /** Returns the same patterns, except that they spare this folder. They still apply to its entries. */
  sparing(folder: string): GitPatterns {
    const pattern = `!/${folder.normalize('NFC').replace(/[\\*?[\]]/g, '\\$&')}`;
    return new GitPatterns([this.#characters, pattern], [this.#bytes, asBytes(pattern)]);
  }
}

/** Next to an escaped slash, the package would take `**` for `*` and ignore too little. */
function withPlainSlashes(pattern: string): string {
  return pattern.startsWith('!') ? pattern : pattern.replace(/\\./gs, (pair) => (pair === '\\/' ? '/' : pair));
}

// Git's manual says that `d**/a` means `d*/a`. Before release 2.52, git also matches `da` and `dx/y/a`, and users' files may rely on that.
function withOldMeaning(pattern: string): string[] {
  const [, text, slash = '', rest = ''] = TEXT_AND_STARS.exec(pattern) ?? [];
  const isAnchored = /\/(?! *$)/.test(pattern);
  if (text === undefined || !isAnchored || pattern.startsWith('!')) return [pattern];
  return rest === '' ? [`/${text}*${slash}`, `/${text}*/**${slash}`] : [`/${text}${rest}`, `/${text}*/**/${rest}`];
}

/** Returns one character for each byte of the text in UTF-8. */
function asBytes(text: string): string {
  return text.replace(/[\r\n\u0080-\uffff]+/g, (run) =>
    Array.from(Buffer.from(run), (byte) => String.fromCharCode(BYTE_ZERO + byte)).join(''),
  );
}
