// A folder remembers what its shares have left out. All peers of a user share these notes, one small file for each
// folder. So they also cover commands that had a peer of their own, and they outlast the folder's entry in a list.

import { hash } from 'node:crypto';
import { mkdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { codeOf } from '../../../runtime/coded-error.ts';
import { PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { replaceFile } from '../../../runtime/files/replace-file.ts';
import { KeyedQueue } from '../../../runtime/queue.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { VERSIONS_FOLDER } from '../../content/signing/version-counter.ts';
import type { SourceChoices, Tick } from '../../disk/tree/source.ts';
import type { Entry } from '../../paths/entry.ts';
import { realFolder } from '../peer-folder.ts';

/** It is part of the names of the files, so that no release writes to those of another format. */
const FORMAT = 1;
/** In `VERSIONS_FOLDER`. */
const CHOICES_FOLDER = 'choices';
/** For one folder. The last note with exclusions stays, however old it is. */
const MAX_NOTES = 16;

export interface ChoiceNote extends SourceChoices {
  /** The version that was made with exactly these choices. Missing if it may have had further ones. */
  readonly sha1?: string | undefined;
}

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
  const { sha1, exclude, ticks, followLinks } = saved.source;
  return [{ sha1, exclude, ticks, followLinks }];
}

/** No method rejects. */
export class ChoiceNotes {
  readonly #folder: string;
  readonly #warn: (message: string) => void;
  /** By file. */
  readonly #writes = new KeyedQueue<string>();

  /** @param userFolder the folder for the data of all peers of the user */
  constructor(userFolder: string, warn: (message: string) => void) {
    this.#folder = join(userFolder, VERSIONS_FOLDER, CHOICES_FOLDER);
    this.#warn = warn;
  }

  /** Returns the notes of a folder, the latest last. @param path absolute */
  async of(path: string): Promise<ChoiceNote[]> {
    const file = this.#fileOf(path);
    try {
      return parseNotes(await readFile(file, 'utf8'));
    } catch (error) {
      const isMissing = codeOf(error) === 'ENOENT' || codeOf(error) === 'ENOTDIR';
      if (!isMissing)
        this.#warn(`cannot read from ${file} what was excluded from ${path}: ${(error as Error).message}`);
      return [];
    }
  }

  /**
   * Notes the choices of a share.
   * @param willOffer a correction is refused without the note, so it must then survive a power cut
   */
  async add(path: string, { sha1, exclude = [], ticks, followLinks }: ChoiceNote, willOffer = false): Promise<void> {
    await this.#change(path, willOffer, (notes) => {
      const same = sha1 === undefined ? undefined : notes.find((each) => each.sha1 === sha1);
      // Two commands for the same files have one delivery. A pattern of the first may be meant for a file that comes later.
      const earlier = same?.exclude?.filter((pattern) => !exclude.includes(pattern)) ?? [];
      const note = { sha1, exclude: [...earlier, ...exclude], ticks: ticks ?? same?.ticks, followLinks };
      return [...notes.filter((each) => each !== same), note];
    });
  }

  /** For migrations. @returns whether the changed notes are on the disk */
  rewrite(path: string, change: (notes: ChoiceNote[]) => ChoiceNote[]): Promise<boolean> {
    return this.#change(path, true, change);
  }

  #change(path: string, mustSync: boolean, change: (notes: ChoiceNote[]) => ChoiceNote[]): Promise<boolean> {
    const file = this.#fileOf(path);
    return this.#writes.run(file, async () => {
      const before = await this.of(path);
      const all = change(before);
      const excluding = all.findLast(hasExclusions);
      const text = JSON.stringify(all.filter((each, at) => each === excluding || at >= all.length - MAX_NOTES));
      if (isDeepStrictEqual(JSON.parse(text), before)) return true;
      try {
        await mkdir(dirname(file), { recursive: true, mode: PRIVATE_FOLDER });
        // Most folders have no exclusions, and their shares should not wait for the disk.
        await replaceFile(file, text, { isSynced: mustSync || excluding !== undefined, hasOtherWriters: true });
        return true;
      } catch (error) {
        if (excluding) this.#warn(`cannot remember what is excluded from ${path}: ${(error as Error).message}`);
        return false;
      }
    });
  }

  /** A folder has the same notes through every link that leads to it. */
  #fileOf(path: string): string {
    return join(this.#folder, `${hash('sha256', realFolder(path))}.${FORMAT}`);
  }
}

/** Ticks count even if all are set: they say that the user has taken an exclusion back. */
export function hasExclusions({ exclude = [], ticks = [] }: SourceChoices): boolean {
  return exclude.length + ticks.length > 0;
}

/** @throws if the text is damaged */
function parseNotes(text: string): ChoiceNote[] {
  const notes = JSON.parse(text);
  const isTick = ({ path, isTicked }: Tick) => typeof path === 'string' && typeof isTicked === 'boolean';
  const isNote = ({ exclude = [], ticks = [] }: ChoiceNote) =>
    exclude.every((pattern) => typeof pattern === 'string') && ticks.every(isTick);
  if (!Array.isArray(notes) || !notes.every(isNote)) throw new Error('the file is damaged');
  return notes;
}
