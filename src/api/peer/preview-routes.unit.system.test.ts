import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { TestPeerApi } from './testing/test-peer-api.ts';

const token = '0'.repeat(64);
const to = ['lab'];
const names = (all: { name: string }[]) => all.map(({ name }) => name);
const disk = (path: string) => `/disk?path=${encodeURIComponent(path)}`;

test('without a home folder, the picker starts in the downloads and reaches other folders', async (t) => {
  const peer = await TestPeerApi.start(t);
  const path = await peer.write('stick/exam.pdf', 10);
  assert.deepEqual(names((await peer.ask('GET', '/disk')).body.trail), ['Downloads']);
  const { trail, children } = (await peer.ask('GET', disk(peer.path('stick')))).body;
  assert.deepEqual([trail[0].name, children[0].path], ['Computer', path]);
});

test('with a share folder, nothing outside it is listed, previewed or sent', async (t) => {
  const folder = temporaryFolder();
  const shareFolder = join(folder, 'shared');
  await mkdir(shareFolder);
  await writeFile(join(shareFolder, 'inside'), 'a');
  await symlink(folder, join(shareFolder, 'link'));
  const peer = await TestPeerApi.start(t, { shareFolder });
  for (const path of [folder, `${shareFolder}/..`, `${shareFolder}/link`, `${folder}/missing`]) {
    const { places, children } = (await peer.ask('GET', disk(path))).body;
    assert.deepEqual([names(places), names(children)], [['shared'], ['inside']], path);
    assert.equal((await peer.ask('POST', '/previews', { path, to })).status, 403, path);
    assert.equal((await peer.ask('POST', '/previews/send', { path, to, token })).status, 403, path);
    assert.equal((await peer.ask('POST', '/previews', { share: path })).status, 403, path);
  }
});

test('the routes refuse pages of other sites, and bad input', async (t) => {
  const peer = await TestPeerApi.start(t);
  const path = await peer.write('exam', 10);
  const foreign = { origin: 'http://other.example', 'sec-fetch-site': 'cross-site' };
  const cases: [number, ...Parameters<TestPeerApi['ask']>][] = [
    [403, 'GET', '/disk', undefined, foreign],
    [403, 'POST', '/previews', { path, to }, foreign],
    [403, 'POST', '/previews/send', { path, to, token }, foreign],
    [400, 'GET', disk('relative')],
    [404, 'GET', disk(path)],
    [400, 'POST', '/previews', { path: 'relative', to }],
    [400, 'POST', '/previews', { path, to: [] }],
    [400, 'POST', '/previews', { upload: '..', to }],
    [400, 'POST', '/previews/send', { path, to }],
    [404, 'POST', '/previews', { upload: randomUUID(), to }],
    [400, 'POST', '/previews', { share: path, to }],
    [400, 'POST', '/previews', { share: path, ticks: [{ path: 'a' }] }],
    [422, 'POST', '/previews/send', { share: path, token, treeId: 'forgotten' }],
    [422, 'POST', '/previews/send', { share: path, token, ticks: [{ path: '', isTicked: false }] }],
    [404, 'POST', '/previews', { content: 'a'.repeat(40) }],
    [404, 'POST', '/shares/7/cancel'],
    [404, 'POST', '/previews', { correct: 'a'.repeat(40) }],
  ];
  for (const [status, ...request] of cases) {
    assert.equal((await peer.ask(...request)).status, status, JSON.stringify(request));
  }
});

test('a share takes tens of thousands of ticks, and its preview has a tree only on request', async (t) => {
  const peer = await TestPeerApi.start(t);
  for (const name of ['kept', 'file-7']) await peer.write(`many/${name}`, 10);
  const share = peer.path('many');
  assert.equal((await peer.ask('POST', '/previews', { share })).body.tree, undefined);
  const { token, tree } = (await peer.ask('POST', '/previews', { share, withTree: true })).body;
  const ticks = Array.from({ length: 50_000 }, (_, index) => ({ path: `file-${index}`, isTicked: false }));
  const { id } = (await peer.ask('POST', '/previews/send', { share, token, treeId: tree.id, ticks })).body;
  await waitFor('the share', async () => (await peer.ask('GET', `/shares/${id}`)).body.state === 'done');
  assert.deepEqual((await peer.ask('POST', '/previews', { share })).body.files.paths, ['kept']);
});

test('a preview takes an ID for its progress, which ends with it', async (t) => {
  const peer = await TestPeerApi.start(t);
  const share = await peer.write('exam', 10);
  assert.equal((await peer.ask('POST', '/previews', { share, progressId: 'mine' })).status, 200);
  assert.deepEqual((await peer.ask('GET', '/previews/progress/mine')).body, { filesFound: 0 });
  assert.equal((await peer.ask('POST', '/previews', { share, progressId: 'x'.repeat(65) })).status, 400);
});
