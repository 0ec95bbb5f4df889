import { randomBytes } from 'node:crypto';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import {
  encodeLocalAnnounce,
  type LocalAnnounce,
  MAX_ANNOUNCED_HASHES,
  parseLocalAnnounce,
} from '../../../bittorrent/local-announce.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { type InterfaceChoice, type LocalInterface, localInterfaces } from '../../../net/discovery/local-interfaces.ts';
import { type MulticastSocket, openMulticastSocket } from '../../../net/discovery/multicast-socket.ts';
import { Quota } from '../../../runtime/quota.ts';
import type { AnnouncedContent, AnnounceEvents } from '../announcement.ts';
import { Allowance } from './allowance.ts';

/** The groups of BEP 14. */
export const IPV4_GROUP: PeerEndpoint = { host: '239.192.152.143', port: 6771 };
export const IPV6_GROUP: PeerEndpoint = { host: 'ff15::efc0:988f', port: 6771 };

/** Time between two announces of a content (BEP 14). */
export const EVERY_MS = 5 * 60_000;
/** The second announce follows sooner, because the first may have been lost. */
export const SECOND_MS = 60_000;
/** BEP 14 allows one datagram a minute on average. After a pause, several may follow each other, so that new contents need not wait. */
export const DATAGRAMS = { burst: 5, perSecond: 1 / 60 };
/** Addresses accepted for one content within `EVERY_MS`. Anyone in the network can announce any number. */
export const MAX_PEERS = 100;
/** Announces read per second; the rest are ignored. */
const HEARD = { total: 200, periodMs: 1_000 };
const TICK_MS = 1_000;

interface Local {
  readonly content: AnnouncedContent;
  readonly events: AnnounceEvents;
  readonly peers: Set<string>;
  sent: number;
  dueAtMs: number;
}

export interface LocalDiscoveryOptions extends InterfaceChoice {
  /** For tests. */
  readonly groups?: readonly PeerEndpoint[];
}

/**
 * Local Service Discovery (BEP 14): finds peers in the same network without a tracker. It announces contents to a multicast group,
 * and passes on the peers that announce the same ones. All BitTorrent clients that support it find each other.
 */
export class LocalDiscovery {
  readonly #options: LocalDiscoveryOptions;
  readonly #cookie = randomBytes(8).toString('hex');
  /** By sha1. */
  readonly #contents = new Map<string, Local>();
  readonly #allowance = new Allowance(DATAGRAMS);
  readonly #heard = new Quota(HEARD);
  readonly #timer: NodeJS.Timeout;
  #sockets: { readonly socket: MulticastSocket; readonly group: PeerEndpoint }[] = [];
  #opening: Promise<void>;
  #closed = false;

  constructor(options: LocalDiscoveryOptions) {
    this.#options = options;
    this.#opening = this.#open();
    this.#timer = setInterval(() => this.#send(), TICK_MS).unref();
  }

  /** Announces the content until `remove`, unless it is private (BEP 27). */
  add(content: AnnouncedContent, events: AnnounceEvents): void {
    const sha1 = formatInfoHash(content.infoHash);
    const local: Local = { content, events, peers: new Set(), sent: 0, dueAtMs: 0 };
    this.#contents.set(sha1, local);
    void this.#opening.then(() => this.#send());
  }

  remove(sha1: string): void {
    this.#contents.delete(sha1);
  }

  /** Call this when the machine has new addresses. Announces everything there. */
  moved(): void {
    for (const local of this.#contents.values()) local.dueAtMs = 0;
    this.#opening = this.#opening.then(async () => {
      this.#closeSockets();
      await this.#open();
      this.#send();
    });
  }

  /** Can be called twice. */
  close(): void {
    this.#closed = true;
    clearInterval(this.#timer);
    this.#closeSockets();
    this.#contents.clear();
  }

  async #open(): Promise<void> {
    const { groups = [IPV4_GROUP, IPV6_GROUP] } = this.#options;
    const opened = localInterfaces(this.#options).flatMap((on) =>
      groups
        .filter(({ host }) => host.includes(':') === (on.family === 'IPv6'))
        .map(async (group) => {
          const onDatagram = (datagram: Uint8Array, host: string) => this.#hear(datagram, host, on);
          const options = { group: group.host, port: group.port, host: on.address, onDatagram };
          // Some interfaces have no multicast. Then the others and the trackers must do.
          const socket = await openMulticastSocket(options).catch(() => undefined);
          if (this.#closed) socket?.close();
          else if (socket) this.#sockets.push({ socket, group });
        }),
    );
    await Promise.all(opened);
  }

  #closeSockets(): void {
    for (const { socket } of this.#sockets) socket.close();
    this.#sockets = [];
  }

  /** Sends what is due, as far as the limit allows. */
  #send(): void {
    const now = performance.now();
    // With many contents the allowance is always used up, so they are looked through only once for each datagram.
    if (this.#sockets.length === 0 || this.#allowance.left < 1) return;
    const due = [...this.#contents.values()]
      .filter(({ content, dueAtMs }) => dueAtMs <= now && !content.isPrivate && content.port !== 0)
      .sort((a, b) => a.dueAtMs - b.dueAtMs);
    // Some clients read only the first info-hash, so put several into one datagram only if there are too many.
    const perDatagram = due.length <= this.#allowance.left ? 1 : MAX_ANNOUNCED_HASHES;
    for (let at = 0; at < due.length && this.#allowance.take(); at += perDatagram) {
      this.#announce(due.slice(at, at + perDatagram), now);
    }
  }

  #announce(some: readonly Local[], now: number): void {
    const infoHashes = some.map(({ content }) => formatInfoHash(content.infoHash));
    const announce: LocalAnnounce = { port: some[0].content.port, infoHashes, cookie: this.#cookie };
    for (const { socket, group } of this.#sockets) socket.send(encodeLocalAnnounce(announce, group));
    for (const local of some) {
      local.dueAtMs = now + (local.sent++ === 0 ? SECOND_MS : EVERY_MS);
      local.peers.clear();
    }
  }

  #hear(datagram: Uint8Array, host: string, on: LocalInterface): void {
    // The system passes datagrams of all interfaces to each socket of the group. Only the interface's own counts.
    if (!on.reaches(host) || !this.#heard.take()) return;
    let announce: LocalAnnounce;
    try {
      announce = parseLocalAnnounce(datagram);
    } catch {
      return;
    }
    const { port, infoHashes, cookie } = announce;
    if (cookie === this.#cookie) return;
    for (const infoHash of infoHashes) {
      const local = this.#contents.get(infoHash);
      if (!local || local.content.isPrivate || local.peers.size >= MAX_PEERS) continue;
      local.peers.add(`${host} ${port}`);
      local.events.peers([{ host, port }], { kind: 'local' });
    }
  }
}
