import { CodedError } from '../../runtime/coded-error.ts';
import type { Download } from './download.ts';

/** How much is read at a time, bytes. */
const STEP_BYTES = 256 * 1024;
/** Missing pieces within this distance of the reader are downloaded before all others, bytes. */
const AHEAD_BYTES = 8 * 1024 * 1024;

/** The stream ended because the missing pieces will not arrive. */
export class StreamEndedError extends CodedError<'STREAM_ENDED'> {
  override readonly name = 'StreamEndedError';

  constructor(message: string, options?: ErrorOptions) {
    super('STREAM_ENDED', message, options);
  }
}

/**
 * Reads bytes of a content in order, while it is being downloaded. Waits for missing pieces, which are downloaded
 * first.
 * @param end exclusive
 * @param signal ends the stream while it waits
 * @throws {StreamEndedError} if the download stops {@link StoreError} if the files cannot be read
 */
export async function* streamContent(
  download: Download,
  start: number,
  end: number,
  signal: AbortSignal,
): AsyncGenerator<Buffer, void> {
  const { pieceLength } = download.info;
  const shared = new Uint8Array(new SharedArrayBuffer(Math.min(STEP_BYTES, end - start)));
  const reader = { first: 0, end: 0 };
  download.picker.urgent.add(reader);
  try {
    for (let at = start; at < end;) {
      const piece = Math.floor(at / pieceLength);
      reader.first = piece;
      reader.end = Math.ceil(Math.min(end, at + AHEAD_BYTES) / pieceLength);
      if (!download.have.has(piece)) await arrival(download, piece, signal);
      const into = shared.subarray(0, Math.min(STEP_BYTES, end - at, (piece + 1) * pieceLength - at));
      await download.read(at, into);
      // The piece may have become unverified during the read.
      if (!download.have.has(piece)) continue;
      at += into.length;
      // A copy, because `shared` is filled again before this part is sent.
      yield Buffer.from(into);
    }
  } finally {
    download.picker.urgent.delete(reader);
  }
}

/** Resolves when the piece is there. @throws {StreamEndedError} */
async function arrival(download: Download, piece: number, signal: AbortSignal): Promise<void> {
  download.connections.planner.fillAll();
  await new Promise<void>((resolve, reject) => {
    const check = () => {
      const isOver =
        signal.aborted || !download.picker.needs(piece) || download.state === 'paused' || download.isClosed;
      if (!download.have.has(piece) && !isOver) return;
      forget();
      signal.removeEventListener('abort', check);
      if (download.have.has(piece)) resolve();
      else reject(new StreamEndedError(`the download of ${download.savedAs} stopped before this part arrived`));
    };
    const forget = download.on(check);
    signal.addEventListener('abort', check);
    check();
  });
}
