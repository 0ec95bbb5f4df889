// How to use a cluster's announce URLs. The commands and the pages say the same.

import { shellCommand } from '../runtime/text/shell-command.ts';

/** Stands for a user's passkey in the URLs of a private tracker. */
export const PASSKEY = 'PASSKEY';

export function needPasskey(announceUrls: readonly string[]): boolean {
  return announceUrls.some((url) => url.includes(`/${PASSKEY}/`));
}

/** Returns the command that makes a torrent of FILE with these URLs. Each gets a tier of its own, or clients need longer to skip a dead one. */
export function torrentCommand(announceUrls: readonly string[]): string {
  const privacy = needPasskey(announceUrls) ? ['-p'] : [];
  return shellCommand(['mktorrent', ...privacy, ...announceUrls.flatMap((url) => ['-a', url]), 'FILE'], false);
}
