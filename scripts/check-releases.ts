// Part of npm run check: the running code knows one format and one protocol. Only migrations and the cluster's feature
// levels may name an old release. Tests may, because they run the old programs.

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

const SOURCE = /\.(?:[cm]?js|tsx?|css|html|[ch]|sh)$/;
const TEST = /\.(?:test|conformance)\.tsx?$|\/testing\//;
const MAY_NAME = /\/migrations\/|\/feature-levels?(?:\/|\.ts$)/;

const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
const releases = readFileSync('CHANGELOG.md', 'utf8').match(/(?<=^## )\d[\d.]+/gm)!;
const oldReleases = new Set(releases.filter((release) => release !== version));

function oldReleaseIn(line: string): string | undefined {
  // Match all parts of a number, or the address 10.0.1.0 would count as a release.
  const number = line.match(/\d+(?:\.\d+)+/g)?.find((each) => oldReleases.has(each));
  return number ?? /\b(?:older|earlier) releases?\b/i.exec(line)?.[0];
}

const files = execFileSync('git', ['ls-files', 'src', 'web/src', 'packaging'], { encoding: 'utf8' });
for (const file of files.trim().split('\n')) {
  if (!SOURCE.test(file) || TEST.test(file) || MAY_NAME.test(file)) continue;
  for (const [index, line] of readFileSync(file, 'utf8').split('\n').entries()) {
    const named = oldReleaseIn(line);
    if (named === undefined) continue;
    console.error(`${file}:${index + 1}: "${named}" belongs in a folder migrations/ or in the feature levels`);
    process.exitCode = 1;
  }
}
