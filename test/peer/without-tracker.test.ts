import assert from 'node:assert/strict';
import { hostname } from 'node:os';
import { test } from 'node:test';
import type { ClusterContentsView } from '../../src/api/peer/peer-schemas.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { runSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { Stage } from './stage.ts';

test('without a tracker, the pages and `contents` list what is shared and by whom, as text', async (t) => {
  const stage = await Stage.open(t);
  const name = 'film\u202e.mkv';
  await stage.write(name, 1_000);
  await stage.write('secret', 1_000);
  const peer = stage.run('peer', '--api-port', '0');
  await stage.share(stage.path('secret'), '--private', '--announce', 'udp://127.0.0.1:9/announce');
  const [{ sha1 }] = (await stage.share(stage.path(name))).shared;
  const { apiPort } = await peer.until('it listens', () => peer.jsonLines.find(({ event }) => event === 'listening'));
  const listed = await waitFor('the pages to list it', async () => {
    const reply = await fetch(`http://127.0.0.1:${apiPort}/api/v1/cluster/contents?sort=name`);
    assert.equal(reply.status, 200);
    const { contents } = (await reply.json()) as ClusterContentsView;
    return contents.length > 0 && contents;
  });
  assert.deepEqual(
    listed.map((each) => [each.sha1, each.size, each.seeders, each.sharedBy]),
    [[sha1, 1_000, 1, [hostname()]]],
  );
  const { code, stdout, stderr } = await runSwarmkeeper(['contents', ...stage.args.slice(0, 4)]);
  assert.deepEqual([code, stderr], [0, '']);
  assert.match(
    stdout,
    new RegExp(`^NAME .* SHARED BY\\nfilm.\\.mkv +${sha1}\\s.* ${RegExp.escape(hostname())}\\n$`, 's'),
  );
  assert.ok(!stdout.includes('\u202e'));
});
