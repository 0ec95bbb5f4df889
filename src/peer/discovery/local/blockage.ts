import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';

/** One of two peers that cannot connect. */
export interface CheckedEnd {
  readonly machine: string;
  readonly port: number;
  readonly hasUtp: boolean;
  /** Whether datagrams of the other peer arrive at its port. */
  readonly hasReceived: boolean;
}

/** Why two peers in one network cannot connect. */
export interface Blockage {
  readonly type: 'blocked';
  readonly sha1: string;
  /** The other peer, as HOST:PORT. */
  readonly peer: string;
  /** Which machine seems to drop what the other one sends. */
  readonly by: 'this machine' | 'the other machine' | 'both';
  /** For the user. */
  readonly message: string;
}

/**
 * Explains why two peers cannot connect; undefined if no firewall seems to be the cause.
 * @param there undefined if the other peer did not answer the check
 */
export function blockageOf(
  sha1: string,
  endpoint: PeerEndpoint,
  here: CheckedEnd,
  there: CheckedEnd | undefined,
): Blockage | undefined {
  const peer = formatEndpoint(endpoint);
  const other = there ? `${there.machine} (${endpoint.host})` : endpoint.host;
  const openHere = `port ${here.port} on this machine`;
  const openThere = `port ${endpoint.port} on ${there?.machine ?? 'that machine'}`;
  const verdict = (by: Blockage['by'], cause: string, ports: string): Blockage => {
    const message = `cannot connect to ${other}: ${cause}. Open TCP and UDP ${ports}; --port keeps a port the same at each start`;
    return { type: 'blocked', sha1, peer, by, message };
  };
  if (!there) return verdict('the other machine', 'it is gone, or its firewall seems to block TCP and UDP', openThere);
  const either = `${openHere}, or ${openThere}`;
  if (!here.hasUtp || !there.hasUtp) {
    const where = here.hasUtp ? there.machine : 'this machine';
    return verdict(
      'both',
      `both firewalls seem to block TCP, and --transport tcp on ${where} rules out the way over UDP`,
      either,
    );
  }
  if (here.hasReceived && there.hasReceived) return undefined;
  if (here.hasReceived)
    return verdict('the other machine', 'its firewall seems to block TCP and UDP, even replies', openThere);
  if (there.hasReceived)
    return verdict('this machine', 'the firewall of this machine seems to block TCP and UDP, even replies', openHere);
  return verdict('both', 'both firewalls seem to block TCP and UDP, or the network keeps its machines apart', either);
}
