import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { cp, mkdir, realpath, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ROOT, testFiles } from '../tiers.ts';
import { programOf, RELEASES, type Release, sourceOf } from '../upgrades/releases.ts';

/** What a package consists of, apart from its manual. The old examples must keep working too. */
const PROGRAM = ['bin', 'dist', 'package.json'];

/** Tests load this module into the serve threads to make them fail. It depends on internals, so it must match the program. */
const FAULT_INJECTOR = 'test/faults/stall-serving.ts';

const RIVALS = 'bench/rivals/node_modules';

/** The tests in `test/` that are about something else than what commands, routes and the library do. */
const NOT_PROMISES = [
  // The helpers of tests.
  /^test\/(?:harness|report)\//,
  // The looks of the pages may change.
  /^test\/browser\//,
  // These build the packages from the source of the release.
  /^test\/package\/(?!library\.)/,
  // These read or run the source of the release.
  /^test\/smoke\/(?:component-names|docs|events-page|import-rules|loaded-modules)\./,
  // This one counts calls by patching the source, so it fails with any built program.
  /^test\/network\/crowd\/folder-costs\./,
  // Today's tests of upgrades include the release.
  /^test\/upgrades\//,
];

/** Single tests that check no promise, by name. The other tests in their files still run. */
export const NOT_PROMISED_TESTS = [
  // It gives a backup of today's program to the source of the release, which must refuse a newer feature level.
  /^a restore that fails at its last step /,
];

/**
 * Returns a folder with the files of a release, in which another program has replaced that of the release. The rest of
 * `src/` stays, because the tests use it as their client: for the wire formats, and for the schemas of the API.
 * @param installed a folder that has `bin/` and `dist/`
 */
export async function testsWithProgram(release: Release, installed: string): Promise<string> {
  const source = await sourceOf(release);
  const root = source.replace(/-src$/, '-promise');
  await rm(root, { recursive: true, force: true });
  // The tests take earlier releases from the history.
  execFileSync('git', ['clone', '--quiet', '--shared', '--no-checkout', ROOT, root]);
  await cp(source, root, { recursive: true, filter: (path) => path !== join(source, 'node_modules') });
  // Some tests mount the folder elsewhere, where a symbolic link would lead nowhere.
  const link = (from: string, to: string) => execFileSync('cp', ['--archive', '--link', from, join(root, to)]);
  link(await realpath(join(installed, 'node_modules')), 'node_modules');
  if (existsSync(join(ROOT, RIVALS))) link(join(ROOT, RIVALS), RIVALS);
  await provideReleases(root);
  for (const part of PROGRAM) {
    await rm(join(root, part), { recursive: true, force: true });
    await cp(join(installed, part), join(root, part), { recursive: true });
  }
  if (installed === ROOT) await cp(join(ROOT, FAULT_INJECTOR), join(root, FAULT_INJECTOR));
  // No test can start the old program by accident.
  await rm(join(root, 'src/cli/main.ts'));
  await writeFile(join(root, 'src/index.ts'), "export * from '../dist/index.js';\n");
  return root;
}

/** The tests would build earlier releases with the program's libraries, which these may not accept. So they get ours ready-made. */
async function provideReleases(root: string): Promise<void> {
  const folder = join(root, 'test/upgrades/releases');
  await mkdir(folder, { recursive: true });
  for (const release of RELEASES) {
    await symlink(await sourceOf(release), join(folder, `${release.commit}-source`));
    await symlink(join(await programOf(release), '../..'), join(folder, `${release.commit}-package`));
  }
}

/** Returns the test files that use the program only from outside. Those that measure time are left out. */
export function blackBoxTests(root: string): string[] {
  const all = [...testFiles('quick', root), ...testFiles('system', root)];
  return all.filter((path) => path.startsWith('test/') && !NOT_PROMISES.some((pattern) => pattern.test(path)));
}
