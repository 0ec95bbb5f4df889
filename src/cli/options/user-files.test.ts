// Each kind of file that people write, in each way in which their programs save it.

import assert from 'node:assert/strict';
import { createReadStream, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { Command } from '@commander-js/extra-typings';
import { CertificateFiles } from '../../api/tls/certificate-files.ts';
import { createSelfSigned } from '../../api/tls/self-signed.ts';
import { readBrokerLogin } from '../../cluster/transport/jms/broker-login.ts';
import { formatMemberKey, generateMemberKey } from '../../cluster/transport/member-key.ts';
import { readMemberKey } from '../../cluster/transport/read-member-key.ts';
import { readUserText, receiveUserText, userTextParts } from '../../runtime/files/user-text.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { eachLine, LINE_END } from '../../runtime/text/lines.ts';
import { readInfoHashList } from '../../tracker/base/info-hash-list.ts';
import { readListFile } from '../admin/list-file.ts';
import { parsePasskeyList } from '../admin/private/passkey-list.ts';
import { etcdAccessOf } from '../instance/etcd-access.ts';
import { adminToken } from './access-tokens.ts';
import { settingsOf } from './configuration.ts';

const ENCODINGS: Record<string, (text: string) => Buffer> = {
  'UTF-8': (text) => Buffer.from(text),
  'UTF-16LE': (text) => Buffer.from(text, 'utf16le'),
  'UTF-16BE': (text) => Buffer.from(text, 'utf16le').swap16(),
};
const folder = temporaryFolder();

function saved(name: string, bytes: Uint8Array): string {
  writeFileSync(join(folder, name), bytes);
  return join(folder, name);
}

function newCertificate() {
  return createSelfSigned({ hosts: ['localhost'], validFrom: new Date(0), validTo: new Date('2040') });
}

for (const [encoding, encode] of Object.entries(ENCODINGS)) {
  for (const mark of encoding === 'UTF-8' ? ['', '\ufeff'] : ['\ufeff']) {
    for (const end of ['\n', '\r\n', '\r', '\r\r\n']) {
      const bytesOf = (text: string) => encode(mark + text.replaceAll('\n', end));
      const file = (text: string, name = 'file') => saved(name, bytesOf(text));

      test(`reads ${encoding} ${mark ? 'with' : 'without'} a mark, and ${JSON.stringify(end)}`, async () => {
        const key = generateMemberKey();
        assert.ok(readMemberKey(file(`# films\n${formatMemberKey(key)}`), {})?.equals(key));
        assert.equal(await adminToken(file('a-token-of-some-length\n')), 'a-token-of-some-length');

        const login = { user: 'films', password: 'contraseña ' };
        const loginFile = file(' \nfilms:contraseña \n \n');
        assert.deepEqual(readBrokerLogin(loginFile, {}), login);
        assert.deepEqual(etcdAccessOf({ engine: 'etcd', etcdLoginFile: loginFile })?.login, login);

        const listFile = file(`${'a'.repeat(40)}\n?\n${'b'.repeat(40)} é\n`);
        const list = await readInfoHashList(createReadStream(listFile, { highWaterMark: 1 }));
        assert.deepEqual([list.infoHashes.length, list.firstBadLines], [40, [2]]);

        const command = new Command('peer').option('--label <name>', '');
        const [{ args }] = await settingsOf(command, ['--config', file('[peer]\n# a\nlabel = "é"\n')], {});
        assert.deepEqual(args, ['--label=é']);

        const users = parsePasskeyList(await readListFile(file(`id,passkey\n1,${'a1'.repeat(16)}\n?\n`)));
        assert.deepEqual([users.users.length, users.firstBadLines], [1, [3]]);

        const { cert, key: privateKey } = newCertificate();
        const opening = CertificateFiles.open({ certFile: file(`${cert}`), keyFile: file(`${privateKey}`, 'key') });
        // OpenSSL ends a line only at LF.
        await (end === '\r' ? assert.rejects(opening, /PEM/) : opening);

        const openPipe = new PassThrough({ objectMode: true });
        for (const byte of bytesOf('contraseña\n')) openPipe.write(Buffer.of(byte));
        const { text } = await receiveUserText(openPipe, { isOneLine: true, isExact: true });
        assert.equal(text.split(LINE_END)[0], 'contraseña');
      });
    }
  }
}

test('reads files that were joined, each with its byte-order mark', async () => {
  const joined = (...texts: string[]) => saved('joined', Buffer.from(texts.map((text) => `\ufeff${text}`).join('')));
  const list = await readInfoHashList(createReadStream(joined(`${'a'.repeat(40)}\r\n`, `${'b'.repeat(40)}\r\n`)));
  assert.deepEqual([list.infoHashes.length, list.badLines], [40, 0]);
  const exports = ['a1', 'b2'].map((pair, id) => `"id","passkey"\r\n"${id}","${pair.repeat(16)}"\r\n`);
  const { users, badLines } = parsePasskeyList(await readListFile(joined(...exports)));
  assert.deepEqual([users.length, badLines], [2, 0]);
  const { cert, key } = newCertificate();
  const both = joined(`${key}`, `${cert}`);
  await CertificateFiles.open({ certFile: both, keyFile: both });
});

test('refuses UTF-16 without a byte-order mark, and says so', async () => {
  const message = /UTF-16 without a byte-order mark; save it as UTF-8/;
  for (const encoding of ['UTF-16LE', 'UTF-16BE']) {
    const file = saved('unmarked', ENCODINGS[encoding]('films:secret\n'));
    assert.throws(() => readBrokerLogin(file, {}), message);
    await assert.rejects(readInfoHashList(createReadStream(file)), message);
  }
});

test('yields a long text in parts, whatever its line ends are', async () => {
  for (const end of ['\n', '\r\n', '\r']) {
    const file = saved('long', Buffer.from(`line${end}`.repeat(1_000)));
    const parts = await Array.fromAsync(userTextParts(createReadStream(file, { highWaterMark: 99 }), Infinity));
    assert.ok(parts.every(({ length }) => length < 120));
    assert.deepEqual(
      parts.flatMap((part) => [...eachLine(part)]),
      Array(1_000).fill('line'),
    );
  }
});

test('refuses a password in another encoding instead of guessing its letters', () => {
  const file = saved('latin1', Buffer.from('films:contraseña\n', 'latin1'));
  assert.throws(() => readBrokerLogin(file, {}), /save it as UTF-8/);
  assert.throws(() => etcdAccessOf({ engine: 'etcd', etcdLoginFile: file }), /save it as UTF-8/);
});

test('stops reading a file without an end', { skip: process.platform === 'win32' }, () => {
  assert.throws(() => readUserText('/dev/zero'), { code: 'TOO_LONG' });
});
