import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { smallDisk } from '../../../src/runtime/testing/storage-faults.ts';
import { RunningProcess } from '../../harness/running-process.ts';
import { runSwarmkeeper, SWARMKEEPER } from '../../harness/start-swarmkeeper.ts';
import { Stage } from '../../peer/stage.ts';

const MIB = 1024 * 1024;
const skip = process.getuid?.() !== 0 && process.env.CI !== 'true' && 'needs a loop device; run it as root';

test('`share -` reads a disk as it reads a file', { skip }, async (t) => {
  const stage = await Stage.open(t);
  await stage.write('image', 3 * MIB + 512);
  const device = execFileSync('losetup', ['--find', '--show', stage.path('image')], { encoding: 'utf8' }).trim();
  t.after(() => execFileSync('losetup', ['--detach', device]));
  const command = [SWARMKEEPER, 'share', '-', '--name', 'image', '--data', stage.path('data'), ...stage.args];
  const env = { ...process.env, TMPDIR: stage.folder };
  await using share = new RunningProcess('sh', ['-c', 'exec "$@" < "$0"', device, ...command], { env });
  const { sha1, port } = await share.until('it shares', () => share.jsonLines.find(({ event }) => event === 'seeding'));
  await stage.get(String(sha1), 'out', '--peer', `127.0.0.1:${port}`);
  await stage.assertSame('image', 'out/image');
});

test('on a full disk, `stop` ends the peer, and then says that none runs', async (t) => {
  const stage = await Stage.open(t);
  const disk = smallDisk(t, '4m');
  if (!disk) return;
  const data = ['--data', join(disk.folder, 'data')];
  // This leaves a list of running commands, which `stop` reads.
  await stage.run('get', 'a'.repeat(40), '-o', stage.path('out'), '--timeout', '1s', ...data).ended();
  const peer = stage.run('peer', '--api-port', '0', ...data);
  await peer.until('it listens', () => peer.jsonLines.find(({ event }) => event === 'listening'));
  for (const outcome of ['has ended', 'is not running']) {
    assert.throws(() => writeFileSync(join(disk.folder, outcome), Buffer.alloc(4 * MIB)), { code: 'ENOSPC' });
    const { code, stdout, stderr } = await runSwarmkeeper(['stop', ...data]);
    assert.equal(code, 0, stderr);
    assert.ok(stdout.includes(outcome), stdout);
  }
});
