import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Library } from './libraries.ts';

const LICENCE_FILE = /^(?:licen[cs]e|copying|notice)/i;

/** Returns one text with the licences of all these libraries. */
export function licencesOf(libraries: readonly Library[]): string {
  const licences = new Set(libraries.map(licenceOf).sort());
  return ['The bundles in this folder contain these libraries.\n', ...licences].join(`\n${'='.repeat(80)}\n`);
}

function licenceOf({ folder, name, version, license, author }: Library): string {
  const texts = readdirSync(folder)
    .filter((file) => LICENCE_FILE.test(file))
    .map((file) => readFileSync(join(folder, file), 'utf8'));
  if (texts.length === 0) texts.push(`By ${author}. The package names its licence, but has no text of it.`);
  return `${name} ${version} (${license})\n\n${texts.join('\n').trim()}\n`;
}
