// Decides whether a complete part is the file. A digest may be that of the compressed bytes, or of the plain ones.

import { open } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { formatBytes } from '../../../runtime/text/format-bytes.ts';
import { chunksOf, type HashedFile } from '../file-hashes.ts';
import type { UrlProgress } from '../url-progress.ts';
import { writeIfRight } from '../write-if-right.ts';
import { DECODED_LIMITS, decoding, encodingOf, isCompressedName } from './encodings.ts';
import { isPage, isText } from './not-the-file.ts';
import type { Part } from './part.ts';
import { LARGEST_PAGE_BYTES } from './parts.ts';

export interface CheckedPart extends HashedFile {
  readonly path: string;
}

export interface Expected {
  /** The name that the file gets. */
  readonly name: string;
  readonly sha256: string | undefined;
  readonly progress: UrlProgress;
}

/** What a part with a wrong digest seems to be. */
export interface Diagnosis {
  readonly isWebPage: boolean;
  /** A short text, where an earlier reply has begun something else. */
  readonly isStandIn: boolean;
}

/**
 * @returns the synced file in the form that has the expected digest; else the part's own digest
 * @throws the system's error; the signal's reason
 */
export async function checkPart(
  part: Part,
  { name, sha256: expected, progress }: Expected,
  signal: AbortSignal,
): Promise<CheckedPart | string> {
  const hashed = await part.finish();
  const sha256 = expected ?? hashed.sha256;
  const encoding = encodingOf(name, part.version.encoding ?? '', await part.start());
  if (hashed.sha256 !== sha256) return (await decoded(part, encoding, sha256, progress, signal)) ?? hashed.sha256;
  if (encoding !== '' && !isCompressedName(name)) {
    progress.note(`the server sends it compressed with ${encoding}, and it is saved so`);
  }
  return { ...hashed, path: part.path };
}

/** @param begun all parts with bytes */
export async function diagnose(part: Part, begun: readonly Part[]): Promise<Diagnosis> {
  const start = (await part.start()).toString('latin1');
  const others = await Promise.all(begun.filter((each) => each !== part).map((each) => each.start()));
  const differs = others.some((other) => !start.startsWith(other.toString('latin1')));
  const isStandIn = differs && isText(start) && part.bytes <= LARGEST_PAGE_BYTES;
  return { isWebPage: isPage(start, ''), isStandIn };
}

async function decoded(
  part: Part,
  encoding: string,
  sha256: string,
  progress: UrlProgress,
  signal: AbortSignal,
): Promise<CheckedPart | undefined> {
  const plain = decoding(bytesOf(part), encoding);
  if (!plain) return undefined;
  const maxBytes = Math.max(DECODED_LIMITS.bytes, DECODED_LIMITS.factor * part.bytes);
  async function* limited(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    let bytes = 0;
    try {
      for await (const chunk of chunks) {
        bytes += chunk.length;
        if (bytes > maxBytes) return progress.note(`it is not decompressed beyond ${formatBytes(maxBytes)}`);
        yield chunk;
      }
    } catch (error) {
      // Damaged data only has a wrong digest.
      if ((error as NodeJS.ErrnoException).syscall !== undefined) throw error;
    }
  }
  const path = join(dirname(part.path), 'decoded');
  const file = await writeIfRight(path, limited(plain), { sha256, onBytes: () => progress.advance(), signal });
  if (file && progress.size !== undefined) progress.size = file.size;
  return file;
}

/** Opens the file only if it is read. */
async function* bytesOf({ path, bytes }: Part): AsyncGenerator<Uint8Array> {
  const file = await open(path);
  try {
    // The decoder reads ahead.
    for await (const chunk of chunksOf(file, 0, bytes)) yield Buffer.from(chunk);
  } finally {
    await file.close();
  }
}
