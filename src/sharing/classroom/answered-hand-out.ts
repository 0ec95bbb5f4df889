// A path inside a received item answers the hand-out of that item. A command in a terminal has a peer of its own, so
// the receipts are always read from the database of the background peer.

import { basename, dirname, join, relative, sep } from 'node:path';
import { hasSameFilesAt } from '../../peer/base/manifest/compare-manifests.ts';
import { readManifest } from '../../peer/base/manifest/parse-manifest.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import { readMetainfo } from '../../peer/store/base/local-metainfo.ts';
import { inSlices } from '../../runtime/steps.ts';
import { realFolder } from '../base/data-folder/peer-folder.ts';
import type { Answer, Receipt } from '../entries/entry-record.ts';
import type { SendingPeer } from '../send/sending-peer.ts';
import { storedReceipts, storedVersion } from './stored-receipts.ts';

/** Editors and file managers leave these in a folder that was only opened. A pupil who forgot to save has them. */
const LITTER = /(?:^|\/)(?:\.~lock\..*#|~\$[^/]*|\.[^/]*\.swp|\.DS_Store|Thumbs\.db|desktop\.ini)$/;

/**
 * @param content was sent from a path
 * @param dataFolder that of the background peer
 * @param named the path of the item that the user answers. By default, that is the item around the content
 */
export async function answerIn(
  content: PeerContent,
  dataFolder: string,
  peer: SendingPeer,
  named?: string,
): Promise<Answer | undefined> {
  const around = itemAround(content.sharedPath!, dataFolder);
  const item = named === undefined ? around : itemAround(named, dataFolder);
  const [sha1, receipt] = Object.entries(item?.receipts ?? {}).at(-1) ?? [];
  if (!receipt?.handOut) return undefined;
  const { handOut, machine } = receipt;
  const received = storedVersion(dataFolder, sha1!);
  const sent = received && (await peer.manager.storage.of(content.sha1).manifestBytes());
  // A file that was left out may be the only new one.
  if (!sent || !content.download || content.download.info.withheld) return { handOut, machine, isUnchanged: false };
  const { clock } = peer.scope;
  const ours = await inSlices(readManifest(sent, content.download.info), clock);
  const theirs = await inSlices(readManifest(received.manifest, readMetainfo(received.metainfo).info), clock);
  return { handOut, machine, isUnchanged: hasSameFilesAt(theirs, around?.inside ?? '', ours, LITTER) };
}

/** Returns the nearest one. `inside` is the path from the item, with slashes. */
export function itemAround(
  path: string,
  dataFolder: string,
): { inside: string; receipts: Record<string, Receipt> } | undefined {
  const real = join(realFolder(dirname(path)), basename(path));
  const around = storedReceipts(dataFolder, real).flatMap(({ folder, name, receipts }) => {
    const item = join(realFolder(folder), name);
    if (real !== item && !real.startsWith(item + sep)) return [];
    return { inside: relative(item, real).replaceAll(sep, '/'), receipts: JSON.parse(receipts) };
  });
  return around.sort((a, b) => a.inside.length - b.inside.length)[0];
}
