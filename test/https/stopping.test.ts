import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { hasBatchedCalls } from '../../src/net/platform.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { newCertificate, writeCertificate } from '../harness/certificate.ts';
import { startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';

const NODE_OPTIONS = ['./hang-in-native-call.ts', '../faults/stall-serving.ts']
  .map((file) => `--import=${import.meta.resolve(file)}`)
  .join(' ');

describe('An instance does not abort', { skip: !hasBatchedCalls, concurrency: 2 }, () => {
  for (const [thread, event] of [
    ['https-1', 'stops'],
    ['serve-1', 'stops'],
    ['serve-2', 'stops'],
    ['https-1', 'fails'],
  ]) {
    test(`if it ${event} while ${thread} is inside a native call`, async () => {
      await using folder = await temporaryFolder();
      const { certFile, keyFile } = writeCertificate(folder.path, newCertificate());
      const begin = join(folder.path, 'begin');
      const fail = join(folder.path, 'fail');
      await using tracker = await startSwarmkeeper({
        args: ['--tls-cert', certFile, '--tls-key', keyFile, '--serve-threads', '2'],
        env: {
          NODE_OPTIONS,
          SWARMKEEPER_TEST_THREAD: thread,
          SWARMKEEPER_TEST_BEGIN: begin,
          SWARMKEEPER_TEST_END: fail,
        },
      });
      writeFileSync(begin, '');
      await waitFor('the call', () => !existsSync(begin));
      if (event === 'fails') writeFileSync(fail, '');
      else tracker.process.kill('SIGTERM');
      const { code, signal, stderr } = await tracker.process.ended();
      assert.deepEqual([code, signal], [event === 'fails' ? 1 : 0, null], stderr);
    });
  }
});
