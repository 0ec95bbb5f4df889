// A user gets one URL that needs a token again and again, with and without `share`, into one folder or two. Each path
// keeps one row. The last command decides whether that row is private, and a private file reaches no neighbour.

import { hash } from 'node:crypto';
import type { Random } from '../../../src/runtime/testing/random.ts';
import type { ContentHandle } from '../../../src/sharing/base/peer-control.ts';
import { DOWNLOADS } from '../peer-process.ts';
import { pathOf, rowsAt } from '../scenario/entry-check.ts';
import { describe } from '../scenario/program.ts';
import type { Room } from '../scenario/room.ts';
import type { User } from '../scenario/user.ts';
import { WebServer } from '../urls/web-server.ts';
import { Violation } from '../world/world.ts';
import { APP, type Build, Builds, describePath, holds, moveAway } from './builds.ts';
import { checkPrivacy } from './privacy.ts';
import { checkRefusal } from './refusals.ts';
import { shareAndRemove } from './shared-files.ts';
import type { EntryStory, Steps } from './steps.ts';

const URL = `https://files.example/${APP}`;
const HEADERS = { authorization: 'Bearer 1' };

export class RepeatedUrl implements EntryStory {
  readonly #random: Random;
  readonly #steps: Steps;
  readonly #user: User;
  readonly #neighbour: User;
  readonly #build: Build;
  readonly #sha256: string;
  readonly #folders: readonly string[];
  /** Of the file's torrent, once the list has shown it. */
  #sha1: string | undefined;

  constructor(room: Room, steps: Steps) {
    const { random } = room.world;
    this.#random = random;
    this.#steps = steps;
    this.#build = new Builds('file', false, random).next();
    const file = this.#build.files.get('')!;
    const { web } = new WebServer(room.world, file, random.pick([50e3, 1e6]));
    this.#sha256 = hash('sha256', file);
    this.#folders = random.pick([[DOWNLOADS], [DOWNLOADS, '/home']]);
    this.#user = room.addUser('ann', { web });
    this.#neighbour = room.addUser('bob');
  }

  readonly actions = {
    'get and share': () => this.#get(true),
    'get in private': () => this.#get(false),
    interrupt: () => this.#interrupt(),
    resume: () => this.#user.order('resume', undefined, 'id'),
    remove: () => this.#user.order('remove', undefined, this.#random.pick(['id', 'sha1'])),
    'rename it': async () => moveAway(this.#user, `${this.#random.pick(this.#folders)}/${APP}`),
    refusal: () =>
      checkRefusal(this.#user, `${DOWNLOADS}/${APP}`, this.#steps, {
        'update from a file': (peer) => peer.get(URL, { headers: HEADERS, share: true, update: true }),
        'get with a bad header': (peer) => peer.get(URL, { headers: { 'no name': '1' }, share: true }),
      }),
  };

  async begin(): Promise<void> {
    const { program } = this.#user;
    program.listChanged.on(() => {
      this.#sha1 ??= program.contents.find(({ sha1, web }) => sha1 !== web?.id)?.sha1;
    });
    if (this.#random.chance(0.7)) await this.#get(true);
  }

  check(): void {
    const { contents } = this.#user.program;
    if (new Set(contents.map(pathOf)).size === contents.length) return;
    throw new Violation('second-row', `ann has ${contents.map(describe).join('; ')}`);
  }

  async end(): Promise<void> {
    await this.#checkPrivacy();
    await this.#get(this.#random.chance(0.5));
    await shareAndRemove(this.#user, `${DOWNLOADS}/${APP}`, this.#build);
  }

  #start(folder: string, share: boolean): Promise<ContentHandle | undefined> {
    // The server names no version, so only a digest lets the peer recognize the file.
    const repeatable = this.#random.pick([{ sha256: this.#sha256 }, { sha256: this.#sha256 }, { overwrite: true }]);
    const text = `get the URL into ${folder} --${Object.keys(repeatable)}${share ? ' --share' : ''}`;
    return this.#user.add(text, (peer) => peer.get(URL, { ...repeatable, headers: HEADERS, folder, share }));
  }

  async #interrupt(): Promise<void> {
    await this.#start(this.#random.pick(this.#folders), this.#random.chance(0.5));
    await this.#steps.anyMoment(this.#user);
    if (this.#random.chance(0.5)) await this.#user.order('pause', undefined, 'id');
    await this.#checkPrivacy();
  }

  async #get(share: boolean): Promise<void> {
    const user = this.#user;
    const folder = this.#random.pick(this.#folders);
    const path = `${folder}/${APP}`;
    const handle = await this.#start(folder, share);
    const complete = handle && (await user.give('wait for the file', () => handle.completed()));
    if (!complete) {
      if (!this.#steps.isCalm) return;
      throw new Violation('recovery', `ann cannot get ${path}: ${rowsAt(user.program, path).map(describe)}`);
    }
    if (complete.path !== path || !holds(user, path, this.#build)) {
      throw new Violation('false-success', `the URL is complete at ${complete.path}, and ${describePath(user, path)}`);
    }
    // A peer shares the same bytes only from one path, and says so in a note.
    const isExcused = share && this.#folders.length > 1 && complete.web!.notes.length > 0;
    if (complete.isPrivate === share && !isExcused) {
      throw new Violation('last-command', `${path} is ${share ? 'private despite' : 'public without'} --share`);
    }
    await this.#checkPrivacy();
  }

  /** The neighbour may get the file only from a path that no row calls private. */
  async #checkPrivacy(): Promise<void> {
    const { program } = this.#user;
    const arePrivate = program.contents.every((row) =>
      rowsAt(program, pathOf(row)!).some(({ isPrivate }) => isPrivate),
    );
    if (arePrivate && this.#sha1) await checkPrivacy(this.#user, this.#sha1, this.#neighbour);
  }
}
