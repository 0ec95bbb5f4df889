import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_CLUSTER_NAME } from '../../cluster/cluster-name.ts';
import { DEFAULTS } from '../../tracker/base/configuration.ts';
import { type JoinOptions, joinCommand } from './join-command.ts';

const NETWORK = { transport: 'lan', host: '127.0.0.1', port: 0 } as const;

function clusterOf(...members: [name: string, clientPort: number, memberPort?: number][]) {
  const clusterId = '01900000-abcd-7000-8000-000000000000';
  return { clusterId, members: members.map(([name, clientPort, memberPort]) => ({ name, clientPort, memberPort })) };
}
const ONE = clusterOf(['one', 6969]);
const THREE = clusterOf(['one', 6969], ['two', 6970], ['three', 6971]);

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
    joinCommand(local(), THREE),
    'bin/swarmkeeper tracker --cluster films --name films-4 --port 6972 --data ./films-4-abcd --group 239.255.77.69:6969 --member 127.0.0.1:6968 --interval 1800',
  );
});

test('chooses a name and a port that no member has', () => {
  const placeIn = (cluster) => /--name (\S+) --port (\d+)/.exec(joinCommand(local(), cluster)).slice(1).join(' ');
  assert.equal(placeIn(clusterOf(['one', 6969], ['films-4', 6972], ['three', 6971])), 'films-5 6973');
  assert.equal(placeIn(clusterOf(['films-x', 7000, 7001], ['', 0])), 'films-3 7002');
  assert.equal(placeIn(clusterOf(['one', 65_535])), 'films-2 1024');
  assert.equal(placeIn(clusterOf(['one', 80])), 'films-2 1024');
});

test('keeps the name valid for the longest name of a cluster', () => {
  const [, name] = /--name (\S+)/.exec(joinCommand(local({ cluster: 'x'.repeat(MAX_CLUSTER_NAME) }), ONE));
  assert.ok(name.length <= MAX_CLUSTER_NAME, name);
});

test('repeats --expect only while the cluster is still to be formed', () => {
  assert.match(joinCommand(local(), { ...ONE, clusterId: undefined }), / --member 127\.0\.0\.1:6968 --expect 3 /);
});

test('leaves the address and the key file open for other machines', () => {
  const network = { ...NETWORK, group: { host: '239.1.2.3', port: 7000 } };
  const member = { host: '192.0.2.1', port: 6968 };
  const others = { hasKey: true, sharedFlags: [['--replace-after', '30']] };
  const options = { ...local({ expect: 1, network }, others), member, hosts: ['192.0.2.1'] };
  assert.equal(
    joinCommand(options, ONE),
    'bin/swarmkeeper tracker --cluster films --name films-2 --host ADDRESS --key-file FILE --group 239.255.77.69:6969 --member-group 239.1.2.3:7000 --member 192.0.2.1:6968 --replace-after 30 --interval 1800',
  );
});

test('repeats any other flag that all instances share, and quotes its value', () => {
  const sharedFlags = [['--cluster', 'films'], ['--motto', '$HOME is best'], ['--polite']];
  assert.match(joinCommand(local({}, { sharedFlags }), THREE), /:6968 --motto '\$HOME is best' --polite --interval /);
});

test('names the brokers, but never their password', () => {
  const network = {
    transport: 'jms',
    host: '127.0.0.1',
    brokers: ['amqp://127.0.0.1:5672'],
    login: { user: 'films', password: 'secret' },
  } as const;
  assert.match(
    joinCommand({ ...local({ network }), member: undefined }, THREE),
    / --broker amqp:\/\/127\.0\.0\.1:5672 --broker-login-file FILE --expect 3 /,
  );
});

test('names the nodes of etcd if that keeps the log', () => {
  const urls = ['https://192.0.2.8:2379', 'https://192.0.2.9:2379'];
  assert.match(
    joinCommand(local({ etcd: { urls } }), ONE),
    / --engine etcd --etcd https:\/\/192\.0\.2\.8:2379,https:\/\/192\.0\.2\.9:2379 --group /,
  );
});

test('asks for the login and the certificates that etcd requires, and never contains them', () => {
  const login = { user: 'films', password: 'secret' };
  const etcd = { urls: ['https://192.0.2.8:2379'], login, ca: 'authority', cert: 'certificate', key: 'private' };
  assert.match(
    joinCommand(local({ etcd }), ONE),
    /:2379 --etcd-login-file FILE --etcd-ca FILE --etcd-cert FILE --etcd-key FILE --group /,
  );
});
