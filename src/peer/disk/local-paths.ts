import { type PathRules, PORTABLE_PATHS, POSIX_PATHS } from '../../bittorrent/torrent-paths.ts';

/** The names that this system allows on any disk. A download's disk may allow fewer (`disk-rules.ts`). */
export const LOCAL_PATHS: PathRules = process.platform === 'win32' ? PORTABLE_PATHS : POSIX_PATHS;
