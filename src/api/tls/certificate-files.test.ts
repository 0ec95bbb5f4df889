import assert from 'node:assert/strict';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { openSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { newCertificate, writeCertificate } from '../../../test/harness/certificate.ts';
import type { Certificate } from '../../net/tls/certificate.ts';
import { Logger } from '../../runtime/logger.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { CertificateFiles } from './certificate-files.ts';
import { createSelfSigned } from './self-signed.ts';

const filesWith = (certificate: Certificate) => writeCertificate(temporaryFolder(), certificate);

function recordingLogger() {
  const file = join(temporaryFolder(), 'log');
  const logger = new Logger({ level: 'info', format: 'json', fd: openSync(file, 'a') });
  const messages = () => readFileSync(file, 'utf8').trim().split('\n').filter(Boolean);
  return { logger, messages: () => messages().map((line) => JSON.parse(line).msg as string) };
}

test('creates certificates that others accept, with any length and year', () => {
  for (const hosts of [['localhost'], ['192.0.2.1', '2001:db8::1', 'a'.repeat(60), 'b'.repeat(60), 'c.example']]) {
    const validTo = new Date(hosts.length === 1 ? '2049-12-31T23:59:59Z' : '2050-01-01T00:00:00Z');
    const { cert, key } = createSelfSigned({ hosts, validFrom: new Date('2026-01-02T03:04:05Z'), validTo });
    const parsed = new X509Certificate(cert);
    assert.ok(parsed.verify(parsed.publicKey), 'it is signed with its own key');
    assert.ok(parsed.checkPrivateKey(createPrivateKey(key)));
    assert.deepEqual([parsed.validFromDate, parsed.validToDate], [new Date('2026-01-02T03:04:05Z'), validTo]);
    for (const host of hosts) assert.ok(parsed.checkHost(host) ?? parsed.checkIP(host), host);
  }
});

test('says which file is wrong and what to do', async () => {
  const one = newCertificate();
  const paths = filesWith(one);
  const other = filesWith(newCertificate());
  const missing = join(temporaryFolder(), 'none.pem');
  const locked = createPrivateKey(one.key).export({
    type: 'pkcs8',
    format: 'pem',
    cipher: 'aes-256-cbc',
    passphrase: 'x',
  });
  const cases: [Partial<typeof paths>, RegExp][] = [
    [{ certFile: missing }, /cannot read the certificate .*none\.pem: there is no such file/],
    [{ keyFile: missing }, /cannot read the private key .*none\.pem: there is no such file/],
    [{ keyFile: other.keyFile }, /does not belong to the certificate/],
    [{ certFile: paths.keyFile }, /key\.pem is not a usable certificate/],
    [{ keyFile: paths.certFile }, /cert\.pem is not a usable private key/],
    [{ keyFile: filesWith({ cert: '', key: locked }).keyFile }, /protected by a passphrase/],
  ];
  for (const [wrong, message] of cases) {
    await assert.rejects(CertificateFiles.open({ ...paths, ...wrong }), { code: 'BAD_CERTIFICATE', message });
  }
  assert.deepEqual((await CertificateFiles.open(paths)).hosts, ['localhost', '127.0.0.1', '::1']);
});

test('warns of certificates that have expired or soon will', async () => {
  for (const [days, expected] of [
    [90, []],
    [3, [/expires on \d{4}-\d\d-\d\d \d\d:\d\d UTC; renew it/]],
    [-3, [/expired on .*, so clients refuse it/]],
  ] as const) {
    const { logger, messages } = recordingLogger();
    const files = await CertificateFiles.open(filesWith(newCertificate({ days })));
    files.follow(() => {}, logger);
    files.close();
    assert.equal(messages().length, expected.length);
    for (const [i, pattern] of expected.entries()) assert.match(messages()[i], pattern);
  }
});

test('uses new files once both have been replaced, and keeps the old certificate if they are wrong', async (t) => {
  const paths = filesWith(newCertificate());
  const files = await CertificateFiles.open(paths);
  t.after(() => files.close());
  const { logger, messages } = recordingLogger();
  const used: string[] = [];
  files.follow(({ cert }) => used.push(String(cert)), logger, 10);
  // It is shorter, so that the change shows even if both files were written at the same time by the clock of the disk.
  const next = newCertificate({ hosts: ['localhost'] });
  writeFileSync(paths.certFile, next.cert);
  await waitFor('the log to name the wrong key', () => messages().length === 1);
  assert.match(messages()[0], /still using the old certificate: the private key .* does not belong/);
  writeFileSync(paths.keyFile, next.key);
  await waitFor('the new certificate', () => used.length === 1);
  assert.deepEqual(used, [next.cert]);
});

test('calls a certificate expiring only when its renewal is overdue, whatever its lifetime', async () => {
  const hourMs = 3_600_000;
  const start = Date.UTC(2030, 0, 1);
  for (const hours of [12, 160, 45 * 24, 90 * 24, 398 * 24]) {
    const validity = { validFrom: new Date(start), validTo: new Date(start + hours * hourMs) };
    const files = await CertificateFiles.open(filesWith(createSelfSigned({ hosts: ['localhost'], ...validity })));
    const problems = [-0.01, 0, 0.75, 0.99, 1].map((used) => files.state(start + used * hours * hourMs).problems);
    assert.deepEqual(problems, [['not-yet-valid'], [], [], ['expiring'], ['expired']], `${hours} hours`);
  }
});

test('tries a failed reload again although the files look unchanged, and logs the failure once', async (t) => {
  const paths = filesWith(newCertificate());
  const files = await CertificateFiles.open(paths);
  t.after(() => files.close());
  const { logger, messages } = recordingLogger();
  const next = newCertificate();
  const writeKey = (key: string | Buffer) => {
    writeFileSync(paths.keyFile, key);
    utimesSync(paths.keyFile, 1, 1);
  };
  writeFileSync(paths.certFile, next.cert);
  writeKey('x'.repeat(next.key.length));
  files.follow(() => {}, logger, 10);
  await waitFor('the failure', () => files.state().problems.includes('reload-failed'));
  files.reload();
  assert.equal(messages().length, 1);
  writeKey(next.key);
  await waitFor('the new certificate', () => String(files.certificate.cert) === next.cert);
  assert.deepEqual(files.state().problems, []);
});
