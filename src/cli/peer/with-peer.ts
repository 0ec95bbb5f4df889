import { reserveMachineFolder } from '../../sharing/base/data-folder/peer-folder.ts';
import type { LocalPeer } from '../../sharing/items/local-peer.ts';
import { openPeer } from '../../sharing/items/open-peer.ts';
import { openLog } from '../terminal/log.ts';
import { returnFreedMemory } from './freed-memory.ts';
import { type PeerCommandOptions, type PeerPurpose, peerOptionsOf } from './peer-options.ts';
import { secretPaths } from './secret-paths.ts';
import { TransferView } from './view/transfer-view.ts';

/**
 * Opens a peer and a view of its transfers, runs `work`, and closes both.
 * @throws as `openPeer`, `work` or `LocalPeer.close`; only the first error if several fail
 */
export async function withPeer(
  options: PeerCommandOptions,
  purpose: PeerPurpose,
  work: (peer: LocalPeer, view: TransferView) => Promise<void>,
  view = new TransferView(options.json === true),
): Promise<void> {
  // A command that follows, watches or seeds may run for weeks.
  returnFreedMemory();
  try {
    const logger = openLog(options.logLevel, 'peer');
    if (logger.writes('info') && process.stderr.isTTY) view.stopDrawing();
    const notice = reserveMachineFolder(options.data);
    if (notice) view.warn(notice);
    const logging = logger.settings;
    const peer = await openPeer(
      peerOptionsOf(options, { ...purpose, logging, secretPaths: await secretPaths(options) }),
    );
    view.follow(peer);
    let failure: unknown;
    try {
      await work(peer, view);
    } catch (error) {
      failure = error;
    }
    // A problem with the files can also make closing fail; the first error explains it best.
    await peer.close().catch((error) => {
      failure ??= error;
    });
    if (failure !== undefined) throw failure;
  } finally {
    view.close();
  }
}
