import { ANNOUNCE_IP, classifyRequest, REQUEST_ANNOUNCE } from '../../bittorrent/bep15.ts';
import type { ClusterStatus } from '../../cluster/replicated-log.ts';
import { type AddressFamily, IPV4_BYTES, IPV6_BYTES, parseIp } from '../../net/address.ts';
import { isOwnAddress } from '../../net/address-kind.ts';
import { Routers } from '../../net/routers.ts';
import { type DatagramSlots, ENDPOINT_ADDRESS, ENDPOINT_BYTES } from '../../net/udp/datagram-slots.ts';
import type { PeerStore } from '../swarms/peer-store.ts';
import type { Announce } from './announce.ts';

/**
 * Gives clients usable addresses of the peers on the tracker's own machines and in its own network.
 *
 * While all instances share a machine, a peer that announces through loopback is listed as it came, because it may listen only there.
 * Replies to other machines get an address of this machine instead. Once the cluster has several machines, a loopback address no longer says
 * which one is meant. The instance that receives such an announce then lists the peer under its own address.
 *
 * A peer in the tracker's network that announces to the public address arrives from the router (hairpin NAT), and is listed under the
 * router's inner address. That leads to no peer, so every client gets the public address instead. The peer's own claim, `ip`, is not
 * used: some routers make strangers arrive from the same address.
 */
export class LocalPeers {
  /** Whether a member on another machine has been seen. It stays true, since the address of a dead member may be unknown. */
  spansMachines = false;
  readonly #public: readonly Uint8Array[];
  readonly #routers: Routers;
  /** The addresses on which this instance listens, except loopback. */
  #hosts: readonly Uint8Array[] = [];
  /** The address at which the other members reach this instance, unless that is a name or loopback. */
  #own: Uint8Array | undefined;
  /** The IPv4 addresses of all members, as big-endian numbers. */
  #members = new Set<number>();
  readonly #words = new Uint16Array(9);
  readonly #bytes = new Uint8Array(this.#words.buffer);

  /** @param publicAddresses where the internet reaches the tracker's network; the first of each family counts */
  constructor(publicAddresses: readonly string[] = [], routers = new Routers()) {
    this.#public = reachable(publicAddresses);
    this.#routers = routers;
  }

  set hosts(hosts: readonly string[]) {
    this.#hosts = reachable(hosts);
  }

