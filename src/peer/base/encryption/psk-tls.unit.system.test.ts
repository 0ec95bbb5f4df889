import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { describe, it, type TestContext } from 'node:test';
import { connect } from 'node:tls';
import { encodeHandshake } from '../../../bittorrent/peer-wire.ts';
import { Scope } from '../../../runtime/scope.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { assertFiles, KIB, peer, reached, seeder } from '../../content/testing/test-managers.ts';
import { testContent } from '../../store/testing/test-content.ts';
import { IncomingHandshakes } from '../../swarm/connecting/incoming-handshakes.ts';
import { openPeerTransport } from '../transport/open-peer-transport.ts';
import { peerTransportConformance } from '../transport/peer-transport.conformance.ts';
import type { PeerLink } from '../transport/peer-transport.ts';
import { TcpPeerTransport } from '../transport/tcp-peer-transport.ts';
import { MemoryPeerNetwork } from '../transport/testing/memory-peer-transport.ts';
import { EncryptingTransport } from './encrypting-transport.ts';
import { PskTls, type TlsKey, tlsKey } from './psk-tls.ts';
import { KEY, withTls } from './testing/with-tls.ts';
import { SLICE_BYTES } from './tls-link.ts';

const HOST = '127.0.0.1';
const scope = Scope.root();

for (const mode of ['tcp', 'utp'] as const) {
  peerTransportConformance(`Peers over TLS and ${mode}`, () => ({
    near: withTls(openPeerTransport(mode, scope), scope),
    far: withTls(openPeerTransport(mode, scope), scope),
    host: HOST,
  }));
}

it('A connection that breaks together with its handshake is not opened', async () => {
  const network = new MemoryPeerNetwork();
  const far = network.transport('far');
  const pskTls = new PskTls(far, scope);
  pskTls.listen(KEY, (link) => link.close());
  const incoming = new IncomingHandshakes(() => undefined, pskTls, scope);
  const brokenRecord = Uint8Array.of(0x17, 0x03, 0x03, 0, 32, ...new Uint8Array(32));
  const listener = await far.listen('far', 0, (link) => {
    const write = link.write.bind(link);
    link.write = (parts, done) => write([Buffer.concat([...parts, brokenRecord])], done);
    incoming.enter(link);
  });
  const opened = new PskTls(network.transport('near'), scope).connect(listener, KEY);
  await assert.rejects(
    opened.then((link) => link.exported(32, 'test', new Uint8Array(0))),
    { code: 'BROKEN' },
  );
});

describe('Long writes', () => {
  async function connected(t: TestContext) {
    const network = new MemoryPeerNetwork();
    const far = network.transport('far');
    const pskTls = new PskTls(far, scope);
    const accepted = Promise.withResolvers<PeerLink>();
    pskTls.listen(KEY, accepted.resolve);
    const incoming = new IncomingHandshakes(() => undefined, pskTls, scope);
    const written: number[] = [];
    const listener = await far.listen('far', 0, (link) => {
      const write = link.write.bind(link);
      link.write = (parts, done) => {
        written.push(Buffer.concat(parts).length);
        write(parts, done);
      };
      incoming.enter(link);
    });
    const receiver = await new PskTls(network.transport('near'), scope).connect(listener, KEY);
    const sender = await accepted.promise;
    const arrived: Buffer[] = [];
    for (const link of [sender, receiver]) {
      link.start({ chunk: (bytes) => arrived.push(Buffer.from(bytes)), drained() {}, closed() {} });
      t.after(() => link.close());
    }
    return { sender, written, arrived };
  }
  const parts = [13, 3 * SLICE_BYTES, 0, 100].map((length) => randomBytes(length));

  it('are encrypted in slices', async (t) => {
    const { sender, written, arrived } = await connected(t);
    sender.write(parts);
    sender.write(parts);
    const all = Buffer.concat([...parts, ...parts]);
    await waitFor('all has arrived', () => Buffer.concat(arrived).equals(all));
    assert.ok(Math.max(...written) < 1.01 * SLICE_BYTES);
  });

  it('are done once each if the link closes before their turn', async (t) => {
    const { sender } = await connected(t);
    const done: number[] = [];
    for (const number of [1, 2, 3]) sender.write(parts, () => done.push(number));
    sender.close();
    await waitFor('all are done', () => done.length >= 3);
    assert.deepEqual(done.toSorted(), [1, 2, 3]);
  });
});

