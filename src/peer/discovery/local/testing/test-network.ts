import { createHash } from 'node:crypto';
import type { TestContext } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { Random } from '../../../../../sim/random.ts';
import { parseInfoHash } from '../../../../bittorrent/info-hash.ts';
import { formatEndpoint, type PeerEndpoint } from '../../../../bittorrent/magnet.ts';
import { DEFAULT_GROUP } from '../../../../bittorrent/tracker-service.ts';
import type { MulticastSocketOptions } from '../../../../net/discovery/multicast-socket.ts';
import { MemoryPeerNetwork } from '../../../base/transport/testing/memory-peer-transport.ts';
import type { AnnouncedContent } from '../../announcement.ts';
import { Network } from '../../network/network.ts';
import type { RequestSocket, RequestSocketOptions } from '../../network/request-socket.ts';
import { Neighbourhood } from '../neighbourhood.ts';

export const PEER_PORT = 6881;
export const STEP_MS = 50;

export function sha1Of(text: string): string {
  return createHash('sha1').update(text).digest('hex');
}

/**
 * One switch in memory, with a clock that the test moves. Each machine has a firewall that admits multicast, and unicast only from
 * endpoints that it has sent to.
 */
export class TestNetwork {
  multicasts = 0;
  unicasts = 0;
  /** Returns true for datagrams that get lost. */
  loses = (_from: string, _kind: 'multicast' | 'unicast') => false;
  /** Returns how long multicast takes from one address to another, in milliseconds; undefined if it does not arrive there. */
  holds = (_from: string, _to: string): number | undefined => 0;
  readonly #t: TestContext;
  readonly #members = new Set<MulticastSocketOptions>();
  readonly #sockets = new Map<string, (datagram: Uint8Array, from: PeerEndpoint) => void>();
  readonly #sentTo = new Set<string>();
  readonly #links = new MemoryPeerNetwork();
  #machines = 0;
  #ports = 40_000;

  constructor(t: TestContext) {
    this.#t = t;
    t.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
    // An interval in real time would see the clock jump, and tell the peers that they have slept.
    t.mock.method(globalThis, 'setInterval', () => ({ unref() {} }));
    // Not `mock.method`, which would record a million calls.
    performance.now = Date.now;
    t.after(() => Reflect.deleteProperty(performance, 'now'));
    // Peers answer the roll after a random time. With a seed, times and counts are the same in each run.
    const { random } = Math;
    Math.random = new Random(1).next;
    t.after(() => Object.assign(Math, { random }));
  }

  async pass(ms: number, stepMs = STEP_MS): Promise<void> {
    await settle();
    for (let left = ms; left > 0; left -= stepMs) {
      this.#t.mock.timers.tick(stepMs);
      await settle();
    }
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
    const machine = `pc-${++this.#machines}`;
    const admitted: string[] = [];
    const cards = [host, ...further].map((address, i) => ({
      card: `eth${i}`,
      family: 'IPv4' as const,
      address,
      reaches: (other: string) => other.startsWith(address.replace(/\d+$/, '')),
    }));
    const network = new Network({
      host,
      group: DEFAULT_GROUP,
      system: {
        interfaces: () => cards,
        open: async (options) => this.#join(options.host, options),
        openRequestSocket: async (options) => this.#open(options),
      },
    });
    this.#t.after(() => network.close());
    const neighbours = new Neighbourhood({
      network,
      machine,
      groups: [],
      transport: Object.assign(this.#links.transport(host), {
        admit: (to: PeerEndpoint) => admitted.push(formatEndpoint(to)),
      }),
      onBlockage: () => {},
    });
    this.#t.after(() => neighbours.close());
    /** By default, the machine's user shares it. Its sha1 is that of `seed`. */
    const add = (
      name: string,
      { seed = name, ...changes }: Partial<AnnouncedContent> & { seed?: string; left?: number } = {},
    ) => {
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
      const events = { peers: ([peer]: readonly PeerEndpoint[]) => void peers.add(formatEndpoint(peer)) };
      return { peers, announcing: neighbours.announce(content, events) };
    };
    return { network, neighbours, host, mdns: network.mdns, admitted, add, endpoint: `${host}:${PEER_PORT}` };
  }

  #join(host: string, member: MulticastSocketOptions) {
    this.#members.add(member);
    const send = (datagram: Uint8Array) => {
      this.multicasts++;
      if (this.loses(host, 'multicast')) return;
      for (const other of this.#members) {
        const arrive = () => this.#members.has(other) && other.onDatagram(datagram, host, member.port);
        const ms = this.holds(host, other.host);
        if (ms === 0) queueMicrotask(arrive);
        else if (ms !== undefined) setTimeout(arrive, ms);
      }
    };
    return { group: member.group, port: member.port, unsent: 0, send, close: () => void this.#members.delete(member) };
  }

  #open({ host, onDatagram }: RequestSocketOptions): RequestSocket {
    const here = { host, port: this.#ports++ };
    const name = formatEndpoint(here);
    const socket: RequestSocket = {
      ...here,
      family: 4,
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
