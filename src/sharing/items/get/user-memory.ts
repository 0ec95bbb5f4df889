// Makes the peers of a user act as one. A download belongs to the peer that was last asked for it, with all that is
// known about its files, its publisher and its version. No two peers write to one path.

import { join, sep } from 'node:path';
import { FolderInUseError, lockFolder } from '../../../peer/disk/folder-lock.ts';
import type { moveDownload as MoveDownload } from '../../../peer/store/database/move-download.ts';
import {
  isBetter,
  type StoredDownload,
  storedDownloads,
  storedRequests,
} from '../../../peer/store/database/stored-downloads.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { downloadsFolder, lastingFolder, realFolder } from '../../base/data-folder/peer-folder.ts';
import { CommandNote, type Item, runningCommands } from '../../base/data-folder/running-commands.ts';
import type { ContentStatus } from '../../base/peer-control.ts';
import { PeerError } from '../../base/peer-error.ts';
import type { Entries } from '../../entries/entries.ts';

const PUBLISH_MS = 1_000;
/** Another `get` locks the folder of a stopped background peer for a moment. */
const LOCK_TRIES = 10;
const LOCK_PAUSE_MS = 50;

export interface UserMemoryOptions {
  /** The folder for the data of all peers of the user on this machine, and that of this peer. */
  readonly data: string;
  readonly dataFolder: string;
  /** See `RunningCommand.name`. */
  readonly command: string;
  /** See `OpenPeerOptions`. A peer that keeps nothing only tells `list` what it has. */
  readonly keeps: 'everything' | 'downloads' | 'nothing';
}

/** A download by its name on the disk, or else by its sha1. */
export interface Asked {
  readonly folder: string;
  readonly savedAs?: string | undefined;
  readonly sha1?: string | undefined;
  /** Another name that no other peer may have. What they know about it stays theirs. */
  readonly name?: string | undefined;
}

/** See `StatusWatch`. */
type Watch = Record<'take' | 'takeWithoutProgress', () => Map<string, ContentStatus | undefined>>;

export class UserMemory {
  readonly #options: UserMemoryOptions;
  readonly #entries: Entries;
  readonly #watch: () => Watch;
  readonly #isBackground: boolean;
  readonly #scope: Scope;
  /** The IDs of the items in `#note`. Those of reservations are not sha1s. */
  readonly #reservations = new Set<string>();
  readonly #published = new Set<string>();
  #changes: Watch | undefined;
  #note: CommandNote | undefined;
  #requests = 0;

