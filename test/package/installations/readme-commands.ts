import assert from 'node:assert/strict';
import { lstatSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { ROOT } from '../../tiers.ts';
import { packTarball } from '../build-package.ts';
import { runEveryCommand } from '../every-command.ts';
import { userWithCheckout } from './user-with.ts';

/** Tests the README's commands with these releases. This takes minutes, so each release of npm has a file of its own. */
export function testReadmeCommands(tools: { npm: string; node: string }): void {
  describe(`the README's commands with npm ${tools.npm} and Node ${tools.node}`, () => {
    test('a checkout installs over an earlier installation, and can then be deleted', async (t) => {
      await using user = await userWithCheckout(t, tools);
      await user.install('--ignore-scripts', (await packTarball()).tarball);
      await user.type(readmeCommand(/^npm .*--install-links.* \.(?= |$)/gm), user.checkout);
      rmSync(user.checkout, { recursive: true });
      await runEveryCommand(user);
    });

    test('the last commit installs from git', async (t) => {
      await using user = await userWithCheckout(t, tools);
      await user.type(`URL="file://$PWD"; ${readmeCommand(/^npm install .*git\+.*/gm)}`, user.checkout);
      assert.ok(lstatSync(user.root).isDirectory(), 'it is a link to the deleted clone');
      await runEveryCommand(user);
    });

    test('a checkout starts, and builds a tarball that installs and a package for another platform', async (t) => {
      await using user = await userWithCheckout(t, tools);
      await user.type('npm ci', user.checkout);
      assert.match((await user.type('npm start -- --help', user.checkout)).stdout, /Usage: swarmkeeper up/);
      await user.type('npm pack', user.checkout);
      await user.type(readmeCommand(/npm install [^`\n]*\.tgz/g), user.checkout);
      await runEveryCommand(user);
      await user.type('npm run package -- win-x64', user.checkout);
    });
  });
}

/** Returns the one command that matches, in the README or on the page to which it refers for other ways to install. */
function readmeCommand(pattern: RegExp): string {
  const commands = ['README.md', 'docs/reference/platforms.md'].flatMap(
    (page) => readFileSync(join(ROOT, page), 'utf8').match(pattern) ?? [],
  );
  assert.equal(commands.length, 1, commands.join('\n'));
  return commands[0];
}
