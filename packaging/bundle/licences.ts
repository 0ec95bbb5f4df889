import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const LIBRARY_FOLDER = /^.*[\\/]node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+/;
const LICENCE_FILE = /^(?:licen[cs]e|copying|notice)/i;

/** Returns one text with the licences of all libraries to which these modules belong. */
export function licencesOf(modules: readonly string[]): string {
  const folders = new Set(modules.flatMap((path) => LIBRARY_FOLDER.exec(path)?.[0] ?? []));
  const licences = new Set([...folders].map(licenceOf).sort());
  return ['The bundles in this folder contain these libraries.\n', ...licences].join(`\n${'='.repeat(80)}\n`);
}

function licenceOf(folder: string): string {
  const read = (file: string) => readFileSync(join(folder, file), 'utf8');
  const { name, version, license, author } = JSON.parse(read('package.json'));
  const texts = readdirSync(folder)
    .filter((file) => LICENCE_FILE.test(file))
    .map(read);
  if (texts.length === 0)
    texts.push(`By ${author?.name ?? author}. The package names its licence, but has no text of it.`);
  return `${name} ${version} (${license})\n\n${texts.join('\n').trim()}\n`;
}
