import { hash } from 'node:crypto';
import { Bitfield } from '../../base/bitfield.ts';
import { manifestHash } from '../../base/manifest/manifest-hash.ts';
import { FileError } from '../../disk/file-layer.ts';
import { FolderInUseError, LOCK_FILE, lockFolder } from '../../disk/folder-lock.ts';
import { UpdateError } from '../../disk/switch/update-error.ts';
import { WorkFolder } from '../../disk/switch/work-folder.ts';
import { type Place, pathOfPlace } from '../../disk/work-folders/place.ts';
import { hashOfPiece } from '../../store/piece-hash.ts';
import { type HandOver, handOverOf, recordOf } from '../../store/stage/hand-over.ts';
import type { LiveRecord } from '../../store/stage/records.ts';
import { StagedUpdate, type StagedUpdateOptions, type UpdateCalls } from '../../store/stage/staged-update.ts';
import type { Dropped, OpenedUpdate } from './update-messages.ts';

/** A place that only this process updates, and the update that is under way there. `UpdateThreadCalls` describes the methods. */
export class LockedPlace {
  readonly #place: Place;
  readonly #calls: UpdateCalls;
  readonly #work: WorkFolder;
  readonly #lock: { release(): void };
  #update: StagedUpdate | undefined;
  /** True from the beginning of a switch until it is over or undone. The staged files may be in the live folder then. */
  #isSwitching = true;

  /** @throws {UpdateError} IN_USE, BAD_WORK_FOLDER */
  constructor(place: Place, calls: UpdateCalls) {
    this.#place = place;
    this.#calls = calls;
    this.#work = new WorkFolder(place, calls);
    try {
      this.#lock = lockFolder(this.#work.path);
    } catch (cause) {
      if (!(cause instanceof FolderInUseError)) throw cause;
      const message = `another process is updating ${pathOfPlace(place)}; wait for it, or stop it`;
      throw new UpdateError('IN_USE', message, { cause });
    }
  }

  async recover(): Promise<HandOver | undefined> {
    const switched = await this.#work.recover();
    this.#isSwitching = switched !== undefined;
    return switched && handOverOf(this.#place, switched);
  }

  open(old: LiveRecord | undefined, next: StagedUpdateOptions['next']): OpenedUpdate {
    const update = this.#begin(old, next);
    const doubtful = update.survey().bytes;
    const { renamed, unwanted } = update.next;
    return { renamed, fileCount: unwanted.size, unwanted: unwanted.bytes, have: update.files.have.bytes, doubtful };
  }

  check(piece: number): boolean {
    return this.#staged.files.check(piece);
  }

  put(piece: number, bytes: Uint8Array): boolean {
    const { next, files } = this.#staged;
    if (!hash('sha1', bytes, 'buffer').equals(hashOfPiece(next.info, piece))) return false;
    files.put(piece, bytes);
    return true;
  }

  read(offset: number, into: Uint8Array): void {
    const { files } = this.#staged;
    if (files.read(offset, into)) return;
    const message = `${pathOfPlace(this.#place)} was changed while it was being updated`;
    throw Object.assign(new Error(message), { code: 'LOST_PIECES', pieces: files.takeLost() });
  }

  choose(unwanted: Uint8Array): void {
    const { next } = this.#staged;
    next.unwanted = Bitfield.fromWire(unwanted, next.info.files.length);
  }

  saveManifest(bytes: Uint8Array): string {
    this.#staged.next.setManifest(bytes);
    return manifestHash(bytes);
  }

  doubtAll(): void {
    this.#staged.files.doubtAll();
  }

  async finish(version: Uint8Array | undefined): Promise<HandOver | { readonly lost: number[] }> {
    const update = this.#staged;
    this.#isSwitching = true;
    const finished = await update.finish(version);
    this.#isSwitching = !('lost' in finished);
    return finished;
  }

  async previous(): Promise<string | undefined> {
    return (await this.#work.previous())?.sha1;
  }

  async revert(old: LiveRecord): Promise<HandOver & { readonly lacking: string[] }> {
    const previous = (await this.#work.previous())!;
    const update = this.#begin(old, recordOf(previous));
    this.#isSwitching = true;
    return await update.revert(previous);
  }

  handedOver(): void {
    this.#work.close();
    this.#update = undefined;
    this.#isSwitching = false;
  }

  async unlock(drops: Dropped): Promise<boolean> {
    const work = this.#work;
    try {
      if (work.hasJournal) return true;
      if (drops !== 'nothing') work.dropStaged();
      if (drops === 'all') await work.dropVersions();
      work.clear();
    } finally {
      this.#lock.release();
    }
    for (const folder of work.disks.all) work.disks.removeIfEmpty(folder, [LOCK_FILE]);
    return false;
  }

  #begin(old: LiveRecord | undefined, next: StagedUpdateOptions['next']): StagedUpdate {
    this.#requireNoSwitch();
    this.#update = new StagedUpdate({ place: this.#place, work: this.#work, calls: this.#calls, old, next });
    return this.#update;
  }

  get #staged(): StagedUpdate {
    this.#requireNoSwitch();
    return this.#update!;
  }

  #requireNoSwitch(): void {
    const path = pathOfPlace(this.#place);
    if (this.#isSwitching) throw new FileError('UNWRITABLE', path, `the update of ${path} was interrupted; resume it`);
  }
}
