import { hasHash as hasRealHash } from '../../../src/peer/store/base/piece-hash.ts';
import { isFiller } from '../world/payload.ts';

export * from '../../../src/peer/store/base/piece-hash.ts';

export function hasHash(bytes: Uint8Array, expected: Uint8Array): boolean {
  return isFiller(bytes) || hasRealHash(bytes, expected);
}
