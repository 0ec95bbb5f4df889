// What `get` says about a download, whichever peer does the work.

import { resolve } from 'node:path';
import { pathOf } from '../../../sharing/base/listed-entries.ts';
import type { ContentStatus } from '../../../sharing/base/peer-control.ts';
import type { Arrival } from '../../../sharing/items/status/incomplete-copy.ts';
import { shownPath } from '../../terminal/output.ts';
import { formatBytes, formatSaving, resultLines } from '../../terminal/table.ts';
import { inTheWayLines } from '../view/in-the-way-lines.ts';
import { keptReport } from '../view/kept-lines.ts';
import { missingManifest } from '../view/missing-manifest.ts';
import { notCopiedLines } from '../view/not-copied-lines.ts';
import { averageRate } from '../view/transfer-lines.ts';
import type { TransferView } from '../view/transfer-view.ts';
import type { GetOptions } from './get-choices.ts';

const MS = 1_000;

/** A follower would wait for a mistyped name forever. */
export function tellGuess({ message, meant }: Error & { meant?: string }, view: TransferView): void {
  if (meant !== undefined) view.warn(message);
}

/** @param id only the background peer has an entry for a name that it awaits */
export function tellWaiting(line: string, name: string, folder: string, view: TransferView, id?: string): void {
  view.say([line], { event: 'waiting', id, name, folder: resolve(folder) });
}

export function tellDone(
  { content, shortfall }: Arrival,
  ms: number,
  options: Pick<GetOptions, 'previous'>,
  view: TransferView,
): void {
  const {
    sha1,
    name,
    path,
    bytesDone: bytes,
    downloaded: fetched,
    downloadSaved: saved,
    reused = 0,
    isManifestMissing,
    update,
    web,
  } = content;
  const seconds = Math.round(ms) / MS;
  const source = web && fetched > web.fromServer ? ', from this network' : '';
  const amounts =
    reused > 0
      ? `${formatBytes(fetched)} fetched, ${formatBytes(reused)} reused`
      : `${formatBytes(averageRate(fetched, ms))}/s${source}`;
  const unchanged = shortfall ? 'nothing new' : 'already complete';
  const isUpdated = update?.state === 'updated';
  const transfer = fetched + reused === 0 && !isUpdated ? unchanged : `${seconds} s, ${amounts}`;
  const how = options.previous ? 'previous version restored' : isUpdated ? `updated, ${transfer}` : transfer;
  const summary = [how, formatSaving(fetched, saved)].filter(Boolean).join(', ');
  view.say(resultLines(shownPath(path), `${formatBytes(bytes)}  ${shortfall ? 'incomplete' : 'done'}: ${summary}`), {
    event: shortfall ? 'incomplete' : 'done',
    id: content.id,
    sha1,
    bytes,
    seconds,
    fetched,
    reused,
    saved,
    name,
    path,
    isManifestMissing,
    notCopied: content.notCopied,
    lacks: content.lacks,
    ...(isUpdated && { replaced: update.from }),
    ...(web && { sha256: web.sha256, fromServer: web.fromServer, isShared: web.isShared }),
  });
}

/** Explains why the command does not exit after its downloads. */
export function tellStillSharing({ follow, seedRatio, seedTime }: GetOptions, view: TransferView): void {
  if (follow) view.hint('Following new versions and sharing with others until Ctrl-C.');
  else if (seedRatio || seedTime) view.hint('Sharing with others until the seeding limit or Ctrl-C.');
  else view.hint('Sharing with others until Ctrl-C. To exit when done, add --no-seed.');
}

export function tellKept({ update }: ContentStatus, view: TransferView): void {
  for (const { line, event } of update?.kept.map(keptReport) ?? []) view.say([line], event);
}

/** Names what a download with all its bytes lacks. */
export function tellMissing(content: ContentStatus, view: TransferView): void {
  const path = shownPath(pathOf(content));
  if (content.isManifestMissing) view.warn(missingManifest(path));
  for (const line of notCopiedLines(path, content)) view.warn(line);
}

/** Tells programs that a problem has stopped a download. */
export function tellPaused(content: ContentStatus, view: TransferView): void {
  const { id, sha1, reason, reasonCode, filesInTheWay: files } = content;
  const [first, ...more] = inTheWayLines(content);
  if (first) view.warn(first, ...more);
  view.say([], { event: 'paused', id, sha1, reason, code: reasonCode ?? undefined, files });
}
