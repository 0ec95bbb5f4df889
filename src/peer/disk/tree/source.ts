import { MAX_METAINFO_BYTES } from '../../../bittorrent/metainfo.ts';
import { CodedError } from '../../../runtime/coded-error.ts';
import type { Manifest, ManifestFolder } from '../../base/manifest/manifest.ts';
import type { FileCopies, FollowedLinks } from '../file-layer.ts';
import type { FoundFile, FoundFiles } from './found-files.ts';
import type { OwnData } from './own-data.ts';

// The library declares the first three types too, and explains them (../../../sharing/base/peer-control.ts).

export interface SourceChoices {
  readonly exclude?: readonly string[] | undefined;
  /** Inside the shared folder, with slashes. The empty path stands for that folder. */
  readonly include?: readonly string[] | undefined;
  readonly followLinks?: boolean | undefined;
  /** Only previews have these. They overrule `exclude` and `remembered`, but no ignore file. */
  readonly ticks?: readonly Tick[] | undefined;
  /** The private paths that the user has named for the version that this one corrects. Unlike `include`, they lift no exclusion. */
  readonly named?: readonly string[] | undefined;
  /** What earlier commands have excluded. */
  readonly remembered?: readonly Exclusions[] | undefined;
}

export interface LeftOut {
  readonly path: string;
  readonly reason: LeftOutReason;
}

export type LeftOutReason =
  | 'unreadable'
  | 'invalid-name'
  | 'outside-link'
  | 'broken-link'
  | 'link-loop'
  | 'special-file'
  | 'temporary'
  | 'own-data'
  | 'secret'
  | 'received'
  | 'busy'
  | 'changed'
  | 'excluded'
  | 'excluded-before'
  | 'ignored';

/** The state of a tick box in a preview. See `Ticks`. */
export interface Tick {
  /** A literal path inside the shared folder, with slashes. The empty one stands for all of it. */
  readonly path: string;
  readonly isTicked: boolean;
}

/** What one command has excluded. See `exclusions.ts`. */
export interface Exclusions {
  /** The absolute path by which it has named the folder. Patterns may begin with a part of it. */
  readonly root: string;
  readonly exclude: readonly string[];
  readonly ticks: readonly Tick[];
  /** True if it comes from the folders above and below. Each command reads those anew, so that a lift there counts here. */
  readonly isInherited?: boolean | undefined;
}

export interface ScanChoices extends SourceChoices {
  /** True if only chosen machines get it. The secrets of other programs then go along, as with scp. */
  readonly isSent?: boolean | undefined;
  /** Counts each path as named, unless it is our own data. */
  readonly namesAll?: boolean | undefined;
  readonly own?: OwnData | undefined;
  /** Patterns that have no effect while their ignore file begins with them, because they are not the user's. */
  readonly handedOut?: readonly IgnoreFile[] | undefined;
}

/** A file or folder to share, as it was found on the disk. */
export interface Source extends Pick<Manifest, 'folders' | 'links'> {
  /** The name of the torrent, which is the last name in the path, even if that is a link. */
  readonly name: string;
  /** The folder that contains the file or folder `name`. */
  readonly folder: string;
  /** Sorted by path, so that equal folders give equal torrents. */
  readonly files: FoundFiles;
  readonly folders: readonly FoundFolder[];
  /** Sorted by path. A folder stands for everything in it. */
  readonly leftOut: readonly LeftOut[];
  /** The links through which its files must be read; undefined if there are none. */
  readonly follows: FollowedLinks | undefined;
  /** For the busy files of a watched source: where their last quiet bytes are. */
  readonly copies?: FileCopies | undefined;
  /** The paths of `PrivatePaths` that it contains, because the user has named them. The empty one is the source itself. */
  readonly named: readonly LeftOut[];
  readonly choices: ScanChoices;
  /** Outer ones first. */
  readonly ignoreFiles: readonly IgnoreFile[];
}

export type { FoundFile };

export interface FoundFolder extends ManifestFolder {
  /** Changes with each entry that is added or removed; undefined if that is not certain (`FoundFile.isSettled`). */
  readonly stamp: string | undefined;
}

export interface IgnoreFile {
  /** The path of its folder inside the content. */
  readonly folder: readonly string[];
  readonly patterns: readonly string[];
}

export type SourceErrorCode =
  | 'NOT_FOUND'
  | 'NOT_READABLE'
  | 'EMPTY'
  | 'EXCLUDED'
  | 'OWN_DATA'
  | 'TOO_MANY_FILES'
  | 'LIST_TOO_LONG'
  | 'TOO_DEEP'
  | 'CHANGED'
  | 'ABORTED';

/** A file or folder cannot be shared. The message names it and says what to do. */
export class SourceError extends CodedError<SourceErrorCode> {
  override readonly name = 'SourceError';
}

export const SHARE_LESS = 'share its folders one by one, or pack it into an archive';

export function listTooLong(path: string): SourceError {
  return new SourceError(
    'LIST_TOO_LONG',
    `${path} cannot be shared: the list of its files, with their paths and hashes, is longer than the limit of ${MAX_METAINFO_BYTES >> 20} MiB; ${SHARE_LESS}`,
  );
}

/** Says why the system refuses access to a path. */
export function reasonOf({ code, message }: NodeJS.ErrnoException): string {
  return REASONS[code ?? ''] ?? message;
}

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file or folder; check the path',
  ENOTDIR: 'there is no such file or folder, because part of the path is not a folder; check the path',
  ELOOP: 'its links lead in a circle; check the path',
  EACCES: 'you have no permission to read it; make it readable, or share it as another user',
  EPERM: 'you have no permission to read it; make it readable, or share it as another user',
};
