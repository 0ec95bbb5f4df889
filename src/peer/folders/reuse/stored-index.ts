import { type Manifest, ManifestError, type ManifestInfo } from '../manifest/manifest.ts';
import { parseManifest } from '../manifest/parse-manifest.ts';

export type ChunkIndex = Pick<Manifest, 'chunks' | 'chunkScale'>;

/** Returns the chunks of a stored manifest; undefined if there is none, or if a later release stored one that this one cannot read. */
export function storedIndex(manifest: Uint8Array | undefined, info: ManifestInfo): ChunkIndex | undefined {
  try {
    return manifest && parseManifest(manifest, info);
  } catch (error) {
    if (error instanceof ManifestError) return undefined;
    throw error;
  }
}
