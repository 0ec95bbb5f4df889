// Part of npm run check: the peer must take time and chance from its scope (src/runtime/scope.ts). Otherwise a seed of
// the simulation would not give the same run twice, and a timer could outlive its owner.

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

type Rule = readonly [pattern: RegExp, advice: string];

const IN_SOURCE: readonly Rule[] = [
  [/\b(?:Date|performance)\.now\b|new Date\(\)|process\.hrtime/, 'use scope.clock'],
  [/(?<!\.)\bset(?:Timeout|Interval|Immediate)\b|node:timers|AbortSignal\.timeout/, 'use a timer of the scope'],
  [/Math\.random|\brandom(?:Bytes|Int|UUID)\b|getRandomValues/, 'use scope.random'],
];
const IN_TESTS: readonly Rule[] = [
  [
    /mock\.timers|mock\.method\((?:Date|Math|performance)\b|(?:Math\.random|(?:Date|performance)\.now) =[^=]/,
    'pass in a testScope',
  ],
];

const files = execFileSync('git', ['ls-files', 'src/peer/*.ts', 'src/sharing/*.ts'], { encoding: 'utf8' });
for (const file of files.trim().split('\n')) {
  const rules = /\.(?:test|conformance)\.ts$|\/testing\//.test(file) ? IN_TESTS : IN_SOURCE;
  for (const [index, line] of readFileSync(file, 'utf8').split('\n').entries()) {
    for (const [pattern, advice] of rules) {
      const match = pattern.exec(line);
      if (!match) continue;
      console.error(`${file}:${index + 1}: "${match[0]}" bypasses the scope; ${advice}`);
      process.exitCode = 1;
    }
  }
}
