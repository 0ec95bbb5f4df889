// Says which files of a preview have arrived by `send`, if the preview has no scan of its own.

import type { PeerContent } from '../../../../peer/content/peer-content.ts';
import type { OwnData } from '../../../../peer/disk/tree/own-data.ts';
import { PrivatePaths } from '../../../../peer/disk/tree/private-paths.ts';
import { readReceived, receivedInside } from '../../../../peer/disk/tree/received-items.ts';
import { Ticks } from '../../../../peer/disk/tree/ticks.ts';
import { realFolder } from '../../../base/data-folder/peer-folder.ts';
import { folderOfSender } from '../../../send/sender-folder.ts';

/** Returns a test for the paths inside a file or folder. @param root absolute @throws as `readReceived` */
export function receivedIn(root: string, own: OwnData | undefined): (path: string) => boolean {
  const top = realFolder(root);
  const received = readReceived(own?.receivers);
  if (new PrivatePaths(top, { own }, received).isTopReceived) return () => true;
  const items = new Ticks(receivedInside(received, top).map((path) => ({ path, isTicked: true })));
  return (path) => items.at(path.normalize('NFC')) === true;
}

/**
 * A browser reveals no places, so only the names in the path of a dropped file can tell.
 * @param path with slashes
 * @returns `itself` if the user has dropped the received item, and `inside` if it is in a dropped folder
 */
export function looksReceived(path: string, contents: readonly PeerContent[]): 'itself' | 'inside' | undefined {
  const names = path.split('/');
  if (contents.some(({ savedAs }) => names[0] === savedAs)) return 'itself';
  return contents.some(({ sent }) => names.includes(folderOfSender(sent!.from))) ? 'inside' : undefined;
}
