// The peer shares an upload from its own copy, in a folder that the user has never seen.

import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { peer } from '../live/peer-live.ts';

export function isUploaded({ folder, isShared }: PeerContentView): boolean {
  return isShared === true && folder === peer.status.value!.uploads;
}

export function isUploadPath(path: string): boolean {
  return path.replace(/[\\/][^\\/]+$/, '') === peer.status.value!.uploads;
}
