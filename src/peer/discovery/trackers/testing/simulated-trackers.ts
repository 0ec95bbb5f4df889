// Trackers in memory, on a clock that the test moves. Only the sockets are replaced, so a test can state exact times.

import { type BencodeInput, encode } from '../../../../bittorrent/bencode.ts';
import * as bep15 from '../../../../bittorrent/bep15.ts';
import { writeCompactPeer } from '../../../../bittorrent/compact-peers.ts';
import { familyOf } from '../../../../net/address.ts';
import { SYSTEM_RANDOM } from '../../../../runtime/random-source.ts';
import { Scope } from '../../../../runtime/scope.ts';
import { TestClock } from '../../../../runtime/testing/test-clock.ts';
import { type MachineNetwork, SYSTEM_NETWORK } from '../../network/machine-network.ts';
import type { RequestSocket } from '../../network/request-socket.ts';
import { HTTP_TIMEOUT_MS } from '../http-get.ts';
import { TrackerClient } from '../tracker-client.ts';
import { TrackerError } from '../tracker-error.ts';
import { pause } from '../with-timeout.ts';

/** `dead` has no process at its port, and `empty` knows no peers. Only `working` and `slow` return a peer. */
export type Condition = 'working' | 'dead' | 'silent' | 'slow' | 'empty' | 'refusing';

export const LATENCY_MS = 10;
/** The time that a slow tracker takes for each reply. */
export const SLOW_MS = 7_000;
export const INTERVAL_SECONDS = 1_800;

export interface SimulatedTracker {
  readonly address: string;
  condition: Condition;
  /** Answers its HTTP announces in place of `condition`. */
  site?: Site;
  /** Each request that was sent to it. Only announces have an info hash. */
  readonly heard: { readonly atMs: number; readonly infoHash?: string }[];
}

export type Site = (url: URL) => { readonly afterMs: number; readonly reply: BencodeInput };

export class SimulatedTrackers {
  readonly clock = new TestClock();
  readonly scope: Scope;
  readonly client: TrackerClient;
  /** The most HTTP connections that were open at one time. */
  mostConnections = 0;
  lookUps = 0;
  #connections = 0;
  readonly #byAddress = new Map<string, SimulatedTracker>();
  readonly #names = new Map<string, readonly string[]>();

  constructor() {
    // With this number, shuffling keeps the order of a tier.
    this.scope = Scope.root({ clock: this.clock, random: { ...SYSTEM_RANDOM, next: () => 0.999 } });
    const machine: MachineNetwork = {
      ...SYSTEM_NETWORK,
      lookUp: async (name) => {
        this.lookUps++;
        return (this.#names.get(name) ?? []).map((address) => ({ address, family: familyOf(address)! }));
      },
      openRequestSocket: this.#openSocket,
      httpGet: this.#httpGet,
    };
    this.client = new TrackerClient({ scope: this.scope, machine });
  }

  /** @param address by default a new one on the internet */
  add(condition: Condition, address = `198.51.100.${this.#byAddress.size + 1}`): SimulatedTracker {
    const tracker = { address, condition, heard: [] };
    this.#byAddress.set(address, tracker);
    return tracker;
  }

  /** Returns the announce URL of a new name for these addresses. */
  url(protocol: string, ...trackers: readonly SimulatedTracker[]): string {
    const name = `tracker-${this.#names.size}.test`;
    const addresses = trackers.map(({ address }) => address);
    this.#names.set(name, addresses);
    return `${protocol}://${name}:6969/announce`;
  }

  readonly #httpGet: MachineNetwork['httpGet'] = async (url, { at, signal }) => {
    const { condition, heard, site } = this.#byAddress.get(at!.address)!;
    heard.push({ atMs: this.clock.now(), infoHash: /info_hash=([^&]*)/.exec(url)![1] });
    if (site) {
      const { afterMs, reply } = site(new URL(url));
      await pause(this.clock, afterMs, signal);
      return { status: 200, body: encode(reply) };
    }
    this.mostConnections = Math.max(this.mostConnections, ++this.#connections);
    const ms = condition === 'silent' ? HTTP_TIMEOUT_MS : delayOf(condition);
    await pause(this.clock, ms, signal).finally(() => this.#connections--);
    if (condition === 'dead') throw new TrackerError('UNREACHABLE', 'the tracker cannot be reached');
    if (condition === 'silent') throw new TrackerError('NO_ANSWER', 'the tracker did not answer');
    const reply = { interval: INTERVAL_SECONDS, peers: peersOf(condition, 4) };
    return { status: 200, body: encode(condition === 'refusing' ? { 'failure reason': 'no' } : reply) };
  };

  readonly #openSocket: MachineNetwork['openRequestSocket'] = async ({ host, onDatagram }) => {
    const family = familyOf(host)!;
    const send: RequestSocket['send'] = (datagram, to) => {
      const { condition, heard } = this.#byAddress.get(to.host)!;
      const request = Buffer.from(datagram);
      const isAnnounce = request.length > bep15.ANNOUNCE_INFO_HASH;
      const infoHash = request.toString('hex', bep15.ANNOUNCE_INFO_HASH, bep15.ANNOUNCE_INFO_HASH + 20);
      heard.push({ atMs: this.clock.now(), ...(isAnnounce && { infoHash }) });
      if (condition === 'dead' || condition === 'silent') return;
      const reply = udpReply(request.readUInt32BE(bep15.REQUEST_TRANSACTION_ID), isAnnounce, condition, family);
      this.clock.after(delayOf(condition), () => onDatagram(socket, reply, to));
    };
    const socket: RequestSocket = { family, host, port: 1, send, close: () => {} };
    return socket;
  };
}

function delayOf(condition: Condition): number {
  return condition === 'slow' ? SLOW_MS : LATENCY_MS;
}

function peersOf(condition: Condition, family: number): Uint8Array {
  if (condition === 'empty') return new Uint8Array(0);
  const address = new Uint8Array(family === 4 ? 4 : 16).fill(0x20);
  const peer = new Uint8Array(address.length + 2);
  writeCompactPeer(peer, 0, address, 6881);
  return peer;
}

function udpReply(transactionId: number, isAnnounce: boolean, condition: Condition, family: number): Uint8Array {
  const bytes = new Uint8Array(100);
  const view = new DataView(bytes.buffer);
  if (!isAnnounce) return bytes.subarray(0, bep15.writeConnectReply(view, 0, transactionId, 1, 1));
  if (condition === 'refusing') {
    return bytes.subarray(0, bep15.writeErrorReply(view, 0, transactionId, Buffer.from('no')));
  }
  const end = bep15.writeAnnounceReplyHeader(view, 0, transactionId, INTERVAL_SECONDS, 0, 0);
  return Buffer.concat([bytes.subarray(0, end), peersOf(condition, family)]);
}
