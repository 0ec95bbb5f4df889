import { createHash } from 'node:crypto';
import type { TestContext } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { parseInfoHash } from '../../../../bittorrent/info-hash.ts';
import { formatEndpoint, type PeerEndpoint } from '../../../../bittorrent/magnet.ts';
import { DEFAULT_GROUP } from '../../../../bittorrent/tracker-service.ts';
import type { MulticastSocketOptions } from '../../../../net/discovery/multicast-socket.ts';
import type { Scope } from '../../../../runtime/scope.ts';
import type { TestClock } from '../../../../runtime/testing/test-clock.ts';
import { testScope } from '../../../../runtime/testing/test-scope.ts';
import { MemoryPeerNetwork } from '../../../base/transport/testing/memory-peer-transport.ts';
import type { AnnouncedContent, AnnounceEvents } from '../../announcement.ts';
import type { MachineNetwork } from '../../network/machine-network.ts';
import { Network } from '../../network/network.ts';
import type { RequestSocket, RequestSocketOptions } from '../../network/request-socket.ts';
import { TrackerError } from '../../trackers/tracker-error.ts';
import { Neighbourhood } from '../neighbourhood.ts';

export const PEER_PORT = 6881;
const STEP_MS = 50;

type ContentChanges = Partial<AnnouncedContent> & Pick<AnnounceEvents, 'isServed'> & { seed?: string; left?: number };

export function sha1Of(text: string): string {
  return createHash('sha1').update(text).digest('hex');
}

/**
 * One switch in memory, with a clock that the test moves. Each machine has a firewall that admits multicast, and
 * unicast only from endpoints that it has sent to.
 */
export class TestNetwork {
  multicasts = 0;
  unicasts = 0;
  /** The groups of BEP 14, for machines that are added from now on. */
  groups: readonly PeerEndpoint[] = [];
  /** Returns true for datagrams that get lost. */
  loses = (_from: string, _kind: 'multicast' | 'unicast') => false;
  /**
   * Returns how long multicast takes from one address to another, in milliseconds; undefined if it does not arrive
   * there.
   */
  holds = (_from: string, _to: string): number | undefined => 0;
  readonly scope: Scope;
  readonly clock: TestClock;
  readonly #members = new Set<MulticastSocketOptions>();
  readonly #sockets = new Map<string, (datagram: Uint8Array, from: PeerEndpoint) => void>();
  readonly #sentTo = new Set<string>();
  readonly #links = new MemoryPeerNetwork();
  #machines = 0;
  #ports = 40_000;

  constructor(t: TestContext) {
    // The tests must hold for every seed. `npm run test:soak` tries new ones.
    const seed = Number(process.env.SEED ?? 1);
    const { scope, clock } = testScope(t, seed);
    this.scope = scope;
    this.clock = clock;
  }

  get openSockets(): number {
    return this.#members.size + this.#sockets.size;
  }

  async pass(ms: number): Promise<void> {
    await this.clock.advance(ms);
  }

  /** Like `pass`, but cheaper: what the timers send arrives only at the end. */
  async skip(ms: number): Promise<void> {
    await settle();
    this.clock.tick(ms);
    await settle();
  }

  /** Moves the clock until the promise settles. */
  async until<Result>(promise: Promise<Result>): Promise<Result> {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => {
      isSettled = true;
    });
    await settle();
    while (!isSettled) await this.pass(STEP_MS);
    return await promise;
  }

  /** Adds `pc-N` at 192.0.2.N, or at another address. @param further its addresses in other networks */
  machine(host = `192.0.2.${this.#machines + 1}`, ...further: string[]) {
    const admitted: string[] = [];
    const network = this.bareMachine(host, ...further);
    const neighbours = new Neighbourhood({
      network,
      groups: this.groups,
      transport: Object.assign(this.#links.transport(host), {
        admit: (to: PeerEndpoint) => admitted.push(formatEndpoint(to)),
      }),
      onBlockage: () => {},
    });
    /** By default, the machine's user shares it. Its sha1 is that of `seed`. */
    const add = (name: string, { seed = name, isServed, ...changes }: ContentChanges = {}) => {
      const left = 'left' in changes ? changes.left : 0;
      const content = {
        infoHash: parseInfoHash(sha1Of(seed)),
        peerId: new Uint8Array(20),
        port: PEER_PORT,
        name,
        size: 1_000,
        sharedAt: left === 0 ? 1 : undefined,
        progress: () => ({ uploaded: 0, downloaded: 0, left }),
        ...changes,
      };
      const peers = new Set<string>();
      const events = { isServed, peers: ([peer]: readonly PeerEndpoint[]) => void peers.add(formatEndpoint(peer)) };
      return { peers, announcing: neighbours.announce(content, events) };
    };
    return { network, neighbours, host, mdns: network.mdns, admitted, add, endpoint: `${host}:${PEER_PORT}` };
  }

  /** Like `machine`, but no peer runs on it. The test sends its messages. */
  bareMachine(host = `192.0.2.${this.#machines + 1}`, ...further: string[]): Network {
    const machine = this.attach(`pc-${++this.#machines}`, [host, ...further]);
    return new Network({ group: DEFAULT_GROUP, machine, scope: this.scope });
  }

  /** Returns a machine with a card in the /24 network of each address. It reaches no name server and no web server. */
  attach(name: string, addresses: readonly string[]): MachineNetwork {
    const card = { family: 'IPv4', netmask: '255.255.255.0', mac: '', internal: false } as const;
    const cards = addresses.map((address, i) => [`eth${i}`, [{ ...card, address, cidr: `${address}/24` }]]);
    const interfaces = Object.fromEntries(cards);
    const unreachable = () => Promise.reject(new TrackerError('UNREACHABLE', 'there is no such server'));
    return {
      hostname: () => name,
      interfaces: () => interfaces,
      lookUp: unreachable,
      httpGet: unreachable,
      openMulticastSocket: async (options) => this.#join(options.host, options),
      openRequestSocket: async (options) => this.#open({ ...options, host: addresses[0] }),
    };
  }

  #join(host: string, member: MulticastSocketOptions) {
    this.#members.add(member);
    const send = (datagram: Uint8Array) => {
      this.multicasts++;
      if (this.loses(host, 'multicast')) return;
      for (const [ms, others] of Map.groupBy(this.#members, (other) => this.holds(host, other.host))) {
        const arrive = () => {
          for (const other of others) if (this.#members.has(other)) other.onDatagram(datagram, host, member.port);
        };
        if (ms === 0) queueMicrotask(arrive);
        else if (ms !== undefined) this.scope.after(ms, arrive);
      }
    };
    return { group: member.group, port: member.port, unsent: 0, send, close: () => void this.#members.delete(member) };
  }

  #open({ host, group, onDatagram }: RequestSocketOptions): RequestSocket {
    const here = { host, port: this.#ports++ };
    const name = formatEndpoint(here);
    const socket: RequestSocket = {
      ...here,
      family: 4,
      toGroup: group === undefined ? undefined : { broadcast: undefined },
      send: (datagram, to) => {
        this.unicasts++;
        this.#sentTo.add(`${name} ${formatEndpoint(to)}`);
        if (this.loses(host, 'unicast') || !this.#sentTo.has(`${formatEndpoint(to)} ${name}`)) return;
        queueMicrotask(() => this.#sockets.get(formatEndpoint(to))?.(datagram, here));
      },
      close: () => void this.#sockets.delete(name),
    };
    this.#sockets.set(name, (datagram, from) => onDatagram(socket, datagram, from));
    return socket;
  }
}
