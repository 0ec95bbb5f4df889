/**
 * The names of all commands, in the order of `commands.ts`. Each may have a table in the configuration file. They stand apart because
 * commands read that file, and so cannot import the table that imports them.
 */
export const COMMAND_NAMES = [
  'up',
  'tracker',
  'status',
  'publish',
  'retire',
  'announce-urls',
  'events',
  'members',
  'step-down',
  'backup',
  'restore',
  'admission',
  'site',
  'users',
  'share',
  'get',
  'send',
  'contents',
  'machines',
  'accept',
  'peer',
  'stop',
  'list',
  'pause',
  'resume',
  'remove',
  'service',
  'key',
  'password',
  'keygen',
  'completion',
] as const;

export type CommandName = (typeof COMMAND_NAMES)[number];

export function isCommandName(word: string | undefined): word is CommandName {
  return COMMAND_NAMES.some((name) => name === word);
}
