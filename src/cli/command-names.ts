/** The names of all commands, in the order in which the help lists them. Each may have a table in the configuration file. */
export const COMMAND_NAMES = [
  'up',
  'tracker',
  'status',
  'events',
  'contents',
  'machines',
  'share',
  'get',
  'send',
  'accept',
  'list',
  'pause',
  'resume',
  'remove',
  'peer',
  'service',
  'password',
  'step-down',
  'admission',
  'backup',
  'restore',
  'keygen',
  'completion',
] as const;

export type CommandName = (typeof COMMAND_NAMES)[number];
