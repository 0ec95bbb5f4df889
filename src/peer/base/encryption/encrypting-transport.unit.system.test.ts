import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { Scope } from '../../../runtime/scope.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { DownloadManager } from '../../content/download-manager.ts';
import { opened } from '../../content/testing/test-managers.ts';
import { inProcessScope } from '../../store/testing/in-process-machine.ts';
import { testContent } from '../../store/testing/test-content.ts';
import type { Download } from '../../swarm/download.ts';
import { openPeerTransport } from '../transport/open-peer-transport.ts';
import { peerTransportConformance } from '../transport/peer-transport.conformance.ts';
import type { ConnectOptions, PeerLink, PeerTransport } from '../transport/peer-transport.ts';
import { MemoryPeerNetwork } from '../transport/testing/memory-peer-transport.ts';
import { EncryptingTransport, type EncryptionMode } from './encrypting-transport.ts';
import { initiate } from './mse-handshake.ts';
import { NegotiatedLink } from './negotiated-link.ts';

const INFO_HASH = randomBytes(20);
const scope = Scope.root();

/** Always begins with an encrypted handshake. */
class TestInitiator extends EncryptingTransport {
  readonly #inner: PeerTransport;
  readonly #requiresRc4: boolean;

  constructor(inner: PeerTransport, requiresRc4: boolean) {
    super(inner, { mode: 'allow', findInfoHash: () => INFO_HASH }, scope);
    this.#inner = inner;
    this.#requiresRc4 = requiresRc4;
  }

