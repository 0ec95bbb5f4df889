import { existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Argument, Command, InvalidArgumentError } from '@commander-js/extra-typings';
import { findPeerNote } from '../../api/peer/client/find-peer.ts';
import { makeFolder } from '../../runtime/files/make-folder.ts';
import { removeFile } from '../../runtime/files/remove-file.ts';
import { replaceFileSync } from '../../runtime/files/replace-file.ts';
import { settingsFileOf } from '../../sharing/base/data-folder/settings-file.ts';
import type { Settings } from '../../sharing/base/settings.ts';
import { CommandError, EXIT_FAILED } from '../command-error.ts';
import { folderList, machineNames } from '../options/option-values.ts';
import { dataOfPeer, type WhichPeer } from '../peer/running/peer-data.ts';
import { describePeer, identityLines, type PeerDescription } from '../peer/running/peer-description.ts';
import { managerOf } from '../processes/service-managers/manager-of.ts';
import { MARK, type ServiceManager, type ServiceState } from '../processes/service-managers/service-manager.ts';
import { printJson, printLine, printLines } from '../terminal/output.ts';
import { planService } from './service-plan.ts';

/** How long a peer may take to answer, where the service manager does not wait for that. */
const START_MS = 60_000;
const LOOK_MS = 500;

export function serviceCommand() {
  return new Command('service')
    .description('Run the peer in the background, at every login or boot')
    .addArgument(
      new Argument('<action>', 'install and start the service, stop and uninstall it, or show its status').choices([
        'install',
        'uninstall',
        'status',
      ] as const),
    )
    .option('--label <name>', 'Name of a group of machines that this one belongs to; may be repeated', machineNames)
    .option('--key-file <file>', 'Key for sending, not the key of the tracker: accept files that its holders send')
    .option('--downloads <folder>', 'Download folder; may be repeated (default: the Downloads folder)', folderList)
    .option('--system', 'Start at boot instead of at login; only on Linux, and the default for root')
    .option('--run-as <user>', 'User of a service that starts at boot (default: the one who called sudo)', userName)
    .option('--print', 'Print the unit, agent or task instead of installing it')
    .option('--json', 'Print one JSON object')
    .addHelpText(
      'after',
      '\nThe service also reads the table [peer] of the file that you name with --config,\nso it can have every option of `peer`.\n' +
        '`status` exits with 1 unless the service runs.\n' +
        '\nExample:\n  swarmkeeper service install --label room-7 --key-file lab.key',
    )
    .action(async (action, { system = false, print = false, json = false, ...options }, command) => {
      const isLinux = process.platform === 'linux';
      const isSystem = system || options.runAs !== undefined || (isLinux && process.getuid?.() === 0);
      if (isSystem && !isLinux) command.error('error: --system and --run-as need Linux; leave them out');
      if (print && action !== 'install') command.error('error: --print belongs to `service install`');
      const manager = managerOf(isSystem);
      const which: WhichPeer = { config: (options as WhichPeer).config };
      if (action === 'status') return showStatus(manager, which, isSystem, json);
      if (action === 'uninstall') return uninstall(manager, isSystem, json);

      const account = isSystem ? (options.runAs ?? process.env.SUDO_USER) : undefined;
      if (isSystem && account === undefined) {
        command.error('error: a service that starts at boot needs a user; name one with --run-as');
      }
      // Only the user's own service has the settings file that this command sees.
      const savesSettings = !print && !isSystem;
      const { label, downloads, ...others } = options;
      const text = manager.define(await planService({ ...(savesSettings ? others : options), account }));
      const settings = savesSettings ? { ...(label && { labels: label }), ...(downloads && { downloads }) } : {};
      if (!print) await install(manager, { which, isSystem, text, settings, json });
      else if (json) printJson({ event: 'definition', file: manager.file, text });
      else printLines(text);
    });
}

interface Installation {
  readonly which: WhichPeer;
  readonly isSystem: boolean;
  /** The definition of the service. */
  readonly text: string;
  readonly settings: Partial<Settings>;
  readonly json: boolean;
}

async function install(manager: ServiceManager, { which, isSystem, text, settings, json }: Installation) {
  refuseForeignFile(manager);
  requireRights(isSystem);
  // Without a service manager, this fails before anything is written.
  const other = manager.state().running || isSystem ? undefined : await runningPeer(which);
  if (other !== undefined) {
    throw new CommandError(
      'IN_USE',
      `your peer is running already (process ${other.pid}); run \`swarmkeeper stop\`, then run this again`,
    );
  }
  const state = await withSettings(settings, which, () => defineAndStart(manager, which, text));
  printState('installed', state, isSystem, json);
  if (json || isSystem) return;
  const peer = await runningPeer(which);
  for (const line of peer ? identityLines(peer) : []) printLine(line);
  if (process.platform !== 'linux') return;
  printLine('To let it start at boot and continue after you log out, run `loginctl enable-linger`.');
}

