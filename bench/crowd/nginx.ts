import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findProgram } from '../../test/harness/programs.ts';
import type { Room } from '../../test/network/crowd/room.ts';

/** Serves the sender's home folder until the room is closed: by HTTPS if there is a certificate, otherwise by HTTP. */
export async function startNginx(room: Room, tls?: { certFile: string; keyFile: string }): Promise<void> {
  const { host, home } = room.sender;
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${kind};`);
  const listen = tls
    ? `listen ${host}:443 ssl; ssl_protocols TLSv1.3; ssl_certificate "${tls.certFile}"; ssl_certificate_key "${tls.keyFile}";`
    : `listen ${host}:80;`;
  writeFileSync(
    join(home, 'nginx.conf'),
    `daemon off; master_process off; pid nginx.pid; events {}
    http {
      access_log off; sendfile on; tcp_nopush on; default_type application/octet-stream; ${temporary.join(' ')}
      server { ${listen} root .; }
    }`,
  );
  const command = [findProgram('nginx') ?? 'nginx', '-p', home, '-c', 'nginx.conf', '-e', 'stderr'];
  // It writes this file after it has opened its port.
  await room.start(room.sender, command).until('nginx listens', () => existsSync(join(home, 'nginx.pid')));
}
