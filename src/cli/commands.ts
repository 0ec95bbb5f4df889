import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import type { CommandName } from './command-names.ts';

/** What is known about a command without its code. */
export interface CommandNote {
  /** The top help lists the command under this heading. */
  readonly heading: string;
  /** Its line in the top help and in the completion of shells. */
  readonly summary: string;
  /**
   * Imports the command, and returns its declaration.
   * @param program creates the program with all commands, for a command that describes the others
   */
  load(program: () => Promise<CommandUnknownOpts>): Promise<CommandUnknownOpts>;
}

const TRACKER = 'Run a tracker';
const COPY = 'Copy files';
const YOUR_PEER = 'Your peer, which keeps sharing and receives what others send';
const OTHER = 'Other';

/** The commands, in the order in which the help lists them. Import commands only in `load`: every start pays for a static import. */
export const COMMANDS = {
  up: {
    heading: TRACKER,
    summary: 'Start or join a cluster, or try one on this machine',
    load: async () => (await import('./instance/up-command.ts')).upCommand(),
  },
  tracker: {
    heading: TRACKER,
    summary: 'Run one instance with every setting; `up` is easier',
    load: async () => (await import('./instance/tracker-command.ts')).trackerCommand(),
  },
  status: {
    heading: TRACKER,
    summary: 'Show the cluster, what is wrong with it, and your peer',
    load: async () => (await import('./admin/status-command.ts')).statusCommand(),
  },
  publish: {
    heading: TRACKER,
    summary: 'Put files or torrents on the public page and into the feed',
    load: async () => (await import('./admin/publish/publish-command.ts')).publishCommand(),
  },
  retire: {
    heading: TRACKER,
    summary: 'Stop publishing a torrent, and keep its counts',
    load: async () => (await import('./admin/publish/retire-command.ts')).retireCommand(),
  },
  'announce-urls': {
    heading: TRACKER,
    summary: 'Show the announce URLs, or state those of a proxy',
    load: async () => (await import('./admin/publish/announce-urls-command.ts')).announceUrlsCommand(),
  },
  events: {
    heading: TRACKER,
    summary: 'Show what happened to the cluster',
    load: async () => (await import('./admin/events-command.ts')).eventsCommand(),
  },
  members: {
    heading: TRACKER,
    summary: 'List the instances of the cluster, or remove one',
    load: async () => (await import('./admin/members-command.ts')).membersCommand(),
  },
  'step-down': {
    heading: TRACKER,
    summary: 'Make the master hand over to another instance',
    load: async () => (await import('./admin/step-down-command.ts')).stepDownCommand(),
  },
  backup: {
    heading: TRACKER,
    summary: 'Save all data of the cluster in one file',
    load: async () => (await import('./admin/backup-command.ts')).backupCommand(),
  },
  restore: {
    heading: TRACKER,
    summary: 'Make a new cluster from a backup',
    load: async () => (await import('./admin/restore-command.ts')).restoreCommand(),
  },
  admission: {
    heading: TRACKER,
    summary: 'Choose which contents and networks the tracker serves',
    load: async () => (await import('./admin/admission/admission-command.ts')).admissionCommand(),
  },
  site: {
    heading: TRACKER,
    summary: 'Show or change the rules of a private tracker',
    load: async () => (await import('./admin/private/site-command.ts')).siteCommand(),
  },
  users: {
    heading: TRACKER,
    summary: 'Manage the users of a private tracker',
    load: async () => (await import('./admin/private/users-command.ts')).usersCommand(),
  },
  share: {
    heading: COPY,
    summary: 'Offer files and folders to everybody in the network',
    load: async () => (await import('./peer/share/share-command.ts')).shareCommand(),
  },
  get: {
    heading: COPY,
    summary: 'Download what somebody shares',
    load: async () => (await import('./peer/get/get-command.ts')).getCommand(),
  },
  send: {
    heading: COPY,
    summary: 'Give files privately to the machines that you name',
    load: async () => (await import('./peer/send/send-command.ts')).sendCommand(),
  },
  contents: {
    heading: COPY,
    summary: 'List what is shared, and by whom',
    load: async () => (await import('./peer/contents-command.ts')).contentsCommand(),
  },
  machines: {
    heading: COPY,
    summary: 'List the machines that you can send to',
    load: async () => (await import('./peer/send/machines-command.ts')).machinesCommand(),
  },
  accept: {
    heading: COPY,
    summary: 'List, accept or decline what others send to you',
    load: async () => (await import('./peer/send/accept-command.ts')).acceptCommand(),
  },
  peer: {
    heading: YOUR_PEER,
    summary: 'Start your peer, with its pages for the browser',
    load: async () => (await import('./peer/serve/peer-command.ts')).peerCommand(),
  },
  stop: {
    heading: YOUR_PEER,
    summary: 'Stop your peer',
    load: async () => (await import('./peer/running/stop-command.ts')).stopCommand(),
  },
  list: {
    heading: YOUR_PEER,
    summary: 'List what you share and download',
    load: async () => (await import('./peer/running/list-command.ts')).listCommand(),
  },
  pause: {
    heading: YOUR_PEER,
    summary: 'Stop sharing or downloading something for now',
    load: async () => (await import('./peer/running/change-commands.ts')).pauseCommand(),
  },
  resume: {
    heading: YOUR_PEER,
    summary: 'Continue what is paused',
    load: async () => (await import('./peer/running/change-commands.ts')).resumeCommand(),
  },
  remove: {
    heading: YOUR_PEER,
    summary: 'Take something off the list, and keep its files',
    load: async () => (await import('./peer/running/change-commands.ts')).removeCommand(),
  },
  service: {
    heading: YOUR_PEER,
    summary: 'Start your peer at every login or boot',
    load: async () => (await import('./service/service-command.ts')).serviceCommand(),
  },
  key: {
    heading: YOUR_PEER,
    summary: 'Save a shared key, to accept files automatically',
    load: async () => (await import('./peer/send/key-command.ts')).keyCommand(),
  },
  password: {
    heading: YOUR_PEER,
    summary: 'Set the password for using the pages from other machines',
    load: async () => (await import('./peer/serve/password-command.ts')).passwordCommand(),
  },
  keygen: {
    heading: OTHER,
    summary: 'Make a key for a cluster, or for the peers of your machines',
    load: async () => (await import('./admin/keygen-command.ts')).keygenCommand(),
  },
  completion: {
    heading: OTHER,
    summary: 'Print a script that lets your shell complete commands',
    load: async (program) => (await import('./completion/completion-command.ts')).completionCommand(program),
  },
} satisfies Record<CommandName, CommandNote>;
