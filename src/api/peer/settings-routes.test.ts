import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { existsSync, mkdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { type AddressInfo, createServer } from 'node:net';
import { homedir } from 'node:os';
import { type TestContext, test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../cluster/transport/member-key.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { savedKey, saveKey } from '../../sharing/base/data-folder/saved-settings.ts';
import { SettingsFile } from '../../sharing/base/data-folder/settings-file.ts';
import { DEFAULT_SETTINGS } from '../../sharing/base/settings.ts';
import { TestPeerApi } from './testing/test-peer-api.ts';

const KEY = generateMemberKey();
const DIGITS = formatMemberKey(KEY).trim();
const UNCHANGED = { name: 'pc-01', labels: [], hasKey: false };

async function start(t: TestContext, options = {}) {
  const peer = await TestPeerApi.start(t, { machine: { name: 'pc-01', labels: [] }, ...options });
  const setKey = async (file: string | Buffer | null, replaces: string | null = null) =>
    (await peer.ask('PUT', '/peer/key', { file: file && Buffer.from(file).toString('base64'), replaces })).body;
  const setNames = async (names: object) => (await peer.ask('PATCH', '/peer/machine', names)).body;
  const status = async () => (await peer.ask('GET', '/peer')).body;
  const change = async (settings: object) => (await peer.ask('PATCH', '/peer/settings', settings)).body;
  const saved = () => new SettingsFile(peer.path('data')).read();
  return { peer, data: peer.path('data'), change, saved, setKey, setNames, status };
}

test('names and labels are saved only if `--to` can take them', async (t) => {
  const { data, setNames, status } = await start(t);
  for (const text of ['', 'room 7', 'a,b', '../x', '-x', 'Zoë', 'ALL', 'all.local', '10.0.0.7', 'x'.repeat(51)]) {
    assert.equal((await setNames({ name: text })).error.code, 'BAD_NAME', text);
    assert.equal((await setNames({ name: 'anna', labels: [text] })).error.code, 'BAD_LABEL', text);
  }
  const many = Array.from({ length: 50 }, (_, i) => `room-${i}`);
  assert.equal((await setNames({ labels: many })).error.code, 'BAD_LABEL');
  assert.deepEqual((await status()).machine, UNCHANGED);

  await setNames({ name: 'anna', labels: ['Lab', 'lab'] });
  assert.deepEqual(new SettingsFile(data).read(), { ...DEFAULT_SETTINGS, name: 'anna', labels: ['Lab'] });
  assert.deepEqual((await setNames({ name: null })).machine, { ...UNCHANGED, labels: ['Lab'] });
});

test('a key works as editors save it, and no reply or event contains it', async (t) => {
  const { peer, data, setKey, status } = await start(t);
  const events = await peer.listen(t, '/events');
  const replies: unknown[] = [];
  for (const file of ['', DIGITS.slice(1), `${DIGITS}\n${DIGITS}`, '0'.repeat(64), `{\\rtf1 ${DIGITS}}`]) {
    const reply = await setKey(file);
    assert.equal(reply.error.code, 'NOT_A_KEY');
    replies.push(reply);
  }
  const utf16 = () => Buffer.from(`\ufeff${DIGITS}\r\n`, 'utf16le');
  for (const file of [`\ufeff${DIGITS}\r\n`, `# room 7\r ${DIGITS.toUpperCase()} \r`, utf16(), utf16().swap16()]) {
    await setKey(null, (await status()).settings.fingerprint);
    assert.equal(savedKey(data), null);
    replies.push(await setKey(file));
    assert.ok(savedKey(data)?.equals(KEY));
  }
  const { fingerprint, keyFile } = (await status()).settings;
  assert.equal(statSync(keyFile).mode & 0o77, 0);
  await waitFor('the event', () => JSON.stringify(events).includes(fingerprint));
  assert.ok(!JSON.stringify([replies, events]).includes(DIGITS.slice(8, 24)));
});

test('a key is lost only to a request that names it, even if another process has saved it', async (t) => {
  const { data, setKey, status } = await start(t);
  const other = formatMemberKey(generateMemberKey());
  saveKey(data, KEY);
  for (const file of [other, null]) {
    for (const replaces of [null, '00000000']) assert.equal((await setKey(file, replaces)).error.code, 'KEY_CHANGED');
  }
  assert.ok(savedKey(data)?.equals(KEY));
  await setKey(other, (await status()).settings.fingerprint);
  assert.equal(formatMemberKey(savedKey(data)!), other);
});

test('the key stays while an upload waits to be sent with it', async (t) => {
  const { peer, setKey } = await start(t);
  const { settings } = await setKey(DIGITS);
  const headers = { 'content-type': 'application/octet-stream', 'content-length': 2 };
  const upload = request(`${peer.url}/uploads?name=exam&to=room`, { method: 'POST', headers });
  upload.write('a');
  await waitFor('the upload', async () => (await peer.ask('GET', '/shares')).body.shares.length > 0);
  assert.equal((await setKey(null, settings.fingerprint)).error.code, 'NOT_NOW');
  await once(upload.end('b'), 'response');
});

test('a key that an option has set cannot be changed, but its labels can', async (t) => {
  const options = { machine: { name: 'pc-01', labels: ['lab'] }, keyOverruledBy: '--without-key' };
  const { data, setKey, setNames } = await start(t, options);
  assert.match((await setKey(DIGITS)).error.message, /--without-key/);
  assert.equal(savedKey(data), null);
  assert.deepEqual((await setNames({ name: 'anna' })).machine, { name: 'anna', labels: ['lab'], hasKey: false });
  assert.deepEqual((await setNames({ labels: [] })).machine.labels, []);
});

test('a page of another site changes nothing, and neither does a change that cannot be saved', async (t) => {
  const { peer, setKey, setNames, status } = await start(t);
  const foreign = { origin: 'http://other.example' };
  assert.equal((await peer.ask('PATCH', '/peer/machine', { name: 'anna' }, foreign)).status, 403);
  assert.equal((await peer.ask('PUT', '/peer/key', { file: btoa(DIGITS), replaces: null }, foreign)).status, 403);

  mkdirSync(peer.path('data', 'settings.json'));
  writeFileSync(peer.path('data', 'peer'), '');
  assert.ok((await setNames({ name: 'anna' })).error);
  assert.ok((await setKey(DIGITS)).error);
  assert.deepEqual((await status()).machine, UNCHANGED);
});

test('each limit is saved and used immediately, leaves the others alone, and is lifted by 0', async (t) => {
  const { peer, change, saved, status } = await start(t);
  const limits = { uploadRate: 2_048, downloadRate: 4_096, seedRatio: 1.5, seedSeconds: 60 };
  const inForce = async () => {
    const { rates, settings } = await status();
    const { ratio, seconds } = peer.peer.manager.seedingLimits;
    assert.deepEqual([settings.seedRatio, settings.seedSeconds], [ratio, seconds]);
    return { uploadRate: rates.upload ?? 0, downloadRate: rates.download ?? 0, seedRatio: ratio, seedSeconds: seconds };
  };
  for (const [name, value] of Object.entries(limits)) await change({ [name]: value });
  for (const [name, value] of Object.entries(limits)) {
    await change({ [name]: 0 });
    assert.deepEqual(await inForce(), { ...limits, [name]: 0 });
    assert.deepEqual(saved(), { ...DEFAULT_SETTINGS, ...limits, [name]: 0 });
    await change({ [name]: value });
  }
  assert.deepEqual((await peer.ask('PUT', '/rates', { upload: 0 })).body, { upload: null, download: 4_096 });
  assert.deepEqual(saved(), { ...DEFAULT_SETTINGS, ...limits, uploadRate: 0 });
});

test('the port and the folder are saved for the next start, and the status tells them from those in force', async (t) => {
  const { peer, change, saved, status } = await start(t);
  const before = await status();
  const { port, downloads, settings } = await change({ port: before.port, downloads: peer.path('films') });
  assert.deepEqual([port, downloads], [before.port, before.downloads]);
  assert.deepEqual([settings.port, settings.downloads], [before.port, peer.path('films')]);
  assert.deepEqual(saved(), { ...DEFAULT_SETTINGS, port, downloads: [peer.path('films')] });
  await change({ port: 0, downloads: null });
  assert.deepEqual(saved(), DEFAULT_SETTINGS);
});

test('nothing of a change is saved if its port or folder is wrong', async (t) => {
  const { peer, change, saved } = await start(t, { surroundings: { host: '127.0.0.1' } });
  const tcp = createServer().listen(0, '127.0.0.1');
  const udp = createSocket('udp4').bind(0, '127.0.0.1');
  t.after(() => [tcp.close(), udp.close()]);
  await Promise.all([once(tcp, 'listening'), once(udp, 'listening')]);
  for (const { port } of [tcp.address() as AddressInfo, udp.address()]) {
    assert.equal((await change({ name: 'anna', port })).error.code, 'BAD_PORT');
  }
  const file = await peer.write('file', 1);
  mkdirSync(peer.path('.config'));
  symlinkSync(peer.path('.config'), peer.path('link'));
  const hidden = [peer.path('.config/autostart'), peer.path('link/autostart')];
  for (const downloads of ['', 'films', '/', '~', homedir(), file, `${file}/inside`, ...hidden]) {
    assert.equal((await change({ name: 'anna', downloads })).error.code, 'BAD_FOLDER', downloads);
  }
  for (const wrong of [{ port: 65_536 }, { uploadRate: 5 }, { seedRatio: -1 }, { other: 1 }]) {
    assert.ok((await change({ name: 'anna', ...wrong })).error);
  }
  assert.deepEqual(saved(), DEFAULT_SETTINGS);
});

test('a peer with a share folder keeps its download folders', async (t) => {
  const { peer, change } = await start(t, { shareFolder: import.meta.dirname });
  for (const downloads of [peer.path('films'), null]) {
    assert.equal((await change({ downloads })).error.code, 'NOT_ALLOWED');
  }
  assert.ok(!existsSync(peer.path('films')));
});
