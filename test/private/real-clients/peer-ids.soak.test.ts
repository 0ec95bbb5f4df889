import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { waitFor } from '../../../src/runtime/testing/wait-for.ts';
import { newPasskey } from '../../../src/tracker/answering/users/passkeys.ts';
import { bareEnvironment } from '../../clients/client.ts';
import { CLIENT_HOSTS, enterPrivateNetwork } from '../../clients/private-network.ts';
import { RunningProcess } from '../../harness/running-process.ts';
import { startCluster } from '../../harness/start-cluster.ts';
import { temporaryFolder } from '../../harness/start-swarmkeeper.ts';
import { deluge } from '../../peer-clients/deluge.ts';
import { libtorrent } from '../../peer-clients/libtorrent.ts';
import type { Seat } from '../../peer-clients/other-client.ts';
import { qbittorrent } from '../../peer-clients/qbittorrent.ts';
import { Site } from '../site.ts';
import { makeContent, PIECE_BYTES } from './content.ts';
import { Partner } from './partner.ts';
import { Recorder } from './recorder.ts';

const PIECES = 4;

describe('programs that are built on libtorrent', { skip: enterPrivateNetwork() }, () => {
  for (const [i, program] of [libtorrent, qbittorrent, deluge].entries()) {
    const title = `${program.name} has a peer ID for each torrent, so its hybrid torrents count once`;
    test(title, { skip: program.missing() }, async () => {
      await using owned = new AsyncDisposableStack();
      const folder = owned.use(await temporaryFolder()).path;
      const args = ['--private', '--trusted-proxy', '127.0.0.1'];
      const [tracker] = owned.use(await startCluster({ instances: 1, args })).instances;
      const recorder = owned.use(await Recorder.start(tracker.clientPort));
      const [site, passkey] = [new Site(), newPasskey()];
      await site.change(tracker, 'users', { users: [{ id: 'ann', passkey }] });
      const homeFolder = join(folder, 'home');
      await mkdir(homeFolder);
      const seat: Seat = {
        host: CLIENT_HOSTS[0][4],
        port: 7000 + 2 * i,
        homeFolder,
        run: (path, words, stdin) =>
          owned.use(new RunningProcess(path, words, { env: bareEnvironment(homeFolder), stdin })),
      };
      const client = await program.start(seat, {});

      const peerIds = new Set<string>();
      for (const format of ['hybrid', 'hybrid', 'v1'] as const) {
        const content = await makeContent(folder, PIECES, format);
        const torrent = join(folder, `${content.name}.torrent`);
        await writeFile(torrent, content.metainfo(`${recorder.url}/announce/${passkey}`));
        await client.add({ sha1: content.hashes[0], source: { torrent }, folder: join(folder, 'downloads') });
        const accepted = () =>
          recorder.announces.filter(({ sha1, outcome }) => content.hashes.includes(sha1) && outcome === 'accepted');
        await waitFor('`started` for each hash', () => accepted().length >= content.hashes.length);
        const partner = new Partner(content);
        partner.offer(PIECES);
        await waitFor('the end of the download for each hash', () => {
          partner.visit(seat.host, seat.port);
          return content.hashes.every((hash) => accepted().some(({ sha1, left }) => sha1 === hash && left === 0));
        }).finally(() => partner.leave());
        assert.equal(new Set(accepted().map(({ peerId }) => peerId)).size, 1);
        peerIds.add(accepted()[0].peerId);
      }
      assert.equal(peerIds.size, 3);
      const { downloaded, completions } = await site.user(tracker, 'ann');
      assert.deepEqual({ downloaded, completions }, { downloaded: 3 * PIECES * PIECE_BYTES, completions: 3 });
    });
  }
});
