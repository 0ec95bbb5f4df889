import { Command, type CommandUnknownOpts } from '@commander-js/extra-typings';
import { programVersion } from '../runtime/program-version.ts';
import type { CommandName } from './command-names.ts';
import { withConfigOption } from './options/configuration.ts';
import { withHomePaths } from './options/home-paths.ts';
import { printError, printLines } from './terminal/output.ts';

type Load = () => Promise<CommandUnknownOpts>;

/** The commands, in the order in which the help lists them. Only the called one is loaded, so that an instance starts quickly. */
export const COMMANDS = {
  up: async () => (await import('./instance/up-command.ts')).upCommand(),
  tracker: async () => (await import('./instance/tracker-command.ts')).trackerCommand(),
  status: async () => (await import('./admin/status-command.ts')).statusCommand(),
  events: async () => (await import('./admin/events-command.ts')).eventsCommand(),
  contents: async () => (await import('./peer/contents-command.ts')).contentsCommand(),
  machines: async () => (await import('./peer/send/machines-command.ts')).machinesCommand(),
  share: async () => (await import('./peer/share/share-command.ts')).shareCommand(),
  get: async () => (await import('./peer/get/get-command.ts')).getCommand(),
  send: async () => (await import('./peer/send/send-command.ts')).sendCommand(),
  accept: async () => (await import('./peer/send/accept-command.ts')).acceptCommand(),
  list: async () => (await import('./peer/running/list-command.ts')).listCommand(),
  pause: async () => (await import('./peer/running/change-commands.ts')).pauseCommand(),
  resume: async () => (await import('./peer/running/change-commands.ts')).resumeCommand(),
  remove: async () => (await import('./peer/running/change-commands.ts')).removeCommand(),
  peer: async () => (await import('./peer/serve/peer-command.ts')).peerCommand(),
  service: async () => (await import('./service/service-command.ts')).serviceCommand(),
  password: async () => (await import('./peer/serve/password-command.ts')).passwordCommand(),
  'step-down': async () => (await import('./admin/step-down-command.ts')).stepDownCommand(),
  admission: async () => (await import('./admin/admission-command.ts')).admissionCommand(),
  site: async () => (await import('./admin/private/site-command.ts')).siteCommand(),
  users: async () => (await import('./admin/private/users-command.ts')).usersCommand(),
  backup: async () => (await import('./admin/backup-command.ts')).backupCommand(),
  restore: async () => (await import('./admin/restore-command.ts')).restoreCommand(),
  keygen: async () => (await import('./admin/keygen-command.ts')).keygenCommand(),
  completion: async () => (await import('./completion/completion-command.ts')).completionCommand(allCommands),
} satisfies Record<CommandName, Load>;

/** Creates the program with some of its commands. */
export async function createProgram(loads: readonly [name: string, load: Load][]): Promise<CommandUnknownOpts> {
  const main = new Command('swarmkeeper')
    .description(
      'Share and download files on your network, and run a BitTorrent tracker that survives the loss of any machine',
    )
    .version(programVersion(), '-V, --version', 'Show the version')
    .helpCommand('help [command]', 'Show the help of a command')
    .addHelpText('after', '\nExample:\n  swarmkeeper up\n\nExit codes: 0 success, 1 failure, 2 wrong usage.');
  for (const [, load] of loads) main.addCommand(withHomePaths(withConfigOption(await load())));
  for (const command of [main, ...main.commands]) {
    command
      .exitOverride()
      .helpOption('-h, --help', 'Show this help')
      .showHelpAfterError(`Run \`${helpCall(command)}\` for help.`)
      .configureOutput({
        writeOut: (text) => printLines(text),
        writeErr: (text) => printLines(text, process.stderr),
        // The message quotes an argument, which may contain line breaks; print it as a single line.
        outputError: (text) => printError(text.trimEnd().replace(/\n(?=\(Did you mean [^\n]*$)/, ' ')),
      });
  }
  return main;
}

function allCommands(): Promise<CommandUnknownOpts> {
  return createProgram(Object.entries(COMMANDS));
}

function helpCall(command: CommandUnknownOpts): string {
  return command.parent === null ? 'swarmkeeper --help' : `swarmkeeper ${command.name()} --help`;
}
