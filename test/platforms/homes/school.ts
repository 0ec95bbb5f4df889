// A file server and three machines, inside the guest. The teacher has `pc-1`. One pupil is logged in at `pc-2` and `pc-3`.
// Both users are ordinary ones, and both have their home folder on the server.

import { execSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { RunningProcess } from '../../harness/running-process.ts';
import { SWARMKEEPER } from '../../harness/start-swarmkeeper.ts';

const SERVER = '10.96.0.254';
const USERS = { teacher: 2001, pupil: 2002 };
const LOGINS = { 'pc-1': 'teacher', 'pc-2': 'pupil', 'pc-3': 'pupil' };
const EXPORTS = '/mnt/exports';
const SMB_CONFIG = '/mnt/smb.conf';
/** Each machine mounts its user's home folder here, in a namespace of its own. */
export const HOME = '/mnt/home';
/** The guest has one slow processor. Looking more often would starve the peers. */
const LOOK_MS = 1_000;
export const PATIENCE_MS = 120_000;

const sh = (command: string) => execSync(command, { stdio: ['ignore', 'inherit', 'inherit'], shell: '/bin/bash' });

const NFS = {
  prepare() {
    sh('mount -t nfsd nfsd /proc/fs/nfsd; touch /var/lib/nfs/etab');
    sh(`exportfs -i -o rw,fsid=0,no_subtree_check 10.96.0.0/24:${EXPORTS}; rpc.mountd -N 2 -N 3`);
  },
  start: () => sh('rpc.nfsd -N 3 -G 10 -L 10'),
  stop: () => sh('rpc.nfsd 0'),
  mount: (user) => `mount -t nfs4 ${SERVER}:/${user} ${HOME}`,
};

const smb = (options: string) => ({
  prepare() {
    const shares = Object.keys(USERS).map(
      (user) => `[${user}]\npath = ${EXPORTS}/${user}\nguest ok = yes\nread only = no\nforce user = ${user}\n`,
    );
    writeFileSync(SMB_CONFIG, `[global]\nmap to guest = bad user\nload printers = no\n${shares.join('')}`);
  },
  start: () => sh(`smbd -s ${SMB_CONFIG} >/dev/null; until ss -ltn | grep -q :445; do sleep 1; done`),
  stop: () => sh('kill -- -$(cat /run/samba/smbd.pid); while ss -ltn | grep -q :445; do sleep 1; done'),
  mount: (user) => `mount -t cifs //${SERVER}/${user} ${HOME} -o guest,nosharesock,uid=${user},gid=${user}${options}`,
});

/** It runs its server as a program, which cannot restart. */
const SSHFS = {
  prepare() {
    for (const user of Object.keys(USERS)) {
      const server = `setpriv --reuid ${user} --regid ${user} --clear-groups /usr/lib/openssh/sftp-server`;
      writeFileSync(`/mnt/sftp-${user}`, `#!/bin/sh\nexec ${server}\n`, { mode: 0o755 });
    }
    sh('modprobe fuse');
  },
  start() {},
  stop: undefined,
  mount: (user) => `sshfs -o allow_other,ssh_command=/mnt/sftp-${user} server:${EXPORTS}/${user} ${HOME}`,
};

const SERVERS = { nfs: NFS, smb: smb(''), 'smb-nobrl': smb(',nobrl'), sshfs: SSHFS };

export class School {
  readonly server;
  /** For each machine, the process that holds its namespaces. */
  readonly #machines = new Map<string, RunningProcess>();
  readonly #started: RunningProcess[] = [];

  static async open(kind: string): Promise<School> {
    const school = new School(SERVERS[kind]);
    addUsers();
    sh(`ip link set lo up; ip link add switch type bridge; ip addr add ${SERVER}/24 dev switch; ip link set switch up`);
    mkdirSync(HOME);
    school.server.prepare();
    school.server.start();
    for (const name of Object.keys(LOGINS)) await school.#switchOn(name);
    return school;
  }

  private constructor(server) {
    this.server = server;
  }

  /** Returns where the server has a path of a user's home folder. */
  onServer(user: string, ...names: string[]): string {
    return join(EXPORTS, user, ...names);
  }

  /** Starts a shell command as the user of a machine, in the home folder. `swarmkeeper` is on its path. */
  start(name: string, command: string): RunningProcess {
    const user = LOGINS[name];
    const enter = ['--net', '--uts', '--mount', '--target', String(this.#machines.get(name)!.pid)];
    const become = ['setpriv', '--reuid', user, '--regid', user, '--clear-groups'];
    const variables = [
      `HOME=${HOME}`,
      `PATH=${join(SWARMKEEPER, '..')}:/usr/bin`,
      `NODE_COMPILE_CACHE=/var/tmp/${user}`,
    ];
    const args = [...enter, ...become, 'env', ...variables, 'sh', '-ec', `cd; ${command}`];
    const started = new RunningProcess('nsenter', args, { stdin: 'pipe' });
    this.#started.push(started);
    return started;
  }

  /** Like `start`, for a command that must succeed. @returns its output */
  async run(name: string, command: string): Promise<string> {
    const { code, stdout, stderr } = await this.start(name, command).ended(PATIENCE_MS);
    if (code !== 0) throw new Error(`${name}: ${command}: exit code ${code}\n${stdout}${stderr}`);
    return stdout + stderr;
  }

  async until(what: string, condition: () => unknown): Promise<void> {
    for (const endMs = performance.now() + PATIENCE_MS; !(await condition()); await sleep(LOOK_MS)) {
      if (performance.now() < endMs) continue;
      const outputs = this.#started.filter(({ running }) => running).map(({ stdout, stderr }) => stdout + stderr);
      throw new Error(`timed out waiting for ${what}\n${outputs.join('\n')}`);
    }
  }

  async #switchOn(name: string): Promise<void> {
    const number = name.at(-1);
    const holder = new RunningProcess('unshare', [
      '--net',
      '--uts',
      '--mount',
      'sh',
      '-c',
      'echo on; exec sleep infinity',
    ]);
    await this.until(name, () => holder.stdout.includes('on'));
    this.#machines.set(name, holder);
    sh(
      `ip link add port${number} type veth peer name eth0 netns ${holder.pid}; ip link set port${number} master switch up`,
    );
    const network = `ip link set lo up; ip addr add 10.96.0.${number}/24 dev eth0; ip link set eth0 up`;
    const setUp = `hostname ${name}; ${network}; ip route add default via ${SERVER}; ${this.server.mount(LOGINS[name])}`;
    sh(`nsenter --net --uts --mount --target ${holder.pid} sh -ec '${setUp}'`);
  }
}

function addUsers(): void {
  const users = Object.entries(USERS);
  const lines = {
    passwd: users.map(([user, id]) => `${user}:x:${id}:${id}::${HOME}:/bin/sh\n`),
    group: users.map(([user, id]) => `${user}:x:${id}:\n`),
  };
  for (const [file, added] of Object.entries(lines)) {
    writeFileSync(`/mnt/${file}`, readFileSync(`/etc/${file}`, 'utf8') + added.join(''));
    sh(`mount --bind /mnt/${file} /etc/${file}`);
  }
  for (const [user] of users) sh(`install -d -o ${user} -g ${user} ${EXPORTS}/${user}`);
}
