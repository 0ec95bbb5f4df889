import { normalize, relative } from 'node:path';
import { ROOT, type Tier, testFiles } from './tiers.ts';

export interface Choice {
  /** Only the tiers that have a matching file. */
  readonly runs: readonly { readonly tier: Tier; readonly files: readonly string[] }[];
  /** Sentences about what was asked for and will not run. */
  readonly notes: readonly string[];
}

const ALL_TIERS: readonly Tier[] = ['quick', 'system', 'timing', 'soak'];

/** Chooses the files of these tiers whose path contains one of the texts. Without a text, it chooses all. */
export function chooseFiles(tiers: readonly Tier[], texts: readonly string[], root = ROOT): Choice {
  const parts = texts.map((text) => (text.startsWith(root) ? relative(root, text) : normalize(text)));
  const matches = (path: string): boolean => parts.length === 0 || parts.some((part) => path.includes(part));
  // A plain `npm test` asks for no other tier, but a plain `npm run test:all` does.
  const asksForAll = parts.length > 0 || (tiers.includes('quick') && tiers.includes('system'));
  const found = (asksForAll ? ALL_TIERS : tiers)
    .map((tier) => ({ tier, files: testFiles(tier, root).filter(matches) }))
    .filter(({ files }) => files.length > 0);
  const paths = found.flatMap(({ files }) => files);
  const unmatched = parts.filter((part) => !paths.some((path) => path.includes(part)));
  const notes = unmatched.map((part) => `No test file has "${part}" in its path.`);
  for (const { tier, files } of found.filter((each) => !tiers.includes(each.tier))) {
    for (const [command, { length }] of Map.groupBy(files, (file) => commandFor(tier, file))) {
      const count = length === 1 ? '1 file' : `${length} files`;
      notes.push(`Not run: ${count} of the ${tier} tier. Use: ${[command, ...parts].join(' ')}`);
    }
  }
  return { runs: found.filter(({ tier }) => tiers.includes(tier)), notes };
}

export function isOfCrowd(path: string): boolean {
  return path.startsWith('test/network/crowd/');
}

function commandFor(tier: Tier, path: string): string {
  if (tier !== 'soak') return 'npm run test:all --';
  return `npm run test:soak -- --only ${isOfCrowd(path) ? 'crowd' : 'platforms'}`;
}
