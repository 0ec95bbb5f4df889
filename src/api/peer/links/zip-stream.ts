import { type PassThrough, Readable } from 'node:stream';
import { ZipFile } from 'yazl';
import type { ServedFile } from '../../../peer/control/served-content.ts';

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

/**
 * Streams files as a ZIP archive, with ZIP64 where sizes or counts need it. Nothing is compressed: most large files already are, and only
 * then is the size known in advance.
 * @param signal stops reading
 */
export function zipStream(files: readonly ServedFile[], signal: AbortSignal): ZipStream {
  const zip = new ZipFile();
  const bytes = zip.outputStream as PassThrough;
  const fail = (error: Error) => void bytes.destroy(error);
  zip.on('error', fail);
  const mtime = new Date();
  let [directoryBytes, fileBytes] = [0, 0];
  let reading: Readable | undefined;
  signal.addEventListener('abort', () => reading?.destroy());
  for (const { path, size, isExecutable, read } of files) {
    const options = { size, mtime, mode: isExecutable ? 0o100755 : 0o100644, compress: false };
    // Windows would take `c:` for a drive.
    zip.addReadStreamLazy(path.replace(/^([a-z]):/i, '$1_'), options, (give) => {
      if (signal.aborted) return;
      reading = Readable.from(read(0, size, signal), { objectMode: false }).on('error', fail);
      give(null, reading);
    });
    directoryBytes += ENTRY_BYTES + Buffer.byteLength(path);
    fileBytes += size;
  }
  const forceZip64Format = directoryBytes >= LARGE_DIRECTORY_BYTES || fileBytes >= LARGE_ARCHIVE_BYTES;
  let size = 0;
  // All sizes are given, so this is called immediately.
  zip.end({ forceZip64Format, comment: '' }, (total?: number) => {
    size = total!;
  });
  return { size, bytes };
}
