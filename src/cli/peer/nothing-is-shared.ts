import type { ContentStatus } from '../../sharing/base/peer-control.ts';
import type { LocalPeer } from '../../sharing/items/local-peer.ts';
import { hasFailed } from '../../sharing/items/status/completion.ts';
import { CommandError } from '../command-error.ts';
import type { SendToMachines } from './send/send-to-machines.ts';

/** Never resolves. @throws {CommandError} PAUSED once problems with the files have stopped all contents of the peer */
export function nothingIsShared(peer: LocalPeer, machines?: SendToMachines): Promise<never> {
  return new Promise((_, reject) => {
    const isOver = (content: ContentStatus) =>
      hasFailed(content) && !content.following && !machines?.isRetrying(content.sha1);
    const check = () => {
      if (!peer.contents.every(isOver)) return;
      reject(new CommandError('PAUSED', 'nothing is left to share; see the messages above'));
    };
    peer.on((event) => {
      if (event.type === 'state' && hasFailed(event.content)) check();
    });
    machines?.retried.on(check);
    check();
  });
}
