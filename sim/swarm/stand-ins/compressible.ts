import { looksCompressible as look } from '../../../src/peer/swarm/compression/compressible.ts';
import { isFiller } from '../world/payload.ts';

export * from '../../../src/peer/swarm/compression/compressible.ts';

/** Filler stands for random bytes. */
export function looksCompressible(bytes: Uint8Array): boolean {
  return !isFiller(bytes) && look(bytes);
}
