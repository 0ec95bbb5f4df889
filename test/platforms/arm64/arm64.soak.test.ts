// npm run test:soak -- --only platforms arm64
// The emulator keeps the memory ordering of its host, so this cannot find a missing barrier between threads.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { nodeOf } from '../../../packaging/node-of.ts';
import { packageFolder } from '../../../packaging/npm-packages.ts';
import { PLATFORMS } from '../../../packaging/platforms.ts';
import { enterPrivateNetwork } from '../../clients/private-network.ts';
import { buildProgram } from '../../harness/build-program.ts';
import { RunningProcess } from '../../harness/running-process.ts';
import { temporaryFolder } from '../../harness/start-swarmkeeper.ts';
import { copyPortableTest } from '../copy-portable-test.ts';

const ARM64 = PLATFORMS.find(({ name }) => name === 'linux-arm64')!;
const TIMEOUT_MS = 600_000;
/** Debian's packages, each with one of its files. */
const NEEDED = {
  'qemu-user': '/usr/bin/qemu-aarch64',
  'libstdc++6-arm64-cross': '/usr/aarch64-linux-gnu/lib/libstdc++.so.6',
  'libatomic1-arm64-cross': '/usr/aarch64-linux-gnu/lib/libatomic.so.1',
};
const hasEmulator = Object.values(NEEDED).every((file) => existsSync(file));
const skip = !hasEmulator && `missing: apt-get install --no-install-recommends ${Object.keys(NEEDED).join(' ')}`;

test('the portable test passes on an emulated arm64', { skip, timeout: 2 * TIMEOUT_MS }, async (t) => {
  await buildProgram();
  await using folder = await temporaryFolder();
  const portableTest = copyPortableTest(folder.path);
  cpSync(packageFolder(ARM64.koffi!), join(folder.path, 'node_modules', ARM64.koffi!), { recursive: true });
  const env = {
    ...process.env,
    ARM64_NODE: nodeOf(ARM64),
    NODE_COMPILE_CACHE: join(folder.path, 'cache'),
    NODE_TEST_CONTEXT: undefined,
  };
  // Only now, after the downloads.
  const missing = enterPrivateNetwork();
  if (missing) return t.skip(missing);
  // See emulated.cjs.
  execFileSync('ip', ['route', 'add', '224.0.0.0/4', 'dev', 'lo', 'src', '127.0.0.1']);

  const node = join(import.meta.dirname, 'node.sh');
  await using running = new RunningProcess(node, ['--test-reporter=tap', portableTest], { env });
  const { code, stdout, stderr } = await running.ended(TIMEOUT_MS);
  assert.equal(code, 0, stdout + stderr);
  assert.match(stdout, /^ok 1 - .* on linux arm64$/m);
});