/** Saves the settings before the start, and takes them back if it fails. */
async function withSettings(settings: Partial<Settings>, which: WhichPeer, start: () => Promise<ServiceState>) {
  if (Object.keys(settings).length === 0) return await start();
  const file = settingsFileOf(await dataOfPeer(which));
  const earlier = file.read();
  file.change(settings);
  try {
    return await start();
  } catch (error) {
    file.change(earlier);
    throw error;
  }
}

async function defineAndStart(manager: ServiceManager, which: WhichPeer, text: string): Promise<ServiceState> {
  const { file, encoding } = manager;
  makeFolder(dirname(file));
  replaceFileSync(file, Buffer.from(encoding === 'utf8' ? text : `\ufeff${text}`, encoding), { isPrivate: false });
  manager.start();
  let state = await stateOf(manager, which);
  for (const endMs = performance.now() + START_MS; state.running && !state.url && performance.now() < endMs;) {
    await sleep(LOOK_MS);
    state = await stateOf(manager, which);
  }
  if (state.running && state.url) return state;
  const message = `the service is installed, but its peer did not start. To find out why, ${manager.logAdvice}`;
  throw new CommandError('NOT_STARTED', message);
}

function uninstall(manager: ServiceManager, isSystem: boolean, json: boolean): void {
  const { file } = manager;
  const wasInstalled = existsSync(file);
  if (wasInstalled) {
    refuseForeignFile(manager);
    requireRights(isSystem);
    manager.remove(() => removeFile(file));
  } else {
    const other = manager.state();
    if (other.running || other.enabled) {
      const problem = 'the service was not installed by this command';
      throw new CommandError(
        'FOREIGN_SERVICE',
        `${problem}; turn it off with the tools of your system (${other.file})`,
      );
    }
  }
  if (json) printJson({ event: 'uninstalled', file: wasInstalled ? file : null });
  else if (wasInstalled) printLine('The service is stopped and uninstalled. Its downloads and data remain.');
  else printLine(`${noService(isSystem)}.`);
}

async function showStatus(manager: ServiceManager, which: WhichPeer, isSystem: boolean, json: boolean) {
  const state = await stateOf(manager, which);
  printState('service', state, isSystem, json);
  if (state.running) return;
  if (state.enabled && !json) printLine(`To find out why, ${manager.logAdvice}.`);
  process.exitCode = EXIT_FAILED;
}

async function stateOf(manager: ServiceManager, which: WhichPeer): Promise<ServiceState> {
  const state = manager.state();
  return state.running && state.url === undefined ? { ...state, url: (await runningPeer(which))?.url } : state;
}

/** Looks for this user's peer, whoever started it. `install` must also restart a peer of another release. */
async function runningPeer(which: WhichPeer): Promise<PeerDescription | undefined> {
  const note = await findPeerNote(await dataOfPeer(which));
  return note && describePeer(note);
}

function printState(event: string, state: ServiceState, isSystem: boolean, json: boolean): void {
  const { file, enabled, running } = state;
  const url = (running ? state.url : undefined) ?? null;
  if (json) {
    printJson({ event, file, system: isSystem, enabled, running, url });
  } else if (file === null) {
    printLine(`${noService(isSystem)}. \`swarmkeeper service install\` adds one.`);
  } else {
    const next = `It ${enabled ? 'starts' : 'does not start'} at ${isSystem ? 'boot' : 'login'}.`;
    printLine(`The service is ${running ? 'running' : 'not running'}. ${next}`);
    if (url !== null) printLine(`Share and download: ${url}`);
    printLine(`Defined in:         ${file}`);
  }
}

function noService(isSystem: boolean): string {
  if (isSystem) return 'The system has no service for a peer';
  return `You have no service for a peer${process.platform === 'linux' ? ' (--system means that of the system)' : ''}`;
}

function refuseForeignFile({ file, encoding }: ServiceManager): void {
  if (!existsSync(file) || readFileSync(file, encoding).includes(MARK)) return;
  throw new CommandError('FOREIGN_SERVICE', `${file} was not written by this command; move it away first`);
}

function requireRights(isSystem: boolean): void {
  if (!isSystem || process.getuid?.() === 0) return;
  throw new CommandError('EACCES', 'only root may change the services of the system; run this with sudo');
}

function userName(value: string): string {
  if (/^\w[\w.@-]*$/.test(value)) return value;
  throw new InvalidArgumentError('Give the name of a user of this machine.');
}
