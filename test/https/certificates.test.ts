import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Certificate } from '../../src/net/tls/certificate.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { newCertificate } from '../harness/certificate.ts';
import { RawConnection } from '../harness/raw-connection.ts';
import { runSwarmkeeper, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';

test('--check, status and the metrics show an expired certificate, until SIGHUP loads a new one', async () => {
  await using folder = await temporaryFolder();
  const file = join(folder.path, 'both.pem');
  // The size and the time stay the same, so only the signal can cause the reload.
  const write = ({ cert, key }: Certificate) => {
    writeFileSync(file, `${key}${cert}`.padEnd(4_096, '\n'));
    utimesSync(file, 1, 1);
  };
  const expired = newCertificate({ days: -1 });
  write(expired);
  const args = ['--tls-cert', 'other.pem', '--tls-cert', file, '--tls-key', file];
  const checked = await runSwarmkeeper(['tracker', '--check', ...args]);
  assert.equal(checked.code, 0);
  assert.match(checked.stderr, /both\.pem expired on .*\n.*other\.pem is ignored/);

  await using tracker = await startSwarmkeeper({ args });
  const api = new TrackerApi(tracker);
  const expiryMs = async () => 1_000 * (await api.metric('certificate_expiry_timestamp_seconds'));
  const status = async () => (await runSwarmkeeper(['status', '--tracker', `127.0.0.1:${tracker.clientPort}`])).stdout;
  assert.equal(await expiryMs(), new X509Certificate(expired.cert).validToDate.getTime());
  assert.match(String((await api.request('GET', '/metrics')).body), /certificate_problem\{problem="expired"\} 1/);
  assert.match(await status(), /warning: the certificate of .* expired on/);

  const renewed = newCertificate();
  write(renewed);
  tracker.process.kill('SIGHUP');
  await waitFor('the new certificate', async () => (await expiryMs()) > Date.now());
  assert.doesNotMatch(await status(), /warning/);
  await using connection = await RawConnection.open(tracker.clientPort, { tls: { ca: renewed.cert } });
  assert.ok(connection.tls.authorized);
});
