import { Readable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { crc32 } from 'node:zlib';
import { inSlices, type Steps } from '../../../runtime/steps.ts';
import type { ServedContent, ServedDetails, ServedFile } from '../../../sharing/items/files/served-content.ts';
import {
  descriptor,
  directoryRecord,
  endRecords,
  inBlocks,
  localHeader,
  packedSize,
  type ZipEntry,
} from './zip-records.ts';

/** The files and folders of all archives that are being sent. Each takes about 500 bytes of memory meanwhile. */
export const MAX_ZIPPED_FILES = 400_000;
export const TOO_MANY_FOR_ZIP =
  'This folder has too many files for a ZIP archive. Give this link to "swarmkeeper get", or use the torrent file.';

export interface ZipStream {
  /** The exact number of bytes, so that a browser shows the progress and notices a download that broke off. */
  readonly size: number;
  /** Fails if a file cannot be read. */
  readonly bytes: Readable;
}

/** Shorter parts are sent together, and the event loop gets a turn after each batch. */
const BATCH_BYTES = 64 * 1024;
const REGULAR_FILE = 0o100000;
const FOLDER = 0o040000;
/** `unzip` ignores the umask, so nobody but the owner gets the right to write. */
const UNPACKED_BITS = 0o755;

/** The folder that an archive holds. */
export interface Zipped {
  readonly name: string;
  readonly files: readonly ServedFile[];
  /** Without them, the archive has no empty folders, and all files have the current time. */
  readonly details?: ServedDetails | undefined;
}

type Entries = () => Iterable<ZipEntry & { readonly file?: ServedFile }>;

/**
 * Streams a folder as a ZIP archive, with ZIP64 where sizes or counts need it. Nothing is compressed: most large files
 * already are, and only then is the size known in advance. It has no links, because most programs unpack them as text
 * files.
 * @param signal stops reading
 */
export async function zipStream(zipped: Zipped, signal: AbortSignal): Promise<ZipStream> {
  const nowMs = Date.now();
  const entries = () => entriesOf(zipped, nowMs);
  const links = zipped.details?.links.length ?? 0;
  const comment =
    links === 0 ? '' : `This archive lacks the links of the folder (${links}). swarmkeeper get copies them too.`;
  const size = await inSlices(sizeOf(entries, comment));
  return { size, bytes: Readable.from(inBatches(partsOf(entries, comment, signal)), { objectMode: false }) };
}

function* entriesOf({ name, files, details }: Zipped, nowMs: number): ReturnType<Entries> {
  for (const { path, mode, mtimeUs } of details?.folders ?? []) {
    const whole = unpackable([name, ...path, ''].join('/'));
    yield { path: whole, mode: FOLDER | (mode & UNPACKED_BITS), mtimeMs: mtimeUs / 1_000, size: 0 };
  }
  for (const file of files) {
    const { index, path, size, isExecutable } = file;
    const mode = REGULAR_FILE | ((details?.modes[index] ?? (isExecutable ? 0o755 : 0o644)) & UNPACKED_BITS);
    yield { path: unpackable(path), mode, mtimeMs: details ? details.mtimesUs[index] / 1_000 : nowMs, size, file };
  }
}

function* sizeOf(entries: Entries, comment: string): Steps<number> {
  let count = 0;
  let offset = 0;
  let directoryBytes = 0;
  for (const entry of entries()) {
    count++;
    directoryBytes += directoryRecord(entry, 0, offset).length;
    offset += localHeader(entry).length + packedSize(entry.size) + descriptor(entry, 0).length;
    yield;
  }
  return offset + directoryBytes + endRecords(count, offset, directoryBytes, comment).length;
}

async function* partsOf(entries: Entries, comment: string, signal: AbortSignal): AsyncGenerator<Buffer> {
  const written: { crc: number; offset: number }[] = [];
  let offset = 0;
  for (const entry of entries()) {
    const { path, size, file } = entry;
    const header = localHeader(entry);
    yield header;
    let crc = 0;
    let read = 0;
    for await (const part of file?.read(0, size, signal) ?? []) {
      crc = crc32(part, crc);
      yield inBlocks(entry, read, part);
      read += part.length;
    }
    if (read !== size) throw new Error(`${path} has another number of bytes than expected`);
    const end = descriptor(entry, crc);
    yield end;
    written.push({ crc, offset });
    offset += header.length + packedSize(size) + end.length;
  }
  let count = 0;
  let directoryBytes = 0;
  for (const entry of entries()) {
    const record = directoryRecord(entry, written[count].crc, written[count].offset);
    count++;
    directoryBytes += record.length;
    yield record;
  }
  yield endRecords(count, offset, directoryBytes, comment);
}

async function* inBatches(parts: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let batch = [] as Buffer[];
  let bytes = 0;
  for await (const part of parts) {
    batch.push(part);
    bytes += part.length;
    if (bytes < BATCH_BYTES) continue;
    yield batch.length === 1 ? part : Buffer.concat(batch);
    [batch, bytes] = [[], 0];
    await nextTurn();
  }
  yield Buffer.concat(batch);
}

/** Windows would take `c:` for a drive. */
function unpackable(path: string): string {
  return path.replace(/^([a-z]):/i, '$1_');
}

/** Returns the number of files and folders in the archive of a content. */
export function zipEntries(
  { fileCount }: Pick<ServedContent, 'fileCount'>,
  details: ServedDetails | undefined,
): number {
  return fileCount + (details?.folders.length ?? 0);
}
