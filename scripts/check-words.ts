// Part of npm run check: finds phrases that are ambiguous or read as if they were translated. If one is right after all, rephrase
// the sentence anyway: others are easier to read.

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

const PHRASES: readonly (readonly [phrase: RegExp, advice: string, onlyIn?: RegExp])[] = [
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
  [/\bprocessor (?:times?|seconds?|ms|use)\b/i, 'write "CPU" in place of "processor"'],
  [/\b(?:falls?|fell|fallen|falling) silent\b/i, 'write "hangs", "loses power" or "stops responding"'],
  [
    /\b(?:announces|answers|bytes|changes|connections|datagrams|frames|messages|packets|peers|replies|requests|[KMG]i?B) a second\b(?! (?:time|one|later|after|before))/i,
    'write "per second"',
  ],
  [/\b(?:bytes|[KMG]iB|memory|CPU time) for each (?:peer|announce|request)\b/i, 'write "per" in place of "for each"'],
  // Some error messages have the hyphen, and programs may match them.
  [/\binfo-hash(?![\w-]*\.ts)/i, 'write "info hash"', /\.md$/],
  [/\b(?:a|each|this|that) content\b/i, 'write "file or folder", "download" or "item"', /^docs\/using\b/i],
  // Only the line on which a message begins is checked.
  [
    /(?<=(?:Error\(|\.(?:info|warn|error)\(|\b(?:help|description|summary): ).*)\b(?:a|the|no|each|other|of) members?\b(?!-)/i,
    'write "instance" in messages',
    /^(?:web\/)?src\/(?!.*(?:\.test\.|\/testdata\/|\/testing\/)).*\.tsx?$/,
  ],
];

const files = execFileSync('git', ['ls-files', '*.ts', '*.tsx', '*.md', '*.mjs', '*.c', '*.h', '*.css'], {
  encoding: 'utf8',
});
let found = 0;
for (const file of files.trim().split('\n')) {
  if (file === 'scripts/check-words.ts') continue;
  for (const [index, line] of readFileSync(file, 'utf8').split('\n').entries()) {
    for (const [phrase, advice, onlyIn] of PHRASES) {
      if (onlyIn && !onlyIn.test(file)) continue;
      const match = phrase.exec(line);
      if (!match) continue;
      found++;
      console.error(`${file}:${index + 1}: "${match[0].trim()}" is hard to understand; ${advice}`);
    }
  }
}
if (found > 0) process.exitCode = 1;
