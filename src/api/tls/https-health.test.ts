import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newCertificate, writeCertificate } from '../../../test/harness/certificate.ts';
import { MemoryTracker } from '../../../test/harness/memory-tracker.ts';
import { countHandshake, type HandshakeOutcome, newHandshakeCounts } from '../../net/tls/handshake-counts.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { testClusterJson } from '../testing/test-cluster-json.ts';
import { warningsOf } from '../warnings/cluster-warnings.ts';
import { CertificateFiles } from './certificate-files.ts';
import { HttpsHealth } from './https-health.ts';

test('warns while many of the recent handshakes have failed', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const counts = newHandshakeCounts();
  const files = await CertificateFiles.open(writeCertificate(temporaryFolder(), newCertificate()));
  const health = new HttpsHealth(files, counts);
  const cluster = testClusterJson(new MemoryTracker().status());
  const warnings = () => warningsOf({ ...cluster, https: health.describe() }).map(({ kind }) => kind);
  const count = (times: number, outcome: HandshakeOutcome) => {
    for (let i = 0; i < times; i++) countHandshake(counts, outcome);
  };
  count(19, 'failed');
  assert.deepEqual(warnings(), [], 'too few');
  count(1, 'failed');
  t.mock.timers.tick(9 * 60_000);
  assert.deepEqual(warnings(), ['handshakes']);
  t.mock.timers.tick(60_000);
  assert.deepEqual(warnings(), [], 'too long ago');
  count(30, 'failed');
  count(100, 'completed');
  assert.deepEqual(warnings(), [], 'too small a share');
  assert.deepEqual(health.totals, { completed: 100, failed: 50 });
});
