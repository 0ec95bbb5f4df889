// Tells which paths of a source may have changed. What has changed is always read from the disk.

import { type FSWatcher, type WatchEventType, watch } from 'node:fs';
import { realpath, stat } from 'node:fs/promises';
import { basename, dirname, join, sep } from 'node:path';
import type { Clock } from '../../../../runtime/clock.ts';
import { IGNORE_FILE, ignoreRules } from '../../../disk/tree/ignore-rules.ts';
import type { Source } from '../../../disk/tree/source.ts';

/**
 * These systems watch a whole tree with one call. Elsewhere, Node's `recursive` takes a watch for each file, excluded
 * ones too, so we watch each shared folder ourselves.
 */
const WATCHES_TREES = process.platform === 'darwin' || process.platform === 'win32';
/** Folders that are looked at together, before other work may run. */
const BATCH = 128;
/** A folder that is gone or closed by now needs no watch: its parent reports that. */
const HARMLESS = new Set(['ENOENT', 'ENOTDIR', 'EACCES', 'EPERM']);

/** Linux drops events without notice once 16,384 are waiting, and those that have waited all arrive in one burst. */
const OVERFLOW_EVENTS = 10_000;

/** Stands for the whole source, in place of a path inside it. */
export const EVERYTHING = '';

/** Gets a path inside the source, with slashes; undefined if events may have been lost. */
export type ChangeListener = (path: string | undefined) => void;

/** `fs.watch`, or what a test puts in its place. */
export type WatchFolder = (
  folder: string,
  options: { readonly recursive: boolean },
  listener: (type: WatchEventType, name: string | null) => void,
) => FSWatcher;

/** A folder to watch: one of the source, or one that contains the source under these names. */
type Target = { readonly folder: string } & (
  | { readonly path: readonly string[] }
  | { readonly names: readonly string[] }
);

export class ChangeEvents {
  /** The system's code, such as ENOSPC, if some folders have no watch. */
  failure: string | undefined;
  readonly #clock: Clock;
  readonly #onChange: ChangeListener;
  readonly #watchFolder: WatchFolder;
  /**
   * By the path of the folder. A watch follows its folder when that is moved, so each one remembers which folder it
   * has.
   */
  readonly #watches = new Map<string, { readonly identity: string; readonly watcher: FSWatcher }>();
  #isIgnored: (path: readonly string[], isFolder: boolean) => boolean = () => false;
  #eventsInBurst = 0;

  constructor(onChange: ChangeListener, clock: Clock, watchFolder: WatchFolder = watch) {
    this.#clock = clock;
    this.#onChange = onChange;
    this.#watchFolder = watchFolder;
  }

  /**
   * Watches the folders of a scan, and no others. Calls must not overlap.
   * @returns whether all of them were watched already, so that no change before or during the scan went unheard
   */
  async cover(source: Source): Promise<boolean> {
    this.#isIgnored = ignoreRules(source);
    const targets = await targetsOf(source);
    const wanted = new Set(targets.map(({ folder }) => folder));
    for (const folder of this.#watches.keys()) if (!wanted.has(folder)) this.#drop(folder);
    this.failure = undefined;
    let wasCovered = true;
    for (let at = 0; at < targets.length && this.failure === undefined; at += BATCH) {
      const batch = targets.slice(at, at + BATCH);
      const identities = await Promise.all(batch.map(identityOf));
      for (const [index, target] of batch.entries()) {
        if (this.#watches.get(target.folder)?.identity === identities[index]) continue;
        wasCovered = false;
        this.#add(target, identities[index]);
      }
    }
    return wasCovered;
  }

  /** Ends all watches, until the next `cover`. */
  close(): void {
    for (const folder of this.#watches.keys()) this.#drop(folder);
  }

  #add(target: Target, identity: string): void {
    const { folder } = target;
    this.#drop(folder);
    try {
      const options = { recursive: WATCHES_TREES && 'path' in target };
      const watcher = this.#watchFolder(folder, options, (type, name) => this.#hear(target, type, name));
      watcher.on('error', () => {
        this.#drop(folder);
        this.#onChange(EVERYTHING);
      });
      this.#watches.set(folder, { identity, watcher });
    } catch (error) {
      const { code = 'UNKNOWN' } = error as NodeJS.ErrnoException;
      if (!HARMLESS.has(code)) this.failure = code;
    }
  }

  #hear(target: Target, type: WatchEventType, name: string | null): void {
    if (this.#eventsInBurst++ === 0) this.#clock.soon(() => (this.#eventsInBurst = 0));
    if (this.#eventsInBurst === OVERFLOW_EVENTS) this.#onChange(undefined);
    if (name !== null && !this.#concernsSource(target, type, name)) return;
    // A new folder can get the inode of a deleted one, and not every disk records times of birth.
    if (name !== null && type === 'rename') this.#drop(join(target.folder, name));
    const isNamed = name !== null && 'path' in target && basename(name) !== IGNORE_FILE;
    this.#onChange(isNamed ? [...target.path, ...name.split(sep)].join('/') : EVERYTHING);
  }

  #concernsSource(target: Target, type: WatchEventType, name: string): boolean {
    if ('names' in target) return target.names.some((each) => each.normalize() === name.normalize());
    const path = [...target.path, ...name.split(sep)];
    if (path.at(-1) === IGNORE_FILE) return true;
    // The event does not say whether a new name is a folder.
    return !this.#isIgnored(path, false) || (type === 'rename' && !this.#isIgnored(path, true));
  }

  #drop(folder: string): void {
    this.#watches.get(folder)?.watcher.close();
    this.#watches.delete(folder);
  }
}

/** The folder around the source shows when it is replaced, as editors do with a file. */
async function targetsOf({ folder, name, folders }: Source): Promise<Target[]> {
  const top = join(folder, name);
  const real = await realpath(top).catch(() => top);
  const around = Map.groupBy([top, real], (path) => dirname(path));
  return [
    ...around.entries().map(([parent, paths]) => ({ folder: parent, names: paths.map((path) => basename(path)) })),
    ...(WATCHES_TREES ? folders.slice(0, 1) : folders).map(({ path }) => ({ folder: join(top, ...path), path })),
  ];
}

function identityOf(target: Target): Promise<string> {
  return stat(target.folder, { bigint: true }).then(
    ({ dev, ino, birthtimeNs }) => `${dev} ${ino} ${birthtimeNs} ${'names' in target ? target.names.join('/') : ''}`,
    () => 'none',
  );
}
