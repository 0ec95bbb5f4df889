// An update must survive a restart. This turns its request into JSON for the row of its entry, and back.

import { formatMagnet, type LinkUrls, parseMagnet } from '../../bittorrent/magnet.ts';
import { encodeVersion, uncheckedVersion } from '../../peer/base/versions/version.ts';
import type { ContentGetOptions } from '../../peer/content/get-options.ts';
import type { WantedContent } from '../../peer/content/wanted-content.ts';
import type { Place } from '../../peer/disk/place.ts';
import type { UpdateStyle } from './stage/staged-update.ts';

export type UpdateOptions = Omit<ContentGetOptions, 'folder' | 'replaces' | 'beforeOpening' | 'pendingUpdate'> &
  UpdateStyle &
  Pick<UpdateJob, 'mayBeFirst'>;

export interface UpdateInOptions extends UpdateOptions {
  /** Called once the torrent has told the name, before the earlier download is looked up. */
  readonly onPlace?: (place: Place) => Promise<unknown>;
}

/** An update that has begun. It tells the next run where to look for a journal. Bytes are in base64. */
export interface UpdateJob extends Omit<UpdateStyle, 'trustsRecords'>, LinkUrls {
  /** The path may have no version yet. Its files then count as copies, and any that differ stop the update. */
  readonly mayBeFirst?: boolean | undefined;
  /** What to download. Without it, the update is not resumed, but a switch that has begun is finished. */
  readonly magnet?: string | undefined;
  readonly metainfo?: string | undefined;
  /** As `encodeVersion` returns it. */
  readonly version?: string | undefined;
  /** The key that the user has named. */
  readonly publisher?: string | undefined;
  /** The mount point around the folder, which no content knows before the first version of `--atomic`. */
  readonly mounts?: readonly string[] | undefined;
}

/** An update that has not locked its path yet. */
export interface PendingUpdate extends UpdateJob {
  readonly folder: string;
  /** Default: the name in its torrent. */
  readonly saveAs?: string | undefined;
}

/** As a magnet link, a sent content would be announced after a restart. Its sender offers it again instead. */
export function toResume(wanted: WantedContent, options: UpdateOptions): UpdateJob {
  const { infoHash, name, trackers, metainfo, webSeeds, torrentUrls } = wanted;
  const { sent, version, publisher, isAtomic, onEdit, onReplaced, keepsUnchanged, mayBeFirst } = options;
  if (sent) return {};
  return {
    magnet: formatMagnet({ infoHash, trackers, peers: [], ...(name !== undefined && { name }) }),
    webSeeds,
    torrentUrls,
    metainfo: metainfo && Buffer.from(metainfo).toString('base64'),
    version: version && Buffer.from(encodeVersion(version)).toString('base64'),
    publisher,
    isAtomic,
    onEdit,
    onReplaced,
    keepsUnchanged,
    mayBeFirst,
  };
}

export function pendingUpdateOf(folder: string, wanted: WantedContent, options: UpdateOptions): PendingUpdate {
  return { ...toResume(wanted, options), folder, saveAs: wanted.saveAs };
}

/** The reverse of `toResume`. */
export function resumed(job: UpdateJob): { wanted: WantedContent; options: UpdateOptions } | undefined {
  const { mounts: _, magnet, webSeeds, torrentUrls, metainfo, version, ...options } = job;
  if (magnet === undefined) return undefined;
  return {
    wanted: {
      ...parseMagnet(magnet),
      ...(webSeeds && { webSeeds }),
      ...(torrentUrls && { torrentUrls }),
      ...(metainfo && { metainfo: Buffer.from(metainfo, 'base64') }),
    },
    options: { ...options, version: version ? uncheckedVersion(Buffer.from(version, 'base64')) : undefined },
  };
}
