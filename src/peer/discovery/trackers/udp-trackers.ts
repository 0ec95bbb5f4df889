import { encodeAnnounceRequest, encodeConnectRequest } from '../../../bittorrent/bep15.ts';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { AddressFamily } from '../../../net/address.ts';
import { SocketSet } from '../../../net/udp/socket-set.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { AnnounceAnswer, AnnounceFields, RetryPolicy } from '../announcement.ts';
import type { MachineNetwork } from '../network/machine-network.ts';
import { ANY_HOST, type RequestSocket } from '../network/request-socket.ts';
import { stopped, TrackerError } from './tracker-error.ts';
import { udpAnswer, udpFields } from './udp-fields.ts';
import { type Asking, endpointKey, type UdpTransaction, UdpTransactions } from './udp-transactions.ts';
import { withTimeout } from './with-timeout.ts';

/** A client may use a connection ID for one minute (BEP 15). */
export const CONNECTION_ID_MS = 60_000;
/** Maximum number of trackers whose connection IDs are kept. */
export const MAX_KNOWN_TRACKERS = 1_000;

/** The address of a UDP tracker, and the part of its URL to send to it (BEP 41). */
export interface UdpTrackerAddress {
  readonly endpoint: PeerEndpoint;
  readonly family: AddressFamily;
  /** Path and query; '' sends neither. */
  readonly path: string;
}

interface KnownTracker {
  readonly endpoint: PeerEndpoint;
  connectionId: bigint | undefined;
  connectedAtMs: number;
  connecting: Connecting | undefined;
}

/** A connect request in flight. */
interface Connecting {
  readonly transaction: UdpTransaction<'connect'>;
  copiesSent: number;
  /** When its last copy was sent. */
  sentAtMs: number;
  /** The announces that wait for it. */
  waiting: number;
}

/** Announces all contents to all UDP trackers (BEP 15), over one socket per address family. */
export class UdpTrackers {
  readonly #scope: Scope;
  readonly #transactions: UdpTransactions;
  readonly #sockets: SocketSet<RequestSocket>;
  readonly #trackers = new RecentMap<string, KnownTracker>(MAX_KNOWN_TRACKERS);

  /** @param scope when it closes, so do the sockets, and requests in flight fail with STOPPED */
  constructor(machine: Pick<MachineNetwork, 'openRequestSocket'>, scope: Scope) {
    this.#scope = scope;
    this.#transactions = new UdpTransactions(scope);
    const onDatagram = this.#transactions.receive;
    this.#sockets = new SocketSet((host) => machine.openRequestSocket({ host, onDatagram }));
    scope.defer(() => this.#sockets.close());
  }

  /**
   * Sends an announce, and a connect request before it if necessary.
   * @throws {TrackerError} NO_ANSWER, REFUSED, UNREACHABLE, STOPPED
   */
  async announce(
    { endpoint, family, path }: UdpTrackerAddress,
    fields: AnnounceFields,
    retries: RetryPolicy,
    signal: AbortSignal,
  ): Promise<AnnounceAnswer> {
    const either = AbortSignal.any([signal, this.#scope.signal]);
    const socket = await this.#sockets.add(ANY_HOST[family]).catch((cause: Error) => {
      throw new TrackerError('UNREACHABLE', `no tracker can be asked over IPv${family}: ${cause.message}`, { cause });
    });
    if (either.aborted) throw stopped(either);
    const tracker = this.#tracker(endpoint);
    const asking = { ...retries, socket, endpoint, signal: either, mustBeSent: true };
    const known = freshId(tracker, this.#scope.clock.now());
    const ask = async (connectionId: bigint) => {
      const request = { ...udpFields(fields, path), connectionId };
      const encode = (transactionId: number) => encodeAnnounceRequest({ ...request, transactionId });
      const answer = await this.#transactions.ask('announce', encode, asking);
      if (answer?.reply.action !== 'announce') tracker.connectionId = undefined;
      if (!answer) throw noAnswer(endpoint, retries);
      return answer.reply;
    };
    let reply = await ask(known ?? (await this.#connect(tracker, asking)));
    // The tracker may have restarted and forgotten the ID. Try once with a new one.
    if (reply.action === 'error' && known !== undefined) reply = await ask(await this.#connect(tracker, asking));
    if (reply.action === 'error') throw new TrackerError('REFUSED', `the tracker refused: ${reply.message}`);
    return udpAnswer(reply);
  }

  /** Gets a connection ID. All announces to one tracker share one connect request. */
  async #connect(tracker: KnownTracker, asking: Asking & RetryPolicy): Promise<bigint> {
    const { clock } = this.#scope;
    const { waitMs, copies, signal } = asking;
    tracker.connecting ??= {
      transaction: this.#transactions.begin('connect'),
      copiesSent: 0,
      sentAtMs: Number.NEGATIVE_INFINITY,
      waiting: 0,
    };
    const { connecting } = tracker;
    const { transaction } = connecting;
    connecting.waiting++;
    try {
      // Another announce may just have sent a copy.
      let isDue = clock.now() - connecting.sentAtMs >= waitMs;
      for (let copy = 0; copy < copies; copy++) {
        if (isDue) {
          connecting.copiesSent++;
          connecting.sentAtMs = clock.now();
        }
        const sentBefore = connecting.copiesSent;
        const answer = isDue
          ? await transaction.ask(encodeConnectRequest(transaction.id), { ...asking, copies: 1 })
          : await withTimeout(clock, waitMs, signal, transaction.answer);
        isDue = connecting.copiesSent === sentBefore;
        if (!answer) continue;
        const { reply } = answer;
        if (reply.action === 'error') throw new TrackerError('REFUSED', `the tracker refused: ${reply.message}`);
        tracker.connectionId = reply.connectionId;
        tracker.connectedAtMs = connecting.sentAtMs;
        return reply.connectionId;
      }
      throw noAnswer(tracker.endpoint, asking);
    } finally {
      if (--connecting.waiting === 0) {
        this.#transactions.end(transaction);
        tracker.connecting = undefined;
      }
    }
  }

  #tracker(endpoint: PeerEndpoint): KnownTracker {
    const key = endpointKey(endpoint);
    const tracker = this.#trackers.get(key) ?? {
      endpoint,
      connectionId: undefined,
      connectedAtMs: 0,
      connecting: undefined,
    };
    this.#trackers.set(key, tracker);
    return tracker;
  }
}

function freshId({ connectionId, connectedAtMs }: KnownTracker, nowMs: number): bigint | undefined {
  return nowMs - connectedAtMs < CONNECTION_ID_MS ? connectionId : undefined;
}

function noAnswer(endpoint: PeerEndpoint, { copies }: RetryPolicy): TrackerError {
  const name = formatEndpoint(endpoint);
  return new TrackerError('NO_ANSWER', `the tracker at udp://${name} did not answer ${copies} requests`);
}
