import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { newCertificate, writeCertificate } from '../harness/certificate.ts';
import { runSwarmkeeper, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';

const SWARMKEEPER_ADMIN_TOKEN = 'a'.repeat(40);

test("every operator's command works by HTTPS", async () => {
  await using folder = await temporaryFolder();
  const { certFile, keyFile } = writeCertificate(folder.path, newCertificate({ hosts: ['127.0.0.1'] }));
  const env = { SWARMKEEPER_ADMIN_TOKEN, SSL_CERT_FILE: certFile };
  await using tracker = await startSwarmkeeper({ env, args: ['--tls-cert', certFile, '--tls-key', keyFile] });
  const run = (...args: string[]) =>
    runSwarmkeeper([...args, '--tracker', `https://127.0.0.1:${tracker.clientPort}`], { env });
  const handshakes = () => new TrackerApi(tracker).metric('https_handshakes_completed_total');
  const commands = [
    ['status', '--why'],
    ['events'],
    ['contents'],
    ['members'],
    ['admission', 'mode', 'open'],
    ['site'],
    ['users', 'add', 'ann'],
    ['backup', join(folder.path, 'backup')],
  ];
  for (const command of commands) {
    const before = await handshakes();
    const { code, stderr } = await run(...command);
    assert.equal(code, 0, `${command}: ${stderr}`);
    assert.ok((await handshakes()) > before, command[0]);
  }
  assert.match((await run('step-down')).stderr, /the tracker at https:.* replied/, 'nobody can take over');
  assert.equal((await run('machines')).code, 2, 'a command that would use UDP refuses the URL');
});

test('a command sends nothing unless the certificate is trusted, valid, and for the host of the URL', async () => {
  await using folder = await temporaryFolder();
  const hosts = ['127.0.0.1'];
  const cases = [
    { certificate: newCertificate({ hosts }), isTrusted: false, requests: 0, error: /SELF_SIGNED.*SSL_CERT_FILE/ },
    { certificate: newCertificate({ hosts, days: -1 }), isTrusted: true, requests: 0, error: /EXPIRED/ },
    { certificate: newCertificate({ hosts: ['localhost'] }), isTrusted: true, requests: 0, error: /for another host/ },
    // The second request has another Host header, which must not change what is verified.
    { certificate: newCertificate({ hosts }), isTrusted: true, requests: 2, error: /replied: unknown name/ },
  ];
  for (const { certificate, isTrusted, requests, error } of cases) {
    let received = 0;
    await using server = createServer(certificate, (_request, response) => {
      received++;
      response.writeHead(403).end('{"error":{"code":"UNKNOWN_HOST","message":"unknown name"}}');
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const { certFile } = writeCertificate(folder.path, certificate);
    const env = { SWARMKEEPER_ADMIN_TOKEN, ...(isTrusted && { SSL_CERT_FILE: certFile }) };
    const { code, stderr } = await runSwarmkeeper(['backup', join(folder.path, 'backup'), '--tracker', url], { env });
    assert.match(stderr, error);
    assert.deepEqual([code, received], [1, requests]);
  }
});
