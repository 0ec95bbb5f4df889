import assert from 'node:assert/strict';
import { globSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { entriesOf, readEntries, writeEntries } from '../../src/sharing/update/stage/testing/random-trees.ts';
import { oldPeers } from './mixed-peers.ts';
import { releasesFrom } from './releases.ts';

// Each `send` spends seconds waiting for further machines, so the tests run together.
describe('after an upgrade, `send` updates the folder', { concurrency: true }, () => {
  for (const release of releasesFrom('0.3.0')) {
    test(`that ${release.version} has sent`, async (t) => {
      await using peers = await oldPeers(t, release);
      const { stage } = peers;
      writeFileSync(stage.path('key'), formatMemberKey(generateMemberKey()));
      const key = ['--key-file', stage.path('key')];
      const send = async (entries: Record<string, string>) => {
        writeEntries(stage.path('lesson'), entriesOf(entries));
        const { code, stderr } = await peers.run('sender', 'send', stage.path('lesson'), '--to', 'lab', ...key).ended();
        assert.equal(code, 0, stderr);
      };
      const recipient = await peers.peer('recipient', '--label', 'lab', ...key);
      await send({ task: 'one', same: 'same', 'gone/file': 'gone', link: '-> same' });
      const [arrived] = globSync(stage.path('recipient-in/from-*/lesson'));
      writeFileSync(join(arrived, 'notes'), 'mine');
      recipient.kill('SIGINT');
      assert.equal((await recipient.ended()).code, 0);

      peers.upgrade();
      await peers.peer('recipient', '--label', 'lab', ...key);
      const second = { task: 'second', same: 'same', 'added/file': 'added' };
      await send(second);
      assert.deepEqual(readEntries(arrived), entriesOf({ ...second, notes: 'mine' }));
      assert.equal(readEntries(globSync(`${arrived} (replaced *`)[0]).get('gone/file'), 'gone');
    });
  }
});
