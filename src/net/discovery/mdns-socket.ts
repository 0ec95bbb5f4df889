import dns from 'dns-packet';
import type { Timer } from '../../runtime/clock.ts';
import { Emitter } from '../../runtime/emitter.ts';
import { Queue } from '../../runtime/queue.ts';
import { Quota } from '../../runtime/quota.ts';
import { RecentMap } from '../../runtime/recent-map.ts';
import type { Scope } from '../../runtime/scope.ts';
import { familyOf, isLoopback, isWildcard, withoutZone } from '../address.ts';
import { bypassedAddresses } from './bypassed-cards.ts';
import { isSameName, readDnsMessage } from './dns-message.ts';
import { type InterfaceChoice, type LocalInterface, localInterfaces } from './local-interfaces.ts';
import { MdnsMember, type MdnsMemberOptions } from './mdns-member.ts';
import { encodeNotice, NOTICE_ID_BYTES, type Notice, parseNotice, SENDER_BYTES } from './mdns-notice.ts';
import { troubleOf } from './mdns-trouble.ts';
import type { MulticastNetwork } from './multicast-network.ts';

/** How often a machine with two cards in one network looks which of them its routes prefer. */
const ROUTES_MS = 2_000;
/** Datagrams that are read per second, of one address and of all; the rest are ignored. */
const HEARD = { total: 2_000, perSource: 200, periodMs: 1_000 };
/** Messages whose copies from other links are recognized. */
const MAX_SEEN = 1_000;
/** When to ask for the address of a `.local` name, in milliseconds from the start, and when to give up. */
const RESOLVE_AT_MS = [0, 250, 1_000];
const RESOLVE_MS = 2_000;

/**
 * A question or an answer of another socket, on this machine or another one. Anybody in the network can forge all of
 * it.
 */
export interface MdnsMessage {
  readonly kind: 'question' | 'answer';
  readonly data: Uint8Array;
  /** The sender's address, on a link of this machine. A link-local IPv6 address has its zone. */
  readonly host: string;
  /** Identifies the sending socket, whichever of its addresses it uses. */
  readonly sender: string;
  /** The interface on which it arrived. */
  readonly card: string;
  /** Sends an answer of the same topic, only on the link where this arrived. All sockets there hear it. */
  answer(data: Uint8Array): void;
}

export interface MdnsSocketOptions extends InterfaceChoice {
  /** For example `_swarmkeeper._udp.local`. Only sockets with the same domain hear each other. */
  readonly domain: string;
  /** Is told, perhaps repeatedly, whether the machine's main link works. */
  readonly onTrouble?: MdnsMemberOptions['onTrouble'];
  readonly network: MulticastNetwork;
  /** The socket closes with it at the latest. */
  readonly scope: Scope;
}

export interface HeardResponse {
  readonly datagram: Uint8Array;
  readonly from: string;
  /** The interface on which it arrived. */
  readonly on: LocalInterface;
}

export type ResponseListener = (response: HeardResponse) => void;

interface Link {
  readonly on: LocalInterface;
  readonly socket: MdnsMember;
}

/**
 * Asks and answers in the local network by multicast DNS (RFC 6762), over IPv4 and IPv6. Most firewalls admit it.
 * Everything goes to the whole group, because only one of a machine's programs would receive a datagram to its port
 * 5353. So keep it rare.
 *
 * ```ts
 * mdns.on('time', (heard) => heard.kind === 'question' && heard.answer(now()));
 * mdns.ask('time', new Uint8Array());
 * ```
 */
export class MdnsSocket {
  readonly #options: MdnsSocketOptions;
  readonly #scope: Scope;
  readonly #sender: Buffer;
  readonly #topics = new Map<string, Emitter<MdnsMessage>>();
  readonly #responses = new Emitter<HeardResponse>();
  /** The IDs of the last messages. */
  readonly #seen = new RecentMap<string, true>(MAX_SEEN);
  readonly #received: Quota;
  readonly #openings = new Queue();
  #links: Link[] = [];
  #routesTimer: Timer | undefined;
  #lacksMainLink = false;
  #sent = 0;

  /** Never fails: interfaces without multicast are left out. */
  constructor(options: MdnsSocketOptions) {
    this.#options = options;
    this.#scope = options.scope.child();
    this.#sender = this.#scope.random.bytes(SENDER_BYTES);
    this.#received = new Quota(HEARD, this.#scope.clock);
    // This runs after an opening that is under way.
    this.#scope.defer(() => this.#closeLinks());
    this.moved();
  }

  /** Closes with the socket. */
  get scope(): Scope {
    return this.#scope;
  }

