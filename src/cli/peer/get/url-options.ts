import { basename } from 'node:path';
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { fileProblem } from '../../../runtime/files/file-problem.ts';
import { readUserText } from '../../../runtime/files/user-text.ts';
import { LINE_END } from '../../../runtime/text/lines.ts';
import type { GetOptions as PeerGetOptions } from '../../../sharing/base/peer-control.ts';
import { isDigestPath, typedDigest } from '../../../sharing/items/get/digest-text.ts';
import { isWebUrl } from '../../../sharing/items/get/torrent-path.ts';
import { CommandError } from '../../command-error.ts';
import { expandHome } from '../../options/home-paths.ts';
import type { GetOptions } from './get-options.ts';

const MAX_HEADER_FILE_BYTES = 64 * 1024;

export type UrlOptions = Pick<PeerGetOptions, 'sha256' | 'headers' | 'share'>;

/** Checks the options for URLs, and reads the headers. @throws {CommanderError} {@link CommandError} BAD_HEADER */
export function urlOptionsOf(wanted: readonly string[], options: GetOptions, command: CommandUnknownOpts): UrlOptions {
  const { sha256, header, share, name } = options;
  if (name !== undefined) checkName(name, wanted, command);
  if (sha256 !== undefined) checkDigest(sha256, wanted, options, command);
  // Without quotes, the words of a secret would be searched for as names in the network.
  if (header && !wanted.every(isWebUrl)) {
    command.error('error: --header works only with URLs; put its value in quotes, and get other contents without it');
  }
  const lines = header?.flatMap((each) =>
    each.startsWith('@') ? linesIn(each.slice(1)) : { line: each, where: '--header' },
  );
  return {
    sha256: sha256 && (isDigestPath(sha256) ? expandHome(sha256) : (typedDigest(sha256) ?? sha256)),
    headers: lines && headersOf(lines),
    share,
  };
}

function checkName(name: string, wanted: readonly string[], command: CommandUnknownOpts): void {
  if (!wanted.every(isWebUrl)) command.error('error: --name works only with a URL');
  if (wanted.length > 1) command.error('error: one name fits only one URL; run a command for each');
  if (name.trim() === '') command.error('error: --name is empty; give the name for the file');
  if (basename(name) !== name || name === '.' || name === '..') {
    command.error('error: --name takes a name without a folder; give the folder with -o');
  }
}

function checkDigest(
  sha256: string,
  wanted: readonly string[],
  options: GetOptions,
  command: CommandUnknownOpts,
): void {
  // A script's variable may be empty. That must not switch the check off.
  if (sha256.trim() === '') command.error('error: --sha256 is empty; give a digest, or the path or URL of a list');
  if (!wanted.every(isWebUrl)) command.error('error: --sha256 works only with URLs; get the other contents without it');
  if (wanted.length > 1 && typedDigest(sha256)) {
    command.error('error: one digest fits only one URL; give --sha256 a list such as SHA256SUMS');
  }
  const other = (['files', 'update', 'previous', 'follow', 'atomic', 'publisher'] as const).find(
    (name) => options[name],
  );
  if (other) command.error(`error: --${other} is for torrents, so it does not work with --sha256`);
}

/** No message repeats a line, which may be a secret. */
interface Line {
  readonly line: string;
  readonly where: string;
}

function linesIn(path: string): Line[] {
  let text: string;
  try {
    ({ text } = readUserText(expandHome(path), { maxBytes: MAX_HEADER_FILE_BYTES }));
  } catch (cause) {
    throw new CommandError('BAD_HEADER', `the headers in ${path} cannot be read: ${fileProblem(cause as Error)}`, {
      cause,
    });
  }
  const lines = text
    .split(LINE_END)
    .map((line, index) => ({ line: line.trim(), where: `line ${index + 1} of ${path}` }));
  const headers = lines.filter(({ line }) => line !== '' && !line.startsWith('#'));
  if (headers.length === 0) throw new CommandError('BAD_HEADER', `${path} has no header; write one as "Name: value"`);
  return headers;
}

function headersOf(lines: readonly Line[]): Record<string, string> {
  const headers = new Map<string, string>();
  for (const { line, where } of lines) {
    const [, typed, value] = /^\s*([\w!#$%&'*+.^`|~-]+)\s*:(.*)$/.exec(line) ?? [];
    const orFile = where === '--header' ? ', or give @FILE' : '';
    if (typed === undefined)
      throw new CommandError('BAD_HEADER', `${where} is no header; write it as "Name: value"${orFile}`);
    // A script's variable may be empty.
    if (value.trim() === '') throw new CommandError('BAD_HEADER', `${where} has no value; write it as "Name: value"`);
    const name = typed.toLowerCase();
    const earlier = headers.get(name);
    headers.set(
      name,
      earlier === undefined ? value.trim() : `${earlier}${name === 'cookie' ? ';' : ','} ${value.trim()}`,
    );
  }
  return Object.fromEntries(headers);
}
