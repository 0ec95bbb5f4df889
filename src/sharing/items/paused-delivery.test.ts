import assert from 'node:assert/strict';
import { it } from 'node:test';
import { testNetwork } from '../../../test/harness/test-network.ts';
import { inProcessScope } from '../../peer/store/testing/in-process-machine.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { checkAgain } from '../send/received-content.ts';
import { Peer } from './peer.ts';

async function open(t, dataFolder = temporaryFolder()) {
  const cluster = { group: testNetwork().group, interfaces: ['127.0.0.1'] };
  const scope = inProcessScope();
  const peer = await Peer.open({
    dataFolder,
    cluster,
    scope,
    host: '127.0.0.1',
    localDiscovery: false,
    remembers: true,
  });
  t.after(() => peer.close());
  return peer;
}

/** Starts a sent content whose torrent never arrives. */
function accept({ contents }) {
  const wanted = { infoHash: new Uint8Array(20).fill(1), trackers: [], peers: [] };
  return contents.download(wanted, { folder: temporaryFolder(), sent: { from: 'ann', secret: new Uint8Array(32) } });
}

it('keeps a pause that comes while a repeated offer checks the files', async (t) => {
  const peer = await open(t);
  const content = await accept(peer);
  for (let steps = 0; steps < 20; steps++) {
    await content.resume();
    const checked = checkAgain(content, undefined, true);
    for (let step = 0; step < steps; step++) await undefined;
    content.pause();
    await checked;
    assert.equal(content.state, 'paused', `after ${steps} steps`);
  }
});

it('keeps the pause of a delivery without a torrent across restarts', async (t) => {
  const data = temporaryFolder();
  const first = await open(t, data);
  await first.contents.pause((await accept(first)).sha1);
  await first.close();
  await (await open(t, data)).close();
  assert.equal((await accept(await open(t, data))).state, 'paused');
});
