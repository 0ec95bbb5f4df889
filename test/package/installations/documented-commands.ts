// The tests type these commands exactly as the documents print them.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../tiers.ts';

const REFERENCE = 'docs/reference/platforms.md';

export const INSTALL = commandOn('README.md', /^npm run install.*/gm);
export const UNINSTALL = commandOn(REFERENCE, /^npm uninstall .*/gm);
export const INSTALL_FOR_ALL = commandOn(REFERENCE, /^npm .*--install-links.*/gm);
export const INSTALL_FROM_GIT = commandOn(REFERENCE, /^npm install .*git\+.*/gm);
export const INSTALL_TARBALL = commandOn(REFERENCE, /npm install [^`\n]*\.tgz/g);

function commandOn(page: string, pattern: RegExp): string {
  const commands = readFileSync(join(ROOT, page), 'utf8').match(pattern) ?? [];
  assert.equal(commands.length, 1, `${page} must have one command like ${pattern}`);
  return commands[0]!;
}
