import dns from 'dns-packet';
import type { Scope } from '../../runtime/scope.ts';
import { MDNS_GROUP, MDNS_IP_TTL, MDNS_IPV6_GROUP } from './dns-message.ts';
import type { LocalInterface } from './local-interfaces.ts';
import { firewallTrouble, type MdnsTrouble, troubleOf } from './mdns-trouble.ts';
import type { MulticastNetwork } from './multicast-network.ts';
import type { MulticastSocket, MulticastSocketOptions } from './multicast-socket.ts';

/**
 * Linux passes a socket its own multicast immediately, through the firewall for incoming packets. This allows for a
 * busy kernel.
 */
const ECHO_MS = 200;
/** How often a machine that hears nothing checks whether its firewall has been opened. */
const PROBE_MS = 10_000;
const PROBE = dns.encode({ type: 'query' });
/** A peer with many contents asks for all of them in one turn. */
const MAX_UNSENT = 1_600;

export interface MdnsMemberOptions extends Pick<MulticastSocketOptions, 'onDatagram'> {
  readonly on: Pick<LocalInterface, 'address' | 'reaches'>;
  /** With this, the member reports when it cannot send or hear, and undefined when it can. */
  readonly onTrouble?: ((trouble: MdnsTrouble | undefined) => void) | undefined;
  readonly network: Pick<MulticastNetwork, 'openMulticastSocket' | 'filtersEcho'>;
  /** Owns its timers. */
  readonly scope: Scope;
}

/** A member of the group of multicast DNS, on one interface and in one address family. */
export class MdnsMember {
  readonly #options: MdnsMemberOptions;
  readonly #isIpv6: boolean;
  #socket: MulticastSocket | undefined;
  /** Whether anything has arrived from the group since the last datagram was sent to it. */
  #hasHeard = false;
  /** Lasts from the time that the echo of a datagram is awaited until anything arrives. */
  #doubt: Scope | undefined;
  #isDeaf = false;
  /**
   * Set if a neighbour has disproved deafness, until the next echo. Some firewalls drop only what has the machine's own
   * address.
   */
  #lacksEcho = false;

  /** @throws {SocketError} as `openMulticastSocket` */
  static async open(options: MdnsMemberOptions): Promise<MdnsMember> {
    const { on, network, scope } = options;
    const member = new MdnsMember(options);
    member.#socket = await network.openMulticastSocket({
      scope,
      group: member.#isIpv6 ? MDNS_IPV6_GROUP : MDNS_GROUP.host,
      port: MDNS_GROUP.port,
      host: on.address,
      ttl: MDNS_IP_TTL,
      maxUnsent: MAX_UNSENT,
      onDatagram: (datagram, host, port) => member.#receive(datagram, host, port),
      onSentToGroup: (error) => member.#sent(error),
    });
    return member;
  }

  private constructor(options: MdnsMemberOptions) {
    this.#options = options;
    this.#isIpv6 = options.on.address.includes(':');
  }

  /** As `MulticastSocket.send`. */
  send(datagram: Uint8Array, to?: { readonly host: string; readonly port: number }): void {
    this.#socket?.send(datagram, to);
    if (!to) this.#hasHeard = false;
  }

  /** Can be called twice. */
  close(): void {
    this.#socket?.close();
    this.#socket = undefined;
    this.#stopDoubting();
  }

  #receive(datagram: Uint8Array, host: string, port: number): void {
    const { on, onDatagram, onTrouble } = this.#options;
    const isEcho = host === on.address;
    // The system passes datagrams of all interfaces to each socket of the group.
    if (on.reaches(host) || this.#isIpv6) {
      if (isEcho || this.#isDeaf) {
        this.#lacksEcho = !isEcho;
        onTrouble?.(undefined);
      }
      this.#hasHeard = true;
      this.#stopDoubting();
    }
    onDatagram(datagram, host, port);
  }

  #sent(error: Error | null): void {
    const { onTrouble, network, scope } = this.#options;
    if (!onTrouble || !this.#socket) return;
    const trouble = error && troubleOf(error);
    if (trouble) onTrouble(trouble);
    if (error || this.#hasHeard || this.#doubt || this.#lacksEcho || !network.filtersEcho) return;
    const doubt = scope.child();
    this.#doubt = doubt;
    // After a stall, the timer fires before the echo is read.
    doubt.after(ECHO_MS, () => doubt.soon(() => this.#reportFirewall(doubt))).unref();
  }

  /** The trouble lasts until anything arrives from the group: the echo of a probe, or a datagram of a neighbour. */
  #reportFirewall(doubt: Scope): void {
    this.#isDeaf = true;
    doubt.every(PROBE_MS, () => this.send(PROBE)).unref();
    this.#options.onTrouble?.(firewallTrouble());
  }

  #stopDoubting(): void {
    void this.#doubt?.close();
    this.#doubt = undefined;
    this.#isDeaf = false;
  }
}
