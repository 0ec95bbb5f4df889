import assert from 'node:assert/strict';
import { test } from 'node:test';
import { temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';
import { onBothWays } from '../harness/both-ways.ts';
import { newCertificate, writeCertificate } from '../harness/certificate.ts';
import { announceQuery } from '../harness/http-tracker.ts';
import { encodeProxyHeader } from '../harness/proxy-header.ts';
import { RawConnection } from '../harness/raw-connection.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { Site } from './site.ts';

const TORRENTS = 1_100;
const PROXY = '127.0.0.9';
const certificate = newCertificate();
const { certFile, keyFile } = writeCertificate(temporaryFolder(), certificate);
const site = new Site();

onBothWays(
  (tracker) => {
    for (const [scheme, encryption] of Object.entries({ http: {}, https: { tls: { ca: certificate.cert } } })) {
      test(`all announces of a pipeline count, by ${scheme}`, async () => {
        const passkey = scheme.padEnd(32, '0');
        await site.change(tracker(), 'users', { users: [{ id: scheme, passkey }] });
        // Clients on this machine have higher limits, so a proxy names another address.
        const remote = { localAddress: PROXY, proxyHeader: encodeProxyHeader(2, '203.0.113.8') };
        const open = () => RawConnection.open(tracker().clientPort, { ...remote, ...encryption });
        const infoHashes = Array.from({ length: TORRENTS }, () => newInfoHash());
        const requests = (event: string, uploaded: number) =>
          infoHashes.map(
            (infoHash) =>
              `GET /${passkey}/announce?${announceQuery(infoHash, 7_000, { event, uploaded })} HTTP/1.1\r\nHost: x\r\n\r\n`,
          );

        await using starting = await open();
        starting.send(requests('started', 0).join(''));
        await starting.replies(TORRENTS);

        // On a slow network, the first one is answered before the others arrive.
        const [first, ...others] = requests('stopped', 10);
        await using stopping = await open();
        stopping.send(first);
        await stopping.reply();
        for (const request of others) stopping.send(request);
        stopping.end();
        await stopping.replies(TORRENTS);
        assert.equal((await site.user(tracker(), scheme)).uploaded, 10 * TORRENTS);
      });
    }
  },
  {
    args: ['--private', '--serve-threads', '2', '--trusted-proxy', PROXY, '--tls-cert', certFile, '--tls-key', keyFile],
  },
);
