import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { TestContext } from 'node:test';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import type { ContentStatus, FeedStatus } from '../../base/peer-control.ts';
import type { LocalPeer } from '../../items/local-peer.ts';
import { Room } from '../../items/testing/room.ts';
import { realWeb } from '../../urls/web.ts';

export interface Release {
  readonly sha1: string;
  readonly torrent: Uint8Array;
  readonly magnet: string;
}

type Keeps = 'everything' | 'downloads';

/** A peer that follows feeds into the folder `seeds`, and a publisher in its network. */
export class FeedUser {
  peer!: LocalPeer;
  readonly room: Room;
  #publisher!: LocalPeer;
  #releases = 0;
  readonly #keeps: Keeps;

  static async open(t: TestContext, keeps: Keeps = 'everything'): Promise<FeedUser> {
    const user = new FeedUser(new Room(t), keeps);
    user.#publisher = await user.room.open('publisher');
    await user.restart();
    return user;
  }

  private constructor(room: Room, keeps: Keeps) {
    this.room = room;
    this.#keeps = keeps;
  }

  /** The paths of all files in `seeds`. */
  get files(): string[] {
    const folder = this.room.path('seeds');
    const all = existsSync(folder) ? readdirSync(folder, { recursive: true, withFileTypes: true }) : [];
    return all.flatMap((each) => (each.isFile() ? relative(folder, join(each.parentPath, each.name)) : [])).sort();
  }

  async restart(): Promise<void> {
    await this.peer?.close();
    this.peer = await this.room.open('seeds', this.#keeps, { web: realWeb({}) });
  }

  /** Lets the publisher seed a file or a folder. @param files their texts by their paths */
  async release(files: Record<string, string>): Promise<Release> {
    const folder = `release-${this.#releases++}`;
    for (const [path, text] of Object.entries(files)) await this.room.write(`${folder}/${path}`, text);
    const { sha1, magnet } = await this.#publisher.share(this.room.path(folder, Object.keys(files)[0].split('/')[0]));
    return { sha1, magnet, torrent: await this.#publisher.torrent(sha1) };
  }

  async status({ sha1 }: Pick<Release, 'sha1'>): Promise<ContentStatus | undefined> {
    return (await this.peer.list()).find((each) => each.sha1 === sha1);
  }

  async seeds(...releases: Release[]): Promise<void> {
    for (const release of releases) {
      await waitFor(`${release.sha1} to be seeded`, async () => (await this.status(release))?.state === 'seeding');
    }
  }

  /** Waits until the first feed meets a condition. */
  feed(what: string, condition: (feed: FeedStatus) => boolean): Promise<FeedStatus> {
    return waitFor(what, async () => (await this.peer.feeds()).slice(0, 1).find(condition));
  }

  /** Lets the first feed be read now, and waits until all that it lists has been tried. */
  async refresh(): Promise<FeedStatus> {
    const [{ id }] = await this.peer.feeds();
    await this.peer.resumeFeed(id);
    return await this.feed('a reading', ({ lastRead, counts }) => lastRead !== null && counts.waiting === 0);
  }

  async assertFiles(expected: Record<string, string>): Promise<void> {
    const found = this.files.map(async (path) => [path, await this.room.read(`seeds/${path}`)]);
    assert.deepEqual(Object.fromEntries(await Promise.all(found)), expected);
  }
}
