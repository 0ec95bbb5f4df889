import { type PassThrough, Readable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ZipFile } from 'yazl';
import type { ServedDetails, ServedFile } from '../../../peer/control/served-content.ts';

export interface ZipStream {
  /** The exact number of bytes, so that a browser shows the progress and notices a download that broke off. */
  readonly size: number;
  /** Fails if a file cannot be read. */
  readonly bytes: Readable;
}

/** An entry of the central directory has at most this many bytes besides its name. */
const ENTRY_BYTES = 100;
/** From this size of the central directory, yazl predicts ZIP64 end records. It writes them only if they are needed or forced. */
const LARGE_DIRECTORY_BYTES = 0xffff;
const LARGE_ARCHIVE_BYTES = 2 ** 31;
/** yazl looks at all earlier entries for each folder, so many folders would keep the thread busy. */
const FOLDERS_PER_TURN = 100;
const [REGULAR_FILE, FOLDER] = [0o100000, 0o040000];
/** `unzip` ignores the umask, so nobody but the owner gets the right to write. */
const UNPACKED_BITS = 0o755;

/** The folder that an archive holds. */
export interface Zipped {
  readonly name: string;
  readonly files: readonly ServedFile[];
  /** Without them, the archive has no empty folders, and all files have the current time. */
  readonly details?: ServedDetails | undefined;
}

/**
 * Streams a folder as a ZIP archive, with ZIP64 where sizes or counts need it. Nothing is compressed: most large files already are, and only
 * then is the size known in advance. It has no links, because most programs unpack them as text files.
 * @param signal stops reading
 */
export async function zipStream({ name, files, details }: Zipped, signal: AbortSignal): Promise<ZipStream> {
  const zip = new ZipFile();
  const bytes = zip.outputStream as PassThrough;
  const fail = (error: Error) => void bytes.destroy(error);
  zip.on('error', fail);
  const now = new Date();
  let [directoryBytes, fileBytes] = [0, 0];
  let reading: Readable | undefined;
  signal.addEventListener('abort', () => reading?.destroy());
  // Folders come first: behind a file, yazl would write them by recursion.
  for (const [at, { path, mode, mtimeUs }] of (details?.folders ?? []).entries()) {
    const whole = [name, ...path].join('/');
    zip.addEmptyDirectory(unpackable(whole), { mtime: dateOf(mtimeUs), mode: FOLDER | (mode & UNPACKED_BITS) });
    directoryBytes += ENTRY_BYTES + Buffer.byteLength(whole);
    if ((at + 1) % FOLDERS_PER_TURN === 0) await nextTurn();
  }
  for (const { place, path, size, isExecutable, read } of files) {
    const mode = details?.modes[place] ?? (isExecutable ? 0o755 : 0o644);
    const mtime = details ? dateOf(details.mtimesUs[place]) : now;
    const options = { size, mtime, mode: REGULAR_FILE | (mode & UNPACKED_BITS), compress: false };
    zip.addReadStreamLazy(unpackable(path), options, (give) => {
      if (signal.aborted) return;
      reading = Readable.from(read(0, size, signal), { objectMode: false }).on('error', fail);
      give(null, reading);
    });
    directoryBytes += ENTRY_BYTES + Buffer.byteLength(path);
    fileBytes += size;
  }
  const forceZip64Format = directoryBytes >= LARGE_DIRECTORY_BYTES || fileBytes >= LARGE_ARCHIVE_BYTES;
  const links = details?.links.length ?? 0;
  const comment =
    links === 0 ? '' : `This archive lacks the links of the folder (${links}). swarmkeeper get copies them too.`;
  let size = 0;
  // All sizes are given, so this is called immediately.
  zip.end({ forceZip64Format, comment }, (total?: number) => {
    size = total!;
  });
  return { size, bytes };
}

/** Windows would take `c:` for a drive. */
function unpackable(path: string): string {
  return path.replace(/^([a-z]):/i, '$1_');
}

/** yazl fails on times before 1970. */
function dateOf(us: number): Date {
  return new Date(Math.max(0, Math.floor(us / 1_000)));
}
