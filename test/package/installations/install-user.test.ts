// Tests a first installation. The upgrades in upgrades.ts are too slow for CI.

import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { verifyCopy } from '../../../packaging/install-user/verify-copy.cjs';
import { programVersion } from '../../../src/runtime/program-version.ts';
import { otherUserMissing } from '../../harness/other-user.ts';
import { startSwarmkeeper } from '../../harness/start-swarmkeeper.ts';
import { runMainOrEveryCommand } from '../every-command.ts';
import { INSTALL, UNINSTALL } from './documented-commands.ts';
import { errorOf, INSTALL_TIMEOUT_MS, type OrdinaryUser, ordinaryUser, outputOf } from './ordinary-user.ts';

const VERSION = `${programVersion()}\n`;
const options = { skip: otherUserMissing, timeout: INSTALL_TIMEOUT_MS };

const IGNORE_SCRIPTS = 'export npm_config_ignore_scripts=true';

/** Takes from the checkout what `npm ci` leaves out if it ignores scripts. That is quicker than running it again. */
async function assertStartCompletes(user: OrdinaryUser): Promise<void> {
  await outputOf(user.type('rm -r dist node_modules/node/bin node_modules/.bin/node'));
  assert.match(await outputOf(user.type(`${IGNORE_SCRIPTS}; npm start -- --help`)), /Usage: swarmkeeper up/);
  assert.ok(existsSync(join(user.checkout, 'dist/web/index.html')));
}

const suggestionIn = (output: string): string => /:\n\n {2}(.*)\n$/.exec(output)?.[1] ?? assert.fail(output);

test("the README's command for an ordinary user", options, async (t) => {
  const user = await ordinaryUser(t);
  const program = join(user.home, '.local/bin/swarmkeeper');
  const packages = join(user.home, '.local/lib/node_modules');

  await t.test('refuses sudo, and leaves no file of root', async () => {
    assert.match(await errorOf(user.sudo(INSTALL)), /without sudo/);
    assert.equal(await outputOf(user.type('find ~ -user root')), '');
  });

  await t.test('refuses 32-bit ARM before it downloads anything', async () => {
    const pretend = "--import=data:text/javascript,Object.defineProperty(process,'arch',{value:'arm'})";
    assert.match(await errorOf(user.type(`export NODE_OPTIONS="${pretend}"; ${INSTALL}`)), /x64 or arm64.* for arm\b/);
    assert.ok(!existsSync(join(user.checkout, 'node_modules')));
  });

  await t.test('overwrites no foreign file, link or folder', async () => {
    for (const create of [
      'echo mine > ~/.local/bin/swarmkeeper',
      'ln -s elsewhere ~/.local/bin/swarmkeeper',
      'mkdir -p ~/.local/lib/node_modules/swarmkeeper/notes',
    ]) {
      const before = await outputOf(user.type(`mkdir -p ~/.local/bin && ${create} && ls -liR ~/.local`));
      assert.match(await errorOf(user.type(INSTALL)), /swarmkeeper exists.* Move it away/);
      assert.equal(await outputOf(user.type('ls -liR ~/.local && rm -r ~/.local')), before);
    }
  });

  await t.test("says how to repair a checkout that has root's files", async () => {
    await outputOf(user.sudo('mkdir -p dist/cli'));
    const repair = suggestionIn(await errorOf(user.type(INSTALL)));
    await outputOf(user.sudo(repair.replace(/^sudo /, '')));
    await outputOf(user.type('rm -r dist'));
  });

  await t.test('gets back the files that npm creates under sudo', async () => {
    await outputOf(user.sudo('mkdir -p dist/cli node_modules/.cache && npm run prepare'));
    await outputOf(user.type('rm -r dist node_modules'));
  });

  await t.test('installs a copy although npm ignores scripts, and says how to put it on the PATH', async () => {
    const output = await outputOf(user.type(`${IGNORE_SCRIPTS}; ${INSTALL}`));
    await assertStartCompletes(user);
    assert.equal(await outputOf(user.type('git status --porcelain && rm -r ./*')), '');
    assert.equal(await outputOf(user.type(`${suggestionIn(output)}; swarmkeeper --version`)), VERSION);
    assert.deepEqual(readdirSync(user.home).sort(), ['.cache', '.local', '.npm', 'my checkout']);
    assert.deepEqual(readdirSync(packages), ['swarmkeeper']);
  });

  await t.test('the copy runs its commands, with its own Node, native code and pages', async () => {
    const env = { ...process.env, XDG_CACHE_HOME: user.folder, XDG_DATA_HOME: user.folder };
    await runMainOrEveryCommand({ program, env, folder: user.folder });
    await using tracker = await startSwarmkeeper({ program, env });
    assert.equal((await fetch(tracker.url)).status, 200);
    const loaded = readFileSync(`/proc/${tracker.pid}/maps`, 'utf8');
    assert.match(loaded, /swarmkeeper\/runtime\/node/);
    // Without native code, everything would still work, but slower.
    assert.match(loaded, /swarmkeeper\/node_modules\/.*koffi\.node/);
    const forWindows = '~/.local/lib/node_modules/swarmkeeper/packaging/npm/launch.cjs';
    assert.equal(await outputOf(user.type(`node ${forWindows} --version`)), VERSION);
  });

  await t.test('a copy without pages fails the verification', async () => {
    await outputOf(user.type('rm -r ~/.local/lib/node_modules/swarmkeeper/dist/web'));
    assert.throws(() => verifyCopy(join(user.home, '.local')), /lacks dist\/web\/index.html/);
  });

  await t.test('uninstalling leaves no file', async () => {
    await outputOf(user.type(UNINSTALL));
    assert.equal(await outputOf(user.type('find ~/.local ! -type d')), '');
  });
});
