import { howToOpenMdns } from './firewall-command.ts';

/** Why multicast DNS does not work on this machine. */
export interface MdnsTrouble {
  readonly cause: 'port-taken' | 'refused' | 'firewall';
  /** For the user. */
  readonly message: string;
}

/** From a firewall, a sandbox, or the privacy settings of macOS. Other errors come and go with an interface. */
const REFUSALS = ['EPERM', 'EACCES', 'EHOSTUNREACH'];
const CONSEQUENCE = 'so this machine and its neighbours may miss each other';

/** Explains an error of joining the group, or of sending to it; undefined if the user need not know. */
export function troubleOf({ code = '' }: NodeJS.ErrnoException): MdnsTrouble | undefined {
  if (code === 'EADDRINUSE') {
    const who = process.platform === 'linux' ? ' `sudo ss -ulpn sport = 5353` names it.' : '';
    const message = `another program keeps UDP port 5353 (multicast DNS) to itself, ${CONSEQUENCE}.${who} End it, or let it share the port (Avahi: disallow-other-stacks=no)`;
    return { cause: 'port-taken', message };
  }
  if (!REFUSALS.includes(code)) return undefined;
  const repair =
    process.platform === 'darwin'
      ? 'Allow it in System Settings > Privacy & Security > Local Network'
      : 'Let its firewall or VPN pass outgoing UDP to port 5353';
  return { cause: 'refused', message: `the system refuses to send multicast DNS (${code}), ${CONSEQUENCE}. ${repair}` };
}

/** Explains why a machine does not hear its own datagrams. */
export function firewallTrouble(): MdnsTrouble {
  const message = `the firewall of this machine drops multicast DNS (UDP port 5353), so this machine and its neighbours cannot find each other. ${howToOpenMdns()}`;
  return { cause: 'firewall', message };
}
