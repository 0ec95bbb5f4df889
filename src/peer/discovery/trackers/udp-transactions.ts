import { randomInt } from 'node:crypto';
import {
  ACTION_ANNOUNCE,
  parseReply,
  REPLY_ACTION,
  REPLY_TRANSACTION_ID,
  type TrackerReply,
} from '../../../bittorrent/bep15.ts';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { formatIpv4, formatIpv6, IPV4_BYTES, parseIp } from '../../../net/address.ts';
import type { RequestSocket } from './request-socket.ts';
import { TrackerError } from './tracker-error.ts';

type Action = 'connect' | 'announce' | 'scrape';
type ReplyOf<A extends Action> = Extract<TrackerReply, { action: A | 'error' }>;

/** The reply to a request, its sender, and the socket that received it. */
export interface UdpAnswer<A extends Action> {
  readonly reply: ReplyOf<A>;
  readonly from: PeerEndpoint;
  readonly socket: RequestSocket;
}

/** One request (BEP 15), which may be sent several times and to several addresses. Always call `end`. */
export interface UdpTransaction<A extends Action> {
  readonly id: number;
  /**
   * The first reply to any copy of the request.
   * @throws {TrackerError} UNREACHABLE, only after `sendOrFail`
   */
  readonly answer: Promise<UdpAnswer<A>>;
  /** Sends the request. Only the addressee may reply. */
  send(socket: RequestSocket, datagram: Uint8Array, to: PeerEndpoint): void;
  /** Like `send`, but `answer` rejects immediately if the system cannot send there. */
  sendOrFail(socket: RequestSocket, datagram: Uint8Array, to: PeerEndpoint): void;
  /** Sends the request to a multicast group. Any member may reply. */
  sendToGroup(socket: RequestSocket, datagram: Uint8Array, group: PeerEndpoint): void;
  /** Stops waiting for a reply. */
  end(): void;
}

interface Pending {
  readonly action: Action;
  readonly sentTo: Set<string>;
  anyoneMayAnswer: boolean;
  resolve(answer: UdpAnswer<Action>): void;
}

/** Matches replies to requests. Ignores any reply that does not match completely, because anyone can send datagrams. */
export class UdpTransactions {
  readonly #pending = new Map<number, Pending>();

  /** @param onAnswer is called for every reply, until `end` */
  begin<A extends Action>(action: A, onAnswer?: (answer: UdpAnswer<A>) => void): UdpTransaction<A> {
    let id = randomInt(2 ** 32);
    while (this.#pending.has(id)) id = randomInt(2 ** 32);
    const { promise, resolve, reject } = Promise.withResolvers<UdpAnswer<A>>();
    // Avoid an unhandled rejection if the caller is not waiting yet.
    promise.catch(() => {});
    const pending: Pending = {
      action,
      sentTo: new Set(),
      anyoneMayAnswer: false,
      resolve: (received) => {
        // The reply's action was already checked.
        const answer = received as unknown as UdpAnswer<A>;
        resolve(answer);
        onAnswer?.(answer);
      },
    };
    this.#pending.set(id, pending);
    return {
      id,
      answer: promise,
      send: (socket, datagram, to) => {
        pending.sentTo.add(endpointKey(to));
        socket.send(datagram, to);
      },
      sendOrFail: (socket, datagram, to) => {
        pending.sentTo.add(endpointKey(to));
        socket.send(datagram, to, (code) =>
          reject(new TrackerError('UNREACHABLE', `nothing can be sent to ${formatEndpoint(to)}: ${code}`)),
        );
      },
      sendToGroup: (socket, datagram, group) => {
        pending.anyoneMayAnswer = true;
        socket.send(datagram, group);
      },
      end: () => this.#pending.delete(id),
    };
  }

  receive(socket: RequestSocket, datagram: Uint8Array, from: PeerEndpoint): void {
    const reply = readReply(datagram, socket);
    if (!reply) return;
    const pending = this.#pending.get(reply.transactionId);
    if (!pending || (reply.action !== pending.action && reply.action !== 'error')) return;
    if (!pending.anyoneMayAnswer && !pending.sentTo.has(endpointKey(from))) return;
    pending.resolve({ reply: reply as ReplyOf<Action>, from, socket });
  }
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
