import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { newPasskey } from '../../src/tracker/answering/users/passkeys.ts';
import type { ClientProgram } from '../clients/client.ts';
import { handOver } from '../clients/hand-over.ts';
import { libtorrent } from '../clients/libtorrent.ts';
import { enterPrivateNetwork } from '../clients/private-network.ts';
import { type Role, Stage } from '../clients/stage.ts';
import { Torrent } from '../clients/torrent.ts';
import { transmission } from '../clients/transmission.ts';
import { Site } from './site.ts';

interface Side {
  readonly program: ClientProgram;
  readonly protocol: 'http' | 'udp';
  /** KEY stands for the passkey. */
  readonly path: string;
}

// Transmission 3 sends no URL with UDP announces.
const PAIRS: readonly [seeder: Side, leecher: Side][] = [
  [
    { program: libtorrent, protocol: 'udp', path: '/announce/KEY' },
    { program: transmission, protocol: 'http', path: '/KEY/announce' },
  ],
  [
    { program: transmission, protocol: 'http', path: '/announce.php?passkey=KEY' },
    { program: libtorrent, protocol: 'http', path: '/announce/KEY' },
  ],
];

const skip = enterPrivateNetwork() || libtorrent.missing() || transmission.missing();

describe('real clients of a private tracker', { skip, concurrency: true }, () => {
  const site = new Site();
  let stage: Stage;
  before(async () => {
    stage = await Stage.set({ args: ['--private'] });
    await site.change(stage.tracker, 'site', { peersPerContent: 1, clientPrefixes: ['-LT', '-TR'] });
  });
  after(() => stage?.[Symbol.asyncDispose]());

  for (const [from, to] of PAIRS) {
    test(`${to.program.name} downloads from ${from.program.name}, and both get the right totals`, async (t) => {
      const torrent = new Torrent();
      const bytes = torrent.content.length;
      const idOf = (role: Role) => `${role}-${torrent.name}`;
      const clientOf = async (role: Role, { program, protocol, path }: Side) => {
        const passkey = newPasskey();
        await site.change(stage.tracker, 'users', { users: [{ id: idOf(role), passkey }] });
        return stage.client(t, program, role, { protocol, family: 4, path: path.replace('KEY', passkey) });
      };
      const contents = [{ sha1: formatInfoHash(torrent.infoHash), uploadFactor: 2, downloadFactor: 0.5 }];
      await site.change(stage.tracker, 'site/contents', { contents });
      const seeder = await clientOf('seeder', from);
      await handOver(stage, torrent, seeder, await clientOf('leecher', to), 'seeder');

      const totalsOf = async (role: Role) => {
        const user = await site.user(stage.tracker, idOf(role));
        return [user.uploaded, user.creditedUpload, user.downloaded, user.creditedDownload, user.completions];
      };
      const uploaded = (await seeder.uploaded())!;
      assert.ok(uploaded >= bytes);
      assert.deepEqual(await totalsOf('seeder'), [uploaded, 2 * uploaded, 0, 0, 0]);
      assert.deepEqual(await totalsOf('leecher'), [0, 0, bytes, bytes / 2, 1]);
    });
  }
});
