import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULTS } from '../../tracker/base/configuration.ts';
import { type JoinOptions, joinCommand } from './join-command.ts';

const NETWORK = { transport: 'lan', host: '127.0.0.1', port: 0 } as const;

/** Returns an instance on loopback, with these settings. */
function local(member = {}, others = {}): JoinOptions {
  const hosts = ['127.0.0.1', '::1'];
  const settings = {
    ...DEFAULTS,
    member: { ...DEFAULTS.member, cluster: 'films', name: 'one', folder: '/d', network: NETWORK, expect: 3, ...member },
    listening: { ...DEFAULTS.listening, hosts, port: 6969, group: { host: '239.255.77.69', port: 6969 } },
    hasKey: false,
    ...others,
  };
  return { settings, hosts, member: { host: '127.0.0.1', port: 6968 } };
}

test('gives a command for this machine that can be run as it is', () => {
  assert.equal(
    joinCommand(local(), 4),
    'bin/swarmkeeper tracker --cluster films --name films-4 --port 0 --data ./films-4 --group 239.255.77.69:6969 --expect 3 --interval 1800',
  );
});

test('leaves the address and the key file open for other machines', () => {
  const network = { ...NETWORK, group: { host: '239.1.2.3', port: 7000 } };
  const member = { host: '192.0.2.1', port: 6968 };
  const others = { hasKey: true, sharedFlags: [['--replace-after', '30']] };
  const options = { ...local({ expect: 1, network }, others), member, hosts: ['192.0.2.1'] };
  assert.equal(
    joinCommand(options, 2),
    'bin/swarmkeeper tracker --cluster films --name films-2 --host ADDRESS --key-file FILE --group 239.255.77.69:6969 --member-group 239.1.2.3:7000 --member 192.0.2.1:6968 --replace-after 30 --interval 1800',
  );
});

test('repeats any other flag that all instances share, and quotes its value', () => {
  const sharedFlags = [['--cluster', 'films'], ['--motto', '$HOME is best'], ['--polite']];
  assert.match(joinCommand(local({}, { sharedFlags }), 4), / --expect 3 --polite --motto '\$HOME is best' --interval /);
});

test('names the brokers, but never their password', () => {
  const network = {
    transport: 'jms',
    host: '127.0.0.1',
    brokers: ['amqp://127.0.0.1:5672'],
    login: { user: 'films', password: 'secret' },
  } as const;
  assert.match(
    joinCommand(local({ network }), 4),
    / --broker amqp:\/\/127\.0\.0\.1:5672 --broker-login-file FILE --expect 3 /,
  );
});

test('names the nodes of etcd if that keeps the log', () => {
  const urls = ['https://192.0.2.8:2379', 'https://192.0.2.9:2379'];
  assert.match(
    joinCommand(local({ etcd: { urls } }), 2),
    / --engine etcd --etcd https:\/\/192\.0\.2\.8:2379,https:\/\/192\.0\.2\.9:2379 --group /,
  );
});

test('asks for the login and the certificates that etcd requires, and never contains them', () => {
  const login = { user: 'films', password: 'secret' };
  const etcd = { urls: ['https://192.0.2.8:2379'], login, ca: 'authority', cert: 'certificate', key: 'private' };
  assert.match(
    joinCommand(local({ etcd }), 2),
    /:2379 --etcd-login-file FILE --etcd-ca FILE --etcd-cert FILE --etcd-key FILE --group /,
  );
});
