// A machine lets only one key update what it has received: that of the path which delivered it first. To update it from
// another folder, the sender must remember which path that was. All peers of a user share these notes, in one small file
// for each delivered name.

import { hash } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { codeOf } from '../../../runtime/coded-error.ts';
import { PRIVATE_FILE, PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { replaceFile } from '../../../runtime/files/replace-file.ts';
import { KeyedQueue } from '../../../runtime/queue.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { Version } from '../../base/versions/version.ts';
import { EPOCH_LEAD_MS } from './version-counter.ts';

/** It is part of the names of the files, so that no release writes to those of another format. */
const FORMAT = 1;
/** The file with the Unix time in milliseconds from which deliveries are noted. */
const SINCE_FILE = 'since';
/** For one name. */
export const MAX_LINEAGES = 64;
/** Targets of one lineage, and its machines of each kind. */
const MAX_NAMES = 1_000;

export interface DeliveredName {
  readonly name: string;
  readonly audience: 'public' | 'sent';
}

/** The deliveries of one name that one key has signed. */
export interface Lineage {
  /** The path that the key belongs to. It need not exist any more. */
  readonly origin: string;
  /** The path of the last delivery. */
  readonly source: string;
  readonly to: readonly string[];
  /** True once a delivery was an update or a mirror. */
  readonly isExact: boolean;
  /** The machines that have saved it under its own name. */
  readonly heldBy: readonly string[];
  /** The machines where something else has that name. */
  readonly blockedAt: readonly string[];
}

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

  noteDelivery(name: DeliveredName, delivery: Omit<Lineage, 'heldBy' | 'blockedAt'>): Promise<void> {
    return this.#change(name, (all) => {
      const index = all.findIndex(({ origin }) => origin === delivery.origin);
      if (index < 0) return [...withRoom(all), { ...delivery, heldBy: [], blockedAt: [] }];
      const known = all[index];
      const isExact = known.isExact || delivery.isExact;
      return all.with(index, { ...known, source: delivery.source, to: union(known.to, delivery.to), isExact });
    });
  }

  noteOutcome(name: DeliveredName, origin: string, machine: string, isHeld: boolean): Promise<void> {
    const listed = (names: readonly string[], isListed: boolean) =>
      isListed ? union(names, [machine]) : names.filter((each) => each !== machine);
    return this.#change(name, (all) =>
      all.map((each) => {
        if (each.origin !== origin) return each;
        return { ...each, heldBy: listed(each.heldBy, isHeld), blockedAt: listed(each.blockedAt, !isHeld) };
      }),
    );
  }

  /** Call this before a path gets a version. */
  begin(): Promise<void> {
    return this.#create(SINCE_FILE, String(Math.floor(this.#scope.clock.unixMs())));
  }

  /** Returns whether a release up to 0.5.0 has shared the path of a version. Those noted no deliveries. */
  async mayLackNotes({ epochMs }: Version): Promise<boolean> {
    const sinceMs = await this.#read(SINCE_FILE).catch(this.#warn);
    return sinceMs === undefined || epochMs - EPOCH_LEAD_MS < Number(sinceMs);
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

function union(known: readonly string[], added: readonly string[]): string[] {
  return [...new Set([...known, ...added])].slice(-MAX_NAMES);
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
