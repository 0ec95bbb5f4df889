import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { encodeExtended, HANDSHAKE_BYTES } from '../../../bittorrent/peer-wire.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { testManifest } from '../../base/manifest/testing/test-manifest.ts';
import { seeding, share } from '../blobs/testing/test-machines.ts';
import { METADATA_MS } from '../metadata-conversation.ts';
import { MetadataPeer } from '../testing/test-metadata-peer.ts';
import { testRoom } from '../testing/test-room.ts';
import { Backlog, MAX_BACKLOG_BYTES } from './backlog.ts';

const tree = testManifest({ file: 'some text', link: { target: 'file' } });

/** A receiver whose files open only when the test says so. */
async function scene(t: TestContext, metainfo?: Uint8Array) {
  const gate = Promise.withResolvers<void>();
  t.after(() => gate.resolve());
  const room = testRoom(t);
  const receiver = await room.machine();
  const options = { infoHash: tree.info.infoHash, metainfo, folder: temporaryFolder() };
  void receiver.enter({ ...options, beforeOpening: () => gate.promise }, {});
  const [wanted] = receiver.contents.all;
  return {
    ...room,
    receiver,
    wanted,
    open: gate.resolve,
    async otherClient() {
      const link = await room.network.transport('10.0.1.1').connect(receiver.address!);
      const peer = new MetadataPeer(link, tree.info, true);
      await waitFor('the file list', () => wanted.isOpening);
      return peer;
    },
  };
}

describe('One connection carries everything', () => {
  for (const start of ['sha1', 'torrent']) {
    it(`to a peer that starts from the ${start}, however long its files take to open`, async (t) => {
      const { machine, receiver, wanted, open, pass, dials } = await scene(
        t,
        start === 'sha1' ? undefined : tree.metainfo,
      );
      const publisher = await machine();
      const shared = await share(publisher, tree, tree.manifest.bytes);
      publisher.contents.get(shared.sha1)!.addPeers([receiver.address!]);
      await pass(METADATA_MS + 2_000);
      open();
      await waitFor('the download', () => wanted.state === 'downloading');
      await pass(2_000);
      const download = await seeding(wanted);
      assert.deepEqual([download.manifest.hash, dials.length], [shared.manifest.hash, 1]);
      assert.equal(receiver.traffic.earlyLinks.size, 0);
    });
  }

  it('from another client, which gets only one list of pieces', async (t) => {
    const { otherClient, wanted, open } = await scene(t);
    const peer = await otherClient();
    peer.request = (block) => peer.send(block, tree.data);
    open();
    await waitFor('the data', () => wanted.download?.have.isFull);
    assert.equal(peer.heard.filter((each) => each === 'have none').length, 1);
  });
});

describe('A connection that waits for the download ends', () => {
  it('with a pause', async (t) => {
    const { otherClient, wanted } = await scene(t);
    const peer = await otherClient();
    wanted.pause();
    await waitFor('its end', () => peer.closed);
  });

  it('without an answer if the peer has just connected in another way', async (t) => {
    const { otherClient } = await scene(t);
    const first = await otherClient();
    const second = await otherClient();
    await waitFor('its end', () => second.closed);
    assert.deepEqual([first.closed, second.heard], [false, []]);
  });

  it('if the peer sends too much', async (t) => {
    const peer = await (await scene(t)).otherClient();
    for (let i = 0; i < 16; i++) peer.out.parts([encodeExtended(99, new Uint8Array(MAX_BACKLOG_BYTES / 16))]);
    await waitFor('its end', () => peer.closed);
  });
});

it('A download soon returns to a peer that has closed the connection before any data', async (t) => {
  const { network, wanted, open, pass, within } = await scene(t, tree.metainfo);
  const peers: MetadataPeer[] = [];
  await network
    .transport('10.0.1.1')
    .listen('10.0.1.1', 1, (link) => peers.push(new MetadataPeer(link, tree.info, true)));
  open();
  await wanted.settled();
  wanted.addPeers([{ host: '10.0.1.1', port: 1 }]);
  await pass(500);
  peers[0].link.close();
  await within(2_000, 'a new connection', () => peers.length === 2);
});

it('A backlog drops handled messages and keep-alives, wherever the stream is cut', () => {
  const handshake = Buffer.alloc(HANDSHAKE_BYTES, 7);
  const handled = encodeExtended(1, Buffer.from('handled'));
  const kept = encodeExtended(2, Buffer.from('kept'));
  const begun = handled.subarray(0, 8);
  const stream = Buffer.concat([handshake, handled, kept, new Uint8Array(4), handled, kept, begun]);
  for (let cut = 0; cut <= stream.length; cut++) {
    const backlog = new Backlog(new Set([1]));
    backlog.push(stream.subarray(0, cut));
    backlog.push(stream.subarray(cut));
    assert.deepEqual(Buffer.from(backlog.bytes), Buffer.concat([handshake, kept, kept, begun]));
  }
});
