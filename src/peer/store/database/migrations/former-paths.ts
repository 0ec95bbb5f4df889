import type { ContentLayout } from '../../../../bittorrent/content-layout.ts';
import { withValidPaths } from '../../../../bittorrent/files/table-paths.ts';
import { PORTABLE_PATHS } from '../../../../bittorrent/torrent-paths.ts';
import type { RenamedPaths } from '../../../disk/disk-names.ts';

/**
 * Returns the paths of a download that only releases before 0.3.0 have opened. They recorded none, and on macOS they
 * followed the rules of Windows on every disk.
 */
export function formerPaths({ files }: ContentLayout, platform = process.platform): RenamedPaths {
  if (platform !== 'darwin') return new Map();
  const repaired = withValidPaths(files.original, PORTABLE_PATHS);
  const differing = files.where((index) => repaired.insideOf(index) !== files.insideOf(index));
  return new Map(differing.map((index) => [index, repaired.pathOf(index).slice(1)]));
}
