// Until 0.8.0, a share could contain well-known secrets, backups and received files that the user had not named, and nothing recorded
// what had arrived by `send`.

import { join } from 'node:path';
import type { FileTable } from '../../../bittorrent/files/file-table.ts';
import type { OwnData } from '../../../peer/disk/tree/own-data.ts';
import { PrivatePaths, statsOf } from '../../../peer/disk/tree/private-paths.ts';
import { ReceivedLog, readReceived } from '../../../peer/disk/tree/received-items.ts';
import { realPathOf } from '../../../peer/disk/tree/source-links.ts';
import { foldersAbove } from '../../../peer/disk/tree/ticks.ts';
import { readMetainfo } from '../../../peer/store/base/local-metainfo.ts';
import type { Content } from '../../../peer/store/database/database.ts';
import { readOtherDatabase } from '../../../peer/store/database/stored-downloads.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { endsStep, inSlices, type Steps } from '../../../runtime/steps.ts';
import { reasonToHold } from '../reason-to-hold.ts';

interface Parts {
  readonly dataFolder: string;
  readonly own: OwnData;
  readonly clock: Clock;
}

/** Records the received items among the contents. Returns the reason for each share that must be held, by its sha1. */
export async function checkStored(
  stored: readonly Content[],
  { dataFolder, own, clock }: Parts,
): Promise<Record<string, string>> {
  const sql = 'SELECT sha1 FROM CONTENT JOIN SAVED USING (sha1) WHERE ifnull(shared, 0) & 1 = 0';
  const downloads = new Set(readOtherDatabase(dataFolder, (db) => db.prepare(sql).all()).map(({ sha1 }) => sha1));
  const items = stored.flatMap(itemOf);
  const log = own.receivers && new ReceivedLog(own.receivers[0]);
  for (const { sha1, path, isSent } of items) if (isSent && downloads.has(sha1)) await log?.notePath(path);
  const received = readReceived(own.receivers);
  const held: Record<string, string> = {};
  for (const { sha1, path, isSent, files } of items.filter((each) => !downloads.has(each.sha1))) {
    const top = realPathOf(path) ?? path;
    const list = new PrivatePaths(top, { own, isSent }, received);
    const found = await inSlices(privateIn(files, top, list), clock);
    if (!isSent && list.own.covers(top))
      held[sha1] = 'it is held, because it is a backup or a secret of Swarmkeeper; remove it from the list';
    else if (found.length > 0)
      held[sha1] = reasonToHold('secrets or files that came to you privately', { path, isSent, found });
  }
  return held;
}

function itemOf({ sha1, folder, savedAs, metainfo }: Content) {
  try {
    const { name, files, sent } = readMetainfo(metainfo).info;
    return [{ sha1, path: join(folder, savedAs ?? name), files, isSent: sent !== undefined }];
  } catch {
    // A torrent that cannot be read cannot be served either.
    return [];
  }
}

/** Returns the outermost private paths. It goes by the torrent, because the disk may be away. */
function* privateIn(files: FileTable, top: string, list: PrivatePaths): Steps<string[]> {
  const isPrivate = (path: string) => list.reasonFor(join(top, path), statsOf(join(top, path))) !== undefined;
  const folders = new Map([['', false]]);
  const found = new Set<string>();
  for (const index of files.stored()) {
    const path = files.insideOf(index);
    const outermost = [...foldersAbove(path)].findLast((folder) => folders.getOrInsertComputed(folder, isPrivate));
    if (outermost !== undefined) found.add(outermost);
    else if (path !== '' && isPrivate(path)) found.add(path);
    if (endsStep(index)) yield;
  }
  return [...found];
}
