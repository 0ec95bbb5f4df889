import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { accessSync, appendFileSync, constants, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { ClusterSchema } from '../../src/api/schemas.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { type CleanDebian, cleanDebian } from '../harness/clean-debian.ts';
import { docExample } from '../harness/doc-examples.ts';
import { type BootedSystem, bootSystem } from '../harness/systemd.ts';
import { ROOT } from '../tiers.ts';
import { buildPackage, LIBRARIES, cannotMakeSystems as skip } from './build-package.ts';
import { runMainOrEveryCommand } from './every-command.ts';

const SERVICE = 'swarmkeeper.service';
const PEER_SERVICE = 'swarmkeeper-peer.service';
const CONFIGURATION = 'etc/swarmkeeper/swarmkeeper.toml';
/** After this many starts in a short time, systemd gives up by default. */
const DEFAULT_START_LIMIT = 5;
/** Has each character that means something in a unit. */
const ODD_NAME = `it's "100%h" $HOME \${PATH} \\n; #ü\\`;
/** Stands for the manager that a user gets at login, which needs PAM and logind. */
const USER_MANAGER = `[Service]
Type=notify
User=ann
Delegate=yes
RuntimeDirectory=ann
Environment=XDG_RUNTIME_DIR=/run/ann
ExecStart=/usr/lib/systemd/systemd --user
`;
/** What a desktop adds to that manager. Its file manager notes what it shows, and stays. */
const DESKTOP = {
  'usr/lib/systemd/user/dbus.socket': '[Socket]\nListenStream=%t/bus\n',
  'usr/lib/systemd/user/dbus.service':
    '[Service]\nType=notify\nExecStart=/usr/bin/dbus-daemon --session --address=systemd: --nofork --systemd-activation\n',
  'usr/bin/xdg-open': '#!/bin/sh\nsleep 600 &\necho "$! $DISPLAY $1" >> /home/ann/windows\n',
};

// The tests share one system, and run in this order.
let system: CleanDebian;
let booted: BootedSystem;

before(async () => {
  if (skip) return;
  system = await cleanDebian(['adduser', 'curl', 'dbus-daemon', 'iproute2', 'systemd', ...LIBRARIES]);
  system.run('dpkg', '--force-unsafe-io', '--install', await buildPackage('debian', join(system.path, 'built')));
  system.run('useradd', '--create-home', 'ann');
  writeFileSync(join(system.path, 'etc/systemd/system/login-of-ann.service'), USER_MANAGER);
  booted = await bootSystem(system, SERVICE);
});

after(async () => {
  await booted?.[Symbol.asyncDispose]();
  await system?.[Symbol.asyncDispose]();
});

const has = (path: string) => existsSync(join(system.path, path));
const show = (unit: string, property: string) =>
  booted.run('systemctl', 'show', unit, '--value', `--property=${property}`).trim();
const ofAnn = ['HOME=/home/ann', 'XDG_RUNTIME_DIR=/run/ann', 'PATH=/usr/bin'];
const asAnn = (...command: string[]) =>
  booted.run('setpriv', '--reuid=ann', '--regid=ann', '--clear-groups', 'env', '-i', ...ofAnn, ...command);

test('the package has the manual', { skip }, () => {
  const manual = join(system.path, 'usr/share/doc/swarmkeeper');
  for (const [page] of readFileSync(join(manual, 'README.md'), 'utf8').matchAll(/(?<=\]\()\w[\w/-]*\.md/g)) {
    assert.ok(existsSync(join(manual, page)), `the package lacks ${page}`);
  }
  accessSync(join(manual, 'postgresql/copy-totals.sh'), constants.X_OK);
  accessSync(join(manual, 'postgresql/rewards.sql'));
});

test('the package runs its commands', { skip }, async () => {
  await runMainOrEveryCommand({ program: system.launcher('/usr/bin/swarmkeeper'), folder: system.path });
});

test('the package runs the tracker as a service', { skip }, async () => {
  assert.equal(show(SERVICE, 'UnitFileState'), 'enabled');
  await waitFor('the service runs', () => ['active', 'failed'].includes(show(SERVICE, 'ActiveState')));
  assert.deepEqual([show(SERVICE, 'ActiveState'), show(SERVICE, 'Result')], ['active', 'success']);
  await waitFor('it is the master', () => /^Master of cluster swarmkeeper; 1 of 1/.test(show(SERVICE, 'StatusText')));
  const status = JSON.parse(booted.run('swarmkeeper', 'status', '--tracker', '127.0.0.1:6969', '--json'));
  const managers = ClusterSchema.parse(status).members.map(({ launch }) => launch?.manager);
  assert.deepEqual(managers, [{ kind: 'systemd', name: 'swarmkeeper' }]);
  // The service has a private /tmp. Root needs no option anyway, and another user is no administrator.
  booted.run('swarmkeeper', 'admission', 'mode', 'open');
  assert.throws(() => asAnn('swarmkeeper', 'admission', 'mode', 'allow'), /--admin-token-file/);
  booted.run('systemctl', 'stop', SERVICE);
  assert.deepEqual([show(SERVICE, 'ActiveState'), show(SERVICE, 'Result')], ['inactive', 'success']);

  // The network comes up late, as after a power cut.
  const host = '192.0.2.1';
  const key = '/var/lib/swarmkeeper/films.key';
  booted.run('swarmkeeper', 'keygen', '--out', key);
  booted.run('chown', 'swarmkeeper', key);
  await writeFile(join(system.path, CONFIGURATION), `[tracker]\nhost = "${host}"\nkey-file = "${key}"\n`);
  booted.run('systemctl', 'start', '--no-block', SERVICE);
  await waitFor('systemd gives up, or would have', () => {
    return show(SERVICE, 'ActiveState') === 'failed' || Number(show(SERVICE, 'NRestarts')) > DEFAULT_START_LIMIT;
  });
  booted.run('ip', 'address', 'add', `${host}/24`, 'dev', 'lo');
  await waitFor('the service runs', () => ['active', 'failed'].includes(show(SERVICE, 'ActiveState')));
  assert.equal(show(SERVICE, 'ActiveState'), 'active');
});

test("the manual's timer makes backups, and deletes only its own old ones", { skip }, async () => {
  const service = 'swarmkeeper-backup.service';
  const timer = 'swarmkeeper-backup.timer';
  const page = 'operating/backups.md';
  const backups = '/var/lib/swarmkeeper-backups';
  const listed = () => booted.run('ls', backups).trim().split('\n');
  const token = '/var/lib/swarmkeeper/admin.token';
  booted.run('swarmkeeper', 'keygen', '--out', token);
  booted.run('chown', 'swarmkeeper', token);
  appendFileSync(join(system.path, CONFIGURATION), `admin-token-file = "${token}"\n`);
  booted.run('systemctl', 'restart', SERVICE);
  writeFileSync(join(system.path, 'etc/systemd/system', service), docExample(page, '[Service]'));
  writeFileSync(join(system.path, 'etc/systemd/system', timer), docExample(page, '[Timer]'));
  assert.equal(booted.run('sh', '-c', `systemd-analyze verify --man=no ${service} ${timer} 2>&1`), '');

  booted.run('sh', '-ec', docExample(page, 'enable --now'));
  assert.match(show(timer, 'NextElapseUSecRealtime'), / 03:00:00 /);
  const [first] = listed();
  assert.match(first, /^nightly-\d{4}-\d\d-\d\d-\d{6}\.backup$/);
  booted.run('swarmkeeper', 'restore', `${backups}/${first}`, '--data', '/tmp/restored');

  // The machine was off last night, so the timer catches up when it starts.
  booted.run('mv', `${backups}/${first}`, `${backups}/nightly-old.backup`);
  booted.run('touch', '--date=40 days ago', `${backups}/nightly-old.backup`, `${backups}/mine.backup`);
  booted.run('systemctl', 'stop', timer);
  booted.run('touch', '--date=2 days ago', `/var/lib/systemd/timers/stamp-${timer}`);
  booted.run('systemctl', 'start', timer);
  await waitFor('the old backup to go', () => !listed().includes('nightly-old.backup'));
  assert.match(listed().join(), /^mine\.backup,nightly-[\d-]+\.backup$/);
  booted.run('systemctl', 'disable', '--now', timer);
  for (const unit of [service, timer]) rmSync(join(system.path, 'etc/systemd/system', unit));
});

test('the package runs a peer once it is enabled, with downloads that all users can read', { skip }, () => {
  assert.deepEqual([show(PEER_SERVICE, 'UnitFileState'), has('srv/swarmkeeper')], ['disabled', false]);
  booted.run('systemctl', 'enable', '--now', PEER_SERVICE);
  const { running, enabled, url } = JSON.parse(booted.run('swarmkeeper', 'service', 'status', '--json'));
  assert.deepEqual([running, enabled, url], [true, true, 'http://127.0.0.1:7070/']);
  const inside = ['nsenter', '--target', show(PEER_SERVICE, 'MainPID'), '--mount', '--root'];
  booted.run(...inside, 'setpriv', '--reuid=swarmkeeper-peer', 'touch', '/srv/swarmkeeper/film');
  assert.equal(asAnn('ls', '/srv/swarmkeeper'), 'film\n');
  assert.throws(() => booted.run('swarmkeeper', 'service', 'uninstall'), /not installed by this command/);
  // This system has no D-Bus, so an ordinary user cannot learn of the service.
  assert.throws(() => asAnn('systemctl', 'show', PEER_SERVICE), /connect to bus/);
  assert.equal(asAnn('swarmkeeper', 'stop'), 'Your peer is not running.\n');
  assert.equal(show(PEER_SERVICE, 'ActiveState'), 'active');
  booted.run('swarmkeeper', 'stop');
  assert.deepEqual([show(PEER_SERVICE, 'ActiveState'), show(PEER_SERVICE, 'Result')], ['inactive', 'success']);
});

test('`service` runs a peer at login, and never claims to if it does not', { skip }, () => {
  const service = (...args: string[]) => asAnn('swarmkeeper', 'service', ...args);
  const unit = 'home/ann/.config/systemd/user/swarmkeeper-peer.service';
  assert.throws(() => service('install'), /Log in as this user/);
  assert.ok(!has(unit));
  booted.run('systemctl', 'start', 'login-of-ann');

  assert.throws(() => service('install', '--downloads', '/root/films'), /installed, but its peer did not start/);
  assert.throws(() => service('status'), { status: 1, stdout: /is not running/ });
  writeFileSync(join(system.path, 'home/ann/peer.toml'), '[peer]\napi-port = 7171\nupload-folder = "~/dropped"\n');
  const options = ['--config', 'peer.toml', '--label', 'lab'];
  const told = asAnn('env', '--chdir=/home/ann', 'swarmkeeper', 'service', 'install', ...options);
  // The label is a setting, which the pages may change. The folder of the failed start is not kept.
  assert.match(told, /^Labels: +lab$/m);
  assert.doesNotMatch(asAnn('cat', `/${unit}`), /--label/);
  assert.match(told, /^The service is running\. It starts at login\.\nShare and download: .*:7171\/$/m);
  assert.ok(has('home/ann/dropped'));
  assert.ok(has('home/ann/Downloads'));
  assert.ok(has('home/ann/.config/systemd/user/default.target.wants'));
  assert.match(asAnn('swarmkeeper', 'stop'), /has ended .*\n.*starts again at the next login/);
  assert.throws(() => service('status'), { status: 1, stdout: /is not running\. It starts at login/ });
  assert.match(service('uninstall'), /stopped and uninstalled/);
  assert.throws(() => service('status'), { status: 1, stdout: /You have no service/ });
  assert.ok(!has(unit) && has('home/ann/.local/share/swarmkeeper-peer'));

  writeFileSync(join(system.path, unit), '[Service]\nExecStart=/bin/true\n');
  for (const action of ['install', 'uninstall']) assert.throws(() => service(action), /not written by this command/);
});

test('the service shows a folder on a desktop that starts later, and the window outlasts it', { skip }, () => {
  rmSync(join(system.path, 'home/ann/.config/systemd/user', PEER_SERVICE));
  for (const [path, text] of Object.entries(DESKTOP)) writeFileSync(join(system.path, path), text, { mode: 0o755 });
  const folder = '/home/ann/$$ 100%h';
  asAnn('mkdir', folder);
  asAnn('cp', '/etc/passwd', folder);
  asAnn('swarmkeeper', 'service', 'install');
  asAnn('swarmkeeper', 'share', folder, '--background');
  const { sha1 } = JSON.parse(asAnn('swarmkeeper', 'list', '--json'));
  const route = `http://127.0.0.1:7070/api/v1/contents/${sha1}/show-folder`;
  const open = () => asAnn('curl', '--silent', '--request', 'POST', route);
  assert.match(open(), /without a desktop/);

  asAnn('systemctl', '--user', 'start', 'dbus.socket', 'dbus.service');
  asAnn('systemctl', '--user', 'set-environment', 'DISPLAY=:7');
  assert.equal(open(), '');
  // Now the service has the desktop from its start.
  asAnn('systemctl', '--user', 'restart', PEER_SERVICE);
  assert.equal(open(), '');
  asAnn('swarmkeeper', 'service', 'uninstall');

  const windows = asAnn('cat', '/home/ann/windows').trim().split('\n');
  assert.equal(windows.length, 2);
  for (const [pid, display, url] of windows.map((line) => line.split(' '))) {
    assert.deepEqual([display, fileURLToPath(url)], [':7', `${folder}/`]);
    assert.match(asAnn('cat', `/proc/${pid}/status`), /^State:\tS/m);
  }
});

test('`service` runs a peer at boot, with exactly the given options', { skip }, () => {
  const [key, downloads] = [`/home/ann/${ODD_NAME}.key`, `/home/ann/${ODD_NAME}`];
  asAnn('swarmkeeper', 'keygen', '--out', key);
  const options = ['--label=room-7', `--key-file=${key}`, `--downloads=${downloads}`];
  booted.run('env', 'SUDO_USER=ann', 'swarmkeeper', 'service', 'install', ...options);
  const words = booted.run('cat', `/proc/${show(PEER_SERVICE, 'MainPID')}/cmdline`).split('\0');
  assert.deepEqual(words.slice(words.indexOf('peer') + 1, -1), options);
  assert.deepEqual([show(PEER_SERVICE, 'User'), show(PEER_SERVICE, 'UnitFileState')], ['ann', 'enabled']);
  assert.equal(booted.run('sh', '-c', `systemd-analyze verify --man=no ${PEER_SERVICE} 2>&1`), '');
  booted.run('swarmkeeper', 'service', 'uninstall');
  assert.equal(show(PEER_SERVICE, 'ActiveState'), 'inactive');
  assert.ok(has(downloads) && !has(`etc/systemd/system/${PEER_SERVICE}`));
});

test('the package stops its services when it is purged, and keeps their data', { skip }, () => {
  booted.run('systemctl', 'enable', '--now', PEER_SERVICE);
  booted.run('dpkg', '--force-unsafe-io', '--purge', 'swarmkeeper');
  for (const unit of [SERVICE, PEER_SERVICE]) {
    assert.equal(show(unit, 'ActiveState'), 'inactive');
    assert.ok(!booted.run('find', '/etc/systemd').includes(unit), `a link to ${unit} remains`);
  }
  for (const kept of [
    'var/lib/swarmkeeper/swarmkeeper/log.db',
    'var/lib/swarmkeeper-peer/peer',
    'srv/swarmkeeper/film',
  ]) {
    assert.ok(has(kept), `${kept} was deleted`);
  }
  assert.ok(!has('etc/swarmkeeper') && !has('etc/swarmkeeper-peer'));
});

test('systemd shields the rest of the machine from the services', { skip }, () => {
  for (const name of [SERVICE, PEER_SERVICE]) {
    const unit = join(ROOT, 'packaging/debian', name);
    // 0 is the best, 100 the worst. A service without any protection has 96.
    execFileSync('systemd-analyze', ['security', '--offline=yes', '--threshold=20', unit], { stdio: 'pipe' });
  }
});
