import type { Argument, CommandUnknownOpts, Option } from '@commander-js/extra-typings';
import { CONFIG_VARIABLE } from '../src/cli/options/configuration.ts';
import { programVersion } from '../src/runtime/program-version.ts';

/** Returns the manual page of a program in the format of man(7). Everything follows from the declarations of its commands. */
export function manPage(program: CommandUnknownOpts): string {
  const name = program.name();
  return `.TH ${name.toUpperCase()} 1 "" "${name} ${programVersion()}" "User Commands"
.SH NAME
${name} \\- fault-tolerant BitTorrent tracker, and file transfer to many machines
.SH SYNOPSIS
.B ${name}
.I command
.RI [ options ]
.SH DESCRIPTION
${text(program.description())}
.SH COMMANDS
${program.commands.map(commandSection).join('')}.SH EXIT STATUS
0 success, 1 failure, 2 wrong usage.
.SH ENVIRONMENT
.TP
.B ${text(CONFIG_VARIABLE)}
Configuration file, like
.BR \\-\\-config .
.TP
.BI SWARMKEEPER_ OPTION
Every option can also be set by a variable:
.B \\-\\-member\\-port
by
.BR SWARMKEEPER_MEMBER_PORT .
The command line takes precedence over variables, and they over the configuration file.
.SH FILES
.TP
.I /etc/swarmkeeper/swarmkeeper.toml
Configuration of the service, in the table
.BR [tracker] .
.TP
.I /var/lib/swarmkeeper
Data of the service.
.TP
.I /etc/swarmkeeper\\-peer/peer.toml
Configuration of the service swarmkeeper\\-peer, which downloads to /srv/swarmkeeper once it is enabled.
.TP
.I /usr/share/doc/swarmkeeper
Guides for running a tracker and for sharing files.
`;
}

function commandSection(command: CommandUnknownOpts): string {
  const help = command.createHelp();
  const usage = command.registeredArguments.map(argumentWord).join(' ');
  return [
    `.SS ${text(`${command.name()} ${usage}`.trim())}`,
    `${text(command.description())}.`,
    ...command.registeredArguments.map((each) => `.TP\n.I ${text(each.name())}\n${text(each.description)}.`),
    ...help.visibleOptions(command).map((option) => optionItem(option, help.optionDescription(option))),
    '',
  ].join('\n');
}

function argumentWord(argument: Argument): string {
  const name = argument.variadic ? `${argument.name()}...` : argument.name();
  return argument.required ? name : `[${name}]`;
}

function optionItem(option: Option, description: string): string {
  return `.TP\n.B ${text(option.flags)}\n${text(description)}.`;
}

/** Escapes text, so that troff prints it as it is. */
function text(plain: string): string {
  return plain.replaceAll('\\', '\\e').replaceAll('-', '\\-').replace(/^[.']/gm, '\\&$&');
}
