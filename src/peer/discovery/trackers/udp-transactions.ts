import {
  ACTION_ANNOUNCE,
  parseReply,
  REPLY_ACTION,
  REPLY_TRANSACTION_ID,
  type TrackerReply,
} from '../../../bittorrent/bep15.ts';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { formatIpv4, formatIpv6, IPV4_BYTES, parseIp } from '../../../net/address.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { RequestSocket } from '../network/request-socket.ts';
import { TrackerError } from './tracker-error.ts';
import { withTimeout } from './with-timeout.ts';

type Action = 'connect' | 'announce' | 'scrape';
type ReplyOf<A extends Action> = Extract<TrackerReply, { action: A | 'error' }>;

/** The reply to a request, its sender, and the socket that received it. */
export interface UdpAnswer<A extends Action> {
  readonly reply: ReplyOf<A>;
  readonly from: PeerEndpoint;
  readonly socket: RequestSocket;
}

/** How to ask one tracker. */
export interface Asking {
  readonly socket: RequestSocket;
  readonly endpoint: PeerEndpoint;
  readonly signal: AbortSignal;
  /** How long to wait after each copy of the request. */
  readonly waitMs: number;
  /** Default: 1. */
  readonly copies?: number;
  /** Fails with UNREACHABLE if the system cannot send there. By default, that counts as a lost datagram. */
  readonly mustBeSent?: boolean;
}

/** One request (BEP 15), which may be sent several times and to several addresses. */
export class UdpTransaction<A extends Action> {
  readonly id: number;
  readonly #action: A;
  readonly #clock: Clock;
  readonly #onAnswer: ((answer: UdpAnswer<A>) => void) | undefined;
  readonly #first = Promise.withResolvers<UdpAnswer<A>>();
  readonly #sentTo = new Set<string>();
  #anyoneMayAnswer = false;

  constructor(id: number, action: A, clock: Clock, onAnswer?: (answer: UdpAnswer<A>) => void) {
    this.id = id;
    this.#action = action;
    this.#clock = clock;
    this.#onAnswer = onAnswer;
    // Avoid an unhandled rejection if the caller is not waiting yet.
    this.answer.catch(() => {});
  }

  /** The first reply to any copy of the request. */
  get answer(): Promise<UdpAnswer<A>> {
    return this.#first.promise;
  }

  /**
   * Repeats the request until there is a reply.
   * @returns undefined if none came
   * @throws {TrackerError} STOPPED, UNREACHABLE
   */
  async ask(datagram: Uint8Array, asking: Asking): Promise<UdpAnswer<A> | undefined> {
    const { socket, endpoint, signal, waitMs, copies = 1, mustBeSent = false } = asking;
    const fail = (code: string) =>
      this.#first.reject(
        new TrackerError('UNREACHABLE', `nothing can be sent to ${formatEndpoint(endpoint)}: ${code}`),
      );
    for (let sent = 0; sent < copies; sent++) {
      this.send(socket, datagram, endpoint, mustBeSent ? fail : undefined);
      const answer = await withTimeout(this.#clock, waitMs, signal, this.answer);
      if (answer) return answer;
    }
    return undefined;
  }

  /** Sends the request. Only the addressee may reply. */
  send(socket: RequestSocket, datagram: Uint8Array, to: PeerEndpoint, failed?: (code: string) => void): void {
    this.#sentTo.add(endpointKey(to));
    socket.send(datagram, to, failed);
  }

  /** Sends the request to a multicast group. Any member may reply. */
  sendToGroup(socket: RequestSocket, datagram: Uint8Array, group: PeerEndpoint): void {
    this.#anyoneMayAnswer = true;
    socket.send(datagram, group);
  }

  /** Ignores any reply that does not match completely, because anyone can send datagrams. */
  receive(reply: TrackerReply, from: PeerEndpoint, socket: RequestSocket): void {
    if (reply.action !== this.#action && reply.action !== 'error') return;
    if (!this.#anyoneMayAnswer && !this.#sentTo.has(endpointKey(from))) return;
    const answer = { reply: reply as ReplyOf<A>, from, socket };
    this.#first.resolve(answer);
    this.#onAnswer?.(answer);
  }
}

/** Passes replies to their requests. */
export class UdpTransactions {
  readonly #pending = new Map<number, Pick<UdpTransaction<Action>, 'receive'>>();
  readonly #scope: Scope;

  constructor(scope: Scope) {
    this.#scope = scope;
  }

  /** Always call `end`. @param onAnswer is called for every reply until then */
  begin<A extends Action>(action: A, onAnswer?: (answer: UdpAnswer<A>) => void): UdpTransaction<A> {
    const { clock, random } = this.#scope;
    let id: number;
    do id = random.bytes(4).readUInt32BE();
    while (this.#pending.has(id));
    const transaction = new UdpTransaction(id, action, clock, onAnswer);
    this.#pending.set(id, transaction);
    return transaction;
  }

  end({ id }: { readonly id: number }): void {
    this.#pending.delete(id);
  }

  /** A whole transaction with one tracker. @param encode gets its ID @throws as `UdpTransaction.ask` */
  ask<A extends Action>(action: A, encode: (id: number) => Uint8Array, asking: Asking) {
    const transaction = this.begin(action);
    return transaction.ask(encode(transaction.id), asking).finally(() => this.end(transaction));
  }

  readonly receive = (socket: RequestSocket, datagram: Uint8Array, from: PeerEndpoint): void => {
    const reply = readReply(datagram, socket);
    if (reply) this.#pending.get(reply.transactionId)?.receive(reply, from, socket);
  };
}

function readReply(datagram: Uint8Array, { family }: RequestSocket): TrackerReply | undefined {
  try {
    return parseReply(datagram, family);
  } catch {
    // opentracker sends only the header of an announce reply if it does not serve the content.
    if (datagram.length !== EMPTY_REPLY_BYTES) return undefined;
    const view = new DataView(datagram.buffer, datagram.byteOffset, datagram.length);
    if (view.getUint32(REPLY_ACTION) !== ACTION_ANNOUNCE) return undefined;
    return { action: 'error', transactionId: view.getUint32(REPLY_TRANSACTION_ID), message: 'it gave no reason' };
  }
}

const EMPTY_REPLY_BYTES = 8;

/** Returns a normalized key, because an address can be written in several ways. */
export function endpointKey({ host, port }: PeerEndpoint): string {
  const bytes = parseIp(host);
  const plain = bytes === undefined ? host : bytes.length === IPV4_BYTES ? formatIpv4(bytes) : formatIpv6(bytes);
  return formatEndpoint({ host: plain, port });
}
