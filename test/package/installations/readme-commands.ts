import assert from 'node:assert/strict';
import { lstatSync, rmSync } from 'node:fs';
import { describe, test } from 'node:test';
import { otherUserMissing } from '../../harness/other-user.ts';
import { packTarball } from '../build-package.ts';
import { runEveryCommand } from '../every-command.ts';
import { INSTALL_FOR_ALL, INSTALL_FROM_GIT, INSTALL_TARBALL } from './documented-commands.ts';
import { INSTALL_TIMEOUT_MS, ordinaryUser } from './ordinary-user.ts';
import { testUpgrades } from './upgrades.ts';
import { downloadTools, userWithCheckout } from './user-with.ts';

/** Tests the README's commands with these releases. This takes minutes, so each release of npm has a file of its own. */
export function testReadmeCommands(tools: { npm: string; node: string }): void {
  const options = { skip: otherUserMissing, timeout: 4 * INSTALL_TIMEOUT_MS };
  test(`an ordinary user upgrades with npm ${tools.npm} and Node ${tools.node}`, options, async (t) => {
    await testUpgrades(t, await ordinaryUser(t, await downloadTools(t, tools)));
  });

  describe(`the README's commands with npm ${tools.npm} and Node ${tools.node}`, () => {
    test('a checkout installs over an earlier installation, and can then be deleted', async (t) => {
      await using user = await userWithCheckout(t, tools);
      await user.install('--ignore-scripts', (await packTarball()).tarball);
      await user.type(INSTALL_FOR_ALL.replace('sudo ', ''), user.checkout);
      rmSync(user.checkout, { recursive: true });
      await runEveryCommand(user);
    });

    test('the last commit installs from git', async (t) => {
      await using user = await userWithCheckout(t, tools);
      await user.type(`URL="file://$PWD"; ${INSTALL_FROM_GIT}`, user.checkout);
      assert.ok(lstatSync(user.root).isDirectory(), 'it is a link to the deleted clone');
      await runEveryCommand(user);
    });

    test('a checkout starts, and builds a tarball that installs and a package for another platform', async (t) => {
      await using user = await userWithCheckout(t, tools);
      await user.type('npm ci', user.checkout);
      assert.match((await user.type('npm start -- --help', user.checkout)).stdout, /Usage: swarmkeeper up/);
      await user.type('npm pack', user.checkout);
      await user.type(INSTALL_TARBALL, user.checkout);
      await runEveryCommand(user);
      await user.type('npm run package -- win-x64', user.checkout);
    });
  });
}
