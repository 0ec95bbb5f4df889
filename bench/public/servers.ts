/** The servers that `npm run bench -- public` compares. */

import { missingPrograms } from '../../test/harness/programs.ts';
import { compileLargeBuffers } from '../compile.ts';
import { type CertificateFiles, tlsArgs } from '../https/certificate.ts';
import { announcedPort } from '../program.ts';
import { missingAquatic, startAquatic } from '../rivals/aquatic.ts';
import { startOpentracker } from '../rivals/opentracker.ts';
import { LAUNCHER } from '../runner/install.ts';
import { type RunningServer, startPinned } from '../server.ts';

export interface ServerOptions {
  /** An empty folder. */
  readonly directory: string;
  /** Those that answer clients. */
  readonly threads: number;
  /** For the whitelist of opentracker. */
  readonly hashes: readonly string[];
  /** For Swarmkeeper. The rivals do the same work for a peer of any age. */
  readonly intervalSeconds: number;
  /** For a server that has HTTPS. */
  readonly certificate?: CertificateFiles | undefined;
}

export interface PublicServer {
  /** Returns what is missing and how to install it, or false. */
  missing(): string | false;
  start(options: ServerOptions): Promise<RunningServer>;
}

export type ServerName = 'swarmkeeper' | 'opentracker' | 'aquatic_udp';

const withLargeBuffers = () => ['env', `LD_PRELOAD=${compileLargeBuffers()}`] as const;

export const SERVERS: Readonly<Record<ServerName, PublicServer>> = {
  swarmkeeper: {
    missing: () => false,
    start({ directory, threads, intervalSeconds, certificate }) {
      const own = ['--data', directory, '--serve-threads', `${threads}`, '--interval', `${intervalSeconds}`];
      const tls = certificate === undefined ? [] : tlsArgs(certificate);
      return startPinned([LAUNCHER, 'tracker', '--json', '--port', '0', ...own, ...tls], announcedPort);
    },
  },
  opentracker: {
    missing: () => missingPrograms('opentracker'),
    start: ({ directory, hashes, threads }) => startOpentracker(directory, hashes, withLargeBuffers(), threads),
  },
  aquatic_udp: {
    missing: () => missingAquatic('aquatic_udp'),
    start: ({ directory, threads }) =>
      startAquatic(
        'aquatic_udp',
        directory,
        (port) => [`socket_workers = ${threads}`, '[network]', `address = "127.0.0.1:${port}"`],
        withLargeBuffers(),
      ),
  },
};
