import { existsSync } from 'node:fs';
import { Command } from '@commander-js/extra-typings';
import { findPeer } from '../../../api/peer/client/find-peer.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import { StorageError } from '../../../runtime/files/sqlite-file.ts';
import { machineFolder } from '../../../sharing/base/data-folder/peer-folder.ts';
import { runningCommands } from '../../../sharing/base/data-folder/running-commands.ts';
import { pathOf } from '../../../sharing/base/listed-entries.ts';
import type { ContentStatus } from '../../../sharing/base/peer-control.ts';
import { CommandError } from '../../command-error.ts';
import { managerOf } from '../../processes/service-managers/manager-of.ts';
import type { ServiceManager } from '../../processes/service-managers/service-manager.ts';
import { printError, printJson, printLine } from '../../terminal/output.ts';
import { deliveryLines, isUndelivered } from '../send/delivery-lines.ts';
import { endPeer, peerToEnd } from './end-peer.ts';
import { dataOfPeer } from './peer-data.ts';

/** A peer that hangs must still be ended. */
const ANSWER_TIMEOUT_MS = 2_000;

export function stopCommand() {
  return new Command('stop')
    .description('Stop your peer; it resumes everything at its next start')
    .option('--data <folder>', 'The data folder of your peer (default: ~/.local/share/swarmkeeper-peer)')
    .option('--json', 'Print one JSON object')
    .addHelpText('after', '\nThe exit code is 0 if your peer no longer runs.\n\nExample:\n  swarmkeeper stop')
    .action(async ({ json, ...which }) => {
      const data = await dataOfPeer(which);
      const note = await peerToEnd(data);
      const undelivered = note ? await undeliveredOf(data) : [];
      if (note) await endPeer(note);
      // A service may have another data folder, or start its peer again. A user who names a folder means only that
      // peer.
      const own = data === undefined ? activeService(false) : undefined;
      const system = data === undefined && !note && !own ? activeService(true) : undefined;
      const service = own ?? (process.getuid?.() === 0 ? system : undefined);
      service?.stop();
      const next = await peerToEnd(data);
      if (next) {
        const message = `something has started your peer again (process ${next.pid}); turn off the service or script that does it`;
        throw new CommandError('NOT_STOPPED', message);
      }
      const commands = [...new Set([data, which.data].map(machineFolder))].flatMap(otherCommands);
      if (json) {
        const others = commands.map(({ name, pid }) => ({ name, pid }));
        const listed = undelivered.map((each) => ({
          id: each.id,
          sha1: each.sha1,
          path: pathOf(each),
          delivery: each.delivery,
        }));
        printJson({
          event: 'stopped',
          wasRunning: Boolean(note ?? service),
          pid: note?.pid ?? null,
          commands: others,
          ...(listed.length > 0 && { undelivered: listed }),
        });
        return;
      }
      if (note) printLine(`Your peer has ended (process ${note.pid}).`);
      else printLine(service ? 'The service of the peer has ended.' : 'Your peer is not running.');
      if (undelivered.length > 0) printLine('Not everything is delivered. Start your peer again to continue:');
      for (const line of undelivered.flatMap(deliveryLines)) printLine(line);
      if (service || (note && data === undefined && isInstalled())) {
        printLine('An installed service starts again at the next login or boot.');
      }
      if (system && !service) printLine('The system runs a peer of its own; `sudo swarmkeeper stop` ends that one.');
      if (commands.length > 0)
        printLine('These commands still run, and share what they have. Press Ctrl-C in their terminals:');
      for (const { name, pid, contents } of commands) {
        const names = contents.map((content) => content.name ?? content.sha1);
        printLine(`  swarmkeeper ${name} (process ${pid})${names.length > 0 ? `: ${someOf(names)}` : ''}`);
      }
    });
}

async function undeliveredOf(data: string | undefined): Promise<ContentStatus[]> {
  try {
    const peer = (await findPeer(data, ANSWER_TIMEOUT_MS))?.peer;
    return ((await peer?.list().finally(() => peer.close())) ?? []).filter(isUndelivered);
  } catch (error) {
    const why = codeOf(error) === 'OTHER_RELEASE' ? 'your peer runs another release' : (error as Error).message;
    printError(`swarmkeeper: cannot tell whether everything is delivered: ${why}`);
    return [];
  }
}

/** The exit code is only about the peer, which can end on a full disk too. */
function otherCommands(data: string): ReturnType<typeof runningCommands> {
  try {
    return runningCommands(data);
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    printError(`swarmkeeper: cannot tell whether other commands run: ${error.message}`);
    return [];
  }
}

/** Returns the manager of the service, if that runs or is about to start its peer again. */
function activeService(isSystem: boolean): ServiceManager | undefined {
  if (isSystem && process.platform !== 'linux') return undefined;
  const manager = managerOf(isSystem);
  // The unit of the Debian package is not in that file.
  if (!isSystem && !existsSync(manager.file)) return undefined;
  try {
    const { running, isStarting } = manager.state();
    return running || isStarting ? manager : undefined;
  } catch (error) {
    // Containers and `su` have no service manager.
    if (error instanceof CommandError) return undefined;
    throw error;
  }
}

function someOf([first, ...others]: readonly string[]): string {
  return others.length === 0 ? first : `${first} and ${others.length} more`;
}

function isInstalled(): boolean {
  return [false, true].some((isSystem) => existsSync(managerOf(isSystem).file));
}
