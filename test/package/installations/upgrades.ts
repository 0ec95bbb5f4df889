import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { asking, testNetwork } from '../../harness/test-network.ts';
import { INSTALL, INSTALL_FOR_ALL } from './documented-commands.ts';
import { errorOf, type OrdinaryUser, outputOf } from './ordinary-user.ts';

/** Tests the README's command over an installation by `npm install --global`. */
export async function testUpgrades(t: TestContext, user: OrdinaryUser): Promise<void> {
  const system = join(user.folder, 'system');
  const withNvm = (line: string) => user.type(`PATH=~/nvm/bin:$PATH; ${line}`);
  const packages = join(user.home, 'nvm/lib/node_modules');
  const ofOldRelease = join(packages, 'swarmkeeper/old');

  await t.test('installing for all users leaves no file of root in the checkout', async () => {
    mkdirSync(system);
    await outputOf(user.sudo(`export npm_config_prefix='${system}'; ${INSTALL_FOR_ALL.replace('sudo ', '')}`));
    assert.equal(await outputOf(user.type('find ~ -user root')), '');
  });

  await outputOf(user.type(`cp -R '${system}' ~/nvm`));
  writeFileSync(ofOldRelease, '');

  await t.test('a release that does not start leaves the earlier one', async () => {
    await outputOf(user.type("sed -i '2i exit 1' bin/swarmkeeper"));
    assert.match(await errorOf(withNvm(INSTALL)), /Nothing was installed: .* --version/);
    await outputOf(withNvm('git restore bin && swarmkeeper --version'));
    assert.ok(existsSync(ofOldRelease));
    assert.deepEqual(readdirSync(packages), ['swarmkeeper']);
  });

  await t.test("the user's own installation is upgraded in its place, while its peer runs", async (t) => {
    const local = `--host 127.0.0.1 --api-port 0 ${asking(testNetwork()).join(' ')}`;
    await outputOf(withNvm(`swarmkeeper peer --background ${local}`));
    t.after(() => withNvm('swarmkeeper stop'));
    assert.match(await outputOf(withNvm(INSTALL)), /until you restart it\.\n$/);
    assert.ok(!existsSync(ofOldRelease));
    assert.ok(!existsSync(join(user.home, '.local/bin')));
    assert.match(await outputOf(withNvm('swarmkeeper stop --json')), /"event":"stopped"/);
  });

  await t.test("root's installation stays, and the user learns that it comes first", async () => {
    const output = await outputOf(user.type(`PATH='${system}/bin':~/.local/bin:$PATH; ${INSTALL}`));
    assert.ok(output.includes(`still starts ${system}/bin/swarmkeeper`), output);
    await outputOf(user.type('~/.local/bin/swarmkeeper --version'));
  });
}
