// A version may lack files only because they changed while it was sent (`ContentInfo.withheld`). The copies of them
// stay. No row describes these any more, so the work folder lists them. Otherwise a later version would take them for
// the user's own files.

import { readFileSync } from 'node:fs';
import { removeFile } from '../../../runtime/files/remove-file.ts';
import { replaceFileSync } from '../../../runtime/files/replace-file.ts';
import { orNothing } from '../../disk/system-errors.ts';
import { databaseOf } from '../../disk/work-folders/database-files.ts';
import { look } from '../../disk/work-folders/entries.ts';
import { storedInfo } from '../content-info.ts';
import { isPublishers } from '../ownership/owner.ts';
import type { LiveFiles } from './live-files.ts';
import type { LiveVersion } from './live-version.ts';
import type { LocalVersion } from './local-version.ts';

export interface WithheldCopy {
  /** As in a `Change`. */
  readonly path: string;
  /** Its path inside the torrent, which this disk may spell differently. */
  readonly inside: string;
  /** Its `markOf` while it had the publisher's bytes. Missing if the user had edited it. */
  readonly mark?: string | undefined;
}

export class WithheldCopies {
  /** Those that earlier updates have left, by their paths. */
  readonly earlier: ReadonlyMap<string, WithheldCopy>;
  readonly #list: string;
  readonly #old: LiveVersion;
  readonly #live: LiveFiles;
  /** Paths inside the torrent, by the paths of the files that this update leaves. */
  readonly #staying = new Map<string, string>();

  /** @param list the file in the work folder */
  constructor(list: string, old: LiveVersion, next: LocalVersion, live: LiveFiles) {
    this.#list = list;
    this.#old = old;
    this.#live = live;
    const isLeft = ({ path }: WithheldCopy) => old.indexOf(path) === undefined && live.seen(path)?.kind === 'file';
    // For a first version, the list is from a download that the user has removed.
    const saved = old.record.isAssumed ? [] : read(list);
    const listed = saved.filter((copy) => copy.path.startsWith(`${old.savedAs}/`) && isLeft(copy));
    this.earlier = new Map(listed.map((copy) => [copy.path, copy]));
    const withheld = new Set(next.info.withheld);
    if (withheld.size === 0) return;
    const stays = (path: string, inside: string) =>
      (withheld.has(inside) || withheld.has(databaseOf(inside) ?? '')) && next.indexOf(path) === undefined;
    for (const { path, inside } of listed) if (stays(path, inside)) this.#staying.set(path, inside);
    const { files } = old.renamed.size > 0 ? storedInfo({ sha1: old.sha1, metainfo: old.metainfo }) : old.info;
    for (const index of old.indexes) {
      const path = old.pathOf(index);
      const inside = files.insideOf(index);
      if (stays(path, inside)) this.#staying.set(path, inside);
    }
  }

  stays(path: string): boolean {
    return this.#staying.has(path);
  }

  has(path: string): boolean {
    return this.stays(path) || this.earlier.has(path);
  }

  /** Call this before the switch. The earlier ones stay in the list, because the switch may never happen. */
  save(): void {
    const copies = new Map(this.earlier);
    for (const [path, inside] of this.#staying) {
      const index = this.#old.indexOf(path);
      const seen = this.#live.lookAgain(path);
      if (index === undefined || seen?.kind !== 'file') continue;
      const owner = this.#old.ownerOf(index, seen);
      if (owner !== 'user') copies.set(path, { path, inside, mark: isPublishers(owner) ? seen.mark : undefined });
    }
    if (copies.size > 0) replaceFileSync(this.#list, JSON.stringify([...copies.values()]));
    else if (look(this.#list)) removeFile(this.#list);
  }
}

/** Without a readable list, the copies count as the user's files, which loses nothing. */
function read(list: string): WithheldCopy[] {
  const parsed: unknown = look(list) && orNothing(() => JSON.parse(readFileSync(list, 'utf8')));
  if (!Array.isArray(parsed)) return [];
  return parsed.filter((copy) => typeof copy?.path === 'string' && typeof copy.inside === 'string');
}
