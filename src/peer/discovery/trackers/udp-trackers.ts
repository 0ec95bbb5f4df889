import { encodeAnnounceRequest, encodeConnectRequest } from '../../../bittorrent/bep15.ts';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { AddressFamily } from '../../../net/address.ts';
import { SocketSet } from '../../../net/udp/socket-set.ts';
import { backoffMs } from '../../../runtime/backoff.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { AnnounceAnswer, AnnounceFields, Patience } from '../announcement.ts';
import type { MachineNetwork } from '../network/machine-network.ts';
import { ANY_HOST, type RequestSocket } from '../network/request-socket.ts';
import { ConcurrencyLimit } from './concurrency-limit.ts';
import { stopped, TrackerError } from './tracker-error.ts';
import { udpAnswer, udpFields } from './udp-fields.ts';
import { endpointKey, type UdpTransaction, UdpTransactions } from './udp-transactions.ts';
import { withTimeout } from './with-timeout.ts';

/** Timeout of the first attempt. It doubles after each attempt without a reply (BEP 15). */
export const FIRST_ATTEMPT_MS = 15_000;
/** The timeout doubles at most this often (BEP 15). */
export const MAX_DOUBLINGS = 8;
/** A client may use a connection ID for one minute (BEP 15). */
export const CONNECTION_ID_MS = 60_000;
/** Announces in flight to one tracker. Further ones wait, so that a thousand contents do not flood it. */
export const MAX_UNANSWERED = 50;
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
  readonly limit: ConcurrencyLimit;
  connectionId: bigint | undefined;
  connectedAtMs: number;
  /** The connect request in flight. */
  connecting: { readonly transaction: UdpTransaction<'connect'>; sentAtMs: number; waiting: number } | undefined;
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
   * Sends an announce and retries as needed.
   * @throws {TrackerError} NO_ANSWER, REFUSED, UNREACHABLE, STOPPED
   */
  async announce(
    { endpoint, family, path }: UdpTrackerAddress,
    fields: AnnounceFields,
    patience: Patience,
    signal: AbortSignal,
  ): Promise<AnnounceAnswer> {
    const either = AbortSignal.any([signal, this.#scope.signal]);
    const socket = await this.#sockets.add(ANY_HOST[family]).catch((cause: Error) => {
      throw new TrackerError('UNREACHABLE', `no tracker can be asked over IPv${family}: ${cause.message}`, { cause });
    });
    if (either.aborted) throw stopped(either);
    const tracker = this.#tracker(endpoint);
    return await tracker.limit.run(either, () => this.#exchange(socket, tracker, path, fields, patience, either));
  }

  async #exchange(
    socket: RequestSocket,
    tracker: KnownTracker,
    path: string,
    fields: AnnounceFields,
    { firstMs, attempts }: Patience,
    signal: AbortSignal,
  ): Promise<AnnounceAnswer> {
    const limits = { firstMs, longestMs: firstMs * 2 ** MAX_DOUBLINGS };
    const timeoutMs = (doublings: number) => backoffMs(limits, Math.max(0, doublings));
    let doublings = 0;
    let renewed = false;
    for (let attempt = 0; attempt < attempts; ) {
      const waitedMs = timeoutMs(Math.min(doublings, MAX_DOUBLINGS) - 1);
      const waitMs = timeoutMs(doublings);
      const known = freshId(tracker, this.#scope.clock.now());
      const connectionId = known ?? (await this.#connect(socket, tracker, waitedMs, waitMs, signal));
      if (connectionId === undefined) {
        attempt++;
        doublings++;
        continue;
      }
      // The tracker is alive, so start again with the shortest timeout.
      if (known === undefined) doublings = 0;
      const request = { ...udpFields(fields, path), connectionId };
      const encode = (transactionId: number) => encodeAnnounceRequest({ ...request, transactionId });
      const asking = { socket, endpoint: tracker.endpoint, signal, waitMs: timeoutMs(doublings), mustBeSent: true };
      const answer = (await this.#transactions.ask('announce', encode, asking))?.reply;
      if (answer === undefined) {
        attempt++;
        doublings++;
      } else if (answer.action === 'announce') {
        return udpAnswer(answer);
      } else if (known !== undefined && !renewed) {
        // The tracker may have restarted and forgotten the ID. Try once with a new one.
        renewed = true;
        tracker.connectionId = undefined;
      } else {
        throw new TrackerError('REFUSED', `the tracker refused: ${answer.message}`);
      }
    }
    const name = formatEndpoint(tracker.endpoint);
    throw new TrackerError('NO_ANSWER', `the tracker at udp://${name} did not answer ${attempts} requests`);
  }

  /**
   * Gets a connection ID. All announces to one tracker share one connect request; each resends it after its own
   * timeout.
   * @param waitedMs sends nothing if another announce sent the request within this time
   */
  async #connect(
    socket: RequestSocket,
    tracker: KnownTracker,
    waitedMs: number,
    waitMs: number,
    signal: AbortSignal,
  ): Promise<bigint | undefined> {
    tracker.connecting ??= {
      transaction: this.#transactions.begin('connect'),
      sentAtMs: Number.NEGATIVE_INFINITY,
      waiting: 0,
    };
    const { connecting } = tracker;
    const { transaction } = connecting;
    connecting.waiting++;
    // Timers may fire slightly early.
    const isDue = this.#scope.clock.now() - connecting.sentAtMs >= waitedMs * 0.9;
    if (isDue) connecting.sentAtMs = this.#scope.clock.now();
    const asking = { socket, endpoint: tracker.endpoint, signal, waitMs, mustBeSent: true };
    const answer = isDue
      ? transaction.ask(encodeConnectRequest(transaction.id), asking)
      : withTimeout(this.#scope.clock, waitMs, signal, transaction.answer);
    try {
      const reply = (await answer)?.reply;
      if (reply?.action === 'error') {
        throw new TrackerError('REFUSED', `the tracker refused: ${reply.message}`);
      }
      if (reply === undefined) return undefined;
      tracker.connectionId = reply.connectionId;
      tracker.connectedAtMs = connecting.sentAtMs;
      return reply.connectionId;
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
      limit: new ConcurrencyLimit(MAX_UNANSWERED),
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
