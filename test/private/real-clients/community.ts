import assert from 'node:assert/strict';
import { join } from 'node:path';
import { ClientsSchema } from '../../../src/api/private-schemas.ts';
import { parseInfoHash } from '../../../src/bittorrent/info-hash.ts';
import { askApi } from '../../../src/cli/tracker-client/api-client.ts';
import { newPasskey } from '../../../src/tracker/answering/users/passkeys.ts';
import { aria2 } from '../../clients/aria2.ts';
import { libtorrent } from '../../clients/libtorrent.ts';
import { rtorrent } from '../../clients/rtorrent.ts';
import { transmission } from '../../clients/transmission.ts';
import { startCluster, type TestCluster } from '../../harness/start-cluster.ts';
import { type SwarmkeeperInstance, temporaryFolder } from '../../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../../harness/tracker-api.ts';
import { Site } from '../site.ts';
import { makeContent } from './content.ts';
import { type Kind, Member } from './member.ts';
import { Recorder } from './recorder.ts';

type Format = 'v1' | 'hybrid' | 'registered-hybrid';

const TRANSMISSION: Kind = {
  program: transmission,
  countsUntilStopIsAccepted: true,
  sendsInTurn: true,
  quitsSilently: true,
  retriesLate: true,
  blockOverhead: 13,
};

const CAST: readonly [Kind, Format][] = [
  [{ program: libtorrent }, 'v1'],
  [{ program: libtorrent }, 'hybrid'],
  [{ program: libtorrent }, 'registered-hybrid'],
  [TRANSMISSION, 'v1'],
  [{ program: aria2, sendsInTurn: true }, 'v1'],
  [{ program: rtorrent, retriesSoon: true }, 'v1'],
];

/** For a test's `skip`. */
export function missingClients(): string | false {
  return CAST.map(([{ program }]) => program.missing()).find(Boolean) ?? false;
}

/** A private tracker, with a member that seeds and one that downloads for each program and format. */
export class Community implements AsyncDisposable {
  readonly members: Member[] = [];
  readonly #site = new Site();
  readonly #owned = new AsyncDisposableStack();
  #cluster!: TestCluster;

  /** @param pieces the size of each content */
  async open(pieces: number): Promise<void> {
    const folder = this.#owned.use(await temporaryFolder()).path;
    const args = ['--private', '--trusted-proxy', '127.0.0.1'];
    this.#cluster = this.#owned.use(await startCluster({ instances: 1, args }));
    for (const [kind, format] of CAST) {
      for (const role of ['seeds', 'downloads'] as const) {
        const id = `${kind.program.name}-${role}-${format}`;
        const passkey = newPasskey();
        const content = await makeContent(folder, pieces, format === 'v1' ? 'v1' : 'hybrid');
        await this.#site.change(this.tracker, 'users', { users: [{ id, passkey }] });
        if (format === 'registered-hybrid') {
          const [sha1, secondHash] = content.hashes;
          await this.#site.change(this.tracker, 'site/contents', { contents: [{ sha1, secondHash }] });
        }
        const recorder = await Recorder.start(this.tracker.clientPort);
        const member = new Member({ id, passkey, kind, role, content, recorder, folder: join(folder, id) });
        this.members.push(this.#owned.use(member));
      }
    }
  }

  get tracker(): SwarmkeeperInstance {
    return this.#cluster.instances[0];
  }

  /** Lets all members act at the same time. The error shows the announces of each member that failed. */
  async each(act: (member: Member) => Promise<void>): Promise<void> {
    const results = await Promise.allSettled(this.members.map(act));
    const failures = results.flatMap((result, i) => {
      const { id, recorder } = this.members[i].options;
      return result.status === 'rejected' ? [`${id}: ${result.reason}\n${recorder.transcript}`] : [];
    });
    if (failures.length > 0) assert.fail(failures.join('\n\n'));
  }

  async whileKilled(act: (member: Member) => Promise<void>): Promise<void> {
    await this.tracker.stop('SIGKILL');
    await this.each(act).finally(() => this.#cluster.restart(0));
    await this.#cluster.master();
  }

  async whileFrozen(act: (member: Member) => Promise<void>): Promise<void> {
    this.tracker.process.kill('SIGSTOP');
    await this.each(act).finally(() => this.tracker.process.kill('SIGCONT'));
    await this.each((member) => member.settle());
    await this.#cluster.master();
  }

  /** Checks that the member's totals are the bytes that its client reported, and that these are the bytes on the wire. */
  async checkTotals(member: Member): Promise<void> {
    const { reported } = member.options.recorder;
    assert.deepEqual(reported, member.transferred, 'the client has reported other bytes than it has transferred');
    const { uploaded, downloaded } = await this.totalsOf(member);
    assert.deepEqual({ uploaded, downloaded }, reported);
  }

  totalsOf({ options }: Member) {
    return this.#site.user(this.tracker, options.id);
  }

  /** Checks that the member's swarms and its list of present clients have exactly these addresses. */
  async checkPlaces({ options }: Member, expected: readonly Member['place'][]): Promise<void> {
    const address = { host: '127.0.0.1', port: this.tracker.clientPort };
    const { clients } = await askApi(address, `/api/v1/users/${options.id}/clients`, ClientsSchema);
    assert.deepEqual(
      clients.flatMap(({ addresses }) => addresses),
      expected,
    );
    for (const hash of options.content.hashes) {
      const content = await new TrackerApi(this.tracker).content(parseInfoHash(hash));
      assert.deepEqual(content?.peers.map(({ host, port }) => ({ host, port })) ?? [], expected);
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#owned.disposeAsync();
  }
}
