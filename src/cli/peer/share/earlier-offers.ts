// A command in a terminal has a peer of its own. If the user excludes a file there, the background peer must not keep
// offering that file from an earlier command, for example to a pupil who comes late. The peer itself checks that only when it
// opens or resumes an item (../../../sharing/entries/private-files.ts).

import { findPeer } from '../../../api/peer/client/find-peer.ts';
import { pathOf } from '../../../sharing/base/listed-entries.ts';
import type { ContentStatus, LeftOut, PeerControl } from '../../../sharing/base/peer-control.ts';
import { firstPaths, isExcludedByUser } from '../../../sharing/items/share/left-out.ts';
import { shownPath } from '../../terminal/output.ts';
import { dataOfPeer, type WhichPeer } from '../running/peer-data.ts';
import type { TransferView } from '../view/transfer-view.ts';

interface Version {
  readonly path: string;
  /** True for `send`. */
  readonly isSent: boolean;
  readonly leftOut: readonly LeftOut[];
}

/** Pauses what the running peer offers of the same path in the same way, if that has an excluded file. */
export async function pauseEarlierOffers(version: Version, which: WhichPeer, view: TransferView): Promise<void> {
  const excluded = version.leftOut.filter(isExcludedByUser).map(({ path }) => path);
  if (excluded.length === 0) return;
  let peer: PeerControl | undefined;
  try {
    peer = (await findPeer(await dataOfPeer(which)))?.peer;
    if (!peer) return;
    for (const earlier of (await peer.list()).filter((each) => isOfferOf(version, each))) {
      const offered = pathsIn(await peer.files(earlier.sha1));
      const exposed = excluded.filter((path) => offered.has(path));
      if (exposed.length === 0) continue;
      await peer.pause(earlier.sha1);
      const what = `${firstPaths(exposed)} from an earlier version of ${shownPath(version.path)}`;
      view.warn(`your peer still offered ${what}, so that is paused now. To replace it, add --background`);
    }
  } catch (error) {
    view.warn(`cannot tell whether your peer still offers the excluded files: ${(error as Error).message}`);
  } finally {
    await peer?.close();
  }
}

function isOfferOf({ path, isSent }: Version, content: ContentStatus): boolean {
  const { isShared, state, sentBy, delivery } = content;
  if (!isShared || state === 'paused' || pathOf(content) !== path) return false;
  if (!isSent) return sentBy === undefined;
  const mayReachMore = delivery?.state === 'open' || delivery?.state === 'held' || delivery?.awaited !== undefined;
  return sentBy !== undefined && mayReachMore;
}

/** Returns the files and the folders above them, as paths inside the item. */
function pathsIn(files: readonly { readonly path: string }[]): Set<string> {
  const paths = new Set<string>();
  for (const { path } of files) {
    const [, ...names] = path.split('/');
    for (let depth = 1; depth <= names.length; depth++) paths.add(names.slice(0, depth).join('/'));
  }
  return paths;
}
