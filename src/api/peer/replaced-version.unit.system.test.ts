import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listenTo } from '../../../test/harness/server-sent-events.ts';
import { Logger, SILENT } from '../../runtime/logger.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { Room } from '../../sharing/items/testing/room.ts';
import { startPeerApi } from './peer-server.ts';

test('a page that does not know of a new version yet gets its details under the old sha1', async (t) => {
  const room = new Room(t);
  await room.write('lesson/task', 'one');
  const [teacher, pupil] = await Promise.all([room.open('teacher'), room.open('pupil')]);
  const { sha1 } = await teacher.share(room.path('lesson'), { watch: true });
  await (await pupil.get('lesson', { follow: true })).completed();
  await room.write('lesson/new', 'two');

  for (const peer of [teacher, pupil]) {
    await room.has(peer, 2);
    const service = await peer.serve({ uploadFolder: room.path(`uploads-${peer.port}`) });
    const api = await startPeerApi(peer, service, { port: 0, logger: new Logger(SILENT) });
    try {
      const url = `http://127.0.0.1:${api.port}/api/v1/contents/${sha1}`;
      for (const route of ['', '/pieces', '/peers', '/files', '/deletable', '/followers', '/link', '/machines']) {
        const reply = await fetch(url + route);
        assert.equal(reply.status, 200, `${route}: ${await reply.text()}`);
      }
      assert.match(await (await fetch(`${url}/folder`)).text(), /lesson\/new/);
      const { chunks } = await (await fetch(`${url}/chunks`)).json();
      assert.equal(chunks[0].sha1, peer.contents[0].sha1);
      const events = await listenTo(t, `${url}/events`);
      await waitFor('the snapshot', () => events.length > 0);
      // Bytes belong to their sha1.
      for (const route of ['/torrent', '/data/lesson/task']) assert.equal((await fetch(url + route)).status, 404);
    } finally {
      await api.close();
    }
  }
});
