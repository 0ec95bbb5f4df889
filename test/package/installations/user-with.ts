import { execFileSync } from 'node:child_process';
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { PLATFORMS } from '../../../packaging/platforms.ts';
import { temporaryFolder } from '../../harness/start-swarmkeeper.ts';
import { ROOT } from '../../tiers.ts';
import { npm, THIS_PLATFORM } from '../build-package.ts';
import { npmPrefix } from '../npm-prefix.ts';

interface Tools {
  readonly npm?: string;
  readonly node: string;
}

/** Returns a user who has these releases of npm and Node. */
export async function userWith(t: TestContext, tools: Tools) {
  return await npmPrefix(await downloadTools(t, tools));
}

/** Returns a folder for the PATH of any user. */
export async function downloadTools(t: TestContext, tools: Tools): Promise<string> {
  const folder = await temporaryFolder();
  t.after(() => folder[Symbol.asyncDispose]());
  const { nodePackage } = PLATFORMS.find(({ name }) => name === THIS_PLATFORM)!;
  const packages = [`${nodePackage}@${tools.node}`, ...(tools.npm ? [`npm@${tools.npm}`] : [])];
  await npm(['install', '--prefix', folder.path, ...packages], folder.path);
  chmodSync(folder.path, 0o755);
  return join(folder.path, 'node_modules/.bin');
}

/** Returns a user who has these releases, and a clone of the last commit. */
export async function userWithCheckout(t: TestContext, tools: Tools) {
  const prefix = await userWith(t, tools);
  const checkout = join(prefix.folder, 'my checkout');
  execFileSync('git', ['clone', '--quiet', ROOT, checkout]);
  return { ...prefix, checkout };
}
