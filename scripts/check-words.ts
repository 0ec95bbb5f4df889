// Part of npm run check: finds phrases that are ambiguous or read as if they were translated. If one is right after all, rephrase
// the sentence anyway: others are easier to read.

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

const PHRASES: readonly (readonly [RegExp, string])[] = [
  [/\b(?:go|goes|going|gone|went) on\b/i, 'write "continues", "resumes" or "keeps"'],
  [/\bat once\b/i, 'write "immediately" or "at the same time"'],
  [/\bfor good\b(?! reason)/i, 'write "permanently", or say that it does not return'],
  [/\bas good as\b/i, 'write "almost" or "nearly"'],
  [
    /\b(?:is|are|was|were) to be (?:seen|had|told|set|sent|read|kept|found|made|written|asked|hashed)\b/i,
    'write "must be"',
  ],
  [
    /\b(?:for|in|after|within|takes?|took|holds?|has|have) so (?:long|many|much|few)\b(?! as| that)/i,
    'write "this long", "this many"',
  ],
  [/\bin vain\b/i, 'say what happens: "gave up after", "timed out"'],
  [/\b(?:as it comes|as they come)\b/i, 'write "with default settings" or "as they arrive"'],
  [
    /(?:^|[.;:] |\/\*\* |\* |\/\/ )(?:Who|who) (?:lacks?|waits?|asks?|moves?|needs?|comes?|wants?|has|cannot|begins?|gets?)\b(?!.*\?)/,
    'start with a noun: "a member that ..."',
  ],
];

const files = execFileSync('git', ['ls-files', '*.ts', '*.tsx', '*.md', '*.mjs', '*.c', '*.h', '*.css'], {
  encoding: 'utf8',
});
let found = 0;
for (const file of files.trim().split('\n')) {
  if (file === 'scripts/check-words.ts') continue;
  for (const [index, line] of readFileSync(file, 'utf8').split('\n').entries()) {
    for (const [phrase, advice] of PHRASES) {
      const match = phrase.exec(line);
      if (!match) continue;
      found++;
      console.error(`${file}:${index + 1}: "${match[0].trim()}" is hard to understand; ${advice}`);
    }
  }
}
if (found > 0) process.exitCode = 1;
