import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { CommandNote, runningCommands } from '../../base/data-folder/running-commands.ts';
import { openPeer } from '../open-peer.ts';

const DOWNLOADS = 100;

test('a new download writes its own entry for `list`, and not those of all others', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'swarmkeeper-memory-'));
  const data = join(folder, 'data');
  // No tracker of another test is in this group.
  const cluster = { group: { host: '239.255.177.169', port: 16_969 }, interfaces: ['127.0.0.1'] };
  const where = { client: { host: '127.0.0.1', localDiscovery: false }, cluster };
  const peer = await openPeer({ data, keeps: 'downloads', downloads: folder, ...where });
  t.after(() => peer.close().finally(() => rmSync(folder, { recursive: true })));
  const save = t.mock.method(CommandNote.prototype, 'save');

  for (let index = 0; index < DOWNLOADS; index++) await peer.get(hash('sha1', `${folder} ${index}`));

  // The timer writes all of them, but only once a second.
  const small = save.mock.calls.filter(({ arguments: [items] }) => items.length <= 3);
  assert.ok(small.length >= DOWNLOADS / 2, `only ${small.length} of ${save.mock.callCount()} writes were small`);
  assert.equal(runningCommands(data)[0].contents.length, DOWNLOADS);
});
