import type { CommandName } from '../command-names.ts';

/**
 * What `--help` shows for a command with many options. Its lines have at most 80 columns, and are not wrapped. It has
 * at most 30 lines, or 50 with `moreOptions`.
 */
export interface ShortPage {
  readonly about: readonly string[];
  /** The most common use comes first. */
  readonly examples: readonly (readonly [args: string, comment: string])[];
  /** The options that most people need, by their long flags. */
  readonly options: OptionTexts;
  /** Further groups of options, by their headings. */
  readonly moreOptions?: Readonly<Record<string, OptionTexts>>;
}

type OptionTexts = Readonly<Record<string, string>>;

const DELIVER_AGAIN = {
  '--update': 'Give the machines exactly this version; rename edits',
  '--keep-edits': 'Correct a hand-out; what people wrote in it stays',
};

export const SHORT_PAGES: Readonly<Partial<Record<CommandName, ShortPage>>> = {
  share: {
    about: [
      'Offer files and folders to everybody in the network, until Ctrl-C. Others fetch',
      'them with `swarmkeeper get NAME`. For private files, use `swarmkeeper send`.',
    ],
    examples: [
      ['share big.iso photos', 'a file and a folder'],
      ['share lesson --watch', 'also publish each correction'],
      ['share lesson --watch --to room-7', 'and deliver it to that room'],
      ['share big.iso --to all --wait', 'exit when every machine has it'],
      ['share photos --link', 'show a QR code for phones'],
    ],
    options: {
      '--watch': 'Publish each change, for `get --follow` and --to',
      '--to': 'Offer it to machines, labels or `all`, with commas',
      '--wait': 'Exit when all machines of --to have everything',
      ...DELIVER_AGAIN,
      '--link': 'Also serve it to browsers, at a secret address',
      '--exclude': 'Leave out what matches, such as "*.tmp", from now on',
      '--include': 'Let a secret, received or excluded path leave',
      '--dry-run': 'Only list the files, and who would get them',
      '--background': 'Let your peer share it, so you can close the terminal',
    },
  },
  get: {
    about: [
      'Download what somebody shares, then pass it on to others until Ctrl-C. Give a',
      'name that `swarmkeeper contents` lists, an info hash, a link, a torrent file or',
      'a URL. Run the same command again to resume an interrupted download. A file',
      'from a URL is only fetched, unless you add --share.',
    ],
    examples: [
      ['get lesson', 'into the current folder'],
      ['get big.iso -o ~/isos --no-seed', 'into that folder, then exit'],
      ['get lesson --follow', 'also fetch each correction'],
      ["get photos --files '*.jpg'", 'only some files of a folder'],
      ['get URL --sha256 DIGEST --share', 'one machine fetches it for all'],
    ],
    options: {
      '--output': 'Download folder (default: the current one)',
      '--no-seed': 'Exit when the download is complete',
      '--follow': 'Keep it in sync with its publisher; your edits are kept',
      '--update': 'Bring an earlier download to the newest version, once',
      '--files': 'Download only these files and subfolders',
      '--sha256': 'SHA-256 of a file, or a list such as SHA256SUMS',
      '--share': 'Share the file from a URL with the network',
      '--name': 'Name for the file from a URL',
      '--feed': 'Seed all of an RSS feed, or of a folder of torrents',
      '--timeout': 'Fail after this long without progress, such as 5m',
      '--background': 'Let your peer get it, so you can close the terminal',
    },
  },
  send: {
    about: [
      'Give files and folders to the machines that you name, encrypted, and wait until',
      'all have them. Each must run `swarmkeeper peer`; `swarmkeeper machines` lists',
      'those that do.',
      '',
      'Both sides show a code. If it is the same, you type y. The recipient then',
      'accepts, on the pages or with `swarmkeeper accept`. Machines with the same key',
      'need neither step. Scripts need a key; see `swarmkeeper key --help`.',
    ],
    examples: [
      ['send answer.txt --to teacher', 'to one machine'],
      ['send exam --to room-7 --keep-edits', 'to all with this label'],
    ],
    options: {
      '--to': 'Names, addresses, labels or `all`, with commas',
      ...DELIVER_AGAIN,
      '--key-file': 'Use this key instead of your saved one',
      '--exclude': 'Leave out what matches, such as "*.tmp", from now on',
      '--include': 'Let a secret, received or excluded path leave',
      '--dry-run': 'Only list the files, and who would get them',
      '--timeout': 'Fail after this long without progress, such as 5m',
      '--background': 'With a key: also reach machines that are off',
    },
  },
  peer: {
    about: [
      'Start your peer. It receives what other machines send, and prints the address',
      'of pages where you share and download in the browser. Everything resumes after',
      'a restart. `swarmkeeper status` describes your peer, `swarmkeeper stop` ends',
      'it, and `swarmkeeper service install` starts it at every login.',
    ],
    examples: [
      ['peer', 'run until Ctrl-C'],
      ['peer --background', 'run until `swarmkeeper stop`'],
      ['peer --background --label room-7', 'also receive `--to room-7`'],
      ['peer --key-file lab.key', 'trust holders of this key'],
    ],
    options: {
      '--background': 'Start it and return; keeps its options for next time',
      '--label': 'Join a group, such as a room; may be repeated',
      '--key-file': 'Key from `swarmkeeper keygen`; --background saves it',
      '--downloads': 'Where files arrive (default: your Downloads folder)',
    },
  },
  contents: {
    about: [
      'List the files and folders that are shared in this network, and by whom.',
      'Fetch one with `swarmkeeper get NAME`.',
    ],
    examples: [
      ['contents', 'everything in this network'],
      ['contents --tracker 192.0.2.1', 'only what this tracker knows'],
      ['contents --sort downloads', 'published torrents, by downloads'],
    ],
    options: {
      '--published': 'List the published torrents, with their downloads',
      '--retired': 'List the retired ones',
      '--sort': 'date, name, size, downloads or recent-downloads',
      '--daily-downloads': 'Print their downloads of each day, as CSV',
      '--limit': 'Print at most this many',
      '--tracker': 'Ask this tracker, such as one in another network',
      '--json': 'Print one JSON object per file or folder',
    },
  },
  publish: {
    about: [
      "Put torrents on the tracker's public page and into its feed. For a file or",
      'folder, it makes the torrent, and your peer seeds it in the background.',
      'Repeating it is harmless. `swarmkeeper retire` ends it.',
    ],
    examples: [
      ['publish release-1.iso', 'make a torrent, and seed it'],
      ['publish a.torrent b.torrent', 'torrents that others seed'],
      ['publish nightly.iso --wait-for 2', 'exit once two others seed it'],
    ],
    options: {
      '--web-seed': 'A web server that has the files too',
      '--comment': 'Text for the torrent',
      '--wait-for': 'Wait until this many other machines seed it',
      '--timeout': 'Fail if that takes longer, such as 2h',
      '--replace': 'Then retire other torrents of the same name',
      '--passkey-file': 'For a private tracker: the passkey to seed with',
      '--from-file': 'Read more paths from it, one per line',
      '--exclude': 'Leave out what matches, such as "*.tmp"',
      '--admin-token-file': 'For an instance that is not your own',
    },
  },
  machines: {
    about: [
      'List the other machines that run `swarmkeeper peer`. Their names and labels are',
      'what `send --to` and `share --to` take.',
    ],
    examples: [
      ['machines', 'see who is switched on'],
      ['machines --forget pc-7', 'pc-7 will not return'],
    ],
    options: {
      '--forget': 'Stop expecting it when you send to a label or `all`',
      '--json': 'Print one JSON object per machine',
    },
  },
  up: {
    about: [
      'With --lan, run a tracker for your network until Ctrl-C. It prints the command',
      'that adds another machine; three machines survive the loss of one. After a',
      'restart, `swarmkeeper up --lan` returns to the same cluster on each of them.',
      'Without --lan, it runs three instances that only this machine can reach.',
    ],
    examples: [
      ['up --lan', 'start, or start again'],
      ['up --lan --member HOST --key-file FILE', 'join that machine'],
      ['up --peer', 'try it on this machine'],
    ],
    options: {
      '--lan': 'Serve your network, with a key in the data folder',
      '--member': 'Join the cluster of that machine',
      '--key-file': "A copy of that cluster's key",
      '--host': 'Address to listen on (default: --lan chooses one)',
      '--port': 'UDP and HTTP port for clients (default: 6969)',
      '--data': 'Data folder (default: in ~/.local/share/swarmkeeper)',
      '--private': 'Serve only users with a passkey',
      '--instances': 'Run 1, 3, 5 or 7 instances on this machine',
      '--peer': 'Also run a peer, to share and download in the browser',
    },
  },
  tracker: {
    about: [
      'Run one instance of the tracker until Ctrl-C. For a cluster, run one on each of',
      'three machines, all with the same --cluster and key. `swarmkeeper up --lan`',
      'makes these choices for you. Never use both `up` and `tracker` on one machine.',
    ],
    examples: [
      ['tracker', 'this machine only'],
      ['tracker --host IP --key-file FILE --expect 3', 'one of three'],
      ['tracker --config films.toml', 'options in a file'],
    ],
    options: {
      '--host': 'Address to listen on (default: loopback)',
      '--port': 'UDP and HTTP port for clients (default: 6969)',
      '--data': 'Data folder (default: in ~/.local/share)',
      '--config': 'TOML file with these options under [tracker]',
      '--check': 'Only check the options and the files they name',
      '--json': 'Print one JSON object per line',
    },
    moreOptions: {
      'Form a cluster': {
        '--key-file': 'Key from `keygen`; optional on loopback',
        '--expect': 'Start a new cluster when this many instances run',
        '--cluster': 'Name of the cluster (default: swarmkeeper)',
        '--name': "Name of this instance (default: the machine's)",
        '--member': 'Join that instance; needed without multicast',
        '--transport': 'lan (default), or jms to talk through --broker',
        '--broker': 'AMQP 1.0 broker, such as amqps://example.org',
        '--commit': 'Wait for a `majority` (default) or `all` voters',
      },
      'Serve clients': {
        '--interval': 'How often clients announce (default: 1800)',
        '--listen': 'Also serve clients here, such as 0.0.0.0:80',
        '--tls-cert': 'Also serve HTTPS, with this certificate (PEM)',
        '--tls-key': 'Private key of that certificate (PEM)',
        '--trusted-proxy': 'Your reverse proxy, which names the clients',
        '--opentracker-config': "Take settings from opentracker's configuration",
      },
      'Restrict access': {
        '--private': 'Serve only users with a passkey; see `users`',
        '--allow-list': 'Serve only the info hashes in this file',
        '--viewer': 'Let only this network read the pages and API',
        '--admin-token-file': 'Accept this token for changes',
      },
    },
  },
  status: {
    about: [
      'Show the instances of the tracker, and what is wrong with them. Also describe',
      'your peer: its process, pages, machine name, labels and key.',
      'Without --peer-only, the exit code is 0 if a tracker answers.',
    ],
    examples: [
      ['status', 'any tracker nearby, and your peer'],
      ['status --tracker 192.0.2.1', 'only this tracker'],
    ],
    options: {
      '--peer-only': 'Show only your peer, and exit with 0 if it runs',
      '--tracker': 'Ask this instance, such as one in another network',
      '--why': "Explain the last change of the tracker's master",
      '--json': 'Print one JSON object',
    },
  },
};
