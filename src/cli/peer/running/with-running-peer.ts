import { Command } from '@commander-js/extra-typings';
import type { ConnectedPeer } from '../../../api/peer/client/connected-peer.ts';
import { requirePeer } from '../../../api/peer/client/find-peer.ts';
import { dataOfPeer, type WhichPeer } from './peer-data.ts';

/** Creates a command that talks to the peer that `swarmkeeper peer` or `--background` has started. */
export function runningPeerCommand(name: string) {
  return new Command(name)
    .option('--data <folder>', 'The data folder of your peer (default: ~/.local/share/swarmkeeper-peer)')
    .option('--json', 'Print one JSON line per file or folder');
}

/** @throws as `requirePeer` and `work` */
export async function withRunningPeer(which: WhichPeer, work: (peer: ConnectedPeer) => Promise<void>): Promise<void> {
  const { peer } = await requirePeer(await dataOfPeer(which));
  try {
    await work(peer);
  } finally {
    await peer.close();
  }
}
