// A hand-out is a delivered path with all its corrections. Its offers carry its ID, and a hand-in repeats that ID. The
// peer that gets the answers need not be the command that has sent the path, so all peers of a user share these notes.
// Each path has one file, which is named after the first half of its IDs.

import { readFileSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { codeOf } from '../../../runtime/coded-error.ts';
import { PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { replaceFile } from '../../../runtime/files/replace-file.ts';
import { KeyedQueue } from '../../../runtime/queue.ts';
import type { Scope } from '../../../runtime/scope.ts';

export const HAND_OUT_ID_BYTES = 16;
/** Each half of an ID has this many hexadecimal digits. */
const HALF_DIGITS = HAND_OUT_ID_BYTES;
const ID_PATTERN = /^[0-9a-f]{32}$/;
/** It is part of the names of the files, so that no release writes to those of another format. */
const FORMAT = 1;
/** For each path: a school year of daily classes. */
const MAX_HAND_OUTS = 500;
/** For each hand-out. */
const MAX_TARGETS = 1_000;

export interface HandOut {
  /** 32 digits. The first half is the same for all hand-outs of a path, and does not reveal that path. */
  readonly id: string;
  readonly path: string;
  /** The targets of all its commands. */
  readonly to: readonly string[];
  /** Its first command, Unix time in milliseconds. */
  readonly since: number;
  /**
   * Machines keep one copy of each series, because it is part of the key and of the sha1. Each new class has its own.
   * The first is empty.
   */
  readonly series: string;
  /** True once the user has ended or removed its delivery. */
  readonly isEnded?: boolean | undefined;
  /** True if it was sent for people to write in, with `keepEdits`. */
  readonly keepsEdits?: boolean | undefined;
  /** True if the path is inside an item that this user has received. */
  readonly isAnswer?: boolean | undefined;
}

/** What the user means by sending a path again. By default it is a correction, which counts anew after `end`. */
export type SentAgain = 'correction' | 'new-class';

export interface HandOutCommand extends Pick<HandOut, 'to' | 'keepsEdits' | 'isAnswer'> {
  readonly again?: SentAgain | undefined;
  /** From `seriesFor`. By default that of the last command. */
  readonly series?: string | undefined;
  /** By default now. */
  readonly since?: number | undefined;
}

/** If the disk fails, the log says so, and answers are not counted. */
export class HandOuts {
  readonly #folder: string;
  readonly #tagOf: (path: string) => string;
  readonly #scope: Scope;
  readonly #writes = new KeyedQueue<string>();

  /** @param tagOf returns a secret hash of a path, in hexadecimal digits */
  constructor(folder: string, tagOf: (path: string) => string, scope: Scope) {
    this.#folder = folder;
    this.#tagOf = tagOf;
    this.#scope = scope;
  }

  /** Returns the hand-outs of a path. The last one is the present one. */
  of(path: string): HandOut[] {
    return this.#read(this.#tagOf(path));
  }

  /** Returns all hand-outs of the path that has this one; none if the ID is not from this user. */
  beside(id: string): HandOut[] {
    const all = ID_PATTERN.test(id) ? this.#read(id) : [];
    return all.some((each) => each.id === id) ? all : [];
  }

  /** Returns whether people were meant to write in a hand-out, and its path has been given to a new class since. */
  hasLaterClass(id: string): boolean {
    const all = this.beside(id);
    const own = all.find((each) => each.id === id);
    const present = all.at(-1);
    if (!own || own === present) return false;
    return own.keepsEdits === true || own.series !== present!.series;
  }

  /** Returns the series of the next version. It changes nothing, so a command that fails begins no class. */
  seriesFor(path: string, again: SentAgain | undefined): string {
    return again === 'new-class' ? this.#randomHalf() : (this.of(path).at(-1)?.series ?? '');
  }

  /** Records a command. @throws the system's error, but only if a new class cannot be saved */
  async note(path: string, command: HandOutCommand): Promise<void> {
    const { to, keepsEdits, isAnswer, again, series, since } = command;
    const saved = this.#change(path, (all) => {
      const last = all.at(-1);
      const wanted = series ?? last?.series ?? '';
      if (last?.series === wanted && (!last.isEnded || again === 'correction')) {
        const targets = [...new Set([...last.to, ...to])].slice(-MAX_TARGETS);
        return all.with(-1, { ...last, to: targets, keepsEdits: last.keepsEdits || keepsEdits, isEnded: undefined });
      }
      const id = this.#tagOf(path).slice(0, HALF_DIGITS) + this.#randomHalf();
      const now = Math.floor(this.#scope.clock.unixMs());
      return [...all, { id, path, to, since: since ?? now, series: wanted, keepsEdits, isAnswer }].slice(
        -MAX_HAND_OUTS,
      );
    });
    await (again === 'new-class' ? saved : saved.catch(this.#warn));
  }

  /** The next command for this path begins another hand-out, unless the user calls it a correction. */
  async end(path: string): Promise<void> {
    const ended = (all: HandOut[]) => (all.length === 0 ? all : all.with(-1, { ...all.at(-1)!, isEnded: true }));
    await this.#change(path, ended).catch(this.#warn);
  }

  #change(path: string, change: (all: HandOut[]) => HandOut[]): Promise<void> {
    return this.#writes.run(path, async () => {
      const before = this.#load(this.#tagOf(path));
      const text = JSON.stringify(change(before));
      if (text === JSON.stringify(before)) return;
      await mkdir(this.#folder, { recursive: true, mode: PRIVATE_FOLDER });
      await replaceFile(this.#fileOf(this.#tagOf(path)), text, { isSynced: true, hasOtherWriters: true });
    });
  }

  #read(idOrTag: string): HandOut[] {
    try {
      return this.#load(idOrTag);
    } catch (error) {
      this.#warn(error as Error);
      return [];
    }
  }

  /** A missing or damaged file has none, and may be replaced. @throws the system's error */
  #load(idOrTag: string): HandOut[] {
    try {
      const stored: unknown = JSON.parse(readFileSync(this.#fileOf(idOrTag), 'utf8'));
      return Array.isArray(stored) ? stored.filter(isHandOut) : [];
    } catch (error) {
      if (codeOf(error) === 'ENOENT' || error instanceof SyntaxError) return [];
      throw error;
    }
  }

  #fileOf(idOrTag: string): string {
    return join(this.#folder, `${idOrTag.slice(0, HALF_DIGITS)}.${FORMAT}.json`);
  }

  #randomHalf(): string {
    return this.#scope.random.bytes(HALF_DIGITS / 2).toString('hex');
  }

  readonly #warn = ({ message }: Error): void => {
    this.#scope.logger.warn(`cannot use ${this.#folder}, so hand-ins may not be counted: ${message}`);
  };
}

function isHandOut(value: unknown): value is HandOut {
  const { id, path, to, since, series } = (value ?? {}) as Partial<HandOut>;
  if (!Array.isArray(to) || typeof since !== 'number' || !ID_PATTERN.test(String(id))) return false;
  return [path, series, ...to].every((text) => typeof text === 'string');
}