describe('A sent content', () => {
  const files = [{ path: [], length: 600 * KIB }];
  const sent = { from: 'pc-1', secret: randomBytes(32) };
  const content = testContent(files, { pieceLength: 32 * KIB, sent });
  const { infoHash } = content.info;

  /** Asks for a content, and returns the number of bytes that arrive before the link closes or the reply begins. */
  async function replyBytes(link: PeerLink, wanted = infoHash): Promise<number> {
    const { promise, resolve } = Promise.withResolvers<number>();
    const features = { extended: true, fast: true, dht: false };
    link.write([encodeHandshake({ infoHash: wanted, peerId: randomBytes(20), features })]);
    link.start({ chunk: ({ length }) => resolve(length), drained: () => {}, closed: () => resolve(0) });
    return await promise.finally(() => link.close());
  }

  async function receive(t: TestContext, from: { port: number }, wanted = content, options = {}) {
    const { manager, folder } = await peer(t, options);
    const peers = [{ host: HOST, port: from.port }];
    const place = { infoHash: wanted.info.infoHash, folder: join(folder, 'files'), peers, sent };
    const received = await manager.enter(place, {}, 'paused');
    manager.sentKeys.open(received, KEY);
    await received.resume();
    return received;
  }

  for (const mode of ['tcp', 'utp'] as const) {
    it(`arrives over ${mode} at a peer that has the key of its run`, async (t) => {
      const options = () => ({ transport: openPeerTransport(mode, scope), encryption: 'require' as const });
      const { manager } = await seeder(t, content, options());
      manager.sentKeys.open(manager.contents.get(content.sha1)!, KEY);
      const received = await receive(t, manager.address!, content, options());
      await waitFor('the metadata', () => received.download !== undefined);
      await reached(received.download!, 'seeding');
      assertFiles(received.folder, content);
      assert.equal(received.announcing, undefined);
    });
  }

  it('is refused to a peer that knows only its sha1 or its secret, or the key of another content', async (t) => {
    const { manager, folder } = await seeder(t, content);
    const other = testContent(files, { pieceLength: 32 * KIB, sent: { from: 'pc-1', secret: randomBytes(32) } });
    await reached(await manager.add({ metainfo: other.metainfo, folder: join(folder, 'other') }), 'downloading');
    const address = manager.address!;
    const tcp = new TcpPeerTransport();
    const mse = new EncryptingTransport(tcp, { mode: 'require', findInfoHash: () => undefined }, scope);
    const withKey = (key: TlsKey) => new PskTls(tcp, scope).connect(address, key);
    const otherKey = tlsKey(randomBytes(32), 'test');
    manager.sentKeys.open(manager.contents.get(content.sha1)!, KEY);
    manager.sentKeys.open(manager.contents.get(other.sha1)!, otherKey);

    assert.equal(await replyBytes(await tcp.connect(address)), 0);
    assert.equal(await replyBytes(await mse.connect(address, { infoHash })), 0);
    assert.equal(await replyBytes(await withKey(otherKey)), 0);
    for (const known of [infoHash, sent.secret])
      await assert.rejects(withKey(tlsKey(known, 'sent content')), { code: 'BROKEN' });
    await assert.rejects(withKey({ identity: KEY.identity, psk: randomBytes(32) }), { code: 'BROKEN' });
    assert.ok((await replyBytes(await withKey(KEY))) > 0);

    await manager.remove(content.sha1);
    await assert.rejects(withKey(KEY), { code: 'BROKEN' });
  });
});

for (const mode of ['tcp', 'utp'] as const) {
  // The end of a connection waits in such a queue, and would overtake the record that is being decrypted.
  it(`No queued callback runs inside an event of a link over ${mode}, even if that calls into TLS`, async (t) => {
    const order = Promise.withResolvers<string[]>();
    const chunk = () => {
      const steps: string[] = [];
      process.nextTick(() => order.resolve([...steps, 'queued']));
      const socket = connect({ socket: new PassThrough() }).on('error', () => {});
      t.after(() => socket.destroy());
      steps.push('event');
    };
    const listener = await openPeerTransport(mode, scope).listen(HOST, 0, (link) => {
      t.after(() => link.close());
      link.start({ chunk, drained() {}, closed() {} });
    });
    t.after(() => listener.close());
    const link = await openPeerTransport(mode, scope).connect({ host: HOST, port: listener.port });
    t.after(() => link.close());
    link.start({ chunk() {}, drained() {}, closed() {} });
    link.write([Uint8Array.of(1)]);
    assert.deepEqual(await order.promise, ['event', 'queued']);
  });
}
