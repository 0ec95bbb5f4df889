import { copyBytes as copy } from '../../../src/peer/disk/copy-bytes.ts';
import { isFiller } from '../world/payload.ts';

export function copyBytes(bytes: Uint8Array, into: Uint8Array, at: number): void {
  if (!isFiller(into)) copy(bytes, into, at);
}
