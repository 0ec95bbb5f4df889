import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { hash } from 'node:crypto';
import {
  existsSync,
  globSync,
  mkdirSync,
  mkdtempDisposableSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { packedOf } from '../../packaging/npm-packages.ts';
import { buildProgram } from '../harness/build-program.ts';
import { missingPrograms } from '../harness/programs.ts';
import { ROOT } from '../tiers.ts';

export const THIS_PLATFORM = `${process.platform}-${process.arch}`;
/** Libraries that Node needs, from Debian packages that not every system has. */
export const LIBRARIES = ['libstdc++6', 'libatomic1'];
/** For the `skip` of a test that installs a package into a Debian system of its own. */
export const cannotMakeSystems =
  process.getuid?.() === 0 ? missingPrograms('curl', 'dbus-daemon', 'dpkg-deb', 'ip', 'systemctl') : 'must run as root';

const TARBALLS = join(ROOT, 'node_modules/.cache/tarballs');
/** The output of `npm pack`, beside the tarball. */
const LISTING = 'packed.json';

const run = promisify(execFile);

/** Builds one package into an empty folder, and returns its path. */
export async function buildPackage(
  kind: 'executable' | 'debian' | 'container',
  folder: string,
  platform = THIS_PLATFORM,
): Promise<string> {
  await buildProgram();
  await run(process.execPath, ['packaging/main.ts', platform, '--only', kind, '--out', folder], { cwd: ROOT });
  const [name, ...others] = readdirSync(folder).filter((each) => each !== 'SHA256SUMS' && !each.endsWith('.cdx.json'));
  assert.deepEqual(others, []);
  return join(folder, name);
}

/**
 * Returns the path of the npm package's tarball, and the paths in it. Compressing takes seconds, so all tests share one tarball until
 * a file in it changes.
 */
export async function packTarball(): Promise<{ tarball: string; paths: string[] }> {
  await buildProgram();
  const version = versionOfPackedFiles();
  const folder = join(TARBALLS, version);
  if (!existsSync(folder)) {
    mkdirSync(TARBALLS, { recursive: true });
    const old = readdirSync(TARBALLS).filter((name) => !name.startsWith(version));
    for (const name of old) rmSync(join(TARBALLS, name), { recursive: true, force: true });
    await packInto(folder);
  }
  const { filename, files } = packedOf(readFileSync(join(folder, LISTING), 'utf8'));
  return { tarball: join(folder, filename), paths: files.map(({ path }) => path) };
}

function versionOfPackedFiles(): string {
  const { files } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { files: string[] };
  // npm adds some files of the root folder, and the bundled dependencies, whose versions are in package.json.
  const patterns = ['package.json', 'README.md', 'LICENSE', ...files.map((path) => join(path, '**'))];
  const changes = globSync(patterns, { cwd: ROOT }).map((path) => `${path} ${statSync(join(ROOT, path)).ctimeMs}`);
  return hash('sha1', changes.sort().join('\n'));
}

/** The folder appears only when it is complete. */
async function packInto(folder: string): Promise<void> {
  using unfinished = mkdtempDisposableSync(`${folder}-`);
  const listing = await npm(['pack', '--json', '--ignore-scripts', '--pack-destination', unfinished.path], ROOT);
  writeFileSync(join(unfinished.path, LISTING), listing);
  try {
    renameSync(unfinished.path, folder);
  } catch (error) {
    // Another test may have been quicker.
    if (!existsSync(folder)) throw error;
  }
}

/** Runs npm, and returns its output. */
export async function npm(args: readonly string[], cwd: string, env = process.env): Promise<string> {
  // glibc can lose a wake-up if several threads wait (its bug 25847). npm then hangs for ever while it unpacks a package.
  const withOneThread = { ...forNpm(env), UV_THREADPOOL_SIZE: '1' };
  return (await run('npm', args, { cwd, env: withOneThread })).stdout;
}

/** Returns the environment in which a test runs npm. */
export function forNpm(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  // `npm test` passes its own settings on, such as the folder of the project.
  const own = Object.entries(env).filter(([name]) => !/^npm_(config_(local_|global_)?prefix|package_)/.test(name));
  const quiet = { npm_config_prefer_offline: 'true', npm_config_audit: 'false', npm_config_fund: 'false' };
  return { ...Object.fromEntries(own), ...quiet };
}
