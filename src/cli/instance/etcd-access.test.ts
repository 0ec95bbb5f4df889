import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { ETCD_LOGIN_VARIABLE } from '../options/instance-flags.ts';
import { checkEtcd, etcdAccessOf } from './etcd-access.ts';
import { singleInstanceCommand } from './instance-options.ts';

/** Returns how an instance with these arguments reaches etcd. @throws {CommanderError} for wrong usage */
function accessFor(...args: string[]) {
  const command = singleInstanceCommand('tracker')
    .exitOverride()
    .configureOutput({ writeErr: () => {} });
  command.parse(args, { from: 'user' });
  checkEtcd(command.opts(), command);
  return etcdAccessOf(command.opts());
}

test('uses etcd only if asked to, with one or several nodes', () => {
  assert.equal(accessFor(), undefined);
  const nodes = ['--etcd', 'http://a:2379,https://192.0.2.1', '--etcd', 'http://[::1]:4001/'];
  assert.deepEqual(accessFor('--engine', 'etcd', ...nodes)?.urls, [
    'http://a:2379',
    'https://192.0.2.1:2379',
    'http://[::1]:4001',
  ]);
});

test('reads the login from a file or the environment, and the certificates from files', (t) => {
  const folder = temporaryFolder();
  const file = (name: string, text: string) => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  const etcd = ['--engine', 'etcd', '--etcd', 'https://a'];
  const login = file('login', 'films:with:colons\n');
  assert.deepEqual(accessFor(...etcd, '--etcd-login-file', login)?.login, { user: 'films', password: 'with:colons' });
  process.env[ETCD_LOGIN_VARIABLE] = 'other:secret';
  t.after(() => delete process.env[ETCD_LOGIN_VARIABLE]);
  assert.deepEqual(accessFor(...etcd)?.login, { user: 'other', password: 'secret' });
  const certificates = ['--etcd-ca', file('ca', 'A'), '--etcd-cert', file('cert', 'C'), '--etcd-key', file('key', 'K')];
  const { ca, cert, key } = accessFor(...etcd, ...certificates)!;
  assert.deepEqual([ca, cert, key], ['A', 'C', 'K']);
  assert.throws(() => accessFor(...etcd, '--etcd-login-file', file('bad', 'no password')), { code: 'BAD_LOGIN' });
  assert.throws(() => accessFor(...etcd, '--etcd-ca', join(folder, 'missing')), {
    code: 'ENOENT',
    message: /--etcd-ca/,
  });
});

test('leaves compaction to etcd unless asked', () => {
  const etcd = ['--engine', 'etcd', '--etcd', 'https://a'];
  assert.equal(accessFor(...etcd)?.compactSeconds, undefined);
  assert.equal(accessFor(...etcd, '--etcd-compact', '60')?.compactSeconds, 60);
  assert.throws(() => accessFor('--etcd-compact', '60'), /need --engine etcd/);
});

test('refuses options that do not fit together, and passwords in URLs', () => {
  assert.throws(() => accessFor('--engine', 'etcd', '--etcd', 'http://a', '--commit', 'all'), /by a majority/);
  assert.throws(() => accessFor('--engine', 'etcd'), /needs the addresses of etcd/);
  assert.throws(() => accessFor('--etcd', 'http://a:2379'), /need --engine etcd/);
  assert.throws(() => accessFor('--engine', 'etcd', '--etcd', 'http://a', '--etcd-cert', 'c'), /belong together/);
  for (const url of [
    'a:2379',
    'ftp://a:2379',
    'http://user:password@a:2379',
    'http://a:2379/v3',
    'http://a:99999',
    '',
  ]) {
    assert.throws(() => accessFor('--engine', 'etcd', '--etcd', url), /Give URLs such as/, url);
  }
});
