import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import { describe, type TestContext, test } from 'node:test';
import { type ConnectionOptions, connect as connectTls } from 'node:tls';
import { newCertificate } from '../../../test/harness/certificate.ts';
import { missingPrograms } from '../../../test/harness/programs.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { hasBatchedCalls, hasNativeTls } from '../platform.ts';
import type { Certificate } from './certificate.ts';
import { DecryptedSocket } from './decrypted-socket.ts';

async function newContext({ cert, key }: Certificate) {
  const { TICKET_KEY_BYTES, TlsContext } = await import('./tls-context.ts');
  return new TlsContext({ cert: Buffer.from(cert), key: Buffer.from(key), ticketKeys: randomBytes(TICKET_KEY_BYTES) });
}

/** Connects Node's client to a `DecryptedSocket`, which does the handshake too once it is read. */
async function connectBoth(t: TestContext, certificate: Certificate, options: ConnectionOptions = {}) {
  const { openTcpAcceptor } = await import('../tcp/batched-tcp-acceptor.ts');
  const context = await newContext(certificate);
  const acceptor = openTcpAcceptor({ host: '127.0.0.1', port: 0 });
  const carrier = connect({ host: '127.0.0.1', port: acceptor.port, allowHalfOpen: true });
  const client = connectTls({ socket: carrier, host: 'localhost', ca: certificate.cert, ...options });
  const server = await new Promise<DecryptedSocket>((resolve) => {
    acceptor.start((fd, hello) => {
      const session = context.accept();
      session.receive(hello);
      setImmediate(() => resolve(new DecryptedSocket(fd, session)));
    });
  });
  acceptor.close();
  // Sessions must outlive their context.
  context.close();
  t.after(() => {
    client.destroy();
    server.destroy();
  });
  return { carrier, client, server };
}

describe('A decrypted socket', { skip: !hasBatchedCalls }, () => {
  const certificate = newCertificate();

  test("works with this Node's OpenSSL", async () => assert.equal(await hasNativeTls(), true));

  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    test(`carries more than any buffer holds in both directions, with ${maxVersion}`, async (t) => {
      const { client, server } = await connectBoth(t, certificate, { maxVersion });
      const sent = randomBytes(8 << 20);
      server.pipe(server);
      client.end(sent);
      assert.ok((await buffer(client)).equals(sent));
      assert.equal(client.getProtocol() ?? maxVersion, maxVersion);
    });
  }

  test('has the addresses of its connection, and can reply after the client has closed its side', async (t) => {
    const { carrier, client, server } = await connectBoth(t, certificate);
    assert.deepEqual([server.remoteAddress, server.remotePort], ['127.0.0.1', carrier.localPort]);
    client.end('question');
    await once(server.resume(), 'end');
    server.end('answer');
    assert.equal(await text(client), 'answer');
  });

  for (const finder of ['read', 'write']) {
    test(`delivers what arrived before a reset that a ${finder} finds`, async (t) => {
      const { carrier, client, server } = await connectBoth(t, certificate);
      const send = (text: string) => new Promise((sent) => client.write(text, sent));
      carrier.setNoDelay();
      server.read(0);
      const first = 'x'.repeat(server.readableHighWaterMark);
      await send(first);
      await waitFor('the server to stop decrypting', () => server.carrier.isPaused());
      client.on('error', () => {});
      client.write('rest');
      carrier.resetAndDestroy();
      if (finder === 'write') await new Promise((sent) => server.write('reply', sent));
      else await waitFor('the reset', () => server.carrier.closed);
      let received = '';
      server.on('data', (chunk) => {
        received += chunk;
      });
      await waitFor('the socket to close', () => server.closed);
      assert.equal(received.slice(first.length), 'rest');
    });
  }

  test('reports silence', async (t) => {
    const { server } = await connectBoth(t, certificate);
    await once(server.resume().setTimeout(1), 'timeout');
  });

  test('closes without an error if a record is forged, or the connection is reset', async (t) => {
    for (const isReset of [false, true]) {
      const { carrier, client, server } = await connectBoth(t, certificate);
      client.on('error', () => {}).write('first');
      await once(server, 'data');
      if (isReset) carrier.resetAndDestroy();
      else server.carrier.emit('data', Buffer.concat([Buffer.from('1703030020', 'hex'), randomBytes(32)]));
      await once(server, 'close');
    }
  });

  test('refuses old versions, and renegotiation', async (t) => {
    const old = await connectBoth(t, certificate, {
      minVersion: 'TLSv1',
      maxVersion: 'TLSv1.1',
      ciphers: 'ALL:@SECLEVEL=0',
    });
    old.client.on('error', () => {});
    await once(old.server.resume(), 'close');
    const { client, server } = await connectBoth(t, certificate, { maxVersion: 'TLSv1.2' });
    server.resume();
    await once(client, 'secureConnect');
    client.renegotiate({}, () => {});
    assert.match((await once(client, 'error'))[0].message, /no renegotiation/);
  });

  test('presents an RSA certificate with its chain', { skip: missingPrograms('openssl') }, async (t) => {
    const cwd = temporaryFolder();
    const read = (name: string) => readFileSync(join(cwd, name), 'utf8');
    const create = (name: string, issuer?: string) => {
      const signing = issuer === undefined ? '' : ` -CA ${issuer}.pem -CAkey ${issuer}.key`;
      const args = `req -x509 -newkey rsa:2048 -nodes -subj /CN=${name} -keyout ${name}.key -out ${name}.pem${signing}`;
      execFileSync('openssl', args.split(' '), { cwd, stdio: 'ignore' });
      return read(`${name}.pem`);
    };
    const ca = create('root');
    const issuer = create('issuer', 'root');
    const cert = create('localhost', 'issuer') + issuer;
    const { client, server } = await connectBoth(t, { cert, key: read('localhost.key') }, { ca });
    server.resume();
    await once(client, 'secureConnect');
    assert.equal(client.authorized, true);
  });

  test('cannot be made from a key that belongs to another certificate', async () => {
    await assert.rejects(newContext({ ...certificate, key: newCertificate().key }), /refuses the private key/);
    await assert.rejects(newContext({ ...certificate, cert: 'none' }), /refuses the certificate/);
  });
});
