import { formatMagnet, parseMagnet } from '../../../bittorrent/magnet.ts';
import { encodeVersion, uncheckedVersion } from '../../base/versions/version.ts';
import type { GetOptions } from '../../content/get-options.ts';
import type { WantedContent } from '../../content/wanted-content.ts';
import type { Place } from '../../disk/work-folders/place.ts';
import type { UpdateStyle } from '../../store/stage/staged-update.ts';

export type UpdateOptions = Omit<GetOptions, 'folder' | 'replaces' | 'beforeOpening'> & UpdateStyle;

export interface UpdateInOptions extends UpdateOptions {
  /** Called once the torrent has told the name, before the earlier download is looked up. */
  readonly onPlace?: (place: Place) => Promise<unknown>;
}

/** An update that has begun. It tells the next run where to look for a journal. Bytes are in base64. */
export interface UpdateJob extends Omit<UpdateStyle, 'trustsRecords'> {
  readonly folder: string;
  /** Undefined until the torrent has told it. */
  readonly savedAs?: string | undefined;
  /**
   * Wraps a job whose target is not named like its torrent. This hides the job from release 0.4.0, which would update
   * the wrong path.
   */
  readonly underOtherName?: { readonly saveAs: string; readonly job: UpdateJob } | undefined;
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

/** As a magnet link, a sent content would be announced after a restart. Its sender offers it again instead. */
export function toResume(wanted: WantedContent, options: UpdateOptions): Omit<UpdateJob, 'folder'> {
  const { infoHash, name, trackers, metainfo } = wanted;
  const { sent, version, publisher, isAtomic, onEdit } = options;
  if (sent) return {};
  return {
    magnet: formatMagnet({ infoHash, trackers, peers: [], ...(name !== undefined && { name }) }),
    metainfo: metainfo && Buffer.from(metainfo).toString('base64'),
    version: version && Buffer.from(encodeVersion(version)).toString('base64'),
    publisher,
    isAtomic,
    onEdit,
  };
}

/** Returns the job of an update that has not locked its path yet. */
export function jobIn(folder: string, wanted: WantedContent, options: UpdateOptions): UpdateJob {
  const { name, saveAs } = wanted;
  const job = { folder, ...toResume(wanted, options) };
  return saveAs === undefined || saveAs === name ? job : { folder, underOtherName: { saveAs, job } };
}

/** The reverse of `toResume` and `jobIn`. */
export function resumed(job: UpdateJob): { wanted: WantedContent; options: UpdateOptions } | undefined {
  const { folder: _, savedAs: __, mounts: ___, magnet, metainfo, version, ...options } = job.underOtherName?.job ?? job;
  if (magnet === undefined) return undefined;
  return {
    wanted: {
      ...parseMagnet(magnet),
      ...(job.underOtherName && { saveAs: job.underOtherName.saveAs }),
      ...(metainfo && { metainfo: Buffer.from(metainfo, 'base64') }),
    },
    options: { ...options, version: version ? uncheckedVersion(Buffer.from(version, 'base64')) : undefined },
  };
}
