// What a client sees of HTTPS must not depend on whether our binding of OpenSSL or Node's `tls` serves it.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { ConnectionOptions } from 'node:tls';
import { temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { onBothWays } from '../harness/both-ways.ts';
import { newCertificate, writeCertificate } from '../harness/certificate.ts';
import { clientHello } from '../harness/client-hello.ts';
import { announceQuery, httpGet, scrapeQuery } from '../harness/http-tracker.ts';
import { exchange, RawConnection } from '../harness/raw-connection.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash } from '../harness/udp-client.ts';

const certificate = newCertificate();
const { certFile, keyFile } = writeCertificate(temporaryFolder(), certificate);
const args = ['--tls-cert', certFile, '--tls-key', keyFile];
const tls = { ca: certificate.cert };

const REFUSED = 'refused';
const TLS_1_1: ConnectionOptions = { minVersion: 'TLSv1.1', maxVersion: 'TLSv1.1', ciphers: 'DEFAULT:@SECLEVEL=0' };
const TLS_1_2: ConnectionOptions = { maxVersion: 'TLSv1.2' };

/** Returns the version and the cipher on which both sides agree, or REFUSED. */
async function negotiate(port: number, offer: ConnectionOptions): Promise<string> {
  await using connection = await RawConnection.open(port, { tls: { ...tls, ...offer } }).catch(() => undefined);
  return connection ? `${connection.tls.getProtocol()} ${connection.tls.getCipher().name}` : REFUSED;
}

onBothWays(
  (tracker) => {
    const announce = () => `/announce?${announceQuery(newInfoHash(), 7_000)}`;
    const ask = (target: string) => exchange(tracker().clientPort, httpGet(target), { tls });

    test('completed and failed handshakes are counted', async () => {
      const { clientPort } = tracker();
      const count = (outcome: string) => new TrackerApi(tracker()).metric(`https_handshakes_${outcome}_total`);
      await ask(announce());
      await ask('/healthz');
      // A health check that asks for nothing has not failed.
      await negotiate(clientPort, TLS_1_2);
      await negotiate(clientPort, TLS_1_1);
      await using leaving = await RawConnection.open(clientPort);
      leaving.send(await clientHello());
      await waitFor('the certificate', () => leaving.received.length > 0);
      leaving.end();
      await waitFor('five outcomes', async () => (await count('completed')) + (await count('failed')) >= 5);
      assert.deepEqual([await count('completed'), await count('failed')], [3, 2]);
    });

    test('TLS 1.2 and 1.3 are accepted, and nothing older', async () => {
      const { clientPort } = tracker();
      assert.match(await negotiate(clientPort, {}), /^TLSv1.3/);
      assert.equal(await negotiate(clientPort, TLS_1_2), 'TLSv1.2 ECDHE-ECDSA-AES128-GCM-SHA256');
      assert.equal(await negotiate(clientPort, TLS_1_1), REFUSED);
    });

    test('no reply may be cached or taken for a page', async () => {
      for (const target of [announce(), '/announce?wrong', `/scrape?${scrapeQuery([newInfoHash()])}`, '/healthz']) {
        const { headers } = await ask(target);
        assert.deepEqual(
          [headers.get('cache-control'), headers.get('x-content-type-options')],
          ['no-store', 'nosniff'],
          target,
        );
      }
    });

    test('replies of the API wait for no acknowledgement', { skip: process.platform !== 'linux' }, async () => {
      assert.equal((await ask('/healthz')).headers.get('x-no-delay'), '1');
    });

    test('a client that closes its sending side gets its reply', async () => {
      for (const target of [announce(), '/healthz']) {
        await using connection = await RawConnection.open(tracker().clientPort, { tls });
        connection.send(httpGet(target));
        connection.end();
        assert.equal((await connection.reply()).status, 200, target);
      }
    });
  },
  { args, env: { NODE_OPTIONS: `--import=${import.meta.resolve('./tell-no-delay.ts')}` } },
);

const POLICIES: Record<string, [offer: ConnectionOptions, outcome: string][]> = {
  '--tls-min-v1.3': [
    [TLS_1_2, REFUSED],
    [{ ciphers: 'TLS_AES_256_GCM_SHA384' }, 'TLSv1.3 TLS_AES_256_GCM_SHA384'],
  ],
  '--tls-max-v1.2 --tls-cipher-list=ECDHE-ECDSA-CHACHA20-POLY1305': [
    [{}, 'TLSv1.2 ECDHE-ECDSA-CHACHA20-POLY1305'],
    [{ ciphers: 'ECDHE-ECDSA-AES128-GCM-SHA256' }, REFUSED],
  ],
  '--tls-cipher-list=TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256': [
    [{}, 'TLSv1.3 TLS_CHACHA20_POLY1305_SHA256'],
    [{ ciphers: 'TLS_AES_256_GCM_SHA384' }, REFUSED],
    [TLS_1_2, REFUSED],
  ],
};

for (const [options, cases] of Object.entries(POLICIES)) {
  describe(options, () => {
    onBothWays(
      (tracker) => {
        test("Node's options decide the version and the cipher", async () => {
          for (const [offer, outcome] of cases) {
            assert.equal(await negotiate(tracker().clientPort, offer), outcome, JSON.stringify(offer));
          }
        });
      },
      { args, env: { NODE_OPTIONS: options } },
    );
  });
}
