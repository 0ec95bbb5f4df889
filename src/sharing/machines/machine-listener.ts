// The side of a machine that waits for offers. It lets seekers find it, answers their calls, and passes their
// invitations on.

import { formatEndpoint, type PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { MemberKey } from '../../cluster/transport/member-key.ts';
import { addressKind } from '../../net/address-kind.ts';
import { installedMacs } from '../../net/installed-macs.ts';
import type { Network } from '../../peer/discovery/network/network.ts';
import type { RequestSocket } from '../../peer/discovery/network/request-socket.ts';
import { programVersion } from '../../runtime/program-version.ts';
import { Quota } from '../../runtime/quota.ts';
import { RecentMap } from '../../runtime/recent-map.ts';
import type { Scope } from '../../runtime/scope.ts';
import { PROTOCOL } from '../base/protocol.ts';
import { callGroup, identityOf, keyMarkOf, MACHINE_PORT, MessageSeal } from './machine-datagrams.ts';
import {
  type Ack,
  type Call,
  type Claim,
  type ForeignOffer,
  type Hello,
  type Identity,
  type Invitation,
  MAX_CARDS,
  type Refusal,
  TOKEN_BYTES,
} from './machine-messages.ts';
import type { Knock, MachineDiscovery } from './meetings/meeting.ts';
import { ownCards } from './network-cards.ts';
import type { Named } from './targets.ts';

/**
 * Calls and meetings that are answered per second. Their sources can be forged, and a hello is longer than a call.
 */
const ANSWERS = { total: 200, periodMs: 1_000 };
/** Seekers and their hosts that are remembered. */
const MAX_SEEKERS = 1_000;
/** A seeker calls every five seconds. */
const IN_TOUCH_MS = 8_000;
/** A busy machine reads several repeats of a question in a row. All within this time get one reply. */
const REPLY_GAP_MS = 50;
/** For this long after a hello, the same seeker's calls to the group are repeats for other machines. */
const GREETED_MS = 900;
const NO_REPLY = { kind: 'none', atMs: Number.NEGATIVE_INFINITY } as const;

/** The machine that receives offers. Its name and its folder make its identity. */
export interface OwnMachine extends Named {
  /** Distinguishes several peers of one machine: the data folder. */
  readonly folder: string;
}

export interface MachineListenerOptions {
  /** It listens until this closes. */
  readonly scope: Scope;
  readonly discovery: MachineDiscovery;
  readonly key: MemberKey | null;
  readonly machine: OwnMachine;
  /** Returns the name and the labels that it answers to now. Default: those of `machine`. */
  readonly named?: (() => Named) | undefined;
  /** This peer's port for other peers. */
  readonly port: number;
  readonly onInvitation: (invitation: Invitation | ForeignOffer, from: PeerEndpoint) => void;
  readonly onCall?: (run: Uint8Array, host: string) => void;
}

export class MachineListener {
  readonly #identity: Identity;
  /** The other fields of a hello that never change. */
  readonly #about: Omit<Hello, 'kind' | 'run' | 'addresses' | 'machine' | 'instance' | 'name' | 'labels'>;
  readonly #options: MachineListenerOptions;
  readonly #network: Network;
  readonly #seal: MessageSeal;
  readonly #plain = new MessageSeal(null);
  /** The last message to each mailbox. */
  readonly #replies = new RecentMap<string, { kind: 'knock' | 'hello'; atMs: number }>(MAX_SEEKERS);
  /** By the `run` of each seeker, which calls the group from another port than its mailbox. */
  readonly #greetedAtMs = new RecentMap<string, number>(MAX_SEEKERS);
  /** The hosts that a meeting has named. */
  readonly #fromMeetings = new RecentMap<string, true>(MAX_SEEKERS);
  readonly #answers: Quota;
  /** A laptop on Wi-Fi names the card of its cable too, so that senders recognize it. That of a dock has gone by then. */
  readonly #usedMacs = new RecentMap<string, true>(MAX_CARDS);
  #installedMacs: readonly string[] | undefined;
  #mailbox: RequestSocket | undefined;

  constructor(options: MachineListenerOptions) {
    this.#options = options;
    this.#answers = new Quota(ANSWERS, options.scope.clock);
    this.#network = options.discovery.network;
    const { name, folder } = options.machine;
    const machine = identityOf(name, folder);
    this.#identity = { machine, instance: options.scope.random.bytes(TOKEN_BYTES) };
    const { key, port } = options;
    const [member] = options.discovery.meetings.flatMap((meeting) => meeting.member ?? []);
    this.#about = {
      version: programVersion(),
      protocol: PROTOCOL,
      hasKey: key !== null,
      keyMark: key === null ? undefined : keyMarkOf(key, this.#identity.instance),
      startedAt: Math.floor(options.scope.clock.unixMs() / 1_000),
      member: member === undefined ? undefined : Buffer.from(member, 'hex'),
      port,
    };
    this.#seal = new MessageSeal(key);
  }

  get named(): Named {
    return this.#options.named?.() ?? this.#options.machine;
  }

  /** The identity that it claims, in hex. */
  get identity(): string {
    return Buffer.from(this.#identity.machine).toString('hex');
  }

  async listen(): Promise<void> {
    const { scope, discovery } = this.#options;
    const { network, meetings } = discovery;
    const mailbox = await network.openMailbox(MACHINE_PORT, (_, datagram, from) => {
      if (this.#isNear(from.host)) this.#receive(datagram, from, true);
    });
    this.#mailbox = mailbox;
    scope.defer(() => mailbox.close());
    const group = network.joinGroup(callGroup(network.settings.group), (bytes, from) =>
      this.#receive(bytes, from, false),
    );
    scope.defer(() => group.close());
    await group.refresh();
    for (const meeting of meetings) scope.defer(meeting.wait(mailbox.port, (...seeker) => this.#meet(...seeker)));
  }

  /** @param names the targets of the offer that include this machine */
  claim([calledAs, ...alsoCalled]: readonly string[]): Claim {
    return { ...this.#identity, name: this.named.name, port: this.#options.port, calledAs, alsoCalled };
  }

  send(reply: Ack | Refusal, to: PeerEndpoint): void {
    this.#mailbox?.send(this.#seal.seal(reply), to);
  }

  /** The mailbox listens on all addresses, but the internet may use it only through this peer's tracker. */
  #isNear(host: string): boolean {
    if (this.#fromMeetings.has(host) || this.#network.isOnLink(host)) return true;
    return this.#network.settings.interfaces === undefined && addressKind(host) !== 'public';
  }

  #receive(datagram: Uint8Array, from: PeerEndpoint, isDirect: boolean): void {
    if (this.#options.scope.isClosed) return;
    const opened = this.#seal.open(datagram);
    // Anybody may ask who is there.
    const message = opened ?? (this.#options.key === null ? undefined : this.#plain.open(datagram));
    switch (message?.kind) {
      case 'call':
        if (!this.#isFromHere(message.port, from.host)) this.#called(message, from, isDirect);
        return;
      case 'invitation':
      case 'foreignOffer':
      case 'foreignInvitation':
        if (opened && this.#isForHere(message, from, isDirect)) this.#options.onInvitation(message, from);
    }
  }

  #isForHere(message: Invitation | ForeignOffer, from: PeerEndpoint, isDirect: boolean): boolean {
    if (this.#isFromHere(message.port, from.host)) return false;
    if (message.kind !== 'invitation') return true;
    return isDirect && (!message.instance || Buffer.compare(message.instance, this.#identity.instance) === 0);
  }

  #called(call: Call, seeker: PeerEndpoint, isDirect: boolean): void {
    this.#options.onCall?.(call.run, seeker.host);
    const quietMs = call.isForNewcomers ? IN_TOUCH_MS : GREETED_MS;
    if (isDirect) this.#answer(call, seeker);
    else if (this.#since(this.#greetedAtMs.get(runOf(call))) >= quietMs) this.#knock(seeker);
  }

  #meet(seeker: PeerEndpoint, isMissed = false): Knock {
    this.#fromMeetings.set(seeker.host, true);
    const { kind, atMs } = this.#lastReplyTo(seeker);
    const isRecent = this.#since(atMs) < IN_TOUCH_MS;
    if ((isRecent && kind === 'hello' && !isMissed) || !this.#knock(seeker)) return 'none';
    return isRecent && kind === 'knock' ? 'repeated' : 'first';
  }

  #knock(seeker: PeerEndpoint): boolean {
    if (this.#since(this.#lastReplyTo(seeker).atMs) < REPLY_GAP_MS || !this.#answers.take()) return false;
    this.#replies.set(formatEndpoint(seeker), { kind: 'knock', atMs: this.#options.scope.clock.now() });
    this.#mailbox?.send(this.#plain.seal({ kind: 'knock' }), seeker);
    return true;
  }

  #answer(call: Call, seeker: PeerEndpoint): void {
    const { kind, atMs } = this.#lastReplyTo(seeker);
    if ((kind === 'hello' && this.#since(atMs) < REPLY_GAP_MS) || !this.#answers.take()) return;
    const { key, scope } = this.#options;
    this.#replies.set(formatEndpoint(seeker), { kind: 'hello', atMs: scope.clock.now() });
    this.#greetedAtMs.set(runOf(call), scope.clock.now());
    const { interfaces } = this.#network;
    for (const mac of interfaces.macs.values()) this.#usedMacs.set(mac, true);
    this.#installedMacs ??= installedMacs();
    const { addresses, cards } = ownCards(interfaces, [...this.#installedMacs, ...this.#usedMacs.keys()]);
    const { name, labels } = this.named;
    const hello: Hello = {
      kind: 'hello',
      run: call.run,
      name,
      labels,
      addresses,
      cards,
      ...this.#identity,
      ...this.#about,
    };
    // The sealed one shows a seeker with the same key that it is the same.
    if (key !== null) this.#mailbox?.send(this.#seal.seal(hello), seeker);
    this.#mailbox?.send(this.#plain.seal(hello), seeker);
  }

  #lastReplyTo(seeker: PeerEndpoint) {
    return this.#replies.get(formatEndpoint(seeker)) ?? NO_REPLY;
  }

  #since(atMs = Number.NEGATIVE_INFINITY): number {
    return this.#options.scope.clock.now() - atMs;
  }

  /**
   * Returns true for messages of this machine, which has the content already. A peer that uses only the loopback
   * interface is there for others on the same machine, so it ignores only its own messages.
   */
  #isFromHere(port: number, host: string): boolean {
    return this.#network.isOwnAddress(host) && (!this.#network.isForThisMachine || port === this.#options.port);
  }
}

function runOf({ run }: Call): string {
  return Buffer.from(run).toString('hex');
}
