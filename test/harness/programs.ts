import { spawnSync } from 'node:child_process';
import { accessSync, constants, existsSync, globSync } from 'node:fs';
import { delimiter, join } from 'node:path';

/** External programs that the tests run, each with its Debian package. */
const PACKAGES = {
  aria2c: 'aria2',
  'avahi-daemon': 'avahi-daemon',
  bsdtar: 'libarchive-tools',
  cc: 'gcc',
  chromium: 'chromium',
  curl: 'curl',
  'dbus-daemon': 'dbus-daemon',
  deluged: 'deluged',
  'dpkg-deb': 'dpkg',
  epmd: 'rabbitmq-server',
  etcd: 'etcd-server',
  ffmpeg: 'ffmpeg',
  firewalld: 'firewalld',
  fish: 'fish',
  git: 'git',
  groff: 'groff-base',
  haproxy: 'haproxy',
  ip: 'iproute2',
  java: 'openjdk-17-jre-headless',
  keepalived: 'keepalived',
  keytool: 'openjdk-17-jre-headless',
  microsocks: 'microsocks',
  mktorrent: 'mktorrent',
  nft: 'nftables',
  ss: 'iproute2',
  nginx: 'nginx-light',
  openssl: 'openssl',
  opentracker: 'opentracker',
  prometheus: 'prometheus',
  promtool: 'prometheus',
  'qbittorrent-nox': 'qbittorrent-nox',
  'rabbitmq-server': 'rabbitmq-server',
  rsync: 'rsync',
  rtorrent: 'rtorrent',
  script: 'bsdutils',
  setfacl: 'acl',
  sqlite3: 'sqlite3',
  strace: 'strace',
  systemctl: 'systemd',
  'systemd-tmpfiles': 'systemd',
  tcpdump: 'tcpdump',
  tinyproxy: 'tinyproxy-bin',
  'transmission-cli': 'transmission-cli',
  'transmission-create': 'transmission-cli',
  'transmission-daemon': 'transmission-daemon',
  ufw: 'ufw',
  unzip: 'unzip',
  zsh: 'zsh',
} as const;

export type Program = keyof typeof PACKAGES;

/**
 * For a test's `skip`: the missing programs and how to install them, or false if none is missing.
 * @example test('aria2 fetches a file', { skip: missingPrograms('aria2c') }, async () => ...)
 * @throws Error if a program is missing and CI=true, because no test may be skipped there
 */
export function missingPrograms(...programs: Program[]): string | false {
  const missing = programs.filter((program) => findProgram(program) === undefined);
  return whenMissing(
    missing,
    missing.map((program) => PACKAGES[program]),
  );
}

/** The same for libtorrent, which is a Python library and not a program. */
export function missingLibtorrent(): string | false {
  const found = spawnSync(SYSTEM_PYTHON, ['-c', 'import libtorrent']).status === 0;
  return whenMissing(found ? [] : ['libtorrent for Python'], ['python3-libtorrent']);
}

/** Returns the path of PostgreSQL's server, which Debian keeps outside the PATH. */
export function findPostgres(): string | undefined {
  return globSync('/usr/lib/postgresql/*/bin/postgres').sort().at(-1);
}

/** For a test's `skip`, as `missingPrograms`. */
export function missingPostgres(): string | false {
  return whenMissing(findPostgres() === undefined ? ['PostgreSQL'] : [], ['postgresql']);
}

/** The same for WebTorrent, an npm package that is not a dependency of the project. */
export function missingWebtorrent(): string | false {
  if (existsSync(join(RIVALS, 'node_modules', 'webtorrent'))) return false;
  return refusedByCi('missing: WebTorrent; npm ci --ignore-scripts --prefix bench/rivals');
}

/** The same for Apache ActiveMQ Artemis, which Debian does not have. */
export function missingArtemis(): string | false {
  const java = missingPrograms('java', 'keytool');
  if (java !== false || existsSync(ARTEMIS_HOME)) return java;
  return refusedByCi(`missing: ${ARTEMIS_HOME}; .ci/run shows how to install it`);
}

const SERVICES_HOME = process.env.SERVICES_HOME ?? '/opt';

/** The newest services, which Debian does not have. */
export const NEWEST = {
  etcd: join(SERVICES_HOME, 'etcd-3.6.17'),
  rabbitmq: join(SERVICES_HOME, 'rabbitmq-4.2.5'),
  activemq: join(SERVICES_HOME, 'activemq-6.3.3'),
} as const;

/** The same for one of them. */
export function missingNewest(service: keyof typeof NEWEST): string | false {
  if (existsSync(NEWEST[service])) return false;
  return refusedByCi(`missing: ${NEWEST[service]}; test/services/install-newest.sh ${service}`);
}

const RIVALS = join(import.meta.dirname, '../../bench/rivals');

/** Where `.ci/run` unpacks it. */
export const ARTEMIS_HOME = process.env.ARTEMIS_HOME ?? '/opt/apache-artemis-2.44.0';

/** Debian's Python, which finds Debian's libraries. The PATH may list another Python first. */
export const SYSTEM_PYTHON = '/usr/bin/python3';

/** Returns the program's path. Searches the PATH and the folders for system programs. */
export function findProgram(program: Program): string | undefined {
  return [...(process.env.PATH ?? '').split(delimiter), '/usr/sbin', '/sbin']
    .map((folder) => join(folder, program))
    .find(isExecutable);
}

function whenMissing(missing: readonly string[], packages: readonly string[]): string | false {
  if (missing.length === 0) return false;
  return refusedByCi(`missing: ${missing.join(', ')}; apt-get install ${[...new Set(packages)].join(' ')}`);
}

function refusedByCi(message: string): string {
  if (process.env.CI === 'true') throw new Error(message);
  return message;
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
