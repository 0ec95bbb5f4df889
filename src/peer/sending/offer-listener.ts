import { createHash, randomBytes } from 'node:crypto';
import { networkInterfaces } from 'node:os';
import { formatEndpoint, type PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { MemberKey } from '../../cluster/transport/member-key.ts';
import { addressKind, isOwnAddress } from '../../net/address-kind.ts';
import { type LocalInterface, localInterfaces } from '../../net/discovery/local-interfaces.ts';
import { type MulticastSocket, openMulticastSocket } from '../../net/discovery/multicast-socket.ts';
import { programVersion } from '../../runtime/program-version.ts';
import { Quota } from '../../runtime/quota.ts';
import { RecentMap } from '../../runtime/recent-map.ts';
import { MACHINE_PORT, type Mailbox, openMailbox } from './mailbox.ts';
import type { Meeting } from './meeting.ts';
import { isForThisMachine, type LanSettings, OfferSeal, offerGroup } from './offer-datagrams.ts';
import { type Call, type Hello, type Offer, type Report, TOKEN_BYTES } from './offer-messages.ts';
import type { Named } from './targets.ts';

/** How often to look for new network interfaces. */
const REFRESH_MS = 10_000;
/** Calls and introductions that are answered per second. Their sources can be forged, and a hello is longer than a call. */
const ANSWERS = { total: 200, periodMs: 1_000 };
/** Seekers and their hosts that are remembered. */
const MAX_SEEKERS = 1_000;
/** A seeker calls every five seconds. */
const IN_TOUCH_MS = 8_000;

/** The machine that receives offers. */
export interface Machine extends Named {
  /** Distinguishes several peers of one machine: the data folder. */
  readonly folder: string;
}

export interface OfferListenerOptions {
  readonly lan: LanSettings;
  readonly key: MemberKey | null;
  readonly machine: Machine;
  /** This peer's port for other peers. */
  readonly port: number;
  readonly meetings: readonly Meeting[];
  /** @param isDirect true if it was sent to this machine alone */
  readonly onOffer: (offer: Offer, from: PeerEndpoint, isDirect: boolean) => void;
}

/** The sockets of a machine that waits for offers. It lets seekers find it, answers their calls, and passes their offers on. */
export class OfferListener {
  /** See `Report`. */
  readonly identity: Pick<Hello, 'machine' | 'instance' | 'name'>;
  readonly #options: OfferListenerOptions;
  readonly #seal: OfferSeal;
  readonly #plain = new OfferSeal(null);
  readonly #version = programVersion();
  readonly #groups = new Map<string, MulticastSocket>();
  /** When each mailbox last called. */
  readonly #calledAtMs = new RecentMap<string, number>(MAX_SEEKERS);
  /** The hosts that a meeting has named. */
  readonly #introduced = new RecentMap<string, true>(MAX_SEEKERS);
  readonly #answers = new Quota(ANSWERS);
  #links: readonly LocalInterface[] = [];
  #addresses: readonly string[] = [];
  #mailbox: Mailbox | undefined;
  #ends: (() => void)[] = [];
  #closed = false;

  constructor(options: OfferListenerOptions) {
    this.#options = options;
    const { name, folder } = options.machine;
    const machine = createHash('sha256').update(`${name}\n${folder}`).digest().subarray(0, TOKEN_BYTES);
    this.identity = { machine, instance: randomBytes(TOKEN_BYTES), name };
    this.#seal = new OfferSeal(options.key);
  }

  async listen(): Promise<void> {
    const { lan, meetings } = this.#options;
    const mailbox = await openMailbox(lan, MACHINE_PORT, (datagram, from) => {
      if (this.#isNear(from.host)) this.#receive(datagram, from, true);
    });
    this.#mailbox = mailbox;
    await this.#refresh();
    const timer = setInterval(() => void this.#refresh(), REFRESH_MS);
    const waits = meetings.map((meeting) => meeting.wait(mailbox.port, (seeker) => this.#meet(seeker)));
    this.#ends = [() => clearInterval(timer), ...waits];
  }

  send(report: Report, to: PeerEndpoint): void {
    this.#mailbox?.send(this.#seal.seal(report), to);
  }

  /** Can be called twice. */
  close(): void {
    this.#closed = true;
    for (const end of this.#ends.splice(0)) end();
    this.#mailbox?.close();
    for (const socket of this.#groups.values()) socket.close();
  }

  /** Joins the group on new interfaces. An interface that cannot be used now is tried again later. */
  async #refresh(): Promise<void> {
    const { lan } = this.#options;
    const { host: group, port } = offerGroup(lan);
    const all = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
    this.#links = localInterfaces(lan);
    this.#addresses = lan.interfaces ?? all.filter(({ internal }) => !internal).map(({ address }) => address);
    const hosts = lan.interfaces ?? all.filter(({ family }) => family === 'IPv4').map(({ address }) => address);
    for (const [host, socket] of this.#groups) {
      if (hosts.includes(host)) continue;
      socket.close();
      this.#groups.delete(host);
    }
    for (const host of hosts) {
      if (this.#groups.has(host) || this.#closed) continue;
      const onDatagram = (datagram: Uint8Array, from: string, fromPort: number) =>
        this.#receive(datagram, { host: from, port: fromPort }, false);
      const socket = await openMulticastSocket({ group, port, host, onDatagram }).catch(() => undefined);
      if (this.#closed) socket?.close();
      else if (socket) this.#groups.set(host, socket);
    }
  }

  /** The mailbox listens on all addresses, but the internet may use it only through this peer's tracker. */
  #isNear(host: string): boolean {
    if (this.#introduced.has(host) || this.#links.some((link) => link.reaches(host))) return true;
    return this.#options.lan.interfaces === undefined && addressKind(host) !== 'public';
  }

  #receive(datagram: Uint8Array, from: PeerEndpoint, isDirect: boolean): void {
    const opened = this.#seal.open(datagram);
    // Anybody may ask who is there.
    const message = opened ?? (this.#options.key === null ? undefined : this.#plain.open(datagram));
    if (message?.kind !== 'offer' && message?.kind !== 'call') return;
    if (this.#isFromHere(message.port, from.host)) return;
    if (message.kind === 'offer') {
      if (opened) this.#options.onOffer(message, from, isDirect);
    } else if (isDirect) this.#answer(message, from);
    else this.#knock(from);
  }

  #meet(seeker: PeerEndpoint): boolean {
    this.#introduced.set(seeker.host, true);
    const calledAtMs = this.#calledAtMs.get(formatEndpoint(seeker)) ?? Number.NEGATIVE_INFINITY;
    return performance.now() - calledAtMs >= IN_TOUCH_MS && this.#knock(seeker);
  }

  #knock(seeker: PeerEndpoint): boolean {
    if (!this.#answers.take()) return false;
    this.#mailbox?.send(this.#plain.seal({ kind: 'knock' }), seeker);
    return true;
  }

  #answer({ run }: Call, seeker: PeerEndpoint): void {
    if (!this.#answers.take()) return;
    this.#calledAtMs.set(formatEndpoint(seeker), performance.now());
    const { key, machine } = this.#options;
    const about = { labels: machine.labels, addresses: this.#addresses, version: this.#version, hasKey: key !== null };
    const hello: Hello = { kind: 'hello', run, ...this.identity, ...about };
    // The sealed one shows a seeker with the same key that it is the same.
    if (key !== null) this.#mailbox?.send(this.#seal.seal(hello), seeker);
    this.#mailbox?.send(this.#plain.seal(hello), seeker);
  }

  /**
   * Returns true for messages of this machine, which has the content already. A peer that uses only the loopback interface is there for
   * others on the same machine, so it ignores only its own messages.
   */
  #isFromHere(port: number, host: string): boolean {
    return isOwnAddress(host) && (!isForThisMachine(this.#options.lan) || port === this.#options.port);
  }
}
