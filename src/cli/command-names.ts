/**
 * The names of all commands, in the order of `commands.ts`. Each may have a table in the configuration file. They stand apart because
 * commands read that file, and so cannot import the table that imports them.
 */
export const COMMAND_NAMES = [
  'share',
  'get',
  'send',
  'contents',
  'machines',
  'accept',
  'peer',
  'stop',
  'status',
  'list',
  'pause',
  'resume',
  'remove',
  'service',
  'key',
  'keygen',
  'password',
  'up',
  'tracker',
  'events',
  'members',
  'step-down',
  'admission',
  'site',
  'users',
  'backup',
  'restore',
  'completion',
] as const;

export type CommandName = (typeof COMMAND_NAMES)[number];

export function isCommandName(word: string | undefined): word is CommandName {
  return COMMAND_NAMES.some((name) => name === word);
}
