import { parse } from 'content-disposition';
import { shellCommand } from '../../../runtime/text/shell-command.ts';
import { visibleText } from '../../../runtime/text/visible-text.ts';
import { fileNameOf, harmlessName, namesFile } from '../typed-url.ts';
import type { Reply } from './reply.ts';

/** Returns what to tell the user if the server has a better name for the file than the typed URL. It is never used. */
export function nameAdvice(typed: URL, reply: Pick<Reply, 'headers' | 'url'>): string | undefined {
  const redirected = reply.url && !namesFile(typed) && namesFile(reply.url) ? fileNameOf(reply.url) : undefined;
  const name = parseFileName(reply.headers['content-disposition']) ?? redirected;
  if (name === undefined || name === fileNameOf(typed) || visibleText(name) !== name) return undefined;
  const option = shellCommand(['--name', name], process.platform === 'win32');
  return `the server calls it ${JSON.stringify(name)}; to save it under that name, add ${option}`;
}

/** Returns a name without folders. */
export function parseFileName(disposition = ''): string | undefined {
  const { filename = '' } = parse(disposition).parameters;
  // Node reads headers as Latin-1, and many servers send UTF-8.
  const asUtf8 = /[^\0-\xff]/.test(filename) ? filename : Buffer.from(filename, 'latin1').toString();
  const name = (asUtf8.includes('\ufffd') ? filename : asUtf8).split(/[/\\]/).at(-1)!;
  return name.trim() === '' ? undefined : harmlessName(name);
}
