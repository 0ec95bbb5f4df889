/** nginx from Debian's package. It runs as one process, since it has one core. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { findProgram } from '../../test/harness/programs.ts';
import type { CertificateFiles } from '../https/certificate.ts';
import { scratchFolder } from '../runner/folders.ts';
import { type RunningServer, startPinned } from '../server.ts';
import { freePort } from './free-port.ts';

/** Gives a tracker HTTPS. */
export function startNginx(tracker: RunningServer, certificate: CertificateFiles): Promise<RunningServer> {
  return start(
    (port) => `
      server {
        listen 127.0.0.1:${port} ssl backlog=4096;
        ssl_certificate ${certificate.certFile};
        ssl_certificate_key ${certificate.keyFile};
        # The cheapest settings, which are also Swarmkeeper's for these clients.
        ssl_protocols TLSv1.3;
        ssl_ecdh_curve X25519;
        ssl_conf_command Ciphersuites TLS_AES_128_GCM_SHA256;
        ssl_conf_command NumTickets 0;
        ssl_session_cache off;
        # opentracker has no passkeys.
        rewrite ^/\\w+/announce$ /announce;
        location / {
          # Debian's opentracker ignores X-Forwarded-For.
          proxy_bind $remote_addr;
          proxy_pass http://127.0.0.1:${tracker.port};
        }
      }`,
  );
}

export function startFileServer(root: string): Promise<RunningServer> {
  return start(
    (port) => `
      sendfile on;
      tcp_nopush on;
      open_file_cache max=900;
      keepalive_requests 1000000;
      server { listen 127.0.0.1:${port} backlog=4096; root ${root}; }`,
  );
}

async function start(serverAt: (port: number) => string): Promise<RunningServer> {
  const folder = scratchFolder();
  const port = await freePort();
  const configuration = `
    daemon off;
    master_process off;
    pid ${folder}/pid;
    events { worker_connections 4096; multi_accept on; }
    http {
      access_log off;
      client_body_temp_path ${folder};
      proxy_temp_path ${folder};
      ${serverAt(port)}
    }`;
  const file = join(folder, 'nginx.conf');
  writeFileSync(file, configuration);
  return startPinned([findProgram('nginx')!, '-e', 'stderr', '-c', file], () =>
    waitFor('nginx to listen', async () => {
      const socket = connect(port, '127.0.0.1');
      await once(socket, 'connect');
      socket.destroy();
      return port;
    }),
  );
}
