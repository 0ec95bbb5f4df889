// Runs `in-guest.ts` once for each kind of home folder, in a kernel that has the servers and the clients.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../harness/start-swarmkeeper.ts';

const GUEST = process.env.HOMES_GUEST ?? '/opt/homes-guest';
const CHECKOUT = join(import.meta.dirname, '../../..');
const KINDS = process.env.HOME_KINDS?.split(' ') ?? ['nfs', 'smb', 'smb-nobrl', 'sshfs'];
const GUEST_MS = 15 * 60_000;

function missing(): string | false {
  if (process.getuid?.() !== 0) return 'needs root';
  return !existsSync(join(GUEST, 'usr/bin/linux.uml')) && 'missing: test/platforms/homes/install-guest.sh';
}

for (const kind of KINDS) {
  test(`a class works with home folders on ${kind}`, { skip: missing() }, async (t) => {
    const build = spawnSync('npm', ['run', '-s', 'build:program'], { cwd: CHECKOUT, encoding: 'utf8' });
    assert.equal(build.status, 0, build.stderr);
    await using folder = await temporaryFolder();
    const script = join(folder.path, 'script');
    // The machines run until the guest powers off.
    const command = `'${process.execPath}' --test --test-force-exit --test-reporter=tap '${import.meta.dirname}/in-guest.ts'`;
    writeFileSync(script, `HOME_KIND=${kind} SWARMKEEPER_BUILT_CHECKOUT='${CHECKOUT}' ${command}\n`);
    const namespaces = ['--net', '--mount', '--pid', '--mount-proc', '--kill-child'];
    const boot = [join(import.meta.dirname, 'boot-guest.sh'), GUEST, script];
    const options = { encoding: 'utf8', timeout: GUEST_MS, killSignal: 'SIGKILL' } as const;
    const { stdout, stderr } = spawnSync('unshare', [...namespaces, ...boot], options);
    assert.ok(stdout.includes("the guest's script exited with 0"), stdout + stderr);
    t.diagnostic(stdout);
  });
}
