import { hasFailed } from '../../peer/control/completion.ts';
import type { LocalPeer } from '../../peer/control/local-peer.ts';
import { CommandError } from '../command-error.ts';

/** Never resolves. @throws {CommandError} PAUSED once problems with the files have stopped all contents of the peer */
export function nothingIsShared(peer: LocalPeer): Promise<never> {
  return new Promise((_, reject) => {
    const look = () => {
      if (!peer.contents.every((content) => hasFailed(content) && !content.following)) return;
      reject(new CommandError('PAUSED', 'nothing is left to share; see the messages above'));
    };
    peer.on((event) => {
      if (event.type === 'state' && hasFailed(event.content)) look();
    });
    look();
  });
}
