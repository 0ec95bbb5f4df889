import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { TestContext } from 'node:test';
import { NOBODY } from '../../harness/other-user.ts';
import { type Ended, RunningProcess } from '../../harness/running-process.ts';
import { temporaryFolder } from '../../harness/start-swarmkeeper.ts';
import { ROOT } from '../../tiers.ts';
import { forNpm } from '../build-package.ts';

export interface OrdinaryUser {
  /** Contains the home folder. */
  readonly folder: string;
  readonly home: string;
  /** A fresh clone of the last commit. */
  readonly checkout: string;
  /** Runs a line in the checkout. */
  type(line: string): Promise<Ended>;
  /** The same as root. */
  sudo(line: string): Promise<Ended>;
}

/** An installation downloads all tools, and builds the program. */
export const INSTALL_TIMEOUT_MS = 450_000;
/** These variables lead to root's folders, or to this checkout. */
const NOT_INHERITED = /^(npm_(?!config_registry)|XDG_|NODE_COMPILE_CACHE|NODE_TEST_|SWARMKEEPER_BUILT)/i;

/**
 * Creates a home folder for an unprivileged user, with this machine's Node on the PATH. Only root can call this.
 * @param tools a folder with another Node and npm
 */
export async function ordinaryUser(t: TestContext, tools?: string): Promise<OrdinaryUser> {
  const temporary = await temporaryFolder();
  t.after(() => temporary[Symbol.asyncDispose]());
  const folder = temporary.path;
  const home = join(folder, "Ann's home");
  const checkout = join(home, 'my checkout');
  chmodSync(folder, 0o755);
  mkdirSync(home);
  // With hard links, `chown` would also change this repository's files.
  execFileSync('git', ['clone', '--quiet', '--depth=1', `file://${ROOT}`, checkout]);
  execFileSync('chown', ['-R', `${NOBODY}:${NOBODY}`, home]);

  const system = process.env.PATH!.split(delimiter).filter((each) => !each.includes('node_modules'));
  const inherited = Object.entries(process.env).filter(([name]) => !NOT_INHERITED.test(name));
  const env = {
    ...forNpm(Object.fromEntries(inherited)),
    PATH: (tools === undefined ? system : [tools, ...system]).join(delimiter),
    SHELL: '/bin/bash',
    // See `npm` in ../build-package.ts.
    UV_THREADPOOL_SIZE: '1',
  };
  const run = async (id: number, HOME: string | undefined, line: string): Promise<Ended> => {
    const identity = [`--reuid=${id}`, `--regid=${id}`, '--clear-groups'];
    const shell = ['env', `--chdir=${checkout}`, 'sh', '-c', line];
    await using running = new RunningProcess('setpriv', [...identity, ...shell], { env: { ...env, HOME } });
    return await running.ended(INSTALL_TIMEOUT_MS);
  };
  return {
    folder,
    home,
    checkout,
    type: (line) => run(NOBODY, home, line),
    sudo: (line) => run(0, process.env.HOME, line),
  };
}

/** Returns the output of a command that must succeed. */
export async function outputOf(command: Promise<Ended>): Promise<string> {
  const { code, stdout, stderr } = await command;
  assert.equal(code, 0, stdout + stderr);
  return stdout;
}

/** Returns the error message of a command that must fail. */
export async function errorOf(command: Promise<Ended>): Promise<string> {
  const { code, stdout, stderr } = await command;
  assert.equal(code, 1, stdout + stderr);
  return stderr;
}
