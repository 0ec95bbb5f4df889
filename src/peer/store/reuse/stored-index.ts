import type { Steps } from '../../../runtime/steps.ts';
import {
  chunkSizes,
  type Manifest,
  type ManifestChunks,
  ManifestError,
  type ManifestInfo,
} from '../../base/manifest/manifest.ts';
import { readChunks } from '../../base/manifest/parse-manifest.ts';

export type ChunkIndex = Pick<Manifest, 'chunks' | 'chunkScale'>;

/**
 * Returns the chunks of a stored manifest. Returns undefined if there is none, if a later release stored one that this one cannot read,
 * or if its chunks are so short that using them would cost more than fetching their bytes.
 */
export function* storedIndex(manifest: Uint8Array | undefined, info: ManifestInfo): Steps<ChunkIndex | undefined> {
  try {
    const index = manifest && (yield* readChunks(manifest, info));
    return usableIndex(index);
  } catch (error) {
    if (error instanceof ManifestError) return undefined;
    throw error;
  }
}

/** The same for a manifest that is parsed already. */
export function usableIndex(index: ChunkIndex | undefined): ChunkIndex | undefined {
  return index && !hasCrumbs(index.chunks) ? index : undefined;
}

/** The chunker makes a short chunk only at the end of a file or before a run of zeros, so never two in a row before the end. */
function hasCrumbs({ first, lengths }: ManifestChunks): boolean {
  const { min } = chunkSizes();
  for (let index = 0; index + 1 < first.length; index++) {
    for (let chunk = first[index] + 2; chunk < first[index + 1]; chunk++) {
      if (lengths[chunk - 2] < min && lengths[chunk - 1] < min) return true;
    }
  }
  return false;
}
