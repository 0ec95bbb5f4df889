/**
 * Builds Swarmkeeper and lays it out as npm installs it. Each version has its own Node and libraries, as its users do.
 * A package stays until its sources change.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, globSync, readFileSync, realpathSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { buildProgram } from '../../test/harness/build-program.ts';
import { ROOT } from '../../test/tiers.ts';
import { type Release, sourceOf } from '../../test/upgrades/releases.ts';
import { BUILD, scratchFolder } from './folders.ts';

/** What a benchmark measures. */
export interface Subject {
  /** For the header of the report. */
  readonly description: string;
  /** Its bin/swarmkeeper. */
  readonly launcher: string;
}

const PACKAGES = join(BUILD, 'node_modules');
const CHECKOUT = join(PACKAGES, 'swarmkeeper');
/** Starts the package of this checkout, which the runner installs before a benchmark begins. */
export const LAUNCHER = join(CHECKOUT, 'bin/swarmkeeper');

const PAGES = 'dist/web/index.html';
const AS_INSTALLED = 'built and laid out as npm installs it';

export async function installCheckout(): Promise<Subject> {
  await buildProgram();
  buildPages();
  if (isOutdated(join(CHECKOUT, 'package.json'), ['bin/*', 'dist/LICENSES.txt', PAGES, 'package.json'])) {
    layOut(ROOT, CHECKOUT);
  }
  return { description: `${describeCheckout()}, ${AS_INSTALLED}`, launcher: LAUNCHER };
}

/** Builds a release from the git history. */
export async function installRelease(release: Release): Promise<Subject> {
  const installed = join(PACKAGES, `swarmkeeper-${release.commit}`);
  if (!existsSync(join(installed, 'package.json'))) {
    const folder = scratchFolder();
    cpSync(await sourceOf(release), folder, { recursive: true });
    for (const script of ['build:program', 'build:web']) runScript(folder, script);
    layOut(folder, installed);
  }
  return {
    description: `Swarmkeeper ${release.version} (${release.commit}), ${AS_INSTALLED}`,
    launcher: join(installed, 'bin/swarmkeeper'),
  };
}

/** Installs this checkout, and returns the launcher that the user has named, if any. */
export async function checkoutOr(launcher: string | undefined): Promise<Subject> {
  const checkout = await installCheckout();
  return launcher === undefined ? checkout : { description: launcher, launcher };
}

function buildPages(): void {
  // The pages import schemas and helpers from src/.
  if (isOutdated(join(ROOT, PAGES), ['web/**', 'src/**/*.ts', 'package-lock.json'])) runScript(ROOT, 'build:web');
}

function layOut(from: string, to: string): void {
  rmSync(to, { recursive: true, force: true });
  for (const part of ['bin', 'dist']) cpSync(join(from, part), join(to, part), { recursive: true });
  symlinkSync(realpathSync(join(from, 'node_modules')), join(to, 'node_modules'));
  // It comes last, so a package that has it is complete.
  cpSync(join(from, 'package.json'), join(to, 'package.json'));
}

/** @param inputs patterns, relative to the checkout */
function isOutdated(output: string, inputs: readonly string[]): boolean {
  const builtMs = statSync(output, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  return globSync(inputs, { cwd: ROOT }).some((path) => statSync(join(ROOT, path)).mtimeMs > builtMs);
}

function runScript(folder: string, script: string): void {
  execFileSync(process.execPath, ['--run', script], { cwd: folder });
}

function describeCheckout(): string {
  const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  if (!existsSync(join(ROOT, '.git'))) return `Swarmkeeper ${version}`;
  const commit = execFileSync('git', ['describe', '--always', '--dirty', '--exclude=*'], { cwd: ROOT });
  return `Swarmkeeper ${version} (${String(commit).trim()})`;
}