  override async connect(endpoint: PeerLink['remote'], options?: ConnectOptions): Promise<PeerLink> {
    const link = await this.#inner.connect(endpoint, options);
    const rest = { infoHash: INFO_HASH, requiresRc4: this.#requiresRc4, random: randomBytes };
    return new NegotiatedLink({ link, negotiate: (firstBytes) => initiate({ ...rest, firstBytes }) });
  }
}

for (const requiresRc4 of [true, false]) {
  const after = requiresRc4 ? 'RC4' : 'plaintext';
  peerTransportConformance(`Peers in memory with an encrypted handshake and ${after}`, () => {
    const network = new MemoryPeerNetwork();
    const near = new TestInitiator(network.transport('near'), requiresRc4);
    const far = new TestInitiator(network.transport('far'), requiresRc4);
    return { near, far, host: 'far' };
  });
  for (const mode of ['tcp', 'utp'] as const) {
    peerTransportConformance(`Peers over ${mode} with an encrypted handshake and ${after}`, () => {
      const near = new TestInitiator(openPeerTransport(mode, scope), requiresRc4);
      const far = new TestInitiator(openPeerTransport(mode, scope), requiresRc4);
      return { near, far, host: '127.0.0.1' };
    });
  }
}

/** Counts the connections that a transport opens. */
function counting(inner: PeerTransport): PeerTransport & { readonly opened: () => number } {
  let opened = 0;
  return {
    connect: (...args) => {
      opened++;
      return inner.connect(...args);
    },
    listen: (...args) => inner.listen(...args),
    opened: () => opened,
  };
}

describe('Two peers', { concurrency: true }, () => {
  const content = testContent([{ path: [], length: 5_000_000 }], { pieceLength: 512 * 1024 });
  const sha1 = formatInfoHash(content.info.infoHash);

  async function manager(t: TestContext, transport: PeerTransport, encryption: EncryptionMode) {
    const folder = temporaryFolder();
    const made = new DownloadManager({
      scope: inProcessScope(),
      dataFolder: join(folder, 'data'),
      transport,
      encryption,
    });
    t.after(() => made.close());
    return { made, folder };
  }

  async function seeder(t: TestContext, transport: PeerTransport, encryption: EncryptionMode) {
    const { made, folder } = await manager(t, transport, encryption);
    writeFileSync(join(folder, content.info.name), content.file(0));
    await made.listen('seeder', 6881);
    await (await made.add({ metainfo: content.metainfo, folder })).settled();
    return made;
  }

  const connection = (download: Download) => [...download.connections.sessions.values()][0]?.link;

  for (const seeds of ['allow', 'require'] as const) {
    for (const gets of ['allow', 'require'] as const) {
      const isEncrypted = seeds === 'require' || gets === 'require';
      it(`${isEncrypted ? 'encrypt' : 'do not encrypt'} if one has "${seeds}" and the other connects with "${gets}"`, async (t) => {
        const network = new MemoryPeerNetwork();
        const source = await seeder(t, network.transport('seeder'), seeds);
        const transport = counting(network.transport('leecher'));
        const { made, folder } = await manager(t, transport, gets);
        const peers = [source.address!];
        const entered = await made.enter({ infoHash: content.info.infoHash, folder, peers }, {});
        const download = await opened(entered);
        // If the disk is too slow to save the last pieces in time, the peers connect again.
        await new Promise<void>((resolve) => {
          download.on(({ type }) => {
            if (type === 'piece') resolve();
          });
        });
        assert.equal((connection(source.download(sha1)!) ?? connection(download))?.isEncrypted, isEncrypted);
        // One for the metadata and the content, and one that was refused because it was not encrypted.
        const isRefused = seeds === 'require' && gets === 'allow';
        assert.equal(transport.opened(), isRefused ? 2 : 1);
      });
    }
  }

  it('remember that a peer refuses connections without encryption', async (t) => {
    const network = new MemoryPeerNetwork();
    const source = await seeder(t, network.transport('seeder'), 'require');
    const inner = counting(network.transport('leecher'));
    const transport = new EncryptingTransport(inner, { mode: 'allow', findInfoHash: () => undefined }, scope);
    const visit = async () => {
      const link = await transport.connect(source.address!, { infoHash: content.info.infoHash });
      link.write([Buffer.from('\x13BitTorrent protocol')]);
      await new Promise<void>((resolve) => {
        link.start({ chunk: () => {}, drained: () => {}, closed: () => {} });
        const timer = setInterval(() => {
          if (!link.isEncrypted) return;
          clearInterval(timer);
          resolve();
        }, 5);
      });
      link.close();
    };
    await visit();
    assert.equal(inner.opened(), 2);
    await visit();
    assert.equal(inner.opened(), 3);
    await visit();
    assert.equal(inner.opened(), 4);
  });

  it('spare the key exchange with a peer that refuses a plain handshake only now and then', async (t) => {
    const network = new MemoryPeerNetwork();
    let exchanges = 0;
    const findInfoHash = () => {
      exchanges++;
      return INFO_HASH;
    };
    const near = new EncryptingTransport(network.transport('near'), { mode: 'allow', findInfoHash }, scope);
    const far = new EncryptingTransport(network.transport('far'), { mode: 'allow', findInfoHash }, scope);
    let isBusy = true;
    const listener = await far.listen('far', 6881, (link) => {
      const chunk = () => {
        if (isBusy) link.close();
        else link.write([Uint8Array.of(1)]);
        isBusy = false;
      };
      link.start({ chunk, drained: () => {}, closed: () => {} });
    });
    t.after(() => listener.close());
    const exchangesAfterVisit = async () => {
      const link = await near.connect({ host: 'far', port: 6881 }, { infoHash: INFO_HASH });
      link.write([Buffer.from('\x13BitTorrent protocol')]);
      await new Promise((resolve, reject) => {
        link.start({ chunk: resolve, drained: () => {}, closed: () => reject(new Error('refused')) });
      });
      link.close();
      return exchanges;
    };
    for (const expected of [1, 2, 2, 2]) assert.equal(await exchangesAfterVisit(), expected);
    isBusy = true;
    await assert.rejects(exchangesAfterVisit());
    assert.equal(exchanges, 2);
    // It may have begun to require encryption.
    isBusy = true;
    assert.equal(await exchangesAfterVisit(), 3);
  });
});
