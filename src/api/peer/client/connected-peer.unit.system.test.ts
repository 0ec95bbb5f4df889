import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { connectPeer } from '../../../index.ts';
import { Logger, SILENT } from '../../../runtime/logger.ts';
import { lastingFolder } from '../../../sharing/base/data-folder/peer-folder.ts';
import { peerControlConformance } from '../../../sharing/base/peer-control.conformance.ts';
import { MAX_STREAMS } from '../event-stream.ts';
import { type PeerApi, startPeerApi } from '../peer-server.ts';
import { TestPeerApi } from '../testing/test-peer-api.ts';
import { leaveNote } from './peer-note.ts';

const TOKEN = 'secret';
const note = (data: string, { port, run }: Pick<PeerApi, 'port' | 'run'>) =>
  leaveNote(lastingFolder(data), { port, run, token: TOKEN, peerPort: 1, settings: {} });

let api: PeerApi | undefined;
after(() => api?.close());

peerControlConformance('A peer behind its API', async (peer, data) => {
  const service = await peer.serve({ uploadFolder: join(data, 'uploads'), machine: { name: 'own', labels: [] } });
  api = await startPeerApi(peer, service, { port: 0, token: TOKEN, logger: new Logger(SILENT) });
  await note(data, api);
  return await connectPeer({ data });
});

test('only the peer that left a note counts as running, and its end ends every wait', async (t) => {
  const { api, folder } = await TestPeerApi.start(t, { token: TOKEN });
  const noPeer = () => assert.rejects(connectPeer({ data: folder }), { code: 'NO_PEER' });
  await noPeer();
  await mkdir(lastingFolder(folder));
  await writeFile(join(lastingFolder(folder), 'api.json'), '{"version":');
  await noPeer();
  await note(folder, { port: api.port, run: 'of a peer that was killed' });
  await noPeer();

  await note(folder, api);
  await using peer = await connectPeer({ data: folder });
  const download = await peer.get('7'.repeat(40));
  await assert.rejects(download.completed({ onProgress: () => void api.close() }), { code: 'CLOSED' });
  await noPeer();
});

test('the wait for a delivery notices changes although all event streams are taken', async (t) => {
  const { api, control, folder } = await TestPeerApi.start(t, { token: TOKEN });
  await mkdir(lastingFolder(folder));
  await note(folder, api);
  await using others = new AsyncDisposableStack();
  for (let count = 0; count < MAX_STREAMS; count++) {
    const other = others.use(await connectPeer({ data: folder }));
    other.on(() => {});
    await other.list();
  }
  await writeFile(join(folder, 'exam'), 'questions');
  const { sha1 } = await control.share(join(folder, 'exam'));
  await using peer = await connectPeer({ data: folder });
  const delivery = await peer.offer(sha1, ['away']);
  const waiting = Promise.withResolvers();
  const ended = assert.rejects(delivery.completed({ onProgress: waiting.resolve }), { code: 'NOT_FOUND' });
  await Promise.all([ended, waiting.promise.then(() => control.remove(sha1))]);
});
