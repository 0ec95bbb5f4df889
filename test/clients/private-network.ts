import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import koffi from 'koffi';
import { findProgram } from '../harness/programs.ts';

/** See sched.h. */
const CLONE_NEWNS = 0x0002_0000;
const CLONE_NEWNET = 0x4000_0000;

export type Family = 4 | 6;

/** The addresses of the tracker. They are its defaults. */
export const TRACKER_HOST: Readonly<Record<Family, string>> = { 4: '127.0.0.1', 6: '::1' };

/** Host names for these addresses. */
export const TRACKER_NAME: Readonly<Record<Family, string>> = { 4: 'tracker4.test', 6: 'tracker6.test' };

/**
 * Two addresses of each family for clients. They are not loopback addresses, because Transmission ignores peers at 127.0.0.0/8
 * and ::1, and uses IPv6 only if the machine has a global address.
 */
export const CLIENT_HOSTS: readonly Readonly<Record<Family, string>>[] = [
  { 4: '10.69.0.1', 6: '2001:db8:69::1' },
  { 4: '10.69.0.2', 6: '2001:db8:69::2' },
];

/**
 * Moves this process, and every process that it starts later, into a new network namespace with the addresses and names above.
 * All ports are free there, and no packet leaves the namespace. It gets its own mounts too.
 * @returns for a test's `skip`: what is missing, or false if nothing is
 * @throws Error if something is missing and CI=true, because no test may be skipped there
 */
export function enterPrivateNetwork(): string | false {
  const missing = tryToEnter();
  if (missing !== undefined && process.env.CI === 'true') throw new Error(missing);
  return missing ?? false;
}

function tryToEnter(): string | undefined {
  if (process.platform !== 'linux') return 'needs Linux network namespaces';
  const ip = findProgram('ip');
  if (ip === undefined) return 'missing: ip; apt-get install iproute2';
  // This affects only the calling thread. Node creates sockets and processes on this thread, so they all belong to the namespace.
  const unshare = koffi.load('libc.so.6').func('int unshare(int flags)');
  if (unshare(CLONE_NEWNET | CLONE_NEWNS) !== 0) {
    return 'cannot create a network namespace; run the tests as root, or with `unshare --map-root-user --net`';
  }
  run(ip, ['-batch', '-'], addresses().join('\n'));
  replaceHostsFile();
  return undefined;
}

function addresses(): string[] {
  return [
    'link set lo up',
    ...CLIENT_HOSTS.flatMap((host) => [`addr add ${host[4]}/24 dev lo`, `addr add ${host[6]}/128 dev lo nodad`]),
    // Some clients look up the default route to find out their own addresses.
    'route add 0.0.0.0/0 dev lo',
    'route add ::/0 dev lo',
  ];
}

/** Replaces /etc/hosts, but only in this process's mount namespace. */
function replaceHostsFile(): void {
  const folder = mkdtempSync(join(tmpdir(), 'swarmkeeper-test-'));
  const file = join(folder, 'hosts');
  writeFileSync(file, ([4, 6] as const).map((family) => `${TRACKER_HOST[family]} ${TRACKER_NAME[family]}\n`).join(''));
  run('mount', ['--make-rprivate', '/']);
  run('mount', ['--bind', file, '/etc/hosts']);
  rmSync(folder, { recursive: true });
}

function run(program: string, args: readonly string[], input = ''): void {
  const { status, stderr, error } = spawnSync(program, args, { input, encoding: 'utf8' });
  if (status !== 0) throw new Error(`${program} cannot set up the private network: ${error ?? stderr}`);
}
