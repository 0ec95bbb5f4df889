import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { test } from 'node:test';
import { newCertificate } from '../../../test/harness/certificate.ts';
import { RawConnection } from '../../../test/harness/raw-connection.ts';
import { TlsHandshakes } from './tls-handshakes.ts';

test('closes the connection of a client that never finishes its handshake', async (t) => {
  const tls = new TlsHandshakes(newCertificate(), { handshakeMs: 50 });
  const listener = createServer({ allowHalfOpen: true }, (socket) => {
    tls.start(socket, () => assert.fail('there was no handshake'));
  });
  t.after(() => listener.close());
  listener.listen(0, '127.0.0.1');
  await once(listener, 'listening');
  const { port } = listener.address() as AddressInfo;
  await using silent = await RawConnection.open(port);
  await using unfinished = await RawConnection.open(port);
  unfinished.send(Buffer.from('16030100ff', 'hex'));
  unfinished.end();
  await Promise.all([silent.untilEnded(), unfinished.untilEnded()]);
});
