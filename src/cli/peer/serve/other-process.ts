// What `swarmkeeper peer` does if another process is the peer. The process that serves never loads this.

import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { findPeerNote } from '../../../api/peer/client/find-peer.ts';
import type { MemberKey } from '../../../cluster/transport/member-key.ts';
import { savedKeyFile, saveKey } from '../../../sharing/base/data-folder/saved-settings.ts';
import { CommandError } from '../../command-error.ts';
import { isTyped } from '../../options/configuration.ts';
import { printLine } from '../../terminal/output.ts';
import { peerSettings } from '../peer-settings.ts';
import { backgroundPeer } from '../running/background-peer.ts';
import { keepOptions, readKeptOptions } from '../running/kept-options.ts';
import { stopCall } from '../running/peer-data.ts';
import { describePeer, identityLines, peerLines } from '../running/peer-description.ts';
import { TransferView } from '../view/transfer-view.ts';

/** How long a peer that has the folder may take to tell its process. It may have to load its routes first. */
const ANSWER_MS = 5_000;

type Options = Parameters<typeof backgroundPeer>[0];

/** `peer --background`. */
export async function startInBackground(options: Options, command: CommandUnknownOpts, key: MemberKey | null) {
  const view = new TransferView(options.json === true);
  try {
    const { peer, note, kept } = await backgroundPeer(options, peerSettings(command, key, 'given'), view);
    await peer.close();
    const description = describePeer(note);
    if (kept === undefined) {
      if (options.fresh) throw runsAlready(note.pid, options.data);
      view.say(peerLines(description), { event: 'peer-running', ...description });
    } else if (!options.json) for (const line of ['', ...identityLines(description)]) printLine(line);
    await keepOptions(command, options, kept ?? (await readKeptOptions(options.data)));
    // A variable may name the key of a tracker, and a configuration file is read again at each start.
    if (!isTyped('--key-file')) return;
    saveKey(options.data, key);
    const file = savedKeyFile(options.data);
    view.say(['The key is saved, so your commands no longer need --key-file.'], {
      event: 'saved-key',
      key: description.key,
      file,
    });
  } finally {
    view.close();
  }
}

/** Returns a better error, if the user's own peer has the folder. */
export async function alreadyRunning(inUse: Error, data: string | undefined): Promise<Error> {
  const other = await findPeerNote(data, ANSWER_MS).catch(() => undefined);
  return other ? runsAlready(other.pid, data) : inUse;
}

function runsAlready(pid: number, data: string | undefined): CommandError {
  const advice = `end it with \`${stopCall(data)}\`, or choose another folder with --data`;
  return new CommandError('IN_USE', `your peer is running already (process ${pid}); ${advice}`);
}
