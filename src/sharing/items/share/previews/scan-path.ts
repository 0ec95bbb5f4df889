// The scan of a share, for commands that inspect a path before they have a peer.

import type { Source } from '../../../../peer/disk/tree/source.ts';
import type { ScanOptions } from '../../../../peer/store/create-torrent/source-files.ts';

export { type LeftOut, type Source, SourceError, type SourceErrorCode } from '../../../../peer/disk/tree/source.ts';
export { isSecretPath } from '../../../../peer/disk/tree/well-known-secrets.ts';

/** @throws {SourceError} */
export async function scanPath(path: string, options: ScanOptions): Promise<Source> {
  // Most commands with --background scan nothing themselves.
  const { findSource } = await import('../../../../peer/store/create-torrent/source-files.ts');
  return await findSource(path, options);
}
