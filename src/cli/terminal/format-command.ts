/** Joins words into a command line, quoted for the shell of this system. */
export function formatCommand(words: readonly string[]): string {
  return words.map(process.platform === 'win32' ? quoteForWindows : quoteForPosix).join(' ');
}

function quoteForPosix(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

/** Programs on Windows know only double quotes. A backslash is special only before one of them. */
function quoteForWindows(word: string): string {
  return /^[\w+=:./\\-]+$/.test(word) ? word : `"${word.replace(/(\\*)"/g, '$1$1\\"').replace(/\\+$/, '$&$&')}"`;
}
