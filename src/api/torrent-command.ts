// How to use a cluster's announce URLs. The commands and the pages say the same.

/** Stands for a user's passkey in the URLs of a private tracker. */
export const PASSKEY = 'PASSKEY';

export function needPasskey(announceUrls: readonly string[]): boolean {
  return announceUrls.some((url) => url.includes(`/${PASSKEY}/`));
}

/** Returns the command that publishes a torrent of FILE with these URLs. */
export function torrentCommand(announceUrls: readonly string[]): string {
  return `swarmkeeper publish FILE${needPasskey(announceUrls) ? ' --passkey-file PASSKEY-FILE' : ''}`;
}
