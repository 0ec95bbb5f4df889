import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { reasonToHold } from '../../../src/sharing/entries/reason-to-hold.ts';
import { parseForPages } from './page-remedies.ts';

const SOURCE = join(import.meta.dirname, '../../../src');
const OPTION_OR_COMMAND = /(?:^|[ (])--[a-z]|`swarmkeeper /;
/** Only another start of the peer can change these, so the option is the remedy on the pages too. */
const START_OPTIONS =
  /--(?:host|interface|tracker|group|cluster|transport|viewer|data|share-folder|link-port)\b|`swarmkeeper up --lan`/g;
/** These files have no whole message that a page shows. */
const NOT_SHOWN = [
  'api/peer/client/',
  'api/peer/file-manager.ts',
  'api/peer/share-schemas.ts',
  'sharing/base/file-policy.ts',
  'sharing/send/delivery-mode.ts',
  // Pages cannot ask for `--atomic`.
  'sharing/update/work-folders/version-folders.ts',
];
/** The same for single texts. */
const EXCEPTIONS = [
  // Names of options and commands, without advice.
  /^(?:get (?:URL )?)?--[\w-]+(?: X+)?$/,
  /^`swarmkeeper X` \(process X\)$/,
  /^# Key for sending/,
  // Only a command can replace a damaged key, or be a second peer.
  /^save it again with `swarmkeeper key FILE`/,
  /^your background peer has/,
  // Parts of the messages in the second test.
  /^send X --to MACHINE$/,
  /^run `swarmkeeper X --background`/,
  /^`swarmkeeper get X --background`$/,
  /^run X with --update$/,
];

function onPage(message: string): string {
  return (parseForPages(JSON.stringify({ message })) as { message: string }).message;
}

/** Returns the strings of a source file, with X for each value in a template. */
function textsIn(code: string): string[] {
  const lines = code.split('\n').filter((line) => !/^\s*(?:\/?\*|\/\/)/.test(line));
  const flat = lines.map((line) => line.replace(/\$\{(?:(?!--)[^{}]|\{[^{}]*\})*\}/g, 'X'));
  const literals = flat.flatMap((line) => [...line.matchAll(/(['"`])((?:\\.|(?!\1).)*)\1/g)]);
  return literals.map(([, , text]) => text.replaceAll('\\`', '`'));
}

test('no message of the peer sends the user of a page to the command line', () => {
  const files = globSync('{peer,sharing,api/peer}/**/*.ts', { cwd: SOURCE })
    .map((file) => file.replaceAll('\\', '/'))
    .filter((file) => !/\.test\.|\.conformance\.|\/testing\//.test(file))
    .filter((file) => !NOT_SHOWN.some((start) => file.startsWith(start)));
  const messages = files
    .flatMap((file) => textsIn(readFileSync(join(SOURCE, file), 'utf8')))
    .filter((text) => OPTION_OR_COMMAND.test(text) && !EXCEPTIONS.some((each) => each.test(text)));
  assert.ok(messages.length > 50);
  const left = messages.map(onPage).filter((text) => OPTION_OR_COMMAND.test(text.replace(START_OPTIONS, '')));
  assert.deepEqual(left, [], 'give each of these a row in page-remedies.ts');
});

test('neither does a message that the peer puts together', () => {
  const again = '`swarmkeeper get my film --background`';
  const held = [true, false].map((isSent) => reasonToHold('secrets', { path: '/a b', isSent, found: ['.env'] }));
  for (const message of [...held, `run ${again} with --update`, `remove this one, and run ${again}`]) {
    assert.doesNotMatch(onPage(message), OPTION_OR_COMMAND);
  }
});

test('messages change wherever they are in a reply, but names and paths do not', () => {
  const words = 'check --sha256';
  const reply = { contents: [{ name: words, folder: words, reason: words, stall: null }], warnings: [words] };
  assert.deepEqual(parseForPages(JSON.stringify(reply)), {
    contents: [{ name: words, folder: words, reason: 'check the SHA-256', stall: null }],
    warnings: ['check the SHA-256'],
  });
});
