/** The servers that `npm run bench -- public` compares. */

import { missingPrograms } from '../../test/harness/programs.ts';
import { compileEcho, compileLargeBuffers } from '../compile.ts';
import { type CertificateFiles, tlsArgs } from '../https/certificate.ts';
import { announcedPort } from '../program.ts';
import { missingAquatic, startAquatic } from '../rivals/aquatic.ts';
import { startOpentracker } from '../rivals/opentracker.ts';
import { LAUNCHER } from '../runner/install.ts';
import { type RunningServer, startPinned } from '../server.ts';
import { hashesOf, type Mode, type Population } from './clients.ts';

export interface PublicServer {
  readonly mode: Mode;
  /** Returns how many receive queues can be filled while it is suspended. */
  queues(threads: number): number;
  /** Returns what is missing and how to install it, or false. */
  missing(): string | false;
  /** @param directory an empty folder @param threads that answer clients @param certificate for a server that has HTTPS */
  start(
    directory: string,
    population: Population,
    threads: number,
    certificate?: CertificateFiles,
  ): Promise<RunningServer>;
}

const withLargeBuffers = () => ['env', `LD_PRELOAD=${compileLargeBuffers()}`] as const;

export const SERVERS = {
  swarmkeeper: {
    mode: 'dual',
    queues: (threads) => threads,
    missing: () => false,
    start(directory, _, threads, certificate) {
      // Instances with the same name would form one cluster.
      const own = ['--data', directory, '--cluster', `bench-${threads}`, '--serve-threads', `${threads}`];
      const tls = certificate === undefined ? [] : tlsArgs(certificate);
      return startPinned([LAUNCHER, 'tracker', '--json', '--port', '0', ...own, ...tls], announcedPort);
    },
  },
  opentracker: {
    // Debian builds it without IPv6.
    mode: 'ipv4',
    // Its workers share a socket.
    queues: () => 1,
    missing: () => missingPrograms('opentracker'),
    start: (directory, population, threads) =>
      startOpentracker(directory, hashesOf(population), withLargeBuffers(), threads),
  },
  aquatic_udp: {
    mode: 'dual',
    // It exits when it is resumed.
    queues: () => 0,
    missing: () => missingAquatic('aquatic_udp'),
    start: (directory, _, threads) =>
      startAquatic(
        'aquatic_udp',
        directory,
        (port) => [`socket_workers = ${threads}`, '[network]', `address = "[::]:${port}"`],
        withLargeBuffers(),
      ),
  },
  echo: {
    mode: 'echo',
    queues: () => 1,
    missing: () => false,
    start: () => startPinned([...withLargeBuffers(), compileEcho()], announcedPort),
  },
} as const satisfies Record<string, PublicServer>;

export type ServerName = keyof typeof SERVERS;
