// The peer words its messages for a terminal, and so do other machines. This replaces each option or command in them by
// what the user can do on the pages. Pure, so that it can be tested; its test finds messages that have no row here.

/** The fields of replies and events that hold messages. Names and paths must stay as they are. */
const MESSAGE_FIELD = /^(?:message|reason|problem|error|text|notes?|warnings|\w+Notice)$/;
const FOR_TERMINAL = /--[a-z]|`swarmkeeper |the request body/;

/** The peer's words, and those of the pages. `*` stands for any text. */
const REMEDIES: readonly (readonly [string, string])[] = [
  // Finding and adding
  ['the request body is ', 'it is '],
  ['the request body', 'this file'],
  ['`swarmkeeper contents` lists', 'the Browse page lists'],
  ['give its sha1 from `swarmkeeper contents`', 'choose it on the Browse page'],
  ['is `swarmkeeper share` running', 'is the sharing machine on'],
  [' For other networks, add --tracker HOST:PORT', ''],
  ['; name one with --tracker HOST:PORT', '.'],
  ['use a link or torrent with trackers, or give a peer with --peer', 'use a link or torrent with trackers'],
  ['; if you trust these peers, add them with --peer', ''],
  ['first run `swarmkeeper remove *`', 'first remove it on the Home page'],
  ['run `swarmkeeper get * --background` with --update', 'remove this one, and download it from the Browse page'],
  ['run `swarmkeeper get * --background`', 'download it from the Browse page'],
  ['If you trust it, run `swarmkeeper get *`', 'If you trust it, download it from the Browse page'],
  ['name it by its sha1: `swarmkeeper get --update *`', 'download it from the Browse page to another folder'],
  ['ask yours which key is theirs, and give it with --publisher', 'ask your publisher for a link to it'],
  ['; check --files', '; choose its files on its page'],
  ['start the peer with --downloads', 'change the download folder under Settings'],
  ['; `get --background` hands it back', ''],
  ['leave out --remove-retired', 'follow it without removing retired items'],
  ['get it again with --update', 'remove it and download it again'],
  ['get it with --update', 'remove it and download it again'],
  ['choose another disk with -o, or select less with --files', 'choose a folder on another disk, or untick some files'],
  ['--port keeps a port the same at each start', 'a port that you choose under Settings stays the same at each start'],
  // URLs
  ['give --sha256', 'add it with its SHA-256'],
  ['check --sha256', 'check the SHA-256'],
  ['the URL and --sha256', 'the URL and the SHA-256'],
  ['save the reply with --sha256 or --name NAME.html', 'add it with its SHA-256 to save the reply'],
  ['give valid credentials with --header', 'add it with valid credentials under Headers'],
  [', or get it alone with --name', ''],
  ['get the URL again with --share', 'add the URL again, and tick “Share the file”'],
  ['only with --share', 'only if you tick “Share the file”'],
  // Sharing
  ['name it with --include too', 'choose it by itself, and tick it in the preview'],
  ['name it with --include', 'tick it in the preview'],
  ['add --include PATH for each one', 'tick each one'],
  ['add --include PATH', 'tick it in the preview'],
  ['--include PATH lifts that for one, and --include with the folder for all', 'tick them in the preview to lift that'],
  ['run `swarmkeeper send * --background` to leave them out', 'send it again to leave them out'],
  ['run `swarmkeeper share * --background` to leave them out', 'share it again to leave them out'],
  ['add --follow-links to share what is behind it', 'share the file or folder behind it instead'],
  ['--follow-links shares what is behind them', 'share the files behind them separately'],
  ['; share without --follow-links', ''],
  ['matches --exclude', 'is excluded'],
  ['they match --exclude', 'they are excluded'],
  [
    'it was shared without --update or --keep-edits; share it again with one of them',
    'it takes no corrections; send it again',
  ],
  // Sending
  ['is `swarmkeeper peer` running there', 'is Swarmkeeper running there'],
  ['`swarmkeeper machines` lists', 'the Home page lists'],
  ['run `swarmkeeper machines` while', 'open the Home page while'],
  ['`swarmkeeper list` there may say why', 'the Home page there may say why'],
  ['add --without-key, or give it your key', 'load your key there under Settings, or remove yours'],
  ['compare `swarmkeeper key` on both machines', 'compare the fingerprints under Settings on both machines'],
  ['run `swarmkeeper key FILE` once, or add --key-file FILE', 'load that key under Settings'],
  [', with `swarmkeeper send` or on the pages', ''],
  [
    'run `swarmkeeper keygen * and `swarmkeeper peer --background`',
    'create a key under Settings, and load it on each machine',
  ],
  ['; --keep-edits accepts edits, and --update keeps them under another name', '; send it again from this page'],
  ['accept it with `swarmkeeper accept`, or give its id', 'accept it by itself'],
];

const PATTERNS = REMEDIES.map(([words, remedy]) => {
  const parts = words.split('*').map((part) => part.replace(/[$()+.?[\\\]^{|}]/g, '\\$&'));
  return { pattern: new RegExp(parts.join('.*?'), 'g'), remedy };
});

/** Like `JSON.parse`, but rewords the messages. */
export function parseForPages(json: string): unknown {
  // A reviver is slow, and few replies need it.
  if (!FOR_TERMINAL.test(json)) return JSON.parse(json);
  return JSON.parse(json, (field, value) => {
    if (!MESSAGE_FIELD.test(field)) return value;
    return Array.isArray(value) ? value.map(reworded) : reworded(value);
  });
}

function reworded(value: unknown): unknown {
  if (typeof value !== 'string' || !FOR_TERMINAL.test(value)) return value;
  return PATTERNS.reduce((message, { pattern, remedy }) => message.replace(pattern, remedy), value);
}