  follow({ self, members }: Pick<ClusterStatus, 'self' | 'members'>): void {
    this.spansMachines ||= members.some(({ id, address }) => id !== self && isOtherMachine(address));
    if (!this.spansMachines) return;
    [this.#own] = reachable(members.filter(({ id }) => id === self).map(({ address }) => address));
    const all = reachable(members.map(({ address }) => address));
    this.#members = new Set(all.filter(({ length }) => length === IPV4_BYTES).map(ipv4Number));
  }

  /** Returns the address under which to list a client that announces to this instance by HTTP. */
  listedAs(ip: Uint8Array): Uint8Array {
    return this.#own !== undefined && kindOf(ip, ip.length) === LOOPBACK ? this.#own : ip;
  }

  /** Does the same for datagrams. Their senders must stay, so the address goes into the field that BEP 15 has for it. */
  stamp(slots: DatagramSlots, count: number, family: AddressFamily): void {
    if (!this.spansMachines || family !== 4) return;
    for (let slot = 0; slot < count; slot++) {
      if (slots.endpoints[slot * ENDPOINT_BYTES + ENDPOINT_ADDRESS[4]] !== LOOPBACK_NETWORK) continue;
      const at = slot * slots.stride;
      if (classifyRequest(slots.view, at, slots.lengths[slot]) !== REQUEST_ANNOUNCE) continue;
      slots.view.setUint32(at + ANNOUNCE_IP, this.#own?.length === IPV4_BYTES ? ipv4Number(this.#own) : 0);
    }
  }

  /** Lists a peer under the address that `stamp` wrote. Only the addresses of members count. */
  readStamp({ family, address }: Announce, stamp: number): void {
    if (family !== 4 || address[0] !== LOOPBACK_NETWORK || !this.#members.has(stamp)) return;
    for (let byte = 0; byte < IPV4_BYTES; byte++) address[byte] = stamp >>> (24 - 8 * byte);
  }

  /**
   * Replaces or removes the addresses in a reply that the client cannot reach.
   * @param out has `count` peers of `store`, from the word `at` on
   * @returns the number of peers that remain
   */
  adapt(client: Announce, store: PeerStore, swarm: number, out: Uint16Array, at: number, count: number): number {
    const kind = kindOf(client.address, client.family === 4 ? IPV4_BYTES : IPV6_BYTES);
    const hasPublic = this.#public.length > 0;
    if (kind === LOOPBACK && !this.spansMachines && !hasPublic) return count;
    if (hasPublic && kind !== PUBLIC) this.#routers.refresh();
    const { stride } = store;
    let end = at + count * stride;
    for (let peer = at; peer < end; peer += stride) {
      // Nearly all peers need only this test.
      const first = out[peer] & 0xff;
      if (hasPublic ? MAY_BE_LOCAL[first] === 0 : first !== (stride === 3 ? LOOPBACK_NETWORK : 0)) continue;
      if (this.#replace(client, kind, store, swarm, out, peer)) continue;
      end -= stride;
      out.copyWithin(peer, end, end + stride);
      peer -= stride;
    }
    return (end - at) / stride;
  }

  /** Returns false if the peer must be left out. */
  #replace(client: Announce, clientKind: Kind, store: PeerStore, swarm: number, out: Uint16Array, at: number): boolean {
    const { stride } = store;
    const ipBytes = 2 * (stride - 1);
    for (let word = 0; word < stride; word++) this.#words[word] = out[at + word];
    const kind = kindOf(this.#bytes, ipBytes);
    if (kind === PUBLIC) return true;
    if (kind === LOOPBACK && clientKind === LOOPBACK && !this.spansMachines) return true;
    const needsPublic = clientKind === PUBLIC || this.#routers.has(this.#bytes, ipBytes);
    const outside = needsPublic ? this.#public.find(({ length }) => length === ipBytes) : undefined;
    if (outside === undefined && kind === PRIVATE) return true;
    const address = outside ?? (this.spansMachines ? undefined : this.#nearestHost(client.address, ipBytes));
    if (address === undefined) return false;
    this.#bytes.set(address);
    // The peer may have announced under that address too. It may even be the client.
    if (store.find(swarm, this.#words, 0) >= 0) return false;
    for (let word = 0; word < stride; word++) out[at + word] = this.#words[word];
    return true;
  }

  /** Returns the address of this machine that is most like the client's, and thus probably in its network. */
  #nearestHost(client: Uint8Array, ipBytes: number): Uint8Array | undefined {
    const likeness = (host: Uint8Array) => {
      const at = host.findIndex((byte, i) => byte !== client[i]);
      if (at < 0) return Number.POSITIVE_INFINITY;
      // A client on the internet needs a public address, whatever its first bits are.
      const isSameKind = kindOf(host, ipBytes) === kindOf(client, ipBytes);
      return (isSameKind ? 1_000 : 0) + 8 * at + Math.clz32(host[at] ^ client[at]);
    };
    let nearest: Uint8Array | undefined;
    for (const host of this.#hosts) {
      if (host.length === ipBytes && (nearest === undefined || likeness(host) > likeness(nearest))) nearest = host;
    }
    return nearest;
  }
}

type Kind = typeof LOOPBACK | typeof PRIVATE | typeof PUBLIC;
const LOOPBACK = 0;
const PRIVATE = 1;
const PUBLIC = 2;
const LOOPBACK_NETWORK = 127;

/** The first bytes of all addresses, of either family, that are not public. */
const MAY_BE_LOCAL = new Uint8Array(256);
for (const first of [0, 10, 100, LOOPBACK_NETWORK, 169, 172, 192, 0xfc, 0xfd, 0xfe]) MAY_BE_LOCAL[first] = 1;

/** Like `addressKind`, but for the networks from which clients really come, and fast enough for every announce. */
function kindOf(bytes: Uint8Array, length: number): Kind {
  const first = bytes[0];
  if (MAY_BE_LOCAL[first] === 0) return PUBLIC;
  const second = bytes[1];
  if (length === IPV6_BYTES) {
    // ::1 is the only address that starts with zeros from which a request can come.
    if (first === 0) return second === 0 ? LOOPBACK : PUBLIC;
    return first >= 0xfc ? PRIVATE : PUBLIC;
  }
  if (first === LOOPBACK_NETWORK) return LOOPBACK;
  const isPrivate =
    first === 10 ||
    (first === 100 && second >> 6 === 1) ||
    (first === 169 && second === 254) ||
    (first === 172 && second >> 4 === 1) ||
    (first === 192 && second === 168);
  return isPrivate ? PRIVATE : PUBLIC;
}

/** Parses addresses, and leaves out names and loopback. */
function reachable(hosts: readonly string[]): Uint8Array[] {
  return hosts.flatMap((host) => {
    const bytes = parseIp(host);
    return bytes === undefined || kindOf(bytes, bytes.length) === LOOPBACK ? [] : [bytes];
  });
}

function isOtherMachine(host: string): boolean {
  if (parseIp(host) === undefined) return host !== '' && host !== 'localhost';
  return reachable([host]).length > 0 && !isOwnAddress(host);
}

function ipv4Number(bytes: Uint8Array): number {
  return new DataView(bytes.buffer, bytes.byteOffset).getUint32(0);
}
