import { Command } from '@commander-js/extra-typings';
import type { ConnectedPeer } from '../../../api/peer/client/connected-peer.ts';
import { requirePeer } from '../../../api/peer/client/find-peer.ts';
import { printError } from '../../terminal/output.ts';
import { checkRelease } from './older-peer.ts';
import { dataOfPeer, type WhichPeer } from './peer-data.ts';

/** Creates a command that talks to the peer that `swarmkeeper peer` or `--background` has started. */
export function runningPeerCommand(name: string) {
  return new Command(name)
    .option('--data <folder>', 'The data folder of your peer (default: ~/.local/share/swarmkeeper-peer)')
    .option('--json', 'Print one JSON line per file or folder');
}

/** @throws {PeerError} NO_PEER; as `work` */
export async function withRunningPeer(which: WhichPeer, work: (peer: ConnectedPeer) => Promise<void>): Promise<void> {
  const data = await dataOfPeer(which);
  const running = await requirePeer(data);
  try {
    const warning = await checkRelease(running, data);
    if (warning) printError(`swarmkeeper: ${warning}`);
    await work(running.peer);
  } finally {
    await running.peer.close();
  }
}
