import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { HurriedClock } from '../../../peer/discovery/testing/hurried-clock.ts';
import { type Clock, SYSTEM_CLOCK } from '../../../runtime/clock.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import type { CompleteContent, ContentHandle, ContentStatus } from '../../base/peer-control.ts';
import type { PausedError } from '../../base/peer-error.ts';
import type { LocalGetOptions, LocalPeer } from '../../items/local-peer.ts';
import { Room, type RoomOptions } from '../../items/testing/room.ts';
import { SILENCE_MS } from '../server/server-session.ts';
import { realWeb } from '../web.ts';
import type { TestSite } from './test-site.ts';

const HURRIED = new HurriedClock(20);
/** Shortens the waits between requests. A busy machine must not make a server look silent. */
export const CLOCK: Clock = {
  ...HURRIED,
  after: (ms, callback) => (ms >= SILENCE_MS && ms % 1_000 === 0 ? SYSTEM_CLOCK : HURRIED).after(ms, callback),
};

type Keeps = 'everything' | 'downloads';

/** A user with one peer, which downloads from URLs to one folder. */
export class UrlUser {
  peer!: LocalPeer;
  readonly room: Room;
  readonly #open: () => Promise<LocalPeer>;

  /** @param keeps `downloads` is the peer of a command, and `everything` the background peer */
  static async open(t: TestContext, keeps: Keeps = 'downloads', options: RoomOptions = {}): Promise<UrlUser> {
    const user = new UrlUser(new Room(t), keeps, options);
    mkdirSync(user.path());
    user.peer = await user.#open();
    return user;
  }

  private constructor(room: Room, keeps: Keeps, options: RoomOptions) {
    this.room = room;
    this.#open = () => room.open('out', keeps, { clock: CLOCK, web: realWeb({}), localDiscovery: false, ...options });
  }

  /** The names in the download folder. */
  get names(): string[] {
    return readdirSync(this.path()).sort();
  }

  path(name = ''): string {
    return join(this.room.path('out'), name);
  }

  async restart(): Promise<void> {
    await this.peer.close();
    this.peer = await this.#open();
  }

  async get(url: string, options?: LocalGetOptions): Promise<CompleteContent> {
    return await (await this.peer.get(url, options)).completed();
  }

  /** Returns the status of a download that must stop with a problem. */
  failure(url: string, options?: LocalGetOptions): Promise<ContentStatus> {
    return this.get(url, options).then(
      () => assert.fail('the download is complete'),
      (error: PausedError) => error.content ?? Promise.reject(error),
    );
  }

  /** Starts a download, and resolves when the site holds back its second half. */
  async getHalf(site: TestSite, options?: LocalGetOptions, url = site.url()): Promise<ContentHandle> {
    site.stops.push('hold');
    const download = await this.peer.get(url, options);
    await waitFor('half of the file', async () => (await this.peer.status(download.sha1)).bytesDone === site.half);
    return download;
  }

  /** Checks that the folder has the site's file, and nothing else. */
  assertHas(site: TestSite, name = 'file.bin'): void {
    assert.deepEqual(this.names, [name]);
    assert.ok(readFileSync(this.path(name)).equals(site.bytes), `${name} has other bytes`);
  }

  has(name = 'file.bin'): boolean {
    return existsSync(this.path(name));
  }
}
