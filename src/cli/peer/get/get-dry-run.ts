// `get --dry-run`: shows torrents, and checks their copies in the download folder. It opens no peer and writes nothing.

import { type InspectedTorrent, inspectTorrent } from '../../../sharing/items/get/inspected-torrent.ts';
import { isTorrentPath, isWebUrl } from '../../../sharing/items/get/torrent-path.ts';
import { CommandError } from '../../command-error.ts';
import { printError, printJson, printLine, shownPath } from '../../terminal/output.ts';
import { allOrReport, printFailure } from '../all-or-report.ts';
import { countsInWords, fileLines, torrentLines } from './dry-run-lines.ts';
import type { GetOptions } from './get-choices.ts';

/** @throws {CommandError} NOT_WHOLE, NEEDS_TORRENT; as `allOrReport`, `inspectTorrent` and `torrentAtUrl` */
export async function getDryRun(wanted: readonly string[], options: GetOptions): Promise<void> {
  const json = options.json === true;
  const jobs = wanted.map((text, index) => async () => {
    if (index > 0 && !json) printLine();
    await showAndCheck(await readTorrent(text, options), options);
  });
  await allOrReport(jobs, (error) => printFailure(error, json), 1);
}

async function showAndCheck({ facts, check }: InspectedTorrent, options: GetOptions): Promise<void> {
  const { json, output, name, files: patterns } = options;
  // Hashing may take hours.
  if (!json) for (const line of torrentLines(facts)) printLine(line);
  const { path, files } = await check(output, { saveAs: name, files: patterns });
  const isWhole = files.every(({ state }) => state === 'whole');
  if (json) printJson({ event: 'torrent', ...facts, path, isWhole, files });
  else for (const line of fileLines(files)) printLine(line);
  if (!isWhole) throw new CommandError('NOT_WHOLE', `${shownPath(path)} is not whole: ${countsInWords(files)}`);
  if (!json) printLine(patterns ? `The chosen files of ${shownPath(path)} are whole.` : `${shownPath(path)} is whole.`);
}

async function readTorrent(text: string, options: GetOptions): Promise<InspectedTorrent> {
  if (isTorrentPath(text)) return await inspectTorrent(text);
  if (!isWebUrl(text)) {
    // A magnet link may contain a passkey.
    const what = /^magnet:/i.test(text) ? 'a magnet link' : text;
    const advice = 'give the path or URL of its torrent file. A path must contain a / or end in .torrent';
    throw new CommandError('NEEDS_TORRENT', `--dry-run asks no peers, so it cannot look into ${what}; ${advice}`);
  }
  const { headers, timeout: timeoutMs, host, interface: interfaces } = options;
  const { torrentAtUrl } = await import('../../../sharing/items/get/torrent-at-url.ts');
  const onWarning = (message: string) => printError(`swarmkeeper: ${message}`);
  return await inspectTorrent(await torrentAtUrl(text, { headers, timeoutMs, onWarning, host, interfaces }));
}
