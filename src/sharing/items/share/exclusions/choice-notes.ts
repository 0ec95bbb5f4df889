// A folder remembers what its shares have left out. All peers of a user share these notes, one small file for each
// folder. So they also cover commands that had a peer of their own, and they outlast the folder's entry in a list.

import { hash } from 'node:crypto';
import { mkdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { ExcludedPaths } from '../../../../peer/disk/tree/excluded-paths.ts';
import { addUp } from '../../../../peer/disk/tree/exclusions.ts';
import { type Exclusions, SourceError, type Tick } from '../../../../peer/disk/tree/source.ts';
import { codeOf } from '../../../../runtime/coded-error.ts';
import { PRIVATE_FOLDER } from '../../../../runtime/files/private-files.ts';
import { replaceFile } from '../../../../runtime/files/replace-file.ts';
import { KeyedQueue } from '../../../../runtime/queue.ts';
import type { Scope } from '../../../../runtime/scope.ts';
import { realFolder } from '../../../base/data-folder/peer-folder.ts';
import { folderChoicesOf } from '../../../base/folder-choices.ts';
import type { Entry } from '../../../entries/entry.ts';
import { VERSIONS_FOLDER } from '../../../versions/signing/version-counter.ts';
import { type ChoiceNote, hasExclusions, rememberedIn } from './starting-choices.ts';

/** It is part of the names of the files, so that no release writes to those of another format. */
const FORMAT = 1;
/** In `VERSIONS_FOLDER`. */
const CHOICES_FOLDER = 'choices';
/** For one folder. The last note with exclusions stays, however old it is. */
const MAX_NOTES = 16;

const byPeer = new WeakMap<Scope, ChoiceNotes>();

/** Returns the one object of a peer, which keeps its writes in order. @param userFolder see `ChoiceNotes` */
export function choiceNotesOf({ scope }: { readonly scope: Scope }, userFolder: string): ChoiceNotes {
  const notes = byPeer.get(scope) ?? new ChoiceNotes(userFolder, (message) => scope.logger.warn(message));
  byPeer.set(scope, notes);
  return notes;
}

/** Returns the choices of a watched path as a note; nothing for any other entry. */
export function watchedChoicesOf({ saved }: Entry): ChoiceNote[] {
  if (saved?.source?.role !== 'watch') return [];
  return [{ sha1: saved.source.sha1, ...folderChoicesOf(saved.source) }];
}

/** Only `remembered` and `inherited` reject. */
export class ChoiceNotes {
  readonly #folder: string;
  readonly #excluded: ExcludedPaths;
  readonly #warn: (message: string) => void;
  /** By file. */
  readonly #writes = new KeyedQueue<string>();

  /** @param userFolder the folder for the data of all peers of the user */
  constructor(userFolder: string, warn: (message: string) => void) {
    this.#folder = join(userFolder, VERSIONS_FOLDER, CHOICES_FOLDER);
    this.#excluded = new ExcludedPaths(userFolder);
    this.#warn = warn;
  }

  /** Returns the notes of a folder, the latest last. @param path absolute */
  async of(path: string): Promise<ChoiceNote[]> {
    return await this.#read(path).catch((error) => {
      this.#warn(error.message);
      return [];
    });
  }

  /**
   * Returns the exclusions that a share or send must apply.
   * @throws {SourceError} NOT_READABLE, because sharing without them would expose what they hide
   */
  async remembered(path: string): Promise<Exclusions[]> {
    return [...rememberedIn(await this.#read(path), path), ...(await this.inherited(path))];
  }

  /** Returns the part of `remembered` that comes from the folders above and below. @throws as `remembered` */
  async inherited(path: string): Promise<Exclusions[]> {
    const ticks = (await this.#excluded.inherited(path)).map((each) => ({ path: each, isTicked: false }));
    return ticks.length > 0 ? [{ root: path, exclude: [], ticks, isInherited: true }] : [];
  }

  /** Notes the choices of a share. */
  async add(path: string, note: ChoiceNote): Promise<void> {
    await this.rewrite(path, (notes) => {
      // Another command may have noted more while this one was hashing.
      const remembered = addUp([...(note.remembered ?? []), ...rememberedIn(notes, path)]);
      const others = notes.filter(({ sha1 }) => sha1 === undefined || sha1 !== note.sha1);
      return [...others, { ...note, root: path, remembered }];
    });
  }

  /** @returns whether the changed notes are on the disk */
  rewrite(path: string, change: (notes: ChoiceNote[]) => ChoiceNote[]): Promise<boolean> {
    const file = this.#fileOf(path);
    return this.#writes.run(file, async () => {
      const before = await this.of(path);
      const all = change(before);
      const excluding = all.findLast((note) => hasExclusions(note) || note.remembered?.length);
      const text = JSON.stringify(all.filter((each, at) => each === excluding || at >= all.length - MAX_NOTES));
      if (isDeepStrictEqual(JSON.parse(text), before)) return true;
      try {
        await mkdir(dirname(file), { recursive: true, mode: PRIVATE_FOLDER });
        // It is synced even without exclusions, because a file that a power cut has damaged stops the next share.
        await replaceFile(file, text, { hasOtherWriters: true });
        return true;
      } catch (error) {
        if (excluding) this.#warn(`cannot remember what is excluded from ${path}: ${(error as Error).message}`);
        return false;
      }
    });
  }

  async #read(path: string): Promise<ChoiceNote[]> {
    const file = this.#fileOf(path);
    try {
      return parseNotes(await readFile(file, 'utf8'));
    } catch (cause) {
      if (codeOf(cause) === 'ENOENT' || codeOf(cause) === 'ENOTDIR') return [];
      const problem = `cannot read from ${file} what was excluded from ${path}: ${(cause as Error).message}`;
      throw new SourceError('NOT_READABLE', `${problem}; delete that file, and repeat your exclusions`, { cause });
    }
  }

  /** A folder has the same notes through every link that leads to it. */
  #fileOf(path: string): string {
    return join(this.#folder, `${hash('sha256', realFolder(path))}.${FORMAT}`);
  }
}

/** @throws if the text is damaged */
function parseNotes(text: string): ChoiceNote[] {
  const notes = JSON.parse(text);
  const isTick = ({ path, isTicked }: Tick) => typeof path === 'string' && typeof isTicked === 'boolean';
  const isNote = ({ exclude = [], include = [], ticks = [], remembered = [] }: ChoiceNote): boolean =>
    [...exclude, ...include].every((text) => typeof text === 'string') &&
    ticks.every(isTick) &&
    remembered.every(isNote);
  if (!Array.isArray(notes) || !notes.every(isNote)) throw new Error('the file is damaged');
  return notes;
}
