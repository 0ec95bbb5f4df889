import { compareTables } from '../../../bittorrent/files/compare-tables.ts';
import { outsideRuns } from '../../../bittorrent/files/file-runs.ts';
import { hasName } from '../../../bittorrent/files/table-paths.ts';
import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import { type RenamedPaths, storablePaths } from '../../../peer/disk/disk-names.ts';
import type { Place } from '../../../peer/disk/place.ts';
import { parentOf } from '../../../peer/disk/slashed-paths.ts';
import { isLikeWorkFolder, mayBeWorkFolder } from '../../../peer/disk/tree/own-names.ts';
import { infoSavedAs, storedInfo, takeInfo } from '../../../peer/store/base/content-info.ts';
import type { LiveRecord, VersionRecord } from '../../../peer/store/database/version-records.ts';
import type { LiveFiles } from './live-files.ts';
import { LiveVersion } from './live-version.ts';
import { LocalVersion } from './local-version.ts';

/** Without `renamed`, the paths are chosen for this disk. Without `unwanted`, the user's choice of files carries over. */
export type NextRecord = Omit<VersionRecord, 'renamed'> & { readonly renamed?: RenamedPaths | undefined };

const NO_ENTRIES = { bytes: new Uint8Array(0), rows: [], slots: undefined };
/** A download that has not begun. */
const NOTHING_THERE = {
  manifest: undefined,
  manifestHash: undefined,
  version: undefined,
  renamed: new Map(),
  isApplied: false,
  isAssumed: true,
  pieceOffsets: [],
  lists: { stamps: NO_ENTRIES, made: NO_ENTRIES },
};

/**
 * Returns the two versions of an update, with the paths that their files have in its place.
 * @param stored undefined for a first version
 */
export function bothVersions(
  place: Place,
  stored: LiveRecord | undefined,
  wanted: NextRecord,
  live: LiveFiles,
): { readonly old: LiveVersion; readonly next: LocalVersion } {
  const record = stored ?? { ...wanted, ...NOTHING_THERE };
  const old = new LiveVersion(place, record, live, infoSavedAs(torrentOf(record), place.savedAs, record.renamed));
  const torrent = torrentOf(wanted);
  const choosePaths = () =>
    stored && hasOnlyKnownNames(torrent, old)
      ? new Map()
      : storablePaths({ info: torrent, ...place, former: new Map() });
  const renamed = wanted.renamed ?? choosePaths();
  const next = new LocalVersion(place, { ...wanted, renamed }, infoSavedAs(torrent, place.savedAs, renamed));
  if (!wanted.unwanted) carryChoiceOver(old, next);
  return { old, next };
}

/** Most versions bring no new name, and trying all names on the disk takes time. */
function hasOnlyKnownNames({ name, files }: ContentInfo, old: LiveVersion): boolean {
  if (old.renamed.size > 0 || name !== old.savedAs) return false;
  const unknown = outsideRuns(compareTables(old.info.files, files), files.length);
  if (unknown.some((index) => files.isStored(index))) return false;
  // The old version may have such a name unchanged; see `outsideWorkFolders`.
  return !hasName(files, isLikeWorkFolder, mayBeWorkFolder);
}

/** A new file is wanted, unless the nearest folder that the old version has holds only unwanted files. */
function carryChoiceOver(old: LiveVersion, next: LocalVersion): void {
  if (old.unwanted.count === 0) return;
  const hasWanted = new Map<string, boolean>();
  for (const index of old.indexes) {
    for (let path = old.pathOf(index); path !== ''; path = parentOf(path)) {
      hasWanted.set(path, hasWanted.get(path) || !old.unwanted.has(index));
    }
  }
  for (const index of next.indexes) {
    let path = next.pathOf(index);
    while (path !== '' && !hasWanted.has(path)) path = parentOf(path);
    if (hasWanted.get(path) === false) next.unwanted.add(index);
  }
}

function torrentOf({ sha1, metainfo, info }: Pick<VersionRecord, 'sha1' | 'metainfo' | 'info'>): ContentInfo {
  return info ? takeInfo(info) : storedInfo({ sha1, metainfo });
}
