import { needPasskey, PASSKEY, torrentCommand } from '../../api/torrent-command.ts';

/** Returns the lines that show a cluster's announce URLs, ready to copy into a client or a shell. */
export function announceLines(announceUrls: readonly string[]): string[] {
  if (announceUrls.length === 0) return [];
  const passkey = `Replace ${PASSKEY} with a user's passkey; \`swarmkeeper users add NAME\` makes one.`;
  return [
    'Announce URLs of the cluster:',
    ...announceUrls.map((url) => `  ${url}`),
    ...(needPasskey(announceUrls) ? [passkey] : []),
    'To publish a file with all of them:',
    `  ${torrentCommand(announceUrls)}`,
  ];
}
