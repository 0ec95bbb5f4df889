// Receivers up to release 0.6.0 let only one key update a name: that of the path which delivered it first. So the sender
// notes which key each of these machines has. Release 0.6.0 kept the same notes for all machines. All peers of a user
// share them, in one small file for each delivered name.

import { hash } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { codeOf } from '../../../runtime/coded-error.ts';
import { PRIVATE_FILE, PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { replaceFile } from '../../../runtime/files/replace-file.ts';
import { KeyedQueue } from '../../../runtime/queue.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { DeliveredName } from './delivered-paths.ts';

/** It is part of the names of the files, so that no release writes to those of another format. */
const FORMAT = 1;
/** For one name. */
const MAX_LINEAGES = 64;
/** Machines of one lineage. */
const MAX_NAMES = 1_000;

/** The deliveries of one name that one key has signed. */
export interface Lineage {
  /** The path that the key belongs to. It need not exist any more. */
  readonly origin: string;
  /** The path of the last delivery. */
  readonly source: string;
  /** True if that was an update. */
  readonly isExact: boolean;
  /** The machines that have saved it under its own name: their identities, or their names if 0.6.0 has noted them. */
  readonly heldBy: readonly string[];
  /** Only release 0.6.0 fills these two, and it requires them. */
  readonly to: readonly string[];
  readonly blockedAt: readonly string[];
}

type Holding = Pick<Lineage, 'origin' | 'source' | 'isExact'>;
type Change = (all: readonly Lineage[]) => readonly Lineage[];

/** No method rejects. If the disk fails, the log says so, and each path still updates its own deliveries. */
export class Lineages {
  readonly #folder: string;
  readonly #scope: Scope;
  readonly #writes = new KeyedQueue<string>();
  /** By file. The reports of a room share a few writes. */
  readonly #unsaved = new Map<string, Change[]>();
  /** The files that this process has passed to `#create`. */
  readonly #created = new Map<string, Promise<void>>();

  constructor(folder: string, scope: Scope) {
    this.#folder = folder;
    this.#scope = scope;
  }

  /** Returns the lineages of a name, the oldest first. */
  of(name: DeliveredName): Promise<readonly Lineage[]> {
    const file = fileOf(name);
    return this.#writes.run(file, () => this.#load(file)).catch((error) => this.#warn(error) ?? []);
  }

  /** Moves a machine to a lineage. @param holding undefined if it needs none any more */
  noteHolder(name: DeliveredName, holder: { machine: string; name: string }, holding?: Holding): Promise<void> {
    const isOther = (each: string) => each !== holder.machine && each !== holder.name;
    const isHeld = ({ origin, source, isExact }: Lineage) => isDeepStrictEqual({ origin, source, isExact }, holding);
    return this.#change(name, (before) => {
      const isNew = holding && !before.some(isHeld);
      const all = isNew ? [...withRoom(before), { ...holding, heldBy: [], to: [], blockedAt: [] }] : before;
      const after = all.map((each) => {
        const others = each.heldBy.filter(isOther);
        return { ...each, heldBy: isHeld(each) ? [...others, holder.machine].slice(-MAX_NAMES) : others };
      });
      // Nothing else remembers the paths of release 0.6.0.
      return after.filter(({ heldBy, to }) => heldBy.length + to.length > 0);
    });
  }

  noteWatched(path: string): Promise<void> {
    return this.#create(watchedFileOf(path), '');
  }

  /** Returns whether any peer of the user has published a path for followers. In doubt, one has. */
  wasWatched(path: string): Promise<boolean> {
    return this.#read(watchedFileOf(path)).then(
      (text) => text !== undefined,
      (error) => this.#warn(error) ?? true,
    );
  }

  #change(name: DeliveredName, change: Change): Promise<void> {
    const file = fileOf(name);
    this.#unsaved.set(file, [...(this.#unsaved.get(file) ?? []), change]);
    return this.#writes.run(file, () => this.#save(file)).catch(this.#warn);
  }

  async #save(file: string): Promise<void> {
    const changes = this.#unsaved.get(file);
    if (!changes) return;
    this.#unsaved.delete(file);
    const before = await this.#load(file);
    const after = changes.reduce((all, change) => change(all), before);
    const text = JSON.stringify(after);
    if (text === JSON.stringify(before)) return;
    // Most names are never updated, and should not wait for the disk.
    const isSynced = after.some(({ isExact }) => isExact);
    await mkdir(this.#folder, { recursive: true, mode: PRIVATE_FOLDER });
    await replaceFile(join(this.#folder, file), text, { isSynced, hasOtherWriters: true });
  }

  async #load(file: string): Promise<readonly Lineage[]> {
    const all = parseLineages((await this.#read(file)) ?? '[]');
    if (!all) this.#warn(new Error(`${file} is damaged`));
    return all ?? [];
  }

  /** Leaves an existing file as it is. */
  #create(file: string, text: string): Promise<void> {
    const create = async () => {
      await mkdir(this.#folder, { recursive: true, mode: PRIVATE_FOLDER });
      await writeFile(join(this.#folder, file), text, { flag: 'wx', mode: PRIVATE_FILE });
    };
    const failed = (error: Error) => (codeOf(error) === 'EEXIST' ? undefined : this.#warn(error));
    const created = this.#created.get(file) ?? create().catch(failed);
    this.#created.set(file, created);
    return created;
  }

  #read(file: string): Promise<string | undefined> {
    return readFile(join(this.#folder, file), 'utf8').catch((error) => {
      if (codeOf(error) !== 'ENOENT') throw error;
      return undefined;
    });
  }

  readonly #warn = ({ message }: Error): undefined => {
    this.#scope.logger.warn(`cannot use ${this.#folder}, so an update from another folder may fail: ${message}`);
  };
}

function fileOf({ name, audience }: DeliveredName): string {
  return `${hash('sha256', name)}.${audience}.${FORMAT}.json`;
}

function watchedFileOf(path: string): string {
  return `${hash('sha256', path)}.watched`;
}

/** Makes room for one more. A lineage that keeps machines up to date is the last to go. */
function withRoom(all: readonly Lineage[]): readonly Lineage[] {
  if (all.length < MAX_LINEAGES) return all;
  const dropped = all.find(({ isExact, heldBy }) => !isExact || heldBy.length === 0) ?? all[0];
  return all.filter((each) => each !== dropped);
}

/** Returns undefined if the text is damaged. */
function parseLineages(text: string): Lineage[] | undefined {
  const areTexts = (list: unknown) => Array.isArray(list) && list.every((each) => typeof each === 'string');
  const isLineage = ({ origin, source, to, heldBy, blockedAt }: Lineage) =>
    [[origin, source], to, heldBy, blockedAt].every(areTexts);
  try {
    const all = JSON.parse(text);
    return all.every(isLineage) ? all : undefined;
  } catch {
    return undefined;
  }
}
