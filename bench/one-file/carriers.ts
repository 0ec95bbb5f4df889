/** The ways to hand one file to one other machine. All programs run on loopback, in the network namespace of the benchmark. */

import { type ChildProcess, execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { hostname } from 'node:os';
import { basename, join } from 'node:path';
import { createInterface } from 'node:readline';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { folderOfSender } from '../../src/sharing/send/sender-folder.ts';
import { type Program, startProgram } from '../program.ts';
import { LAUNCHER } from '../runner/install.ts';
import { announced, polled } from '../transfer/events.ts';

const HOST = '127.0.0.1';
const SSHD = '/usr/sbin/sshd';
const SSH_PORT = 2_222;
const RELAY_PORT = 9_009;

export interface Carried {
  /** Seconds from typing the command until the copy is complete, and until the command has ended. */
  readonly arrivedS: number;
  readonly endedS: number;
  /** Seconds of that before the file was hashed; 0 if the program does not tell. */
  readonly hashedS: number;
  readonly copy: string;
}

export interface Carrier {
  /** What to install if it cannot run here. */
  readonly missing: string | undefined;
  /**
   * Starts what runs on the receiving machine anyway.
   * @param home an empty folder
   * @param started receives the programs, which the caller stops
   * @returns a function that sends the file
   */
  prepare(home: string, started: Program<unknown>[]): Promise<(file: string) => Promise<Carried>>;
}

export const CARRIERS = {
  share: swarmkeeper('share', 'tcp'),
  send: swarmkeeper('send', 'tcp'),
  'send-utp': swarmkeeper('send', 'utp'),
  scp: scp(),
  croc: croc(),
} as const;

function swarmkeeper(verb: 'share' | 'send', transport: 'tcp' | 'utp'): Carrier {
  return {
    missing: undefined,
    async prepare(home, started) {
      const [key, downloads] = [join(home, 'key'), join(home, 'downloads')];
      writeFileSync(key, formatMemberKey(generateMemberKey()), { mode: 0o600 });
      const options = (name: string) => [
        ...['--interface', HOST, '--transport', transport],
        ...['--key-file', key, '--data', join(home, name), '--json'],
      ];
      const peer = ['peer', '--api-port', '0', '--downloads', downloads, ...options('recipient')];
      started.push(await startProgram([LAUNCHER, ...peer], (child) => announced(child, 'listening')));
      return async (file) => {
        const clock = stopwatch();
        let [hashedS, arrivedS] = [0, Number.POSITIVE_INFINITY];
        await run([LAUNCHER, verb, file, '--to', hostname(), '--wait', ...options('sender')], (child) => {
          createInterface({ input: child.stdout! }).on('line', (line) => {
            const { event, state } = JSON.parse(line);
            if (event === 'seeding' || event === 'sending') hashedS = clock();
            if (event === 'machine' && state === 'done') arrivedS = Math.min(arrivedS, clock());
          });
        });
        const copy = join(downloads, verb === 'send' ? folderOfSender(hostname()) : '', basename(file));
        return { hashedS, arrivedS, endedS: clock(), copy };
      };
    },
  };
}

/** A server of its own, which admits only a key that is made for it. */
function scp(): Carrier {
  return {
    missing: existsSync(SSHD) ? undefined : 'apt-get install openssh-server',
    async prepare(home, started) {
      const [hostKey, userKey] = [join(home, 'host'), join(home, 'user')];
      for (const key of [hostKey, userKey]) execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key]);
      const settings = (...lines: string[]) => lines.flatMap((line) => ['-o', line]);
      const server = settings(
        ...[`ListenAddress ${HOST}:${SSH_PORT}`, `HostKey ${hostKey}`, `AuthorizedKeysFile ${userKey}.pub`],
        ...['PasswordAuthentication no', 'StrictModes no', 'PidFile none', 'Subsystem sftp internal-sftp'],
      );
      // sshd does not start without it, and only its service creates it.
      mkdirSync('/run/sshd', { recursive: true });
      started.push(await startProgram([SSHD, '-D', '-e', '-f', '/dev/null', ...server], () => listens(SSH_PORT)));
      const client = settings(
        ...[`Port ${SSH_PORT}`, `IdentityFile ${userKey}`, 'IdentitiesOnly yes', 'BatchMode yes'],
        ...['StrictHostKeyChecking accept-new', `UserKnownHostsFile ${join(home, 'known')}`],
      );
      return async (file) => {
        const [clock, copy] = [stopwatch(), join(home, 'copy')];
        await run(['scp', '-F', '/dev/null', ...client, file, `${HOST}:${copy}`]);
        return { hashedS: 0, arrivedS: clock(), endedS: clock(), copy };
      };
    },
  };
}

/** Without compression, which only costs time for random bytes. The receiver starts as soon as the sender shows its code. */
function croc(): Carrier {
  const isThere = (process.env.PATH ?? '').split(':').some((folder) => existsSync(join(folder, 'croc')));
  return {
    missing: isThere ? undefined : 'go install github.com/schollz/croc/v10@latest, and put it on the PATH',
    async prepare(home, started) {
      const program = ['env', `HOME=${home}`, `CROC_SECRET=${randomBytes(8).toString('hex')}`, 'croc'] as const;
      started.push(await startProgram([...program, 'relay', '--host', HOST], () => listens(RELAY_PORT)));
      const client = [...program, '--relay', `${HOST}:${RELAY_PORT}`, '--no-compress', '--ignore-stdin'] as const;
      return async (file) => {
        const clock = stopwatch();
        const showsCode = Promise.withResolvers<void>();
        const sent = run([...client, 'send', '--no-local', file], (child) => {
          child.stderr!.on('data', (text) => /code is/i.test(String(text)) && showsCode.resolve());
        });
        await Promise.race([showsCode.promise, sent]);
        const hashedS = clock();
        await run([...client, '--yes', '--out', home]);
        const arrivedS = clock();
        await sent;
        return { hashedS, arrivedS, endedS: clock(), copy: join(home, basename(file)) };
      };
    },
  };
}

/** Runs a program to its end. @throws ProgramFailedError if it fails */
async function run(command: readonly [string, ...string[]], watch?: (child: ChildProcess) => void): Promise<void> {
  await startProgram(command, (child) => {
    watch?.(child);
    child.stdout!.resume();
    return new Promise<void>((resolve) => child.prependOnceListener('close', (code) => code === 0 && resolve()));
  });
}

function listens(port: number): Promise<void> {
  return polled(async () => {
    const socket = connect(port, HOST);
    await once(socket, 'connect').finally(() => socket.destroy());
    return true;
  });
}

function stopwatch(): () => number {
  const startedAtMs = performance.now();
  return () => (performance.now() - startedAtMs) / 1000;
}
