// `get --dry-run`: shows torrents, and checks their copies in the download folder. It opens no peer and writes nothing.

import { resolve } from 'node:path';
import { contentBytes } from '../../../bittorrent/content-layout.ts';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import type { Metainfo } from '../../../bittorrent/metainfo.ts';
import type { Bitfield } from '../../../peer/base/bitfield.ts';
import { unwantedFiles } from '../../../peer/base/file-choice.ts';
import { fileFilter } from '../../../peer/base/file-filter.ts';
import { checkedName, fromFile, wantedTorrent } from '../../../peer/content/wanted-content.ts';
import { maskedUrl } from '../../../peer/discovery/trackers/masked-url.ts';
import { readMetainfo } from '../../../peer/store/base/local-metainfo.ts';
import { checkCopy } from '../../../peer/store/hashing/check-copy.ts';
import { Scope } from '../../../runtime/scope.ts';
import { isTorrentPath, isWebUrl, withoutSecrets } from '../../../sharing/items/get/torrent-path.ts';
import { noMatch } from '../../../sharing/items/status/completion.ts';
import { CommandError } from '../../command-error.ts';
import { printError, printJson, printLine, shownPath } from '../../terminal/output.ts';
import { allOrReport, printFailure } from '../all-or-report.ts';
import { countsInWords, fileLines, type TorrentFacts, torrentLines } from './dry-run-lines.ts';
import type { GetOptions } from './get-choices.ts';

/** @throws {CommandError} NOT_WHOLE, NEEDS_TORRENT; as `allOrReport`, `fromFile`, `torrentAtUrl` and `checkCopy` */
export async function getDryRun(wanted: readonly string[], options: GetOptions): Promise<void> {
  const json = options.json === true;
  const scope = Scope.root();
  const jobs = wanted.map((text, index) => async () => {
    if (index > 0 && !json) printLine();
    await showAndCheck(scope, await readTorrent(text, options), options);
  });
  await allOrReport(jobs, (error) => printFailure(error, json), 1).finally(() => scope.close());
}

async function showAndCheck(scope: Scope, metainfo: Metainfo, options: GetOptions): Promise<void> {
  const { json, output, name, files: patterns } = options;
  const { info } = metainfo;
  const savedAs = name === undefined ? undefined : checkedName(name);
  const facts = factsOf(metainfo);
  // Hashing may take hours.
  if (!json) for (const line of torrentLines(facts)) printLine(line);
  const place = { info, sha1: facts.sha1, folder: resolve(output), savedAs };
  const { path, files } = await checkCopy(scope, place, patterns && unwantedBy(patterns, metainfo));
  const isWhole = files.every(({ state }) => state === 'whole');
  if (json) printJson({ event: 'torrent', ...facts, path, isWhole, files });
  else for (const line of fileLines(files)) printLine(line);
  if (!isWhole) throw new CommandError('NOT_WHOLE', `${shownPath(path)} is not whole: ${countsInWords(files)}`);
  if (!json) printLine(patterns ? `The chosen files of ${shownPath(path)} are whole.` : `${shownPath(path)} is whole.`);
}

async function readTorrent(text: string, options: GetOptions): Promise<Metainfo> {
  if (isTorrentPath(text)) return readMetainfo((await fromFile(text)).metainfo!);
  if (!isWebUrl(text)) {
    // A magnet link may contain a passkey.
    const what = /^magnet:/i.test(text) ? 'a magnet link' : text;
    const advice = 'give the path or URL of its torrent file. A path must contain a / or end in .torrent';
    throw new CommandError('NEEDS_TORRENT', `--dry-run asks no peers, so it cannot look into ${what}; ${advice}`);
  }
  const { headers, timeout: timeoutMs, host, interface: interfaces } = options;
  const { torrentAtUrl } = await import('../../../sharing/items/get/torrent-at-url.ts');
  const onWarning = (message: string) => printError(`swarmkeeper: ${message}`);
  const { bytes, called } = await torrentAtUrl(text, { headers, timeoutMs, onWarning, host, interfaces });
  return readMetainfo(wantedTorrent(bytes, called).metainfo!);
}

function factsOf({ info, trackers, webSeeds }: Metainfo): TorrentFacts {
  const { files } = info;
  return {
    sha1: formatInfoHash(info.infoHash),
    name: info.name,
    size: contentBytes(info),
    isPrivate: info.isPrivate,
    trackers: [...new Set(trackers.flat())].map(maskedUrl),
    webSeeds: webSeeds.map(withoutSecrets),
    links: files.where((index) => files.kindOf(index) === 'link').map((index) => files.textOf(index)),
  };
}

/** @throws {PeerError} NO_SUCH_FILE if a pattern matches nothing, because a mistyped one must not pass for whole */
function unwantedBy(patterns: readonly string[], { info }: Metainfo): Bitfield {
  const stored = info.files.count((index) => info.files.isStored(index));
  const unmatched = patterns.filter((pattern) => unwantedFiles(info, fileFilter([pattern])).count === stored);
  if (unmatched.length > 0) throw noMatch(info.name, unmatched);
  return unwantedFiles(info, fileFilter(patterns));
}
