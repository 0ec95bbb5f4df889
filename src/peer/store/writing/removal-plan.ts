// What removing an item with its files deletes, and what stays. Each part comes from the code that deletes it.

import { realpathSync } from 'node:fs';
import { join, relative } from 'node:path';
import { filesBelow } from '../../disk/files-below.ts';
import { pathOfPlace } from '../../disk/place.ts';
import { orNothing } from '../../disk/system-errors.ts';
import { storedInfo } from '../base/content-info.ts';
import type { PeerDatabase } from '../database/database.ts';
import { storedVersion } from '../database/earlier-version.ts';
import { PlannedFiles } from '../messages/planned-files.ts';
import type { FurtherFiles, PlannedRemoval, Removal, RemovalEffects } from '../messages/storage-messages.ts';
import type { OpenContents } from './open-contents.ts';

/** @throws {FileError} */
export function planRemoval(
  database: PeerDatabase,
  contents: OpenContents,
  removal: Removal,
  further: FurtherFiles<string>,
): Promise<PlannedRemoval<string>> {
  const { place, sha1s } = removal;
  return whileOpen(database, contents, removal, async () => {
    const planned = new PlannedFiles<string>();
    const real = orNothing(() => realpathSync(place.folder)) ?? place.folder;
    const there = database.savedAs(place.folder, place.savedAs);
    for (const sha1 of there.filter((each) => sha1s.includes(each))) {
      await contents.ending(sha1);
      // Those that leave later still protect their files.
      const gone = sha1s.slice(0, sha1s.indexOf(sha1) + 1);
      const deletable = (await contents.find(sha1)?.deletable(gone)) ?? [];
      // The download folder may be a link.
      for (const [path, kind] of deletable) planned.addPath(kind, join(place.folder, relative(real, path)));
    }
    for (const { kind, paths, areUnfinished } of further.groups) {
      for (const path of paths) planned.addPath(kind, path, areUnfinished);
    }
    const deleted = planned.all;
    // A shared folder may have millions of files, and all of them stay.
    const tops = deleted.length > 0 ? [pathOfPlace(place), ...further.folders] : [];
    const present = new Set(tops.values().flatMap((top) => filesBelow(top).map(({ path }) => path)));
    return { deleted, kept: [...present].filter((path) => !planned.has(path)) };
  });
}

/** @throws {FileError} */
export function removalEffects(
  database: PeerDatabase,
  contents: OpenContents,
  removal: Removal,
): Promise<RemovalEffects> {
  const { place, sha1s } = removal;
  return whileOpen(database, contents, removal, async () => {
    const there = database.savedAs(place.folder, place.savedAs);
    const isOriginal = (sha1: string): boolean => database.sharedAs(sha1) === 'originals';
    for (const sha1 of there) await contents.ending(sha1);
    return {
      vacatesPlace: there.every((sha1) => sha1s.includes(sha1)) && !there.every(isOriginal),
      editsBehindLink: there.flatMap((sha1) => contents.find(sha1)?.editsBehindLink()?.edited ?? []),
    };
  });
}

/** Opens the content that a repair has closed. The removal ends the repair, and then opens it in the same way. */
async function whileOpen<Result>(
  database: PeerDatabase,
  contents: OpenContents,
  { sha1, place }: Removal,
  use: () => Promise<Result>,
): Promise<Result> {
  const closed = sha1 === undefined || contents.find(sha1) ? undefined : storedVersion(database, sha1);
  if (!closed) return await use();
  const wanted = { sha1: closed.sha1, folder: closed.folder, metainfo: closed.metainfo };
  contents.open({ ...wanted, saveAs: place.savedAs }, storedInfo(wanted));
  try {
    return await use();
  } finally {
    contents.close(closed.sha1);
  }
}
