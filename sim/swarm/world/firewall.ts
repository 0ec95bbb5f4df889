import type { PeerEndpoint } from '../../../src/bittorrent/magnet.ts';

export const MDNS_PORT = 5353;
/** Linux's `nf_conntrack_udp_timeout`. */
const FLOW_MS = 30_000;

/** The default firewall of a desktop. It admits replies and multicast DNS, and drops everything else. */
export class Firewall {
  /** When each flow of datagrams was last used. */
  readonly #flows = new Map<string, number>();

  sent(nowMs: number, localPort: number, remote: PeerEndpoint): void {
    this.#flows.set(flowOf(localPort, remote), nowMs);
  }

  admits(nowMs: number, localPort: number, remote: PeerEndpoint): boolean {
    if (localPort === MDNS_PORT) return true;
    const flow = flowOf(localPort, remote);
    const usedMs = this.#flows.get(flow);
    if (usedMs === undefined || nowMs - usedMs > FLOW_MS) return false;
    this.#flows.set(flow, nowMs);
    return true;
  }
}

function flowOf(localPort: number, { host, port }: PeerEndpoint): string {
  return `${localPort} ${host} ${port}`;
}
