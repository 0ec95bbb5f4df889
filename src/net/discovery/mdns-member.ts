import type { Scope } from '../../runtime/scope.ts';
import { MDNS_GROUP, MDNS_IP_TTL, MDNS_IPV6_GROUP } from './dns-message.ts';
import type { LocalInterface } from './local-interfaces.ts';
import { BEACON, DeafNeighbours, MAX_DEAF } from './mdns-detour.ts';
import { DEAF, type MdnsTrouble, troubleOf } from './mdns-trouble.ts';
import type { MulticastNetwork } from './multicast-network.ts';
import { MAX_UNSENT_DATAGRAMS, type MulticastSocket, type MulticastSocketOptions } from './multicast-socket.ts';

/**
 * Linux passes a socket its own multicast immediately, through the firewall for incoming packets. This allows for a
 * busy kernel.
 */
const ECHO_MS = 200;

export interface MdnsMemberOptions extends Pick<MulticastSocketOptions, 'onDatagram'> {
  readonly on: Pick<LocalInterface, 'address' | 'reaches'>;
  /**
   * With this, the member reports when it cannot send or hear, and undefined when it can. If it cannot hear, it also
   * takes the detour of `mdns-detour.ts`.
   */
  readonly onTrouble?: ((trouble: MdnsTrouble | undefined) => void) | undefined;
  readonly network: Pick<MulticastNetwork, 'openMulticastSocket' | 'openDetour'>;
  /** Owns its timers. */
  readonly scope: Scope;
}

/** A member of the group of multicast DNS, on one interface and in one address family. */
export class MdnsMember {
  readonly #options: MdnsMemberOptions;
  readonly #isIpv6: boolean;
  readonly #deafNeighbours: DeafNeighbours;
  #socket: MulticastSocket | undefined;
  /** Whether anything has arrived from the group since the last datagram was sent to it. */
  #hasHeard = false;
  /** Lasts from the time that the echo of a datagram is awaited until anything arrives. It owns the detour. */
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
      maxUnsent: MAX_UNSENT_DATAGRAMS * (1 + MAX_DEAF),
      onDatagram: (datagram, host, port) => member.#hear(datagram, host, port),
      onSentToGroup: (error) => member.#sent(error),
    });
    return member;
  }

  private constructor(options: MdnsMemberOptions) {
    this.#options = options;
    this.#isIpv6 = options.on.address.includes(':');
    this.#deafNeighbours = new DeafNeighbours((datagram, to) => this.send(datagram, to), options.scope);
  }

  /** As `MulticastSocket.send`. */
  send(datagram: Uint8Array, to?: { readonly host: string; readonly port: number }): void {
    this.#socket?.send(datagram, to);
    if (to) return;
    this.#hasHeard = false;
    this.#deafNeighbours.copy(datagram);
  }

  /** Can be called twice. */
  close(): void {
    this.#socket?.close();
    this.#socket = undefined;
    this.#stopDoubting();
  }

  #hear(datagram: Uint8Array, host: string, port: number): void {
    const { on, onDatagram, onTrouble } = this.#options;
    const isEcho = host === on.address;
    // The system passes datagrams of all interfaces to each socket of the group.
    const isFromLink = on.reaches(host);
    if (isFromLink || this.#isIpv6) {
      if (isEcho || this.#isDeaf) {
        this.#lacksEcho = !isEcho;
        onTrouble?.(undefined);
      }
      this.#hasHeard = true;
      this.#stopDoubting();
    }
    if (!BEACON.equals(datagram)) onDatagram(datagram, host, port);
    else if (isFromLink) this.#deafNeighbours.heard({ host, port });
  }

  #sent(error: Error | null): void {
    const { onTrouble, network, scope } = this.#options;
    if (!onTrouble || !this.#socket) return;
    const trouble = error && troubleOf(error);
    if (trouble) onTrouble(trouble);
    if (error || this.#hasHeard || this.#doubt || this.#lacksEcho || !network.openDetour) return;
    const doubt = scope.child();
    this.#doubt = doubt;
    // After a stall, the timer fires before the echo is read.
    doubt.after(ECHO_MS, () => doubt.soon(() => this.#takeDetour(doubt))).unref();
  }

  /** The detour lasts until anything arrives from the group: the echo of a beacon, or a datagram of a neighbour. */
  #takeDetour(doubt: Scope): void {
    const { on, network, onDatagram, onTrouble } = this.#options;
    this.#isDeaf = true;
    if (!this.#isIpv6) network.openDetour?.({ host: on.address, reaches: on.reaches, onDatagram }, doubt);
    onTrouble?.(DEAF);
  }

  #stopDoubting(): void {
    void this.#doubt?.close();
    this.#doubt = undefined;
    this.#isDeaf = false;
  }
}
