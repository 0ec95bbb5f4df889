import { execFileSync } from 'node:child_process';
import { readlinkSync } from 'node:fs';
import type { RunningProcess } from '../harness/running-process.ts';
import type { Lan } from './lan.ts';

// Real firewalls and Avahi on a host of a test's network. Each has the host's network namespace, and namespaces of its own for files and
// processes. It sees its default settings instead of this machine's, and only a private D-Bus.

/** Read before any test has left it. */
const MACHINES_NETWORK = process.platform === 'linux' ? readlinkSync('/proc/self/ns/net') : '';
const ENVIRONMENT = ['env', '-i', 'PATH=/usr/sbin:/usr/bin:/sbin:/bin', 'PYTHONDONTWRITEBYTECODE=1'];
const APART = ['--mount', '--propagation', 'private', '--uts', '--pid', '--fork', '--kill-child', '--mount-proc'];
const PREPARE = `set -e
[ "$(readlink /proc/self/ns/net)" != "$1" ] || { echo "this is the network of the machine itself" >&2; exit 1; }
for folder in /run /var/log; do mount -t tmpfs tmpfs $folder; done`;

/** It starts no services, and lets root do everything. */
const BUS = `<busconfig><type>system</type><listen>unix:path=/run/dbus/system_bus_socket</listen><auth>EXTERNAL</auth>
<policy context="default"><allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/></policy></busconfig>`;

export interface Firewalld extends AsyncDisposable {
  /** Runs a command line beside it, as root. */
  run(line: string): string;
}

/** Runs `ufw enable` with the default rules. They stay until the host ends. */
export async function enableUfw(lan: Lan, host: string): Promise<void> {
  const script = `mount -t tmpfs -o mode=755 tmpfs /etc/ufw
    mkdir /etc/ufw/applications.d; cp /usr/share/ufw/iptables/*.rules /usr/share/ufw/ufw.conf /etc/ufw
    ufw --force enable; ufw status verbose`;
  const { code, stdout, stderr } = await runApart(lan, host, script).ended();
  if (code !== 0 || !stdout.includes('deny (incoming)')) throw new Error(`ufw is not active: ${stdout}${stderr}`);
}

/** Starts firewalld with its default zone, `public`. */
export async function startFirewalld(lan: Lan, host: string): Promise<Firewalld> {
  const script = `mount -t tmpfs tmpfs /etc/firewalld
    mkdir /run/dbus; echo '${BUS}' > /run/bus.conf; dbus-daemon --config-file=/run/bus.conf --fork
    echo 'the bus runs'; exec firewalld --nofork --nopid --log-target console`;
  const process = runApart(lan, host, script);
  const run = (line: string) => {
    const enter = ['--target', String(process.pid), '--mount', '--net', ...ENVIRONMENT];
    return execFileSync('nsenter', [...enter, 'sh', '-c', line], { encoding: 'utf8', stdio: 'pipe' });
  };
  // Until then, a command could reach the bus of the machine itself.
  await process.until('its bus runs', () => process.stdout.includes('the bus runs'));
  await process.until('firewalld runs', () => run('firewall-cmd --state') === 'running\n');
  return { run, [Symbol.asyncDispose]: () => process[Symbol.asyncDispose]() };
}

/** @param settings lines of avahi-daemon.conf, beginning in the section `[server]` */
export async function startAvahi(lan: Lan, host: string, ...settings: string[]): Promise<RunningProcess> {
  const script = `mount -t tmpfs tmpfs /etc/avahi; hostname ${host}
    echo '${['[server]', 'enable-dbus=no', ...settings].join('\n')}' > /etc/avahi/avahi-daemon.conf
    exec avahi-daemon --no-drop-root --no-chroot --no-rlimits`;
  const process = runApart(lan, host, script);
  await process.until('Avahi runs', () => process.stderr.includes('Server startup complete'));
  return process;
}

function runApart(lan: Lan, host: string, script: string): RunningProcess {
  const shell = ['sh', '-c', `${PREPARE}\n${script}`, 'sh', MACHINES_NETWORK];
  return lan.run(host, 'unshare', [...APART, ...ENVIRONMENT, ...shell]);
}
