import { createReadStream, createWriteStream, fstatSync } from 'node:fs';
import { tmpdir } from 'node:os';
import type { Writable } from 'node:stream';
import { systemReason } from '../../../runtime/files/file-problem.ts';
import { untilAborted } from '../../../runtime/until-aborted.ts';
import type { GetOptions } from '../../../sharing/base/peer-control.ts';
import { PausedError } from '../../../sharing/base/peer-error.ts';
import type { LocalContent } from '../../../sharing/items/local-content.ts';
import type { LocalPeer } from '../../../sharing/items/local-peer.ts';
import { arrivalOf } from '../../../sharing/items/status/incomplete-copy.ts';
import { CommandError, EXIT_FAILED } from '../../command-error.ts';
import { stopSignal } from '../../stop-signal.ts';
import type { PeerCommandOptions } from '../peer-options.ts';
import { TEMPORARY_ADVICE, withPrivateFolder } from '../private-folder.ts';
import { TransferView } from '../view/transfer-view.ts';
import { withPeer } from '../with-peer.ts';
import type { UrlOptions } from './url-options.ts';
import { serveWaiting, tellOthersHow, UrlReporter } from './url-reporter.ts';

/** After a failure, the error has this long to appear before a write that nobody reads is abandoned. */
const LAST_WORDS_MS = 200;

type Choices = Pick<GetOptions, 'peers' | 'files' | 'saveAs'> & UrlOptions & { readonly timeoutMs: number | undefined };

/**
 * Writes one file to the standard output, in order, while it is downloaded to a temporary folder. Only verified bytes
 * are written, so a file from a URL waits until it is complete. Resolves once the system has taken the last of them.
 * @throws {CommandError} NOT_ONE_FILE, OUTPUT_CLOSED, UNWRITABLE, INTERRUPTED, PAUSED; as `LocalPeer.get`
 */
export async function getToPipe(text: string, options: PeerCommandOptions, choices: Choices): Promise<void> {
  const stop = new AbortController();
  void stopSignal().then(() => stop.abort(new CommandError('INTERRUPTED', 'interrupted, so the output is incomplete')));
  try {
    await withPrivateFolder((folder) =>
      withPeer(
        options,
        { command: 'get', keeps: 'nothing', downloads: folder },
        (peer, view) => copy(peer, text, choices, view, stop.signal).finally(() => stop.abort()),
        new TransferView(false, 'stderr'),
      ),
    );
  } catch (error) {
    setTimeout(() => process.exit(EXIT_FAILED), LAST_WORDS_MS).unref();
    if (!(error instanceof PausedError) || error.content.reasonCode !== 'DISK_FULL') throw error;
    const message = `${tmpdir()} has no room for ${error.content.name}; ${TEMPORARY_ADVICE}`;
    throw new CommandError('PAUSED', message, { cause: error });
  }
}

async function copy(peer: LocalPeer, text: string, choices: Choices, view: TransferView, signal: AbortSignal) {
  const onWarning = (message: string) => view.warn(message);
  const download = await peer.get(text, { ...choices, sequential: true, signal, givesUp: true, onWarning });
  for (const warning of download.warnings) view.warn(warning);
  if ((await peer.status(download.sha1)).web) {
    const onProgress = new UrlReporter(view).update;
    const file = await download.completed({ signal, onProgress, timeoutMs: choices.timeoutMs });
    const output = standardOutput();
    for await (const bytes of createReadStream(file.path)) await untilAborted(write(output, bytes), signal);
    tellOthersHow(file, text, choices, view);
    return await serveWaiting(peer, view, signal);
  }
  const content = peer.content(download.sha1);
  view.show(content);
  // Only the bytes of one file count.
  const completed = arrivalOf(download, { signal, timeoutMs: choices.timeoutMs });
  const failed = new AbortController();
  completed.catch((error) => failed.abort(error));
  const reading = AbortSignal.any([signal, failed.signal]);
  await Promise.race([completed, hasBegun(peer, content)]);
  const file = content.file(await onlyFile(content, choices, completed));
  const output = standardOutput();
  try {
    for await (const bytes of file.read(0, file.size, reading)) await untilAborted(write(output, bytes), signal);
  } catch (error) {
    // The download knows why it has stopped.
    if ((error as { code?: string }).code === 'STREAM_ENDED' || failed.signal.aborted) await completed;
    throw error;
  }
}

/** Resolves once the files of the content are known and can be read. */
function hasBegun(peer: LocalPeer, content: LocalContent): Promise<void> {
  return new Promise((resolve) => {
    const check = () => {
      if (['downloading', 'seeding'].includes(content.status.state)) resolve();
    };
    peer.on(check);
    check();
  });
}

/** Returns the path of the file to write. @throws {CommandError} NOT_ONE_FILE; {@link PeerError} NO_SUCH_FILE */
async function onlyFile(content: LocalContent, { files }: Choices, completed: Promise<unknown>): Promise<string> {
  const { name, isFolder } = content.naming!;
  const wanted = content.files().files.filter(({ isWanted }) => isWanted);
  if (files && wanted.length === 0) await completed;
  if (wanted.length === 1 && (files || !isFolder)) return wanted[0].path;
  const what = files ? `--files matches ${wanted.length} files of ${name}` : `${name} is a folder`;
  const message = `${what}, and -o - writes a single file; choose one with --files, or give -o a folder`;
  throw new CommandError('NOT_ONE_FILE', message);
}

function standardOutput(): Writable {
  // Other commands take a closed pipe for a reader that has seen enough, and exit with 0.
  process.stdout.removeAllListeners('error');
  const kind = fstatSync(1);
  // For a file, `process.stdout` would not notice that a full disk has taken only a part of the last write.
  const output = kind.isFIFO() || kind.isSocket() ? process.stdout : createWriteStream('', { fd: 1, autoClose: false });
  // `write` reports it.
  return output.on('error', () => {});
}

/** @throws {CommandError} OUTPUT_CLOSED, UNWRITABLE */
function write(output: Writable, bytes: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    output.write(bytes, (cause?: NodeJS.ErrnoException | null) => {
      if (!cause) resolve();
      else if (cause.code === 'EPIPE' || cause.code === 'ECONNRESET') {
        reject(new CommandError('OUTPUT_CLOSED', 'the reader closed the pipe before the end of the file', { cause }));
      } else reject(new CommandError('UNWRITABLE', `cannot write the output: ${systemReason(cause)}`, { cause }));
    });
  });
}
