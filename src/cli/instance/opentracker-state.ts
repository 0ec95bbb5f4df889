import { readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { gunzipSync } from 'node:zlib';
import { fileProblem } from '../../runtime/files/file-problem.ts';
import { decodeUserText } from '../../runtime/files/user-text.ts';
import type { Logger } from '../../runtime/logger.ts';
import { eachLine } from '../../runtime/text/lines.ts';
import { MAX_DOWNLOAD_COUNTS, MAX_DOWNLOADS } from '../../tracker/answering/download-counts.ts';
import { BadLines, badLinesText } from '../../tracker/base/info-hash-list.ts';
import type { DownloadCounts } from '../../tracker/base/messages/forward-messages.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { CommandError } from '../command-error.ts';
import { mayPass, RETRY_MS } from '../tracker-client/repeated.ts';

/** What opentracker writes for `/stats?mode=statedump`: lines of an info-hash, the minute of its last announce, and its downloads. */
export interface StateDump {
  readonly path: string;
  /** The text takes a third of the memory that its parsed lines would. */
  readonly text: string;
  readonly contents: number;
  readonly bad: BadLines;
}

/** About the longest text that V8 can hold, which is 9 million contents. */
const LONGEST_BYTES = 500 << 20;
/** The minute is at least that of 1989. That tells a dump from the list `mode=tpbs`, which has seeders and leechers in the same form. */
const LINE = /^([0-9a-f]{40}):[1-9]\d{7,}:(\d+)$/i;
/** The import waits for the tables after this many changes, so that these do not pile up in memory. */
const CHANGES_AT_ONCE = 100;
/** A new cluster needs a moment to elect its master. That is not worth a message. */
const QUIET_TRIES = 20;

/** Reads a dump, which may be compressed, as opentracker sends it. @throws {CommandError} BAD_STATE_DUMP */
export function readStateDump(path: string): StateDump {
  const fail = (problem: string, cause?: unknown) =>
    new CommandError('BAD_STATE_DUMP', `${path}: ${problem}`, { cause });
  let text: string;
  try {
    const bytes = readFileSync(path);
    const isGzip = bytes[0] === 0x1f && bytes[1] === 0x8b;
    text = decodeUserText(isGzip ? gunzipSync(bytes, { maxOutputLength: LONGEST_BYTES }) : bytes);
  } catch (cause) {
    const { code = '' } = cause as NodeJS.ErrnoException;
    if (code.startsWith('Z_')) throw fail('it is damaged or incomplete; fetch the dump again', cause);
    if (code.startsWith('ERR_')) throw fail('it is too long; split it, and import one part after the other', cause);
    throw fail(fileProblem(cause as Error), cause);
  }
  const bad = new BadLines();
  let contents = 0;
  for (const counts of parseStateDump(text, bad)) contents += counts.length;
  if (contents === 0 && bad.badLines > 0) {
    throw fail('it has no lines of the form INFO-HASH:MINUTE:DOWNLOADS; fetch it from /stats?mode=statedump');
  }
  return { path, text, contents, bad };
}

/** Returns the counts in parts that each fit into one change. Skips empty lines and lines that begin with `#`. */
export function* parseStateDump(text: string, bad = new BadLines()): Generator<DownloadCounts> {
  let counts: [string, number][] = [];
  let number = 0;
  for (const whole of eachLine(text)) {
    const line = whole.trim();
    number++;
    const [, sha1, downloads] = LINE.exec(line) ?? [];
    if (sha1 !== undefined && Number(downloads) <= MAX_DOWNLOADS) counts.push([sha1.toLowerCase(), Number(downloads)]);
    else if (line !== '' && !line.startsWith('#')) bad.add(number);
    if (counts.length < MAX_DOWNLOAD_COUNTS) continue;
    yield counts;
    counts = [];
  }
  if (counts.length > 0) yield counts;
}

export function problemsOfDump({ path, bad }: StateDump): string[] {
  return bad.badLines === 0
    ? []
    : [`${path} has ${badLinesText(bad, 'INFO-HASH:MINUTE:DOWNLOADS')}; all others are used`];
}

/**
 * Stores the dump in the cluster, and waits for a master as long as necessary. Never rejects; the log tells the outcome.
 * @param onWait called when it has to wait for long
 */
export async function importStateDump(
  { path, text, contents }: StateDump,
  tracker: Pick<Tracker, 'raiseDownloadCounts' | 'contents'>,
  { logger, signal, onWait }: { readonly logger: Logger; readonly signal: AbortSignal; readonly onWait: () => void },
): Promise<void> {
  let hasWaited = false;
  const repeated = async (ask: () => Promise<unknown>) => {
    for (let tries = 1; ; tries++) {
      try {
        return await ask();
      } catch (error) {
        if (!mayPass(error) && (error as CommandError).code !== 'OLD_MEMBERS') throw error;
        if (tries === QUIET_TRIES && !hasWaited) {
          hasWaited = true;
          logger.answer(`the import of ${path} waits: ${(error as Error).message}`);
          onWait();
        }
        await pause(RETRY_MS, undefined, { signal });
      }
    }
  };
  let changes = 0;
  try {
    for (const counts of parseStateDump(text)) {
      await repeated(() => tracker.raiseDownloadCounts(counts));
      if (++changes % CHANGES_AT_ONCE === 0) await repeated(() => tracker.contents({ limit: 1 }));
    }
    logger.answer(`imported the download counts of ${contents} contents from ${path}`);
  } catch (error) {
    const reason = signal.aborted ? 'the instance stops; start it with the same options' : (error as Error).message;
    logger.error(`${path} was not imported completely: ${reason}`);
  }
}
