import { execFile, execFileSync } from 'node:child_process';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { forNpm, npm } from './build-package.ts';

/**
 * Creates a temporary place for `npm install --global`, for a user who has the Node of this machine instead of the project's.
 * @param nodeFolder a folder with another Node, and perhaps another npm, for that user
 */
export async function npmPrefix(nodeFolder?: string) {
  const temporary = await temporaryFolder();
  const folder = temporary.path;
  // Users have such names.
  const prefix = join(folder, "Ann's programs");
  const usual = (process.env.PATH ?? '').split(delimiter).filter((each) => !each.includes('node_modules'));
  const PATH = [...(nodeFolder === undefined ? [] : [nodeFolder]), ...usual].join(delimiter);
  const env = { ...process.env, PATH, XDG_CACHE_HOME: folder, XDG_DATA_HOME: folder };
  return {
    folder,
    env,
    program: join(prefix, 'bin/swarmkeeper'),
    root: join(prefix, 'lib/node_modules/swarmkeeper'),
    hasOldNode:
      Number.parseInt(execFileSync('node', ['-p', 'process.versions.node'], { env, encoding: 'utf8' }), 10) < 26,
    install: (...args: string[]) => npm(['install', '--global', '--prefix', prefix, ...args], folder, env),
    /** Runs a line as the user would type it. */
    type: (line: string, cwd: string) =>
      promisify(execFile)('sh', ['-c', line], { cwd, env: { ...forNpm(env), npm_config_prefix: prefix } }),
    [Symbol.asyncDispose]: () => temporary[Symbol.asyncDispose](),
  };
}
