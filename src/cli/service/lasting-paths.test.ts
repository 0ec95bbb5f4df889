import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { lastingPath, lastingProgram } from './lasting-paths.ts';

/** Creates files, and links for the texts that begin with `-> `. Returns a function that makes a path absolute. */
function installation(files: Record<string, string>) {
  const root = realpathSync(temporaryFolder());
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    if (text.startsWith('-> ')) symlinkSync(text.slice(3), join(root, name));
    else writeFileSync(join(root, name), text);
  }
  return (name: string) => join(root, name);
}

const script = (target: string) => `#!/bin/sh\nif true; then\n  exec /bin/sh  "$basedir/${target}" "$@"\nfi\n`;

const NODES = [
  ['Homebrew', 'Cellar/node@24/24.9.0/bin', { 'opt/node@24': '-> ../Cellar/node@24/24.9.0' }, 'opt/node@24/bin'],
  ['snap', 'node/11560/bin', { 'node/current': '-> 11560', 'bin/node': 'snap' }, 'node/current/bin'],
  ['a link', 'nodejs/24.9.0/bin', { 'bin/node': '-> ../nodejs/24.9.0/bin/node' }, 'bin'],
  ['nvm', 'versions/v24.9.0/bin', { 'fnm_multishells/1': '-> ../versions/v24.9.0' }, 'versions/v24.9.0/bin'],
] as const;

for (const [installer, real, others, lasting] of NODES) {
  test(`a service first looks for the Node of ${installer} in ${lasting}`, () => {
    const at = installation({ [`${real}/node`]: '', ...others });
    const path = lastingPath(at(`${real}/node`), `.:${at('fnm_multishells/1/bin')}:${at('bin')}`).split(':');
    assert.equal(path[0], at(lasting));
    assert.ok(path.includes(at(real)) && !path.includes('.'), `${path}`);
  });
}

const PNPM_10 = 'global/5/.pnpm/swarmkeeper@0.4.0/node_modules/swarmkeeper/bin/swarmkeeper';
const PNPM_11 = 'global/v11/2bd 754/node_modules/swarmkeeper/bin/swarmkeeper';
const KEG = 'Cellar/swarmkeeper/0.4.0/bin/swarmkeeper';
const PROGRAMS = [
  ['pnpm 10', PNPM_10, 'swarmkeeper', script(PNPM_10)],
  ['pnpm 11', PNPM_11, 'bin/swarmkeeper', `#!/bin/sh\n  exec /bin/sh  "$basedir_abs"/'../${PNPM_11}' "$@"\n`],
  ['Homebrew', KEG, 'bin/swarmkeeper', `-> ../${KEG}`],
];

for (const [installer, real, command, text] of PROGRAMS) {
  test(`a service runs the command of ${installer}, even if the PATH has another installation instead`, () => {
    const at = installation({ [real]: '', [command]: text, 'other/swarmkeeper': script('old'), 'other/old': '' });
    for (const path of [dirname(at(command)), at('other')]) {
      assert.equal(lastingProgram(at(real), path, false), at(command));
    }
  });
}

test('a service does not run a link that its user cannot reach', () => {
  const at = installation({ 'opt/1.0/swarmkeeper': '', 'root/bin/swarmkeeper': '-> ../../opt/1.0/swarmkeeper' });
  chmodSync(at('root'), 0o700);
  const program = (isForOtherUser: boolean) =>
    lastingProgram(at('opt/1.0/swarmkeeper'), at('root/bin'), isForOtherUser);
  assert.deepEqual([program(false), program(true)], [at('root/bin/swarmkeeper'), at('opt/1.0/swarmkeeper')]);
});
