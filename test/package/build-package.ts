import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync } from 'node:fs';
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
  process.getuid?.() === 0 ? missingPrograms('dpkg-deb', 'ip', 'systemctl') : 'must run as root';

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

/** Packs the npm package into a folder. Returns the path of the tarball, and the paths in it. */
export async function packTarball(folder: string): Promise<{ tarball: string; paths: string[] }> {
  await buildProgram();
  const { filename, files } = packedOf(
    await npm(['pack', '--json', '--ignore-scripts', '--pack-destination', folder], ROOT),
  );
  return { tarball: join(folder, filename), paths: files.map(({ path }) => path) };
}

/** Runs npm, and returns its output. */
export async function npm(args: readonly string[], cwd: string, env = process.env): Promise<string> {
  return (await run('npm', args, { cwd, env: forNpm(env) })).stdout;
}

/** Returns the environment in which a test runs npm. */
export function forNpm(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  // `npm test` passes its own settings on, such as the folder of the project.
  const own = Object.entries(env).filter(([name]) => !/^npm_(config_(local_|global_)?prefix|package_)/.test(name));
  const quiet = { npm_config_prefer_offline: 'true', npm_config_audit: 'false', npm_config_fund: 'false' };
  return { ...Object.fromEntries(own), ...quiet };
}
