import assert from 'node:assert/strict';
import { chmodSync, realpathSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { findSource, type ScanOptions } from '../../store/create-torrent/source-files.ts';
import { filesIn } from './found-files.ts';
import { isMissing } from './missing.ts';
import { ReceivedLog } from './received-items.ts';
import { makeEntries } from './testing/disk-tree.ts';

const home = (...entries: string[]) => makeEntries(join(realpathSync(temporaryFolder()), 'home'), 'task', ...entries);

async function scan(path: string, options: ScanOptions = {}) {
  const { files, leftOut } = await findSource(path, options);
  assert.deepEqual(leftOut.filter(isMissing), []);
  return {
    shared: [...filesIn(files)].map((file) => file.path.join('/')),
    kept: leftOut.map((each) => `${each.path}: ${each.reason}`),
  };
}

test('a well-known secret is shared only if its own path is named, and is always sent', async () => {
  const top = home('.env.example', '.ssh/config', '.ssh/id_rsa', 'app/.env');
  const kept = async (...include: string[]) => (await scan(top, { include })).kept;
  assert.deepEqual(await kept(), ['.ssh: secret', 'app/.env: secret']);
  assert.deepEqual(await kept('', 'app'), ['.ssh: secret', 'app/.env: secret']);
  assert.deepEqual(await kept('.ssh', 'app/.env'), ['.ssh/id_rsa: secret']);
  assert.deepEqual(await kept('.ssh/id_rsa'), ['.ssh/config: secret', 'app/.env: secret']);
  assert.deepEqual((await scan(top, { isSent: true })).kept, []);
  assert.deepEqual((await scan(join(top, 'app/.env'))).shared, ['']);
});

test('a followed link does not bring a secret in under another name', async () => {
  const top = home(
    '.ssh/config',
    '.env',
    'site/page',
    'site/a -> ../.ssh/config',
    'site/b -> ../.env',
    'site/.npmrc -> ../task',
  );
  const site = join(top, 'site');
  assert.deepEqual((await scan(site, { followLinks: true })).shared, ['page']);
  assert.deepEqual((await scan(site, { followLinks: true, include: ['a'] })).shared, ['a', 'page']);
});

test('the configuration of a git repository is a secret only if it has a login', async () => {
  const top = home('.git/config', '.git/modules/lib/config');
  const token = 'a1'.repeat(20);
  for (const [line, isSecret] of [
    ['url = https://ann:secret@git.example.org/a.git', true],
    [`url = https://${token}@git.example.org/a.git`, true],
    ['extraheader = AUTHORIZATION: basic eDp5', true],
    ['smtpPass = secret', true],
    ['url = https://ann@git.example.org:8443/a.git', false],
    ['url = ssh://git@git.example.org:22/a.git', false],
    ['url = git@git.example.org:ann/a.git', false],
  ] as const) {
    for (const path of ['.git/config', '.git/modules/lib/config']) writeFileSync(join(top, path), `[a]\n\t${line}\n`);
    assert.equal((await scan(top)).kept.length, isSecret ? 2 : 0, line);
  }
});

test('a file that is named like a key is a secret only if it has a private one', async () => {
  const names = ['deploy_key', 'privkey.pem', 'server.key'];
  const top = home(...names, 'seeder.passkey');
  for (const [label, isSecret] of [
    ['PRIVATE KEY', true],
    ['RSA PRIVATE KEY', true],
    ['OPENSSH PRIVATE KEY', true],
    ['PUBLIC KEY', false],
    ['CERTIFICATE', false],
  ] as const) {
    for (const name of names) writeFileSync(join(top, name), `Bag Attributes\r\n-----BEGIN ${label}-----\r\n`);
    assert.deepEqual((await scan(top)).shared, [...(isSecret ? [] : names), 'task'], label);
  }
});

test('a secret that cannot be read is excluded, not missing', async (t) => {
  const top = home('.env', '.ssh/config', 'admin.token');
  for (const name of ['.env', '.ssh', 'admin.token']) chmodSync(join(top, name), 0);
  t.after(() => chmodSync(join(top, '.ssh'), 0o700));
  assert.deepEqual((await scan(top)).kept, ['.env: secret', '.ssh: secret', 'admin.token: own-data']);
});

test('our own secret leaves only if it is included, even as an argument, and never from a confined peer', async () => {
  const top = home('admin.token');
  const token = join(top, 'admin.token');
  const include = ['admin.token'];
  assert.deepEqual((await scan(top, { isSent: true, namesAll: true })).shared, ['task']);
  assert.deepEqual((await scan(top, { include })).shared, ['admin.token', 'task']);
  assert.deepEqual((await scan(token, { isSent: true, include: [''] })).shared, ['']);
  for (const isSent of [false, true]) await assert.rejects(findSource(token, { isSent }), { code: 'OWN_DATA' });
  const own = { paths: [], isLocked: true };
  assert.deepEqual((await scan(top, { include, own })).shared, ['task']);
  await assert.rejects(findSource(token, { include: [''], own }), { code: 'OWN_DATA' });
});

test('a received item leaves only if it is named, or a path inside it', async () => {
  const top = home(
    'in/exam/a',
    'in/exam/b',
    'in/exam (replaced 2027-01-08)/a',
    'in/letter',
    'in/letter~',
    'from-me/mine',
  );
  const data = temporaryFolder();
  const log = new ReceivedLog(data);
  for (const name of ['exam', 'letter']) await log.notePath(join(top, 'in', name));
  await log.noteIdentity(join(top, 'in/letter'));
  renameSync(join(top, 'in/letter'), join(top, 'moved'));
  for (const isSent of [false, true]) {
    const options = { isSent, own: { paths: [], receivers: [data] } };
    assert.deepEqual((await scan(top, options)).shared, ['from-me/mine', 'task']);
    assert.deepEqual((await scan(join(top, 'in'), { ...options, include: ['exam/b'] })).shared, ['exam/b']);
    assert.deepEqual((await scan(join(top, 'in/exam'), options)).shared, ['a', 'b']);
    await assert.rejects(findSource(join(top, 'in'), options), { code: 'EMPTY', message: /--include/ });
  }
});
