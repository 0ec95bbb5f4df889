import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import type { PeerLink, PeerTransport } from '../../base/transport/peer-transport.ts';
import { MemoryPeerNetwork } from '../../base/transport/testing/memory-peer-transport.ts';
import { DownloadManager } from '../../content/download-manager.ts';
import { opened } from '../../content/testing/test-managers.ts';
import { inProcessScope } from '../../store/testing/in-process-machine.ts';
import { testContent } from '../../store/testing/test-content.ts';

const CONTENTS = 6;

/** Like Transmission, refuses a connection while it waits for the handshake of an earlier one. */
class OneAtATime implements PeerTransport {
  readonly #inner: PeerTransport;
  #isWaiting = false;
  taken = 0;
  refused = 0;

  constructor(inner: PeerTransport) {
    this.#inner = inner;
  }

  connect(...args: Parameters<PeerTransport['connect']>) {
    return this.#inner.connect(...args);
  }

  listen(host: string, port: number, onLink: (link: PeerLink) => void) {
    return this.#inner.listen(host, port, (link) => {
      if (this.#isWaiting) {
        this.refused++;
        link.close();
        return;
      }
      this.#isWaiting = true;
      this.taken++;
      onLink({
        remote: link.remote,
        incoming: true,
        get unsentBytes() {
          return link.unsentBytes;
        },
        start: (events) =>
          link.start({
            chunk: (bytes) => {
              this.#isWaiting = false;
              events.chunk(bytes);
            },
            drained: () => events.drained(),
            closed: (error) => events.closed(error),
          }),
        write: (...args) => link.write(...args),
        pause: () => link.pause(),
        resume: () => link.resume(),
        close: () => link.close(),
      });
    });
  }
}

async function manager(t: TestContext, transport: PeerTransport, host: string) {
  const folder = temporaryFolder();
  const made = new DownloadManager({ scope: inProcessScope(), dataFolder: join(folder, 'data'), transport });
  t.after(() => made.close());
  await made.listen(host, 0);
  return { made, folder };
}

it('Several contents and metadata are requested in turn from a peer that accepts one handshake at a time', async (t) => {
  const network = new MemoryPeerNetwork();
  const transport = new OneAtATime(network.transport('seeder'));
  const seeder = await manager(t, transport, 'seeder');
  const leecher = await manager(t, network.transport('leecher'), 'leecher');
  const contents = Array.from({ length: CONTENTS }, (_, i) =>
    testContent([{ path: [], length: 100_000 + i }], { pieceLength: 32_768, seed: i }),
  );
  for (const [i, content] of contents.entries()) {
    const folder = join(seeder.folder, String(i));
    mkdirSync(folder);
    writeFileSync(join(folder, content.info.name), content.file(0));
    await (await seeder.made.add({ metainfo: content.metainfo, folder })).settled();
  }
  const known = [seeder.made.address!];
  await Promise.all(
    contents.map(async ({ info, metainfo }, i) => {
      const wanted = { infoHash: info.infoHash, folder: join(leecher.folder, String(i)), peers: known };
      const download = await opened(await leecher.made.enter(i % 2 === 0 ? { ...wanted, metainfo } : wanted, {}));
      // If the disk is too slow to save the last pieces in time, the peers connect again.
      await new Promise<void>((resolve) => {
        download.on(({ type }) => {
          if (type === 'piece') resolve();
        });
      });
    }),
  );
  assert.deepEqual([transport.taken, transport.refused], [CONTENTS, 0]);
});
