// Needs its own process: it changes the environment.

import assert from 'node:assert/strict';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { TestPeerApi } from './testing/test-peer-api.ts';

test('the file manager gets only folders, only for the local user, and its failures are named', {
  skip: process.platform !== 'linux',
}, async (t) => {
  const token = 'a'.repeat(43);
  const peer = await TestPeerApi.start(t, { token });
  const name = '-a $(b); c.desktop';
  const file = await peer.control.share(await peer.write(`${name}/run.sh`, 10));
  const folder = await peer.control.share(peer.path(name));
  const show = (id: string, headers = {}) => peer.ask('POST', `/contents/${id}/show-folder`, { path: '/' }, headers);
  const failure = async () => (await show(file.id)).body.error.message;
  const install = (script: string) => writeFile(peer.path('bin/xdg-open'), `#!/bin/sh\n${script}`, { mode: 0o755 });
  await mkdir(peer.path('bin'));
  Object.assign(process.env, { PATH: peer.path('bin'), DISPLAY: '', WAYLAND_DISPLAY: '', SWARMKEEPER_KEY: 'secret' });
  assert.match(await failure(), /without a desktop; open /);
  process.env.DISPLAY = 'mock';
  assert.match(await failure(), /xdg-open is not installed/);
  await install('exit 3');
  assert.match(await failure(), /could not start/);

  await install(`echo "$# $1$SWARMKEEPER_KEY" >> ${peer.path('calls')}`);
  const proxied = { authorization: `Bearer ${token}`, via: 'proxy' };
  assert.equal((await peer.ask('GET', '/contents', undefined, proxied)).status, 200);
  for (const headers of [proxied, { origin: 'http://other.example' }])
    assert.equal((await show(file.id, headers)).status, 403);
  assert.equal((await show('0'.repeat(40))).status, 404);
  for (const { id } of [file, folder]) assert.equal((await show(id)).status, 204);
  assert.equal(await readFile(peer.path('calls'), 'utf8'), `1 ${pathToFileURL(peer.path(name))}/\n`.repeat(2));
  await rm(peer.path(name), { recursive: true });
  assert.match(await failure(), /does not exist/);
});