  /** What others see as `MdnsMessage.sender`. */
  get sender(): string {
    return this.#sender.toString('hex');
  }

  /** The interfaces that it listens on, once it is ready. */
  get cards(): Set<string> {
    return new Set(this.#links.map(({ on }) => on.card));
  }

  /** Resolves once the socket is listening. Messages sent before then are queued. */
  get ready(): Promise<void> {
    return this.#openings.drained();
  }

  /**
   * Calls the listener once for each question and answer of a topic, except for those of this socket.
   * @returns a function that removes the listener
   */
  on(topic: string, listener: (received: MdnsMessage) => void): () => void {
    const emitter = this.#topics.get(topic) ?? new Emitter();
    this.#topics.set(topic, emitter);
    return emitter.on(listener);
  }

  /**
   * Sends a question on all links, or on those of one card. It may be lost.
   * @throws {RangeError} if the data exceeds MAX_NOTICE_BYTES
   */
  ask(topic: string, data: Uint8Array, card?: string): void {
    this.#sendEach(this.#notice('question', topic, data), card);
  }

  /**
   * Like `ask`, but a socket that shares several networks with this one hears the question in each of them.
   * @param dataFor returns undefined to leave a card out
   */
  askOnEachCard(topic: string, dataFor: (card: string) => Uint8Array | undefined): void {
    void this.ready.then(() => {
      for (const card of this.cards) {
        const data = dataFor(card);
        if (data) this.ask(topic, data, card);
      }
    });
  }

  /** Sends an answer without a question, on the same links as `ask`. @throws as `ask` */
  tell(topic: string, data: Uint8Array, card?: string): void {
    this.#sendEach(this.#notice('answer', topic, data), card);
  }

  /** Sends any DNS message on the same links as `ask`. */
  send(datagram: Uint8Array, card?: string): void {
    this.#sendEach(() => datagram, card);
  }

  /** Calls the listener with every DNS response on the links. @returns a function that removes the listener */
  onResponse(listener: ResponseListener): () => void {
    return this.#responses.on(listener);
  }

  /** Returns whether a machine with this address is on one of the links. */
  reaches(host: string): boolean {
    return familyOf(host) !== undefined && this.#links.some(({ on }) => on.reaches(host));
  }

  /**
   * Returns the addresses of a name such as `pc-3.local` in the first answer that has any on its link; none after two
   * seconds.
   */
  async resolve(name: string, signal?: AbortSignal): Promise<string[]> {
    const questions = (['A', 'AAAA'] as const).map((type) => ({ type, name }));
    const query = dns.encode({ type: 'query', questions });
    const found = Promise.withResolvers<string[]>();
    const resolver = ({ datagram, from, on }: HeardResponse) => {
      const { answers = [], additionals = [] } = readDnsMessage(datagram) ?? {};
      const addresses = [...answers, ...additionals]
        .flatMap((each) =>
          (each.type === 'A' || each.type === 'AAAA') && isSameName(each.name, name) ? each.data : [],
        )
        .filter((address) => on.reaches(address))
        .map((address) => withZoneOf(address, from));
      if (addresses.length > 0) found.resolve(addresses);
    };
    const giveUp = () => found.resolve([]);
    const scope = this.#scope.child();
    for (const ms of RESOLVE_AT_MS) scope.after(ms, () => this.send(query));
    scope.sleep(RESOLVE_MS, signal).then(giveUp, giveUp);
    const stopListening = this.onResponse(resolver);
    try {
      return await found.promise;
    } finally {
      stopListening();
      void scope.close();
    }
  }

  /** Call this when the machine has new addresses. */
  moved(): void {
    this.#scope.spawn(() => this.#openings.run(() => this.#open()));
  }

  /** Tries again if the main link could not be opened. The program that had the port may have ended. */
  retry(): void {
    if (this.#lacksMainLink) this.moved();
  }

  /** Can be called twice. */
  close(): void {
    void this.#scope.close();
    this.#closeLinks();
  }

  async #open(): Promise<void> {
    const { network, onTrouble } = this.#options;
    const scope = this.#scope;
    if (scope.isClosed) return;
    this.#closeLinks();
    const usable = await this.#withoutBypassed(localInterfaces(this.#options, network.interfaces()));
    // Tunnels and the bridges of containers often refuse multicast, and the user does not care.
    const main = onTrouble && mainOf(usable, network.lanAddresses?.() ?? []);
    const opened = usable.map(async (on) => {
      let link: Link | undefined;
      const onDatagram = (datagram: Uint8Array, host: string) => link && this.#receive(datagram, host, link);
      const options = { on, onDatagram, network, scope, onTrouble: on === main ? onTrouble : undefined };
      const socket = await MdnsMember.open(options).catch((error: Error) => {
        scope.logger.debug(`no multicast DNS on ${on.card}: ${error.message}`);
        const trouble = troubleOf(error);
        if (trouble) options.onTrouble?.(trouble);
        return undefined;
      });
      link = socket && { on, socket };
      return link ?? [];
    });
    // In the order of the interfaces, where IPv4 comes first. Receivers use the copy that arrives first.
    this.#links = (await Promise.all(opened)).flat();
    const lacked = this.#lacksMainLink;
    this.#lacksMainLink = main !== undefined && !this.#links.some(({ on }) => on === main);
    if (lacked && !this.#lacksMainLink) onTrouble?.(undefined);
    scope.logger.debug(`multicast DNS listens on ${this.#links.map(({ on }) => on.address).join(', ') || 'nothing'}`);
  }

  /** Leaves out the cards that the routes bypass, until the routes change. */
  async #withoutBypassed(all: readonly LocalInterface[]): Promise<readonly LocalInterface[]> {
    const { interfaces, sourceTowards } = this.#options.network;
    if (all.length < 2 || !sourceTowards) return all;
    const used = all.map(({ address }) => address);
    const look = () => bypassedAddresses(used, interfaces(), sourceTowards);
    const bypassed = await look();
    const follow = async () => {
      if (String(await look()) !== String(bypassed)) this.moved();
    };
    if (bypassed.length > 0) this.#routesTimer = this.#scope.every(ROUTES_MS, () => this.#scope.spawn(follow)).unref();
    return all.filter(({ address }) => !bypassed.includes(address));
  }

  #closeLinks(): void {
    this.#routesTimer?.cancel();
    for (const { socket } of this.#links.splice(0)) socket.close();
  }

  #sendEach(datagramFor: (on: LocalInterface) => Uint8Array, card?: string): void {
    void this.ready.then(() => {
      for (const { on, socket } of this.#links)
        if (card === undefined || on.card === card) socket.send(datagramFor(on));
    });
  }

  /** Returns a function that encodes the notice for a link. @throws as `ask` */
  #notice(kind: Notice['kind'], topic: string, data: Uint8Array): (on: LocalInterface) => Uint8Array {
    const { domain, host = '::' } = this.#options;
    const id = Buffer.concat([this.#sender], NOTICE_ID_BYTES);
    id.writeUInt32BE(this.#sent++ >>> 0, SENDER_BYTES);
    const address = familyOf(host) === 6 && !isWildcard(host) ? withoutZone(host) : undefined;
    const ofIpv6 = encodeNotice({ kind, topic, id, data, address }, domain);
    return (on) =>
      on.family === 'IPv6' ? ofIpv6 : encodeNotice({ kind, topic, id, data, address: on.address }, domain);
  }

  #receive(datagram: Uint8Array, from: string, link: Link): void {
    // The system passes datagrams of all interfaces to each socket of the group. Only the interface's own counts.
    if (!link.on.reaches(from) || !this.#received.take(from)) return;
    const message = readDnsMessage(datagram);
    if (!message) return;
    if (message.type === 'response') this.#responses.emit({ datagram, from, on: link.on });
    const notice = parseNotice(message, this.#options.domain);
    const emitter = notice && this.#topics.get(notice.topic);
    if (!emitter) return;
    const { kind, topic, data, address } = notice;
    const id = Buffer.from(notice.id);
    const sender = id.subarray(0, SENDER_BYTES);
    if (sender.equals(this.#sender) || (address !== undefined && !link.on.reaches(address))) return;
    if (!this.#isNew(id.toString('hex'))) return;
    const host = address === undefined || link.on.family === 'IPv4' ? from : withZoneOf(address, from);
    const answer = (reply: Uint8Array) => link.socket.send(this.#notice('answer', topic, reply)(link.on));
    const received = { kind, data, host, sender: sender.toString('hex'), card: link.on.card, answer };
    emitter.emit(received);
  }

  #isNew(id: string): boolean {
    if (this.#seen.has(id)) return false;
    this.#seen.set(id, true);
    return true;
  }
}

/** Returns the link on which other machines most likely are; undefined if there is only loopback. */
function mainOf(links: readonly LocalInterface[], lanAddresses: readonly string[]): LocalInterface | undefined {
  const ranked = lanAddresses.flatMap((address) => links.filter((link) => link.address === address));
  return [...ranked, ...links].find(({ address }) => !isLoopback(address));
}

/** A link-local address in a message is on the same link as the sender of that message. */
export function withZoneOf(address: string, sender: string): string {
  return /^fe[89ab].:/.test(address) ? address + sender.slice(withoutZone(sender).length) : address;
}
