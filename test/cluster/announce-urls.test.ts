import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { newCertificate, writeCertificate } from '../harness/certificate.ts';
import { runSwarmkeeper, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';

test("an instance lists another one's certificate and public address, and follows the cluster's mode", async () => {
  await using folder = await temporaryFolder();
  const certificate = newCertificate({ hosts: ['*.example.org', 'www.example.net'] });
  const { certFile, keyFile } = writeCertificate(folder.path, certificate);
  const https = ['--tls-cert', certFile, '--tls-key', keyFile, '--allow-host', 'tracker.example.org'];
  await using first = await startSwarmkeeper({ args: [...https, '--public-address', '203.0.113.9'] });
  await new TrackerApi(first).ready();
  await using second = await startSwarmkeeper({ network: first.network, args: ['--expect', '3'] });
  const api = new TrackerApi(second);
  await api.ready();
  const at = `tracker.example.org:${first.clientPort}`;
  const urls = await waitFor('its URLs', async () => {
    const { announceUrls = [] } = await api.cluster();
    return announceUrls.includes(`https://${at}/announce`) && announceUrls;
  });
  const forwarded = ['udp', 'http'].map((scheme) => `${scheme}://203.0.113.9:${first.clientPort}/announce`);
  assert.deepEqual(urls.toSorted(), [`https://${at}/announce`, ...forwarded].toSorted());

  const tracker = ['--tracker', `127.0.0.1:${second.clientPort}`];
  assert.equal((await runSwarmkeeper(['site', '--mode', 'private', ...tracker])).code, 0);
  await waitFor('the mode', async () => (await api.cluster()).announceUrls?.length === 1);
  const { stdout } = await runSwarmkeeper(['status', ...tracker]);
  assert.ok(stdout.includes(`\n  https://${at}/PASSKEY/announce\nReplace PASSKEY`), stdout);
  assert.match(stdout, /^ {2}swarmkeeper publish FILE --passkey-file /m);
});
