import { open, rm } from 'node:fs/promises';
import { FileHashes, type HashedFile } from './file-hashes.ts';

export interface WriteOptions {
  readonly sha256: string;
  /** See `FileHashes`. */
  readonly torrentSize?: number | undefined;
  /** Is told how many are written. */
  readonly onBytes: (bytes: number) => void;
  readonly signal: AbortSignal;
}

/**
 * Writes and syncs a file, but keeps it only if it has the digest.
 * @throws the system's error; the signal's reason
 */
export async function writeIfRight(
  path: string,
  chunks: AsyncIterable<Uint8Array>,
  { sha256, torrentSize, onBytes, signal }: WriteOptions,
): Promise<(HashedFile & { readonly path: string }) | undefined> {
  const hashes = new FileHashes(torrentSize);
  const file = await open(path, 'w');
  let isKept = false;
  try {
    for await (const chunk of chunks) {
      signal.throwIfAborted();
      for (let at = 0; at < chunk.length;) {
        at += (await file.write(chunk, at, chunk.length - at, hashes.bytes + at)).bytesWritten;
      }
      hashes.add(chunk);
      onBytes(hashes.bytes);
    }
    const hashed = hashes.result();
    if (hashed.sha256 !== sha256) return undefined;
    await file.sync();
    isKept = true;
    return { ...hashed, path };
  } finally {
    await file.close();
    if (!isKept) await rm(path, { force: true });
  }
}
