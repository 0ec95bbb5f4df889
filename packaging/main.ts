// npm run package: builds all packages of this version in packages/. Names of platforms, such as linux-x64, limit it to them.
// --only KIND limits it to executable, debian or container, and --out FOLDER chooses another folder.

import { createHash } from 'node:crypto';
import {
  chmodSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { parseArgs } from 'node:util';
import { programVersion } from '../src/runtime/program-version.ts';
import { guardThreadPool } from '../src/runtime/threads/pool-guard.ts';
import { BILL_OF_MATERIALS } from './bundle/bill-of-materials.ts';
import { buildContainerFiles } from './container/build-container-files.ts';
import { buildDebianPackage } from './debian/build-debian-package.ts';
import { buildExecutable } from './executable/build-executable.ts';
import { PLATFORMS } from './platforms.ts';
import { ROOT } from './root.ts';

const KINDS = ['executable', 'debian', 'container'];
const version = programVersion();

guardThreadPool();
const { values, positionals: wanted } = parseArgs({
  allowPositionals: true,
  options: { only: { type: 'string', multiple: true }, out: { type: 'string' } },
});
const { only: kinds = KINDS, out } = values;
requireKnown(kinds, KINDS);
requireKnown(
  wanted,
  PLATFORMS.map(({ name }) => name),
);
const platforms = wanted.length === 0 ? PLATFORMS : PLATFORMS.filter(({ name }) => wanted.includes(name));

const folder = out ?? join(ROOT, 'packages');
if (out === undefined) rmSync(folder, { recursive: true, force: true });
mkdirSync(folder, { recursive: true });
for (const platform of platforms) {
  const executable = `swarmkeeper-${version}-${platform.name}${platform.name.startsWith('win') ? '.exe' : ''}`;
  if (kinds.includes('executable')) {
    await build(executable, (output, scratch) => buildExecutable(platform, output, scratch));
  }
  if (kinds.includes('debian') && platform.debian !== undefined) {
    await build(`swarmkeeper_${version}_${platform.debian}.deb`, (output, scratch) =>
      buildDebianPackage(platform, output, scratch),
    );
  }
}
const linux = platforms.filter(({ name }) => name.startsWith('linux'));
if (kinds.includes('container') && linux.length > 0) {
  await build('container', (output, scratch) => buildContainerFiles(linux, output, scratch));
}
// Each package contains this list, but scanners cannot read it inside an executable.
copyFileSync(join(ROOT, 'dist', BILL_OF_MATERIALS), join(folder, `swarmkeeper-${version}.cdx.json`));
writeFileSync(join(folder, 'SHA256SUMS'), checksums());

function requireKnown(names: readonly string[], known: readonly string[]): void {
  const unknown = names.find((name) => !known.includes(name));
  if (unknown === undefined) return;
  console.error(`${unknown} is not one of ${known.join(', ')}`);
  process.exit(2);
}

async function build(name: string, write: (output: string, scratch: string) => void | Promise<void>): Promise<void> {
  const scratch = mkdtempSync(join(tmpdir(), 'swarmkeeper-package-'));
  // Some packages contain this folder itself, with its mode.
  chmodSync(scratch, 0o755);
  try {
    await write(join(folder, name), scratch);
    console.log(relative('', join(folder, name)));
  } finally {
    rmSync(scratch, { recursive: true });
  }
}

/** Returns one line per file, for `sha256sum --check`. */
function checksums(): string {
  return readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(
      ({ name }) =>
        `${createHash('sha256')
          .update(readFileSync(join(folder, name)))
          .digest('hex')}  ${name}\n`,
    )
    .join('');
}
