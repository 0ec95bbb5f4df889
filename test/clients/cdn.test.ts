import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newCertificate, writeCertificate } from '../harness/certificate.ts';
import { docExample } from '../harness/doc-examples.ts';
import { announceQuery, httpAnnounce, readAnnounceReply } from '../harness/http-tracker.ts';
import { missingPrograms } from '../harness/programs.ts';
import { exchange } from '../harness/raw-connection.ts';
import { startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { CLIENT_HOSTS, enterPrivateNetwork } from './private-network.ts';
import { PROXIES_PAGE, startNginxWith } from './reverse-proxies.ts';

const skip = enterPrivateNetwork() || missingPrograms('nginx');

const PORTS = { directly: 443, 'through one server of the CDN': 8_001, 'through two': 8_002 };
const HEADERS = ['Accept: */*', 'X-Forwarded-For: 192.0.2.9', 'Forwarded: for=192.0.2.9'];

test("the manual's nginx lists peers at their own addresses behind a CDN", { skip }, async () => {
  await using folder = await temporaryFolder();
  await using tracker = await startSwarmkeeper({
    args: ['--trusted-proxy', '127.0.0.1', '--host', '127.0.0.1', '--host', '::1'],
  });
  const certificate = newCertificate();
  const { certFile, keyFile } = writeCertificate(folder.path, certificate);
  // Each server of the CDN appends its client's address. It takes no part in the recipe's trust.
  const cdnServer = (port: number, from: string, nextPort: number) => `server {
    listen ${port} ssl;
    listen [::]:${port} ssl;
    ssl_certificate ${certFile};
    ssl_certificate_key ${keyFile};
    access_log off;
    set_real_ip_from unix:;
    location / {
      proxy_pass https://127.0.0.1:${nextPort};
      proxy_bind ${from};
      proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
    }
  }`;
  const sites = [
    docExample(PROXIES_PAGE, 'set_real_ip_from', { '198.51.100.0/24': '127.0.9.0/24' }),
    docExample(PROXIES_PAGE, 'proxy_pass', {
      '127.0.0.1:6969': `127.0.0.1:${tracker.clientPort}`,
      'listen 443 ssl;': 'listen 443 ssl; listen [::]:443 ssl;',
      '/etc/letsencrypt/live/tracker.example.org/fullchain.pem': certFile,
      '/etc/letsencrypt/live/tracker.example.org/privkey.pem': keyFile,
    }),
    cdnServer(8_001, '127.0.9.1', 443),
    cdnServer(8_002, '127.0.9.2', 8_001),
  ];
  await using _nginx = await startNginxWith(folder.path, 443, sites.join('\n'));

  for (const [family, host] of [
    [4, '127.0.0.1'],
    [6, '::1'],
  ] as const) {
    const localAddress = CLIENT_HOSTS[0][family];
    const client = { host, localAddress, tls: { ca: certificate.cert, servername: 'localhost' } };
    for (const [way, port] of Object.entries(PORTS)) {
      for (const header of HEADERS) {
        const infoHash = newInfoHash();
        const request = `GET /announce?${announceQuery(infoHash, 7_000)} HTTP/1.1\r\nHost: localhost\r\n${header}\r\n\r\n`;
        readAnnounceReply(await exchange(port, request, client), family);
        const { peers } = await httpAnnounce(tracker.clientPort, announceQuery(infoHash, 0), { host });
        assert.deepEqual(peers, [{ host: localAddress, port: 7_000 }], `${way}, with ${header}`);
      }
    }
  }
});
