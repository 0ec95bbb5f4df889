// Tells the patterns that came with a received folder from those that its user has written since. The manifest has only
// hashes, so it can vouch for the beginning of a file. After any edit but appending, the whole file is the user's.

import { statSync } from 'node:fs';
import { join, posix } from 'node:path';
import { hashChunk } from '../../peer/base/manifest/chunker.ts';
import { type Manifest, sharedPathOf } from '../../peer/base/manifest/manifest.ts';
import { readManifest } from '../../peer/base/manifest/parse-manifest.ts';
import { orNothing } from '../../peer/disk/system-errors.ts';
import { patternsIn } from '../../peer/disk/tree/ignore-file.ts';
import { IGNORE_FILE } from '../../peer/disk/tree/ignore-rules.ts';
import type { IgnoreFile } from '../../peer/disk/tree/source.ts';
import { readMetainfo } from '../../peer/store/base/local-metainfo.ts';
import type { Clock } from '../../runtime/clock.ts';
import { decodeUserText, readUserText } from '../../runtime/files/user-text.ts';
import { inSlices } from '../../runtime/steps.ts';
import type { StoredVersion } from './stored-receipts.ts';

/**
 * Returns the received patterns of the ignore files below a path, with their folders relative to it.
 * @param inside where that path is in the received folder, with slashes; empty for the whole
 */
export async function receivedIgnoreFiles(
  version: StoredVersion,
  path: string,
  inside: string,
  clock: Clock,
): Promise<{ sentBy?: string | undefined; files: IgnoreFile[] }> {
  if (![version.metainfo, version.manifest].some(namesIgnoreFile)) return { files: [] };
  const { info } = readMetainfo(version.metainfo);
  const manifest = await inSlices(readManifest(version.manifest, info), clock);
  const prefix = inside === '' ? '' : `${inside}/`;
  const files: IgnoreFile[] = [];
  for (const [listed, index] of ignoreFilesIn(manifest)) {
    if (!listed.startsWith(prefix)) continue;
    const names = listed.slice(prefix.length).split('/');
    const bytes = bytesOf(join(path, ...names))?.subarray(0, info.files.lengthOf(index));
    if (!bytes || !hasChunks(bytes, manifest, index)) continue;
    files.push({ folder: names.slice(0, -1), patterns: patternsIn(decodeUserText(bytes)) });
  }
  return { sentBy: info.sent?.from, files };
}

/** Saves parsing a long list of files. */
function namesIgnoreFile({ buffer, byteOffset, byteLength }: Uint8Array): boolean {
  return Buffer.from(buffer, byteOffset, byteLength).includes(IGNORE_FILE);
}

/** An ignore file may be a link, for example to `.gitignore`. It then has the index of its target. */
function ignoreFilesIn({ info: { files }, links }: Manifest): [path: string, index: number][] {
  const indexes = new Map(Array.from(files.stored(), (index) => [sharedPathOf(files, index), index]));
  for (const { path, target } of links) {
    const index = indexes.get(posix.join(...path.slice(0, -1), target));
    if (index !== undefined) indexes.set(path.join('/'), index);
  }
  return [...indexes].filter(([path]) => posix.basename(path) === IGNORE_FILE);
}

/** The scan reports an ignore file that cannot be read. */
function bytesOf(fullPath: string): Buffer | undefined {
  return orNothing(() => (statSync(fullPath).isFile() ? readUserText(fullPath).bytes : undefined));
}

function hasChunks(bytes: Uint8Array, { chunks: { first, lengths, hashes } }: Manifest, index: number): boolean {
  let offset = 0;
  for (let chunk = first[index]; chunk < first[index + 1]; chunk++) {
    if (hashChunk(bytes.subarray(offset, offset + lengths[chunk])) !== hashes[chunk]) return false;
    offset += lengths[chunk];
  }
  return offset === bytes.length;
}