  constructor(options: UserMemoryOptions, entries: Entries, watch: () => Watch, scope: Scope) {
    this.#entries = entries;
    this.#scope = scope;
    this.#options = options;
    this.#watch = watch;
    this.#isBackground = options.keeps === 'everything';
    if (!this.#isBackground) this.#changes = watch();
    scope.every(PUBLISH_MS, () => this.publish('take')).unref();
  }

  /** Runs a request that may `take` downloads. Its reservations last until the statuses of its contents replace them. */
  async request<Result>(work: () => Promise<Result>): Promise<Result> {
    this.#requests++;
    try {
      return await work();
    } finally {
      this.#requests--;
      this.publish();
    }
  }

  /**
   * Keeps the other peers away from a download, and takes over what they know about it.
   * @throws {PeerError} IN_USE, IN_BACKGROUND, ELSEWHERE; {@link StorageError}
   */
  async take(asked: Asked, warn: (message: string) => void): Promise<void> {
    const { data, keeps } = this.#options;
    if (keeps === 'nothing') return;
    const folder = realFolder(asked.folder);
    const spellings = [...new Set([asked.folder, folder])];
    const others = this.#isBackground ? spellings.map((each) => downloadsFolder(data, each)) : [lastingFolder(data)];
    const storedIn = (other: string) =>
      storedDownloads(other, asked.savedAs, asked.savedAs ? undefined : asked.sha1).find(
        (each) => !each.isShared && realFolder(each.folder) === folder,
      );
    const from = others.find(storedIn);
    const found = from === undefined ? undefined : storedIn(from);
    const names = [asked.savedAs, asked.sha1, asked.name, found?.name, found?.sha1].flatMap((name) =>
      name ? join(folder, name) : [],
    );
    this.#scope.signal.throwIfAborted();
    if (names.length === 0) return;
    const path = join(asked.folder, found?.name ?? asked.savedAs ?? asked.name ?? asked.sha1!);
    this.#changes ??= this.#watch();
    const other = this.#openNote().reserve(names.join(), names);
    if (other?.name === 'peer') throw inBackground(path);
    if (other?.writes) {
      const who = `\`swarmkeeper ${other.name}\` (process ${other.pid})`;
      throw new PeerError('IN_USE', `${who} has ${path}; stop that command first, or choose another folder`);
    }
    this.#reservations.add(names.join());
    if (from === undefined) return;
    // Few downloads ever move.
    const { moveDownload, prepareMove } = await import('../../../peer/store/database/move-download.ts');
    const lock = this.#isBackground ? undefined : await lockBackground(from, path, this.#scope);
    try {
      const keepsRows = other !== undefined && this.#isBackground;
      await prepareMove(from, keepsRows, this.#scope);
      this.#scope.signal.throwIfAborted();
      // It may have moved before the reservation.
      const download = storedIn(from);
      const isTaken = download !== undefined && this.#move(moveDownload, download, from, asked, keepsRows);
      if (isTaken) await this.#takeRequests(download, from, asked.folder);
      if (isTaken && lock) warn(`${path} leaves your background peer; \`get --background\` hands it back`);
    } finally {
      lock?.release();
    }
  }

  /** Call it before the files of a download are deleted. @throws {PeerError} IN_USE if a command seeds them */
  requireUnused({ sha1, folder, savedAs }: ContentStatus): void {
    if (savedAs === null) return;
    const path = join(realFolder(folder), savedAs, sep);
    const seedsIt = (other: ContentStatus) => {
      if (other.sha1 === sha1 || other.savedAs === null || other.isShared) return false;
      const theirs = join(realFolder(other.folder), other.savedAs, sep);
      return theirs.startsWith(path) || path.startsWith(theirs);
    };
    const command = runningCommands(this.#options.data).find(
      ({ pid, contents }) => pid !== process.pid && contents.some(seedsIt),
    );
    if (!command) return;
    const who = `\`swarmkeeper ${command.name}\` (process ${command.pid})`;
    throw new PeerError('IN_USE', `${who} seeds files of ${join(folder, savedAs)}; stop it first, or keep the files`);
  }

  /**
   * Tells the other peers and `list` what has changed. They can do without it, for example on a full disk.
   * @param changes only the timer includes progress. Otherwise each of a thousand requests would rewrite all statuses
   */
  publish(changes: keyof Watch = 'takeWithoutProgress'): void {
    if (this.#scope.isClosed || !this.#changes) return;
    const items: [string, Item | undefined][] = [];
    for (const [sha1, status] of this.#changes[changes]()) {
      // The database of the background peer has all its other downloads, and `list` asks that peer itself.
      if (status && (!this.#isBackground || status.state === 'metadata')) {
        items.push([sha1, this.#itemOf(status)]);
        this.#published.add(sha1);
      } else if (this.#published.delete(sha1)) items.push([sha1, undefined]);
    }
    for (const id of this.#requests === 0 ? this.#reservations : []) items.push([id, undefined]);
    try {
      const note = this.#openNote();
      if (items.length > 0) note.save(items);
      if (this.#requests === 0) this.#reservations.clear();
    } catch (error) {
      this.#scope.logger.debug(`cannot update the list of running commands: ${(error as Error).message}`);
    }
  }

  /** Gives up the reservations. Call it after the scope has closed, and the peer has stopped writing. */
  release(): void {
    this.#note?.close();
  }

  #openNote(): CommandNote {
    this.#note ??= new CommandNote(this.#options.data, this.#options.command, this.#scope.random);
    return this.#note;
  }

  /**
   * @param keepsRows whether a command still shares the download. Its rows are then copied
   * @returns false if this peer has not got the rows
   */
  #move(
    moveDownload: typeof MoveDownload,
    download: StoredDownload,
    from: string,
    { folder, savedAs }: Asked,
    keepsRows: boolean,
  ): boolean {
    const { dataFolder } = this.#options;
    const { sha1, name } = download;
    const known = storedDownloads(dataFolder, name, sha1);
    const isHere = (each: StoredDownload) => each.name === name && realFolder(each.folder) === realFolder(folder);
    const here = known.filter(isHere);
    // The files are the user's own once they are shared.
    if ([...here, ...storedDownloads(from, name).filter(isHere)].some((each) => each.isShared)) return false;
    // The background peer has its own open.
    if (this.#isBackground && here.length > 0) return false;
    const twin = known.find((each) => each.sha1 === sha1 && !here.includes(each));
    // A peer has each content once. A plain download returns the twin.
    if (twin && savedAs === undefined) return false;
    if (twin) {
      const message = `the peer has the same version in ${join(twin.folder, twin.name)}, so it cannot take ${join(folder, name)} too; first run \`swarmkeeper remove ${sha1}\``;
      throw new PeerError('ELSEWHERE', message);
    }
    const to = { dataFolder, folder, replaces: here.map((each) => each.sha1) };
    moveDownload(download, from, here.length > 0 && isBetter(here[0], download) ? undefined : to, keepsRows);
    return true;
  }

  /** So the same `get --follow` continues here. */
  async #takeRequests(download: StoredDownload, from: string, folder: string): Promise<void> {
    const requests = storedRequests(from, download);
    if (Object.keys(requests).length === 0) return;
    const entry = this.#entries.at({ folder, savedAs: download.name });
    await entry.save({ requests: { ...entry.saved?.requests, ...requests } });
  }

  #itemOf(status: ContentStatus): Item {
    const { sha1, savedAs, state, following } = status;
    const isDownload = this.#options.keeps !== 'nothing';
    const names = isDownload ? [savedAs ?? sha1, sha1].map((name) => join(realFolder(status.folder), name)) : [];
    return { names, writes: following !== undefined || (state !== 'seeding' && state !== 'paused'), status };
  }
}

/** @throws {PeerError} IN_BACKGROUND if that peer runs */
async function lockBackground(folder: string, path: string, scope: Scope): Promise<{ release(): void }> {
  for (let tries = 1; tries <= LOCK_TRIES; tries++) {
    try {
      return lockFolder(folder);
    } catch (error) {
      if (!(error instanceof FolderInUseError)) throw error;
      await scope.sleep(LOCK_PAUSE_MS);
    }
  }
  throw inBackground(path);
}

function inBackground(path: string): PeerError {
  return new PeerError(
    'IN_BACKGROUND',
    `your background peer has ${path}; add --background, or run \`swarmkeeper stop\``,
  );
}
